# SPDX-License-Identifier: BSD-3-Clause
"""Hosts that have only a python3: the package travels, and with ship=True the environment."""
import contextlib
import fcntl
import os
import shutil
import signal
import subprocess
import sys
import time
import tracemalloc
from unittest import mock

import cloudpickle
import pytest

import pvm
import pvmtest
from helpers import need
from pvm import _cache, _protocol, _shipment, _supply
from pvmtest import wait_until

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


def on(ex, host, function, *args):
    return ex.options(host=host).submit(function, *args).result()


def only_in_full(test):
    test.__test__ = pvmtest.FULL
    return test


def make_old(*paths, days=31):
    for path in paths:
        os.utime(path, (time.time() - days * 86400,) * 2)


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
    assert shipments(cache) == copies and not any(path.stat().st_mode & 0o77 for path in copies)
    assert caplog.text.count("sending the package") == len(copies)


def test_a_host_that_has_the_package_gets_none(box):
    box.fake_nodes()
    with pvm.Executor(2, hosts=["node1"]) as ex:
        assert on(ex, "node1", lambda: pvm.__file__) == pvm.__file__
    assert not list(box.tmp.rglob("python"))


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


def test_a_missing_module_points_to_ship(box, caplog):
    bare(box, "node1")
    with pvm.Executor(2, hosts=["node1"]) as ex:
        wait_until(lambda: list(ex.map(exec, ["import pluggy, time; time.sleep(0.1)"] * 8)) and
                   caplog.text, "node1 has had a call")
    assert "node1 lacks the module 'pluggy'" in caplog.text and "ship=True" in caplog.text


@only_in_full
def test_a_leader_passes_package_and_environment_on(box):
    make_venv(box)
    caches = [bare(box, "node1"), bare(box, "node2")]
    for ships in False, True:
        ship(box, f"""
            import pvm
            with pvm.Executor(3, hosts=["node1", "node2"], job="j", ship={ships}) as ex:
                for host in "node1", "node2":
                    ex.options(host=host).submit(exec, "import extra" * {ships}).result()
            pvm.forget("j")
        """)
        names = [[path.name for path in shipments(cache)] for cache in caches]
        assert names[0] == names[1] and len(names[0]) == 1 + ships
    assert not environments(box.tmp / ".cache/pvm/python")


@pytest.mark.parametrize("before, words", [
    ("export PYTHONPATH=$PVM_TMP/old", "node1 has Python 3.9, this is .*; install it there"),
    ("export PATH=$PVM_TMP/bin; /bin/mount --bind /dev/null %s" % sys.executable,
     "node1 has neither .* nor a python3; install it there"),
    ("export PYTHONPATH=$PVM_TMP/odd", "node1 is a Linux m68k .*; install the Python package"),
    ("mount -t tmpfs -o size=100k none $HOME", "node1 has too little space in .*needs .* MB"),
    ("mount -t tmpfs -o nr_inodes=20 none $HOME", "node1 cannot write to .*: No space left"),
    ("mount -t tmpfs -o noexec none $HOME; cd $PVM_TMP; mkdir -pm 700 {0}; touch {0}/agent"
     .format(f"pvm-{os.getuid()}"),
     "node1 has no folder .*programs may not run there.*agent: File exists")],
    ids="version none processor full inodes noexec".split())
def test_an_unfit_host_is_explained(box, before, words):
    box.write("node1/old/sitecustomize.py", "import sys; sys.version_info = 3, 9, 0")
    box.write("node1/odd/sitecustomize.py", "import os; own = os.uname(); "
              "os.uname = lambda: os.uname_result((*own[:4], 'm68k'))")
    os.mkdir("node1/bin")
    for tool in "sh", "env":
        os.symlink(shutil.which(tool), "node1/bin/" + tool)
    bare(box, "node1", before=before)
    with pytest.raises(pvm.Error, match=words):
        pvm.Executor(2, hosts=["node1"])
    if "inodes" not in before:
        told = box.run([sys.executable, "-m", "pvm", "check", "node1"])
        assert told.status == 1 and "FAILED " + words[:14] in told.out, told


def test_check_promises_a_copy_where_the_daemon_is_of_pvm_3_4(box):
    box.write("node1/bin/pvmd", "#!/bin/sh\necho 'pvmbailout(0)' >&2", 0o755)
    bare(box, "node1", box.build.pvmd.parent, before="PATH=$PVM_TMP/bin:$PATH")
    assert "node1: pvmd will be copied" in box.run(
        [sys.executable, "-m", "pvm", "check", "node1"]).out


def test_check_finds_the_python_of_a_profile(tmp_path):
    from pvm import _check
    (tmp_path / "python3").write_text("#!/bin/sh\necho of the profile")
    (tmp_path / "python3").chmod(0o755)
    command = _check._same_or("/nonexistent", "python3", "-V")
    env = dict(os.environ, HOME=str(tmp_path))
    assert subprocess.check_output(command, shell=True, env=env).startswith(b"Python")
    (tmp_path / ".pvmprofile").write_text('echo hello; PATH=$HOME:$PATH')
    assert subprocess.check_output(command, shell=True, env=env) == b"of the profile\n"


