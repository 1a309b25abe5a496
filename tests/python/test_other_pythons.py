# SPDX-License-Identifier: BSD-3-Clause
"""A host lacks the client's Python. Each remedy in its refusal is followed, and then it works."""
import importlib
import os
import re
import shutil
import sys

import pytest

import fakessh
import pvm
from bare_hosts import SITE, bare, make_venv, ship
from pvm._base._launch import PYTHON_NAME

REAL = os.path.realpath(sys.executable)
CONTAINER = "bwrap --dev-bind / / --unshare-pid --proc /proc --tmpfs /mnt --dir /mnt/inside"


@pytest.fixture
def hidden(box):
    """node1 has this interpreter only under the returned name. Its python3 is another version."""
    box.write("node1/old/sitecustomize.py", "import sys; sys.version_info = 3, 9, 0")
    program = shutil.copy(REAL, box.write("node1/hidden/bin/python", ""))
    os.symlink(sys.base_prefix + "/lib", "node1/hidden/lib")
    box.write("node1/bin/python3", f'#!/bin/sh\nPYTHONPATH=$PVM_TMP/old exec {program} "$@"', 0o755)
    others = {os.path.realpath(path) for folder in os.get_exec_path()
              for name in ("python3", PYTHON_NAME) if (path := shutil.which(name, path=folder))}
    hiding = "".join(f"mount --bind /dev/null {path}; " for path in {REAL, *others})
    bare(box, "node1", before=f"{hiding}PATH=$PVM_TMP/bin:$PATH")
    return program


def hide_library(box, module):
    """node1 lacks the shared library of this module, and ldconfig."""
    importlib.import_module(module)
    paths = {"/sbin/ldconfig", *re.findall(rf"/\S*/lib{module}\S*", open("/proc/self/maps").read())}
    with open(box.tmp / "node1.env", "a") as file:
        file.writelines(f'setup="$setup; mount --bind /dev/null {path}"\n' for path in paths)


def on_node(line, function=lambda: sys.executable):
    with pvm.Executor(1, hosts=[line]) as ex:
        return ex.options(host="node1").submit(function).result()


def test_the_named_version_is_installed_there(box, hidden):
    pvm.add_hosts("node1")
    with pytest.raises(pvm.Error, match=f"has Python 3.9, .* install {PYTHON_NAME} there"):
        on_node("node1")
    os.symlink(hidden, f"node1/bin/{PYTHON_NAME}")
    assert on_node("node1") == f"{box.tmp}/node1/bin/{PYTHON_NAME}"


def test_the_hosts_option_reaches_its_workers(vm):
    pvm.add_hosts(f"local python='{sys.executable} -X named'")
    with pvm.Executor(1) as ex:
        assert ex.options(host="h0-1").submit(lambda: sys._xoptions).result()["named"]


@pytest.mark.full
def test_its_command_is_named(box, hidden):
    for line, words in [("node1", "by the host option python="),
                        ("node1 python=python3", "is Python 3.9; name a command"),
                        ("node1 python=absent", r"fails \(.*not found\); name a command")]:
        with pytest.raises(pvm.Error, match=words):
            on_node(line)
    pvm.add_hosts("node1")
    with pytest.raises(pvm.Error, match="type `pvm delete node1` first"):
        on_node(f"node1 python={hidden}")
    pvm.delete_hosts("node1")
    assert on_node(f"node1 python={hidden}") == str(hidden)


@pytest.mark.full
def test_its_command_enters_a_container(box, hidden):
    if not shutil.which("bwrap"):
        pytest.skip("bubblewrap is not installed")
    hiding = f"{CONTAINER} --tmpfs $PVM_TMP/pvm-{os.getuid()}"
    with pytest.raises(pvm.Error, match="hides its daemon") as refusal:
        on_node(f"node1 python='{hiding} {hidden}'")
    folder = re.search(r"bind the directory (\S+)", str(refusal.value))[1]
    make_venv(box)
    box.write("task.py", "import os, pvm; pvm.parent().send(os.listdir('/mnt'))")
    ship(box, f"""
        import os, time, pvm
        pvm.add_hosts("node1 python='{hiding} --bind {folder} {folder} {hidden}'")
        assert pvm.recv(*pvm.spawn("task.py", where="node1")).obj == ["inside"]
        def work(data, ships):
            return os.listdir("/mnt"), len(data), ships and __import__("extra").VALUE
        for ships in False, True:
            with pvm.Executor(1, ship=ships) as ex:
                node, data = ex.options(host="node1"), ex.put(bytes(1 << 20))
                late = node.options(timeout=0.1).submit(time.sleep, 1000)
                assert isinstance(late.exception(), TimeoutError)
                assert node.submit(work, data, ships).result() == (["inside"], 1 << 20, ships)
    """)


@pytest.mark.full
@pytest.mark.parametrize("has_other", [True, False], ids=["another_python", "no_python"])
def test_the_interpreter_travels_and_later_only_changes_do(box, hidden, has_other):
    make_venv(box)
    box.write("env/noise", "").write_bytes(os.urandom(2 * 10**6))
    if not has_other:
        os.unlink("node1/bin/python3")
        hide_library(box, "sqlite3")
    script = """
        import pvm, sys
        def work():
            import sqlite3, ssl, %s
            return sys.base_prefix
        with pvm.Executor(1, hosts=["node1"], ship=True) as ex:
            print(ex.options(host="node1").submit(work).result())
        print(open("/proc/net/dev").read().partition("lo:")[2].split()[0])
    """

    def run(module):
        """In a network of its own, which counts the bytes."""
        done = box.run([*fakessh.in_namespaces("n", "PATH=$PATH:/sbin ip link set lo up"),
                        box.tmp / "env/bin/python", box.write("script.py", script % module)], 300)
        assert done.status == 0, str(done)
        print(done)
        return done.out.splitlines()[-2:]
    with pytest.raises(pvm.Error, match="give ship=True in a venv"):
        on_node("node1")
    base, first_bytes = run("extra")
    assert base.startswith(f"{box.tmp}/node1/home/.cache/pvm/python/")
    box.write(f"{SITE}/added.py", "")
    again, later_bytes = run("added")
    assert again == base and int(later_bytes) < 10**6 < int(first_bytes)


@pytest.mark.full
def test_another_folder_is_named(box):
    bare(box, "node1", before="mount -t tmpfs -o noexec none $HOME; mkdir -pm 700 $PVM_TMP/"
         f"pvm-{os.getuid()}; touch $PVM_TMP/pvm-{os.getuid()}/agent; unset XDG_RUNTIME_DIR")
    with pytest.raises(pvm.Error, match="name another by XDG_CACHE_HOME there"):
        on_node("node1")
    assert "/roomy/" in on_node("node1 setup='export XDG_CACHE_HOME=$PVM_TMP/roomy'",
                                lambda: pvm.__file__)


@pytest.mark.full
def test_an_actor_ships_the_environment_itself(box):
    make_venv(box)
    bare(box, "node1")
    assert ship(box, """
        import extra, pvm
        class Model:
            def value(self): return extra.VALUE
        pvm.add_hosts("node1")
        try:
            pvm.actor(Model, host="node1")
        except ImportError as error:
            assert "ship=True to pvm.ActorOptions" in error.__notes__[0]
            print(pvm.ActorOptions(host="node1", ship=True).actor(Model).value().result())
    """) == "1\n"
