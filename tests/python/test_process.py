# SPDX-License-Identifier: BSD-3-Clause
"""A worker is an ordinary process: what it inherits, how it logs, what it starts, how it ends."""
import concurrent.futures.process
import functools
import logging
import multiprocessing
import os
import subprocess
import sys
import threading

import pytest

import pvm
import work
from pvmtest import await_end, is_alive, wait_until, words_of

pytestmark = pytest.mark.newer

SECRET = os.urandom(8).hex()
COMPARISON = """
    import atexit, concurrent.futures, locale, logging, multiprocessing as mp, os, resource, sys
    import threading, time, warnings
    from multiprocessing import shared_memory

    def observe(name, queue, memory):
        global unclosed
        seen = dict(os.environ, argv=sys.argv, folder=os.getcwd(), flags=str(sys.flags),
                    options=sys._xoptions, hash=hash("a"),
                    # Importing pvm in a free-threaded Python adds one filter.
                    warnings=[str(one) for one in warnings.filters if "GIL" not in str(one)],
                    zone=time.tzname, locale=locale.setlocale(locale.LC_CTYPE), nice=os.nice(0),
                    umask=os.umask(0), files=resource.getrlimit(resource.RLIMIT_NOFILE),
                    input=sys.stdin.read(), output=(sys.stdout.name, sys.stdout is sys.__stdout__),
                    process=mp.current_process().name[:12], parent=mp.parent_process().pid,
                    script=sys.modules["__main__"].__file__,
                    threads=threading.active_count(), handlers=len(logging.root.handlers))
        try:
            seen["child"] = os.waitpid(-1, os.WNOHANG)
        except ChildProcessError:
            pass
        queue.put(name)
        attached = shared_memory.SharedMemory(memory)
        attached.buf[0] += 1
        seen["made"] = shared_memory.SharedMemory(memory + "+", create=True, size=1).size
        logging.basicConfig(filename=name + ".log", level=logging.INFO)
        logging.info("logged")
        unclosed = open(name + ".open", "w")
        unclosed.write("written")
        atexit.register(open(name + ".exit", "w", buffering=1).write, "handled\\n")
        threading.Thread(target=lambda: threading.main_thread().join() or
                         os.mknod(name + ".thread")).start()
        return {key: value for key, value in seen.items() if not key.startswith(("PVM", "OMP"))}

    def run(name, executor):
        with executor:
            seen = executor.submit(observe, name, queue, memory.name).result()
        shared_memory.SharedMemory(memory.name + "+").unlink()
        return seen | {end: open(f"{name}.{end}").read() for end in "log open exit thread".split()}

    if __name__ == "__main__":
        import pvm
        os.environ.update(PYTHONHASHSEED="7", TZ="JST-9", LANG="C.UTF-8", LINES="two\\nlines=")
        os.putenv("BELOW_PYTHON", b"\\xff")
        del os.environ["STALE"]
        os.umask(0o27), os.nice(1), os.mkdir("sub"), os.chdir("sub")
        resource.setrlimit(resource.RLIMIT_NOFILE, (777, resource.getrlimit(7)[1]))
        memory = shared_memory.SharedMemory(create=True, size=1)
        with mp.get_context("fork").Manager() as manager:
            queue, spawn = manager.Queue(), mp.get_context("spawn")
            theirs = run("theirs", concurrent.futures.ProcessPoolExecutor(1, spawn))
            ours = run("ours", pvm.Executor(1, spawn))
            assert [queue.get(), queue.get(), memory.buf[0]] == ["theirs", "ours", 2]
        memory.unlink()
        print({key: (theirs.get(key), ours.get(key)) for key in theirs | ours
               if theirs.get(key) != ours.get(key)})
"""


def test_a_worker_sees_what_a_spawned_process_sees(box):
    box.env["STALE"] = "1"
    box.start()
    outcome = box.run([sys.executable, "-X", "faulthandler", "-W", "ignore::UserWarning", "-bb",
                       box.write("script.py", COMPARISON), "an argument"], 180)
    assert (outcome.status, outcome.out, outcome.err) == (0, "{}\n", ""), str(outcome)


