# SPDX-License-Identifier: BSD-3-Clause
"""pvm.Executor on one host."""
import asyncio
import concurrent.futures
import functools
import itertools
import logging
import os
import random
import signal
import subprocess
import sys
import threading
import time

import numpy as np
import pytest

import pvm
import work
from helpers import need, only_in_full
from pvm._base import _locks
from pvm._pool import _pool
from pvmtest import await_end, size, wait_until

pytestmark = [pytest.mark.generic, pytest.mark.newer]


def pid_in(name):
    wait_until(lambda: work.runs(name), f"{name} runs")
    return work.runs(name)[0]


def test_two_executors_and_the_users_messages_stay_apart(ex):
    me = pvm.me()
    with pvm.Executor(1) as other:
        futures = [pool.submit(lambda i: me.send(i, 9) or -i, i)
                   for i in range(20) for pool in (ex, other)]
        assert sorted(pvm.recv().obj for _ in futures) == sorted([*range(20)] * 2)
        assert [future.result() for future in futures[::2]] == [-i for i in range(20)]
    assert pvm.try_recv() is None


def test_functions_of_main_see_the_present_values(box):
    box.python("""
        import dataclasses, pvm
        factor, table, model, state = 2, [1], None, {}
        @dataclasses.dataclass
        class Point:
            x: int
        def scale(x): return x * factor
        def outer(x): return scale(x)
        def lookup(): return Point(table[0])
        def load(name):
            global model
            model = state["name"] = name
        with pvm.Executor(1, initializer=load, initargs=["big"]) as ex:
            for factor in range(40):
                table[0] = factor
                assert ex.submit(outer, 3).result() == 3 * factor
                assert ex.submit(lookup).result() == Point(factor)
                assert len({ex._functions.get(pvm._serialize._code.Packer(ex._functions, outer))
                            for _ in "ab"}) == 1
            assert ex.submit(lambda: (model, state)).result() == ("big", {"name": "big"})
    """)