def test_check_knows_a_host_of_another_virtual_machine(box):
    box.fake_nodes()
    pvm.add_hosts("node1")
    check = [sys.executable, "-m", "pvm", "check", "node1"]
    assert box.run(check).status == 0
    (box.tmp / "elsewhere").mkdir()
    told = box.run(["env", "-u", "PVMSOCK", f"PVM_TMP={box.tmp}/elsewhere", *check])
    assert told.status == 1 and "FAILED node1 is in another virtual machine" in told.out, told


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
    supply = _supply.Supply()
    with mock.patch.object(_protocol.Channel, "watch", notice_first):
        supply.survey("node1")
    assert supply.lacks_package("node1")


def test_a_venv_travels_once_for_each_content(box):
    make_venv(box)
    box.write("project/edited.py", "VALUE = 7")
    box.write(f"{SITE}/editable.pth", f"{box.tmp}/project\n")
    os.symlink(box.write("outside/data", "linked"), "env/data")
    os.symlink(box.tmp / "outside", "outside/loop")
    os.symlink(box.tmp / "outside", "env/share")
    cache = bare(box, "node1")
    told = box.run(["env/bin/python", "-m", "pvm", "check", "--ship", "node1"])
    assert told.status == 0 and f"environment {box.tmp}/env (1 MB) will be sent" in told.out
    out = ship(box, """
        import pvm, subprocess, sys, edited
        def work():
            import extra
            return (subprocess.check_output("tool", text=True).strip() == extra.__file__,
                    open(sys.prefix + "/data").read(), edited.VALUE)
        class Thing:
            def value(self):
                return __import__("extra").VALUE
        with pvm.Executor(2, hosts=["node1"], ship=True) as ex:
            print(*ex.options(host="node1").submit(work).result())
            print(pvm.actor(Thing, host="node1").value().result())
    """)
    assert out == "True linked 7\n1\n"
    first, = environments(cache)
    (first / "kept").touch()
    os.utime(f"{SITE}/extra.py")
    assert ship(box) == "1\n" and environments(cache) == [first] and (first / "kept").exists()
    os.truncate(first / SITE[4:] / "extra.py", 0)
    assert ship(box) == "1\n" and not (first / "kept").exists()
    box.write(f"{SITE}/extra.py", "VALUE = 2")
    assert ship(box) == "2\n" and len(environments(cache)) == 2


@only_in_full
def test_a_conda_environment_brings_its_interpreter(box):
    library = os.path.dirname(os.__file__)
    own = box.tmp / "env/lib" / os.path.basename(library)
    shutil.copytree(library, own, ignore=shutil.ignore_patterns(
        "test", "config-*", "*-packages", "__pycache__", "idlelib", "lib2to3", "sitecustomize.py"))
    box.write("env/conda-meta/history", "")
    box.write("env/pkgs/large", "")
    box.write(own / "extra.py", "import sys; VALUE = sys.executable")
    shutil.copytree(cloudpickle.__path__[0], own / "cloudpickle")
    os.mkdir("env/bin")
    shutil.copy(sys.executable, "env/bin/python")
    ship(box, "import os, sysconfig; os.makedirs(sysconfig.get_path('purelib'))")
    cache = bare(box, "node1")
    out = ship(box)
    copy, = environments(cache)
    assert out == f"{copy}/bin/python\n" and not (copy / "pkgs").exists()
    assert not (copy / "bin/python").is_symlink()


def test_a_host_that_sees_the_environment_gets_no_copy(box):
    make_venv(box)
    cache = bare(box, "node1", shared=["env"])
    assert ship(box) == "1\n" and not environments(cache)


def test_ship_refuses(box, monkeypatch):
    monkeypatch.setattr(sys, "prefix", str(box.tmp))
    with pytest.raises(ValueError, match="is in none; make one by `python3 -m venv`"):
        pvm.Executor(ship=True)
    box.write("pyvenv.cfg", "")
    os.truncate(box.write("large", ""), _shipment.BYTES_MAX + 10**8)
    with pytest.raises(ValueError, match="has 16.1 GB, and ship=True sends at most 16; make a"):
        pvm.Executor(ship=True)
    with pytest.raises(TypeError, match="ship must be True or False"):
        pvm.Executor(ship="no")


# The client stops itself in the middle of its first copy of the environment.
PAUSES = """
    import os, signal
    from pvm import _shipment
    pieces = _shipment.Environment.pieces
    def pausing(self):
        _shipment.Environment.pieces = pieces
        for number, piece in enumerate(pieces(self)):
            if number == 3:
                os.kill(os.getpid(), signal.SIGSTOP)
            yield piece
    _shipment.Environment.pieces = pausing
"""


