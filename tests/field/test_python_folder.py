# SPDX-License-Identifier: BSD-3-Clause
"""copy_folder=True and same_path=True. system/folders/test_python_folders.py has drawn programs."""
import os
import re
import shlex
import sys

import pytest

import fakeslurm
import fakessh
from computers import write

pytestmark = pytest.mark.seconds(15)

HEAD = """
    import concurrent.futures, glob, importlib, os, pathlib, subprocess, sys, threading, time, pvm
    from subprocess import getoutput as sh
"""
EXECUTOR = HEAD + """
    ex = pvm.Executor(2, hosts=["south"], copy_folder=True)
    south, here = ex.options(host="south"), ex.options(host=pvm.me().host)
    def there(*call):
        return south.submit(*call).result()
"""
LOSE_SOUTH = """
    south.options(retries=0).submit(lambda: os.kill(os.getppid(), 9)).exception()
"""


@pytest.fixture(autouse=True)
def south(vm, hosts):
    """It has an old folder, in which only `equal` is the user's."""
    host = hosts.make("south")
    for name, ours, theirs in ("factor", "7", "old"), ("equal", "1", "1"):
        vm.write(name, ours)
        write(fakessh.own_view(vm.home, "south", "project/" + name), theirs)
    return host


# ---- paths ----

def test_a_path_to_the_hosts_own_disk_is_refused_however_it_is_used(vm):
    vm.python(HEAD + """
    import ctypes
    pvm.add_hosts("south")
    HERE, path = pathlib.Path(__file__).parent, os.path.abspath("factor")
    def swallow():
        try:
            open(HERE / "local.txt")
        except Exception:
            pass
    def attempt(*call):
        with pvm.Executor(1, copy_folder=True) as ex:
            future = ex.options(host="south").submit(*call)
            return future.exception() or future.result()
    sh("touch local.txt")
    for call in [((HERE / "factor").read_text,), (sh, "cat ~/project/factor"), (swallow,),
                 (lambda: ctypes.CDLL(None).open(path.encode(), 0),), (os.listdir, HERE),
                 ((HERE / "new").touch,)]:
        assert isinstance(error := attempt(*call), pvm.Error), (call, error)
    assert attempt((HERE / "equal").read_text) == "1" and attempt(str, path) == path
    """)


def test_file_and_a_reload_lead_into_the_copy(vm):
    reader = "import pathlib\ndef read(): return (pathlib.Path(__file__).%s / 'factor').read_text()"
    vm.write("single.py", reader % "parent")
    vm.write("package/__init__.py", reader % "parents[1]")
    vm.write("params.py", "N = 1")
    done = vm.python(EXECUTOR + """
    import package, single
    def rewrite():
        import params
        pathlib.Path("params.py").write_text("N = 22")
        return importlib.reload(params).N
    print(there(single.read), there(package.read),
          there(lambda: pathlib.Path(__file__).with_name("factor").read_text()))
    sh("echo ' * 2' >>single.py")
    print(there(importlib.reload(single).read), there(rewrite))
    ex.sync_folder()
    """)
    assert done.out == "7 7 7\n77 22\n" and not done.err


def test_with_the_same_path_absolute_paths_work(vm):
    vm.python(EXECUTOR.replace("copy_folder", "same_path") + """
    there(sh, "cp {0}/factor {0}/out".format(os.getcwd()))
    assert there(len, ex.put(bytes(1 << 20))) == 1 << 20
    """)
    assert vm.read("out") == "7"


@pytest.mark.full
def test_with_the_same_path_dask_needs_no_sync(vm):
    pytest.importorskip("dask", reason="the Python module dask is not installed")
    vm.python(EXECUTOR.replace("copy_folder", "same_path") + """
    import dask
    os.mkdir("parts")
    dask.delayed(sh)("cp factor parts").compute(scheduler=south)
    assert sh("cat parts/factor") == "7"
    """)


# ---- sync_folder() ----

@pytest.mark.full
def test_after_ctrl_c_a_sync_waits_for_the_cleanup_of_the_calls(vm):
    vm.python(EXECUTOR + """
    def fit(client):
        try:
            pvm.Task(client).send("begun")
            time.sleep(600)
        finally:
            time.sleep(1)
            pathlib.Path("saved").touch()
    import signal
    signal.signal(signal.SIGALRM, signal.default_int_handler)
    results = south.map(fit, [pvm.me()])
    pvm.recv()
    try:
        signal.setitimer(signal.ITIMER_REAL, 0.5)
        next(results)
    except KeyboardInterrupt:
        ex.sync_folder()
    assert os.path.exists("saved")
    """)