def test_the_environment_on_another_computer(box, monkeypatch):
    box.fake_nodes()
    box.write("node1/home/.pvmprofile", "export THREADS=profile")
    box.write("node1.env", "export OWN=host COLOUR=host PYTHONPATH=/there")
    pvm.start("node1")
    os.environ.update(COLOUR=SECRET, THREADS="client", DISPLAY=":7", PYTHONOPTIMIZE="1")
    with pvm.Executor(1) as ex:
        os.environ["COLOUR"] = "too late"
        monkeypatch.chdir("/")
        seen, folder, optimize = ex.options(host="node1").submit(
            lambda: (dict(os.environ), os.getcwd(), sys.flags.optimize)).result()
        commands = [words_of(pid) for pid in box.started("pvm.worker")]
    pvm.halt()
    assert [seen.get(name) for name in ("COLOUR", "THREADS", "OWN", "HOME", "DISPLAY")] == [
        SECRET, "profile", "host", f"{box.tmp}/node1/home", None]
    assert seen["PYTHONPATH"] == os.environ["PYTHONPATH"] + ":/there"
    assert folder.endswith(str(box.tmp)) and optimize == 1
    assert commands and SECRET not in str(commands)


def test_a_job_has_the_environment_but_its_store_has_not(vm):
    os.environ["TOKEN"] = SECRET
    with pvm.Executor(1, job="j", store="store") as ex:
        assert ex.submit(lambda: os.environ["TOKEN"][::-1]).result() == SECRET[::-1]
    key = bytes(multiprocessing.current_process().authkey)
    stored = b"".join(path.read_bytes() for path in (vm.tmp / "store/j").iterdir())
    assert stored and SECRET.encode() not in stored and key not in stored


def test_a_record_reaches_each_place_once(vm, capsys, caplog):
    def log(text, **options):
        if options:
            logging.basicConfig(force=True, format="worker %(message)s", **options)
        logging.warning(text)

    own = [logging.FileHandler("shared.log"), logging.StreamHandler()]
    try:
        logging.root.handlers += own
        with pvm.Executor(1) as ex:
            ex.submit(log, "a").result()
            ex.submit(log, "b", level=logging.INFO).result()
            ex.submit(log, "c", filename="shared.log").result()
            ex.submit(log, "d", filename="own.log").result()
    finally:
        list(map(logging.root.removeHandler, own))
    assert caplog.messages == list("abcd") and capsys.readouterr().err == "a\nworker b\nc\nd\n"
    assert (vm.tmp / "shared.log").read_text() == "a\nb\nworker c\nd\n"
    assert (vm.tmp / "own.log").read_text() == "worker d\n"


def test_an_import_can_choose_its_own_and_its_loggers_class_and_the_start_method(box):
    box.write("library.py", """
        import logging, multiprocessing
        class Own(logging.Logger): pass
        logging.setLoggerClass(Own)
        log = logging.getLogger("library.inner.part")
        logging.setLoggerClass(logging.Logger)
        multiprocessing.set_start_method("forkserver")
        import sys
        sys.modules[__name__].__class__ = type("Guarded", (type(sys),), {})  # as mpmath does
    """)
    assert box.python("""
        import logging, multiprocessing, sys, library, pvm
        logging.basicConfig(stream=sys.stdout, format="%(message)s")
        logging.getLogger("library").setLevel(logging.INFO)
        logging.getLogger("library.inner.part").setLevel(logging.DEBUG)
        def look():
            library.log.debug("own level")
            logging.getLogger("library.other").info("level of the client's parent")
            logging.getLogger("library.other").debug("too low")
            logging.getLogger("unrelated").info("too low")
            return type(library.log).__name__, multiprocessing.get_start_method()
        with pvm.Executor(1) as ex:
            print(ex.submit(lambda: __import__("multiprocessing").get_start_method()).result())
        with pvm.Executor(1) as ex:
            print(*ex.submit(look).result())
    """) == "forkserver\nown level\nlevel of the client's parent\nOwn forkserver\n"


def test_a_record_names_its_worker(vm, caplog):
    with pvm.Executor(1) as ex:
        ex.submit(logging.warning, "text").result()
    assert [record.processName for record in caplog.records] == ["SpawnProcess-1"]


def test_a_host_of_another_machine_serves_beside_it_but_not_for_a_job(box, caplog):
    box.fake_nodes()
    box.write("node1.env", "case $1 in *-vbeside-1*) ;; *) echo PvmDupHost; exit 1; esac")
    with pytest.raises(pvm.Error, match="node1: .*in another virtual machine.*a job.*run your "
                                        "script.*lose its work and stored results.*id=NAME"):
        pvm.Executor(hosts="node1", job="night")
    with pvm.Executor(hosts="node1") as ex:
        assert ex.options(host="node1").submit(os.getenv, "PVM_VMID").result() == "beside-1"
    assert "node1 was added, although it is in another virtual machine" in caplog.text


