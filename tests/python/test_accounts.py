# SPDX-License-Identifier: BSD-3-Clause
"""Another account's modules at the client's paths do not run, unless the client sees them too."""
import os
import shutil
import subprocess
from unittest import mock

import pytest

import pvm
import pvmtest

pytestmark = pytest.mark.root

NOBODY = "65534"  # the only other account whose number stays in the namespace of a node


def test_workers_their_children_and_scripts(box):
    if not pvmtest.AS_USER:
        pytest.skip("only root can make another account's files")
    box.need_own_folders()
    with mock.patch.multiple(os, geteuid=lambda: pvmtest.UID, getegid=lambda: pvmtest.UID):
        box.fake_nodes(shared=["group"])
    box.write("project/own.py", "OWNER = 'user'")
    box.write("project/task.py", "import colorsys, pvm\n"
                                 "pvm.parent().send(getattr(colorsys, 'OWNER', 'nobody'))")
    box.write("group/colleagues.py", "OWNER = 'colleague'")
    box.write("group/task.py", "import colleagues, pvm; pvm.parent().send(colleagues.OWNER)")
    others = box.view_of("node1", "project")
    for name in "colorsys", "own", "unknown", "sitecustomize", "pickle", "task":
        box.write(others / f"{name}.py", f"OWNER = 'other'; open('{box.tmp}/node1/ran', 'w')")
    box.write("node1.env",  # ssh brings no variable
              f"export PVM_WD={box.tmp} PYTHONPATH=" + box.env["PYTHONPATH"])
    pvmtest.give(box.tmp)
    subprocess.run(["chown", "-R", NOBODY, others, "group"], check=True)
    box.env["PYTHONPATH"] += f":{box.tmp}/project:{box.tmp}/group"
    assert box.python("""
        import importlib, multiprocessing, os, subprocess, sys, pvm
        os.chdir("project")
        def owner(name): return getattr(importlib.import_module(name), "OWNER", "nobody")
        def in_children():
            with multiprocessing.get_context("spawn").Pool(1) as pool:
                return pool.apply(owner, ["colorsys"]), subprocess.check_output([
                    sys.executable, "-c", "import colorsys, colleagues; print(colleagues.OWNER)"])
        with pvm.Executor(1, hosts="node1") as executor:
            ex = executor.options(host="node1", retries=0)
            print(*ex.map(owner, ["colorsys", "own", "colleagues"]))
            print(*ex.submit(in_children).result())
            said = str(ex.submit(owner, "unknown").exception())
            print("another account owns" in said or said)
            for script in "task.py", "../group/task.py":
                print(pvm.recv(*pvm.spawn(script, where="node1")).obj)
    """) == "nobody user colleague\nnobody b'colleague\\n'\nTrue\nnobody\ncolleague\n"
    assert not os.path.exists("node1/ran")


def test_a_package_keeps_its_parts_after_its_import(box):
    """The host has pvm in a folder of another account, which is not the client's folder."""
    if not pvmtest.AS_USER:
        pytest.skip("only root can make another account's files")
    box.need_own_folders()
    with mock.patch.multiple(os, geteuid=lambda: pvmtest.UID, getegid=lambda: pvmtest.UID):
        box.fake_nodes()
    for folder in box.tmp / "site", box.view_of("node1", "site"):
        shutil.copytree(pvm.__path__[0], folder / "pvm")
    pvmtest.give(box.tmp)
    subprocess.run(["chown", "-R", NOBODY, folder], check=True)
    box.env.update(PYTHONPATH=f"{box.tmp}/site", LD_LIBRARY_PATH=str(box.build.lib))
    assert box.python("""
        import pvm
        with pvm.Executor(1, hosts="node1") as ex:
            there = ex.options(host="node1")
            print(there.submit(lambda: (pvm.Team.__name__, pvm.__file__)).result())
    """) == f"('Team', '{box.tmp}/site/pvm/__init__.py')\n"


def test_a_shared_folder_counts_although_a_namespace_hides_its_owner(box):
    if not pvmtest.AS_USER:
        pytest.skip("only root can make another account's files")
    box.need_own_folders()
    with mock.patch.multiple(os, geteuid=lambda: pvmtest.UID, getegid=lambda: pvmtest.UID):
        box.fake_nodes(shared=["roots"])
    box.write("roots/tool.py", "print('root')")
    pvmtest.give(box.tmp)
    subprocess.run(["chown", "-R", "0", "roots"], check=True)
    box.env["PYTHONPATH"] += f":{box.tmp}/roots"
    assert box.python("""
        import subprocess, sys, pvm
        with pvm.Executor(1, hosts="node1") as ex:
            words = [sys.executable, "-m", "tool"]
            print(ex.options(host="node1").submit(subprocess.check_output, words).result())
    """) == "b'root\\n'\n"
