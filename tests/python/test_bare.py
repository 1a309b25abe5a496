# SPDX-License-Identifier: BSD-3-Clause
"""Hosts that have only a python3: the package travels. test_ship.py has the environment."""
import os
import shutil
import sys
from unittest import mock

import cloudpickle
import pytest

import pvm
from bare_hosts import bare, shipments
from helpers import need, only_in_full
from pvm._api import _protocol
from pvm._base import _launch
from pvm._deploy import _installer
from pvmtest import wait_until

NO_OTHER_PLACE = "cd $PVM_TMP; mkdir -pm 700 {0}; touch {0}/agent".format(f"pvm-{os.getuid()}")


def on(ex, host, function, *args):
    return ex.options(host=host).submit(function, *args).result()


def test_the_package_travels_once_with_data_actors_and_children(box, caplog):
    def from_child():
        import multiprocessing
        with multiprocessing.get_context("spawn").Pool(1) as pool:
            return pool.apply(abs, [-2])

    cache = bare(box, "node1")
    caplog.set_level("INFO", "pvm")
    with pvm.Executor(2, hosts=["node1"]) as ex:
        assert on(ex, "node1", lambda: pvm._core.library_path()).startswith(str(cache))
        assert on(ex, "node1", lambda: cloudpickle.__file__).startswith(str(cache))
        assert on(ex, "node1", len, ex.put(bytes(4 << 20))) == 4 << 20
        assert box.started("pvm._porter") and on(ex, "node1", from_child) == 2
        copies = shipments(cache)
        with pvm.actor(list, [5], host="node1") as actor:
            assert actor.pop().result() == 5
        assert "No problem was found" in box.run([box.build.pvm, "why"]).out
    assert shipments(cache) == copies and not any(path.stat().st_mode & 0o77 for path in copies)
    assert caplog.text.count("sending the package") == len(copies)


def test_a_host_that_has_the_package_gets_none(box):
    box.fake_nodes()
    with pvm.Executor(2, hosts=["node1"]) as ex:
        assert on(ex, "node1", lambda: pvm.__file__) == pvm.__file__
    assert not list(box.tmp.rglob("python"))


def test_a_host_with_another_release_gets_this_one(box):
    box.need_own_folders()
    box.fake_nodes()
    for folder in box.tmp / "site", box.view_of("node1", "site"):
        shutil.copytree(pvm.__path__[0], folder / "pvm")
    with open(folder / "pvm/_base/_launch.py", "a") as file:  # as 4.1.0 answers
        file.write("def require_version(version): sys.exit('this is pvm 4.1.0+r5')\n")
    box.env.update(PYTHONPATH=f"{box.tmp}/site", LD_LIBRARY_PATH=str(box.build.lib))
    box.env.pop("PYTHONDONTWRITEBYTECODE", None)  # as in bare()
    assert "/.cache/pvm/python/" in box.python("""
        import pvm
        with pvm.Executor(1, hosts="node1") as ex:
            print(ex.options(host="node1").submit(lambda: pvm.__file__).result())
    """)
    # A client of 4.1.0 sends its package after these words.
    outcome = box.run([sys.executable, *_launch.python_arguments("pvm.worker", "4.1.0+r5")])
    assert outcome.status == 0 and "No module named 'pvm" in outcome.out


@only_in_full
def test_joblib_and_dask_travel_if_they_are_imported(box):
    need("joblib"), need("dask")
    bare(box, "node1")
    assert box.python("""
        import dask, joblib, pvm, pvm.joblib
        def host(_):
            __import__('time').sleep(0.02)
            return pvm.me().host
        with pvm.Executor(2, hosts=["node1"]) as ex:
            print(dask.delayed(host)(0).compute(scheduler=ex.options(host="node1")))
            with joblib.parallel_backend("pvm"):
                while "node1" not in joblib.Parallel(-1)(map(joblib.delayed(host), range(8))):
                    pass
    """) == "node1\n"