def test_a_sync_waits_for_calls_and_moves_both_ways(vm):
    done = vm.python(EXECUTOR + """
    def begin_log():
        sys.log = open("log", "w", buffering=1)
        print(1, file=sys.log)
    south.submit(begin_log)
    unread = south.map(lambda n: pathlib.Path(f"{n}.out").touch(), range(100))
    ex.sync_folder()
    print(len(glob.glob("*.out")), os.path.exists("log"))
    sh("echo 8 >factor; rm *.out")
    ex.sync_folder()
    print(there(lambda: print(2, file=sys.log) or sys.log.close() or sh("cat factor; echo *.out")))
    ex.sync_folder()
    """)
    assert (done.out, vm.read("log")) == ("100 True\n8\n*.out\n", "1\n2\n")


@pytest.mark.full
def test_calls_of_other_threads_wait_for_a_sync_and_a_callback_is_refused(vm):
    vm.python(EXECUTOR + """
    def append():
        for n in range(200):
            there(sh, f"echo {n} >>rows")
    (thread := threading.Thread(target=append)).start()
    while thread.is_alive():
        ex.sync_folder()
    """)
    assert vm.read("rows").split() == list(map(str, range(200)))
    assert "a callback cannot wait" in vm.python(EXECUTOR + """
    gate = concurrent.futures.Future()
    south.submit(id, gate).add_done_callback(lambda _: ex.sync_folder())
    gate.set_result(1)
    there(id, gate)
    """).err


@pytest.mark.full
def test_a_name_is_kept_first_as_a_file_and_then_as_a_folder(vm):
    vm.python(EXECUTOR + """
    there(sh, "rm factor"), ex.sync_folder()
    sh("mkdir factor; printf 8 >factor/part"), ex.sync_folder()
    there(sh, "rm -r factor")
    """)
    vm.sh("test ! -e factor && cd .pvm-replaced/*/removed && cat factor factor.*/part", "78")


def full(*values):
    return pytest.param(*values, marks=pytest.mark.full)


LIBRARIES = """
    import dask, joblib, pvm.joblib
    def loop(lines):
        with joblib.parallel_backend("pvm", executor=south):
            joblib.Parallel(batch_size=1)(map(joblib.delayed(sh), lines))
    @dask.delayed
    def write():
        if "PVMFOLDERCOPY" in os.environ:
            pathlib.Path("factor").write_text("8")
    @dask.delayed
    def read(_):
        return pathlib.Path("factor").read_text()
    def graph(scheduler):
        written = [write() for _ in range(8)]
        dask.compute([read(written) for _ in range(8)], scheduler=scheduler)
"""


@pytest.mark.full
@pytest.mark.parametrize("program", [
    "loop(['mktemp -p .'] * 12)", "loop(['touch a']); loop(['cat a'])",
    "graph(south); graph(south)"])
def test_joblib_and_dask_need_no_sync_for_the_files_of_one_host(vm, program):
    for module in "dask", "joblib":
        pytest.importorskip(module, reason=f"the Python module {module} is not installed")
    assert not vm.python(f"{EXECUTOR}{LIBRARIES}\n    {program}").err


# ---- actors, tasks, and executors within them ----

def test_actors_and_scripts_share_the_copy_and_may_outlive_the_executor(vm):
    vm.write("tools/child.py", """
        import pathlib, pvm
        pvm.recv()
        pathlib.Path("task").write_text((pathlib.Path(__file__).parents[1] / "call").read_text())
        pvm.parent().send(0)
    """)
    vm.python(EXECUTOR + """
    there(sh, "cp factor call")
    actor = pvm.actor(pathlib.Path, "actor", host="south")
    task, = pvm.spawn("tools/child.py", where="south")
    ex.shutdown()
    actor.write_text(sh("cat call")).result()
    task.send(0), pvm.recv(task)
    """)
    vm.sh("cat actor task", "77")


@pytest.mark.full
@pytest.mark.parametrize("option", [False, True])
def test_an_executor_in_a_task_inherits_the_folder_or_copies_it(vm, hosts, option):
    hosts.make("north")
    vm.python("")  # skips the test without the package
    vm.write("main.py", HEAD + f"""
    pvm.add_hosts("south")
    with pvm.Executor(1, copy_folder={option}) as ex:
        ex.options(host="south").submit(lambda: sh(f"cp {{os.path.dirname(__file__)}}/factor out"))
    """)
    vm.sh(f"pvm --copy-folder --no-local -S north -np 1 {sys.executable} main.py; cat out", "7")