def paused_client(box, cache):
    with open("env/noise", "wb") as file:
        file.write(os.urandom(8 * _cache.PIECE_BYTES))
    client = box.popen(["env/bin/python", box.write("paused.py", PAUSES + SHIPS)])
    wait_until(lambda: pvmtest.is_stopped(client.pid) and list(cache.glob("new.*/bin")),
               "the copy is under way")
    return client


@pytest.mark.parametrize("victim", pvmtest.size(["receiver"], ["receiver", "client"]))
def test_an_interrupted_copy(box, victim):
    make_venv(box)
    cache = bare(box, "node1")
    box.start()
    client = paused_client(box, cache)
    if victim == "client":
        client.kill()
        wait_until(lambda: not list(cache.glob("new.*")), "the draft is removed")
        assert not environments(cache) and ship(box) == "1\n"
    else:
        os.kill(*box.started("pvm._supply"), signal.SIGKILL)
        client.send_signal(signal.SIGCONT)
        assert client.communicate()[0] == b"1\n"
    assert len(environments(cache)) == 1 and not list(cache.glob("new.*"))


def test_two_clients_at_once_send_one_copy(box):
    make_venv(box)
    cache = bare(box, "node1")
    box.start()
    first = paused_client(box, cache)
    second = box.popen(["env/bin/python", box.write(
        "second.py", "\n    import logging; logging.basicConfig(level='INFO')" + SHIPS)])

    def locks():
        return [path for pid in box.started("pvm._supply") for path, _ in pvmtest.open_files(pid)
                if path.endswith(".lock")]

    wait_until(lambda: len(locks()) == 2, "the second receiver waits")
    first.send_signal(signal.SIGCONT)
    out, told = second.communicate()
    assert first.communicate()[0] == out == b"1\n" and b"sending" not in told
    assert len(environments(cache)) == 1


# ---- shipments and the cache, without a daemon ----

def shipment_of(folder):
    root = os.path.abspath(folder)
    return _shipment.Shipment("it", lambda: _shipment._tree(root, "", lambda _: False))


def store(shipment):
    wanted = _cache.Wanted(shipment.digest(), shipment.size)
    wanted.store(shipment.pieces())
    return wanted.folder


def test_memory_does_not_grow_with_the_size(box):
    os.truncate(box.write("tree/zeros", ""), 48 << 20)
    with open("tree/noise", "wb") as file:
        file.write(os.urandom(8 << 20))
    tracemalloc.start()
    folder = store(shipment_of("tree"))
    peak = tracemalloc.get_traced_memory()[1]
    tracemalloc.stop()
    assert peak < 4 << 20 and subprocess.call(["diff", "-rx", ".pvm-*", "tree", folder]) == 0


def test_a_tree_that_changes_is_not_stored_under_its_old_digest(box):
    box.write("tree/a", "1")
    shipment = shipment_of("tree")
    shipment.digest()
    box.write("tree/a", "2")
    with pytest.raises(ValueError, match="has changed meanwhile"):
        store(shipment)
    assert not shipments(box.tmp / ".cache/pvm/python")


def test_a_stalled_copy_holds_up_no_other(box, monkeypatch):
    monkeypatch.setattr(_cache, "STALL_S", 0)
    box.write("tree/a", "1")
    shipment = shipment_of("tree")
    with open(_cache.Wanted(shipment.digest(), 1).folder + ".lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        assert os.path.exists(store(shipment) + "/a")


def test_expiry(box):
    folders = {}
    for name in "old", "recent", "running":
        box.write(f"{name}/{name}", "")
        folders[name] = store(shipment_of(name))
    drafts = [box.write(f".cache/pvm/python/new.{name}/a", "").parent for name in ("old", "busy")]
    with contextlib.closing(open(f"{folders['running']}/{_cache.USED}")) as used:
        fcntl.flock(used, fcntl.LOCK_SH)
        make_old(drafts[0], *(f"{folder}/{_cache.USED}" for folder in folders.values()))
        make_old(f"{folders['recent']}/{_cache.USED}", days=29)
        _cache.Wanted("0" * 64, 0)
    assert [os.path.exists(path) for path in [*folders.values(), *drafts]] == [0, 1, 1, 0, 1]


def test_a_copy_outside_of_the_home_is_not_looked_for_on_other_hosts(box, monkeypatch):
    for cache, is_named in (".cache/pvm", True), ("pvm-0/agent", False):
        folder = str(box.write(f"{cache}/python/0/{_cache.DIGEST}", "").parent)
        monkeypatch.setattr(pvm._launch, "home", lambda: folder)
        monkeypatch.setattr(sys, "prefix", folder)
        assert (folder in pvm._launch.python_arguments("a")) == is_named
        assert (pvm._launch.interpreter() == sys.executable) == is_named


def test_a_folder_in_tmp_that_others_can_write_is_refused(box):
    box.write(".cache", "no folder")
    assert _cache._choose() == f"{box.tmp}/pvm-{os.getuid()}/agent/python"
    os.chmod(f"pvm-{os.getuid()}", 0o707)
    with pytest.raises(_cache.Unfit, match="is not yours alone"):
        _cache._choose()