@only_in_full
def test_a_missing_module_points_to_ship(box, caplog):
    bare(box, "node1")
    with pvm.Executor(2, hosts=["node1"]) as ex:
        wait_until(lambda: list(ex.map(exec, ["import pluggy, time; time.sleep(0.1)"] * 8)) and
                   caplog.text, "node1 has had a call")
    assert "node1 lacks the module 'pluggy'" in caplog.text and "ship=True" in caplog.text


UNFIT = dict(zip("version none processor full inodes noexec".split(), [
    ("export PYTHONPATH=$PVM_TMP/old", "node1 has Python 3.9, this is .*; give ship=True"),
    ("export PATH=$PVM_TMP/bin; /bin/mount --bind /dev/null %s" % sys.executable,
     "node1 has neither .* nor a python3; give ship=True"),
    ("export PYTHONPATH=$PVM_TMP/odd", "node1 is a Linux m68k .*; install the Python package"),
    ("mount -t tmpfs -o size=100k none $HOME; " + NO_OTHER_PLACE,
     "node1 has no directory .*it has no room for .* MB.*agent: Not a directory"),
    ("mount -t tmpfs -o nr_inodes=20 none $HOME; " + NO_OTHER_PLACE,
     "node1 has no directory .*: No space left|node1 gets no copy .*: No space left"),
    ("mount -t tmpfs -o noexec none $HOME; " + NO_OTHER_PLACE,
     "node1 has no directory .*programs may not run there")]))


@only_in_full
@pytest.mark.parametrize("fault", UNFIT)
def test_an_unfit_host_is_explained(box, fault):
    before, words = UNFIT[fault]
    box.write("node1/old/sitecustomize.py", "import sys; sys.version_info = 3, 9, 0")
    box.write("node1/odd/sitecustomize.py", "import os; own = os.uname(); "
              "os.uname = lambda: os.uname_result((*own[:4], 'm68k'))")
    os.mkdir("node1/bin")
    for tool in "sh", "env":
        os.symlink(shutil.which(tool), "node1/bin/" + tool)
    bare(box, "node1", before=before)
    with pytest.raises(pvm.Error, match=words):
        pvm.Executor(2, hosts=["node1"])
    told = box.run([sys.executable, "-m", "pvm", "check", "node1"])
    assert told.status == 1 and "FAILED " + words[:14] in told.out, told


@only_in_full
def test_a_home_that_fills_up_and_a_noexec_folder_are_passed_over(box):
    bare(box, "node1", before="mount -t tmpfs -o nr_inodes=20 none $HOME; mkdir $PVM_TMP/run; "
         "mount -t tmpfs -o noexec,mode=700 none $PVM_TMP/run; export XDG_RUNTIME_DIR=$PVM_TMP/run")
    with pvm.Executor(1, hosts=["node1"]) as ex:
        assert on(ex, "node1", lambda: pvm.__file__).startswith(
            f"{box.tmp}/node1/pvm-{os.getuid()}/agent/python/")


@only_in_full
def test_check_leaves_a_running_virtual_machine_alone(box):
    box.fake_nodes()
    before = pvm.add_hosts("node1")
    assert box.run([sys.executable, "-m", "pvm", "check", "node1"]).status == 0
    assert pvm.hosts()[1:] == before


def test_a_script_travels_with_the_package(box):
    box.write("only/here.py", "import pvm; pvm.parent().send((__name__, __file__, pvm.__file__))")
    cache = bare(box, "node1")
    pvm.add_hosts("node1")
    tasks = pvm.spawn("only/here.py", count=4) + pvm.spawn("only/here.py", where="node1")
    assert [task.host for task in tasks].count("node1") == 3
    for task in tasks:
        name, file, package = pvm.recv(task).obj
        assert (name, file) == ("__main__", f"{box.tmp}/only/here.py")
        assert package.startswith(str(cache)) == (task.host == "node1")


def test_the_notice_of_a_survey_may_overtake_its_output(box):
    bare(box, "node1")
    pvm.add_hosts("node1")
    watch = _protocol.Channel.watch

    def notice_first(channel, tid):
        channel.send(pvm.lib.mytid(), _protocol.TASK_END)
        watch(channel, tid)
    supply = _installer.Installer()
    with mock.patch.object(_protocol.Channel, "watch", notice_first):
        supply.survey("node1")
    assert supply.lacks_package("node1")