def test_a_hostfile_stands_for_its_lines(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    text = "\ufeffa#1\r\n\r\n# b\r\n* lo=ada\r\n&c\r\nd,e ep=#x # f"
    for name in "a.txt", "node1":
        (tmp_path / name).write_bytes(text.encode())

    def lines_of(hosts):
        return [host.line for host in pvm._deploy._hostfile.read(hosts)]
    lines = ["a", "d lo=ada ep='#x'", "e lo=ada ep='#x'"]
    assert lines_of(["a.txt", "4/node1", "b.txt"]) == [*lines, "node1 slots=4", "b.txt"]
    assert lines_of("./node1") == lines_of(tmp_path / "node1") == lines != lines_of("node1")
    assert pvm.machine.explain_unknown("node1").endswith("write ./node1")


def test_a_workers_own_pools_have_the_script_and_its_modules(box):
    box.write("model.py", "VERSION = 1")
    assert box.python("""
        import concurrent.futures, dataclasses, multiprocessing, pathlib, threading
        import model, pvm
        @dataclasses.dataclass
        class Point:
            x: int
        def load(value):
            global offset, lock
            offset, lock = value, threading.Lock()
        def inner(point):
            return Point(point.x * model.VERSION + offset)
        def outer(method):
            load(0)
            with concurrent.futures.ProcessPoolExecutor(1, multiprocessing.get_context(method),
                                                        load, [10]) as pool:
                return list(pool.map(inner, [Point(1), Point(2)]))
        with pvm.Executor(1) as ex:
            pathlib.Path("model.py").write_text("VERSION = 200")
            for points in ex.map(outer, ["fork", "spawn", "forkserver"]):
                assert points == [Point(11), Point(12)], points
    """) == ""


def test_binary_output_arrives_whole(ex, capsysbinary):
    data = bytes(range(256)) + b"\xc3"
    ex.submit(lambda: sys.stdout.buffer.write(data) and print("\udcff\n", "\ud800")).result()
    assert capsysbinary.readouterr().out == data + b"\xff\n \\ud800\n"
    ex.submit(os.write, 1, data)
    ex.shutdown()
    assert capsysbinary.readouterr().out == data


def test_programs_end_with_a_killed_call_and_only_then(vm):
    def start(name, *ways):
        for words, options in ways:
            subprocess.Popen(["sh", "-c", f"{words} echo $$ >>{name}; exec sleep 3600"], **options)
        work.hold(name + "-worker", name + "-go")

    with pvm.Executor(1) as ex:
        future = ex.submit(start, "killed", ("", {"env": {}}), ("", {"start_new_session": True}),
                           ("trap '' TERM;", {}))
        wait_until(lambda: len(work.runs("killed")) == 3, "the programs run")
        ex.kill(future)
        ex.submit(start, "kept", ("", {}))
        await_end(*work.runs("killed"))
        wait_until(lambda: work.runs("kept"), "the next runs")
        vm.write("kept-go", "")
    wait_until(lambda: not vm.running("pvm-guard"), "the guards end")
    assert is_alive(work.runs("kept")[0])


def test_a_thread_that_never_ends_is_named(vm, capsys):
    def leave_thread():
        pvm._base._process.THREADS_LIMIT_S = 0.05
        sys.unclosed = open("file", "w")
        sys.unclosed.write("written")
        threading.Thread(target=threading.Event().wait, name="poller").start()

    with pvm.Executor(1) as ex:
        ex.submit(leave_thread).result()
    assert "poller; join them" in capsys.readouterr().err
    assert (vm.tmp / "file").read_text() == "written"


def test_max_tasks_per_child_and_worker_index(vm):
    with pvm.Executor(2, None, os.putenv, ("A", "b"), max_tasks_per_child=3) as ex:
        seen = list(ex.map(lambda _: (os.getpid(), pvm.worker_index()), range(15)))
    counts = sorted(map(seen.count, set(seen)))
    assert counts[-1] == counts[-4] == 3 and {index for _, index in seen} <= {0, 1}
    assert pvm.worker_index() is None


def test_the_rest_of_process_pool_executor(vm):
    with pytest.raises(ValueError, match="cannot be forked"):
        pvm.Executor(1, multiprocessing.get_context("fork"))
    with pytest.raises(concurrent.futures.process.BrokenProcessPool):
        with pvm.Executor(1, initializer=functools.partial(divmod, 1, 0)) as ex:
            ex.submit(abs, 1).result()
    with pvm.Executor(1) as ex:
        running, waiting = ex.submit(work.hold, "a"), ex.submit(work.hold, "b")
        vm.await_file("a")
        ex.terminate_workers()
    assert isinstance(running.exception(), pvm.WorkerLost) and waiting.cancelled()