def test_arrays_are_writable_and_workers_are_lean(ex):
    assert not ex.submit(lambda: "numpy" in sys.modules).result()
    cpus = pvm._base._session.inquire("host", 0)[0]["cpus"]
    assert ex.submit(os.getenv, "OMP_NUM_THREADS").result() == str(max(cpus // 2, 1))
    assert ex.submit(lambda a: a.__iadd__(1), np.ones(10**6)).result().sum() == 2e6


def test_modules_are_fetched_unless_installed(box, ex, monkeypatch):
    box.write("own/models/__init__.py", "from .deep.leaf import triple")
    box.write("own/models/deep/leaf.py", "def triple(x):\n    return 3 * x\n")
    box.write("site-packages/installed.py", "def f(): pass")
    for folder in "own", "site-packages":  # too late for the workers' sys.path
        monkeypatch.syspath_prepend(box.tmp / folder)
    assert ex.submit(lambda: __import__("models").triple(2)).result() == 6
    assert "return 3 * x" in str(ex.submit(__import__("models").triple, None).exception().__cause__)
    assert isinstance(ex.submit(__import__("installed").f).exception(), ModuleNotFoundError)


def test_exceptions(ex):
    class Picky(Exception):
        def __init__(self, a, b):
            super().__init__(f"{a} {b}")

    def fail(make):
        raise make()

    error = ex.submit(fail, lambda: KeyError(pvm.me())).exception()
    assert str(error.__cause__).startswith(f"in task {error.args[0]} on h0:\nTraceback")
    assert "raise make()" in str(error.__cause__) and "worker.py" not in str(error.__cause__)
    with pytest.raises(Picky, match="^1 2$"):
        ex.submit(fail, lambda: Picky(1, 2)).result()
    with pytest.raises(pvm.RemoteError, match="ValueError: <unlocked"):
        ex.submit(fail, lambda: ValueError(threading.Lock())).result()
    with pytest.raises(TypeError, match="the result cannot be sent"):
        ex.submit(lambda: threading.Lock()).result()
    assert ex.submit(sys.exit, 3).exception().code == 3


def test_output_and_logging(ex, capsys, caplog):
    def talk():
        print("grüße", end="")
        print("oh", file=sys.stderr)
        logging.getLogger("model").warning("%d epochs", 3)
        logging.getLogger("model").debug("hidden")

    ex.submit(talk).result()
    assert capsys.readouterr() == ("grüße", "oh\n")
    assert caplog.record_tuples == [("model", logging.WARNING, "3 epochs")]
    ex.submit(os.system, "echo from C")
    ex.shutdown()
    with pvm.Executor(1, output=False) as silent:
        silent.submit(talk)
    assert capsys.readouterr() == ("from C\n", "")


def test_cancel_kill_and_timeout(ex):
    first, second, third = (ex.submit(work.hold, name, "go") for name in "abc")
    pid = pid_in("a")
    assert third.cancel() and not first.cancel()
    ex.kill(first)
    assert str(first.exception()) == "item 0 of hold() was killed"
    await_end(pid)
    late = ex.options(timeout=0.1).submit(time.sleep, 3600)
    assert isinstance(late.exception(), TimeoutError) and "0.1 s on h0" in str(late.exception())
    assert ex.options(timeout=60).submit(work.hold, "go", ".").result() == "go"
    assert second.result() == "b" and [len(work.runs(name)) for name in "abc"] == [1, 1, 0]


def test_waits_while_a_call_runs(ex):
    futures = concurrent.futures
    held, good, bad = ex.submit(work.hold, "a", "go"), ex.submit(abs, -1), ex.submit(divmod, 1, 0)
    assert futures.wait([held, good], return_when=futures.FIRST_COMPLETED) == ({good}, {held})
    for when, timeout in (futures.FIRST_EXCEPTION, None), (futures.ALL_COMPLETED, 0.05):
        assert futures.wait([held, good, bad], timeout, when) == ({good, bad}, {held})
    ended = futures.as_completed([held, good], timeout=0)
    assert next(ended) is good
    with pytest.raises(TimeoutError):
        next(ended)
    with pytest.raises(TimeoutError):
        next(ex.map(work.hold, "b", ["go"], timeout=0.05))
    work.hold("go", ".")


def test_shutdown_cancels_what_waits_and_finishes_what_runs(ex):
    running = [ex.submit(work.hold, name, "go") for name in "ab"]
    wait_until(lambda: work.runs("a") and work.runs("b"), "both run")
    waiting = [ex.submit(work.hold, "c", "go") for _ in range(48)]
    ex.shutdown(wait=False, cancel_futures=True)
    wait_until(lambda: all(future.cancelled() for future in waiting), "all are cancelled")
    work.hold("go", ".")
    assert [future.result() for future in running] == ["a", "b"] and not work.runs("c")


def test_a_hanging_item_stops_nobody(ex):
    futures = [ex.submit(time.sleep, 3600 if i == 700 else 0) for i in range(1500)]
    hanging = futures.pop(700)
    assert not concurrent.futures.wait(futures, 60).not_done and hanging.running()


def test_a_dead_worker_is_noticed_though_its_child_lives(ex):
    def die():
        subprocess.Popen(["sleep", "3600"])
        os.kill(os.getpid(), 9)

    assert isinstance(ex.options(retries=0).submit(die).exception(60), pvm.WorkerLost)


@pytest.mark.parametrize("retries", size([2], [0, 2]))
def test_retries_count_for_the_guilty_item_of_a_chunk(ex, retries):
    results = ex.options(retries=retries).map(functools.partial(work.fit, fatal=900), range(2000))
    assert list(itertools.islice(results, 900)) == list(range(900))
    with pytest.raises(pvm.WorkerLost, match="item 900 of"):
        next(results)
    assert len(work.runs("fatal")) == retries + 1 and ex.submit(abs, -1).result() == 1


@pytest.mark.parametrize("buffersize, ahead", [(None, 32), (3, 3)])
def test_map_reads_little_ahead(ex, buffersize, ahead, monkeypatch):
    monkeypatch.setattr("pvm._pool._map.PATIENCE_S", 3600)  # no item counts as slow
    read = []
    results = ex.map(abs, (read.append(i) or i for i in itertools.count()), buffersize=buffersize)
    for taken, value in zip(range(1000), results):
        assert value == taken and len(read) <= taken + ahead
    ex.shutdown()
    with pytest.raises(concurrent.futures.CancelledError):
        list(results)


def test_map_chunks_and_keeps_failures_in_place(ex):
    assert list(ex.map(abs, range(50_000))) == list(range(50_000))
    assert ex._loop.pool.last_number < 10_000
    for results in (ex.map(lambda x: 1 // (x - 900), range(2000)),
                    ex.map(abs, (1 // (x - 900) for x in range(2000)))):
        assert len(list(itertools.islice(results, 900))) == 900
        with pytest.raises(ZeroDivisionError):
            next(results)
    assert list(ex.map(lambda x: time.sleep(0.01) or x, range(9), chunksize=9)) == list(range(9))


def test_a_map_is_whole_after_the_block(ex):
    with ex:
        results = ex.map(abs, iter(range(500)))
        ex.map(work.hold, ["unread"] * 100, itertools.repeat("."))
    assert list(results) == list(range(500)) and len(work.runs("unread")) == 100


def test_ctrl_c_at_any_moment_keeps_the_pool(ex):
    signal.signal(signal.SIGINT, signal.default_int_handler)
    draw = random.Random(1)
    for _ in range(size(4, 10)):
        timer = threading.Timer(draw.uniform(0.01, 0.03), os.kill, (os.getpid(), signal.SIGINT))
        with pytest.raises(KeyboardInterrupt):
            timer.start()
            sum(ex.map(abs, itertools.count()))
        assert list(ex.map(abs, range(200), timeout=60)) == list(range(200))
    ex.shutdown()


@pytest.mark.parametrize("kind", [_locks.Lock, _locks.RLock])
def test_ctrl_c_leaves_no_lock_locked(kind):
    def spin():
        while True:
            with lock:
                pass

    def interrupt(_number, frame):
        """Elsewhere, as in a finalizer, the exception might be lost."""
        if frame.f_code.co_name in ("spin", "_enter"):
            raise KeyboardInterrupt

    previous = signal.signal(signal.SIGALRM, interrupt)
    signal.setitimer(signal.ITIMER_REAL, 0.001, 0.001)
    try:
        for _ in range(50):
            lock = kind()
            pytest.raises(KeyboardInterrupt, spin)
            pytest.raises(RuntimeError, lock.release)
    finally:
        signal.setitimer(signal.ITIMER_REAL, 0)
        signal.signal(signal.SIGALRM, previous)


def test_threads_callbacks_and_asyncio(ex):
    async def gather():
        loop = asyncio.get_running_loop()
        assert await ex.submit(abs, -1) == 1
        return await asyncio.gather(*(loop.run_in_executor(ex, abs, -i) for i in range(200)))

    with concurrent.futures.ThreadPoolExecutor(4) as threads:
        assert list(threads.map(lambda _: asyncio.run(gather()), "abcd")) == [[*range(200)]] * 4
    chained = concurrent.futures.Future()
    ex.submit(time.sleep, 0.01).add_done_callback(lambda _: chained.set_result(ex.submit(abs, -2)))
    assert chained.result(60).result(60) == 2


@only_in_full
def test_dask(ex):
    dask = need("dask")
    assert dask.delayed(os.getpid)().compute(scheduler=ex) in [task.pid for task in pvm.tasks()][1:]


@only_in_full
def test_joblib(ex):
    joblib = need("joblib")
    __import__("pvm.joblib")
    with joblib.parallel_backend("pvm", executor=ex):
        with pytest.raises(ZeroDivisionError):
            joblib.Parallel()(joblib.delayed(divmod)(1, i) for i in range(1))
        assert joblib.Parallel()(joblib.delayed(abs)(-i) for i in range(2000)) == [*range(2000)]


def test_a_forked_child_forgets_the_executors(box):
    assert box.python("""
        import os, sys, pvm
        with pvm.Executor(1) as ex:
            if os.fork() == 0:
                try:
                    ex.submit(abs, 1)
                except RuntimeError:
                    with pvm.Executor(1) as own:
                        sys.exit(own.submit(abs, -7).result())
            print(os.waitstatus_to_exitcode(os.wait()[1]), ex.submit(abs, -8).result())
    """) == "7 8\n"


def test_an_idle_worker_returns_no_call(vm, monkeypatch):
    """A returned call would lose its place near its arguments."""
    def always_look_for_a_backlog():
        has_looked = threading.Event()
        pvm._core.await_long_call = lambda _: has_looked.set() or time.sleep(0)
        return has_looked.wait(60)

    numbers, returned = [], _pool.Pool.returned
    monkeypatch.setattr(_pool.Pool, "returned",
                        lambda *args: numbers.extend(args[2]) or returned(*args))
    with pvm.Executor(1) as ex:
        assert ex.submit(always_look_for_a_backlog).result(60)
        assert [ex.submit(abs, -i).result(60) for i in range(100)] == [*range(100)]
    assert numbers == []


def test_a_child_can_exit_if_its_call_forked_while_the_worker_returned_a_backlog(vm):
    def fork():
        def take_items():
            is_returning.set()
            has_ended.wait(60)
            return []

        is_returning, has_ended = threading.Event(), threading.Event()
        pvm._base._session.to_parent.take_items = take_items
        assert is_returning.wait(60)
        if not (child := os.fork()):
            sys.exit()
        ended, _ = os.waitpid(child, 0)
        has_ended.set()
        return ended == child

    with pvm.Executor(1) as ex:
        assert ex.submit(fork).result(30)


def test_a_dropped_executor_finishes_and_ends(box):
    assert list(pvm.Executor(1).map(abs, range(99))) == list(range(99))
    assert pvm.Executor(1).submit(abs, -1).result() == 1
    wait_until(lambda: not pvm._pool._loop.running, "both end")