@pytest.mark.parametrize("option", ["--copy-folder", full("--same-path")])
def test_map_takes_the_option(vm, option):
    vm.write("work.py", "def items(): return range(9)\ndef work(n): open(f'{n}.out', 'w').close()")
    vm.python("")  # skips the test without the package
    assert not vm.sh(f"{sys.executable} -m pvm map {option} work.py south").err
    assert len(list(vm.folder.glob("*.out"))) == 9


# ---- losses ----

@pytest.mark.full
@pytest.mark.faults
@pytest.mark.parametrize("make", ["mmap.mmap(fd, 0)", "libc.mmap(None, 1, 3, 1, fd, None)"])
def test_a_write_through_an_open_map_counts_as_lost(vm, make):
    assert "south is lost" in vm.python(EXECUTOR + f"""
    import ctypes, mmap
    def write(fd):
        (libc := ctypes.CDLL(None)).mmap.restype = ctypes.POINTER(ctypes.c_byte)
        sys.kept = {make}
        sys.kept[0] = 0
    there(write, there(os.open, "factor", os.O_RDWR))
    """ + LOSE_SOUTH, status=1).err


@pytest.mark.full
@pytest.mark.faults
@pytest.mark.parametrize("left", ["59:00", "0:40"])
def test_a_node_with_its_own_disk_returns_its_files_before_it_goes(vm, south, left):
    """It is idle, or its time limit is near."""
    fakeslurm.install(slurm := south.home / "slurm", 1)
    south.at_login(f"export PATH={slurm}/bin:$PATH FAKE_SLURM={slurm} SLURM_CONF={slurm}/nodes")
    own_disk = "mount --bind -o X-mount.mkdir ~/disk ~/pvm-work"
    (south.home / "disk").mkdir()
    enter = south.write("enter", '#!/bin/sh\nexec %s "$@"' %
                        shlex.join(fakessh.in_namespaces("m", own_disk)))
    write(slurm / "hooks/task", f"enter={enter}")
    write(slurm / "hooks/prolog", f"echo {left} >left.$$")
    vm.python(EXECUTOR.replace('["south"]', '["south slurm=1"]') + f"""
    pvm._pool._cluster.IDLE_S = {1 if left == "59:00" else 999}
    there(sh, "cp factor out")
    while not os.path.exists("out") or ({left == "59:00"} and os.listdir("{slurm}/jobs")):
        time.sleep(0.05)
    """)
    assert vm.read("out") == "7" and os.listdir(south.home / "disk")


@pytest.mark.full
@pytest.mark.faults
def test_a_dead_host_stops_only_a_new_job(vm, south):
    south.at_login("exit 255")
    vm.start()
    script = "import pvm; print(pvm.Executor(1, hosts=%r, job='a').submit(abs, -1).result())"
    vm.python(script % ["south"], status=1)
    vm.python(script % [])
    done = vm.python(script % ["south"])
    assert done.out == "1\n" and "goes on without a host: south" in done.err


@pytest.mark.faults
def test_a_lost_host_is_no_error_if_its_files_are_back(vm):
    vm.python(EXECUTOR + """
    there(sh, "touch out"), there(sh, "cp factor draft; rm draft")
    """ + LOSE_SOUTH)


@pytest.mark.faults
@pytest.mark.parametrize("end, said", [("", "pvm: "), full("ex.shutdown()", "Error: ")])
def test_a_lost_host_with_an_open_file_fails_the_executor(vm, south, end, said):
    done = vm.python("""
    import atexit, ctypes
    atexit.register(print, "handled")
    (log := open("../log", "w")).write("buffered")
    (libc := ctypes.CDLL(None)).fopen.restype = ctypes.c_void_p
    libc.fputs(b"in C", ctypes.c_void_p(libc.fopen(b"../c", b"w")))
    """ + EXECUTOR + f"""
    there(lambda: setattr(sys, "log", open("out", "w")) or print(1, file=sys.log, flush=True))
    {LOSE_SOUTH}
    {end}
    """, status=1)
    assert re.search(said + ".*not all files", done.err)
    assert (done.out, vm.read("../log"), vm.read("../c")) == ("handled\n", "buffered", "in C")
    place, = re.findall(r"south is lost, .* stay in (\S+)", done.err)
    assert south.sh(f"cat {place}/out").out == "1\n"
