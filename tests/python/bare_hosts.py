# SPDX-License-Identifier: BSD-3-Clause
"""Hosts that have only a python3, and an environment to send them."""
import os
import shutil
import subprocess
import sys

import cloudpickle

import pvm

HIDDEN = sorted({os.path.dirname(module.__path__[0]) for module in (pvm, cloudpickle)})
SITE = "env/lib/python%d.%d/site-packages" % sys.version_info[:2]
SHIPS = """
    import pvm
    with pvm.Executor(2, hosts=["node1"], ship=True) as ex:
        print(ex.options(host="node1").submit(lambda: __import__("extra").VALUE).result())
"""


def bare(box, node, *hidden, before="", shared=()):
    """The node has empty folders in the place of our packages. Returns its cache."""
    box.need_own_folders()
    box.fake_nodes(shared=shared)
    for variables in box.env, os.environ:  # or each process there would compile what has travelled
        variables.pop("PYTHONDONTWRITEBYTECODE", None)
    mounts = "".join(f"mount -t tmpfs none {folder}; " for folder in [*HIDDEN, *hidden])
    box.write(node + ".env", f"""
        export PATH={os.path.dirname(sys.executable)}:$PATH; unset PYTHONPATH
        setup='{mounts}{before}'
    """)
    return box.tmp / node / "home/.cache/pvm/python"


def shipments(cache):
    return sorted(path for path in cache.glob("*") if path.is_dir())


def environments(cache):
    return [path for path in shipments(cache) if (path / "bin").exists()]


def make_venv(box):
    """It has cloudpickle, a module that no host has, and a script."""
    subprocess.run([sys.executable, "-m", "venv", "--without-pip", "env"], check=True)
    shutil.copytree(cloudpickle.__path__[0], f"{SITE}/cloudpickle")
    box.write(f"{SITE}/extra.py", "VALUE = 1")
    box.write("env/bin/tool", f"#!{box.tmp}/env/bin/python\nimport extra; print(extra.__file__)",
              0o755)
    box.env["PATH"] = f"{box.tmp}/env/bin:{box.env['PATH']}"


def ship(box, text=SHIPS):
    return box.python(text, box.tmp / "env/bin/python")
