# SPDX-License-Identifier: BSD-3-Clause
"""However a call is stopped, its `finally` runs, and no row of a finished call is lost."""
import contextlib
import os
import signal
import sys
import threading

import pytest

import pvm
import work
from helpers import HERE, need
from pvm._pool import _interrupts
from pvmtest import await_end, size, wait_until

pytestmark = pytest.mark.newer

AGAIN = "the initializer runs again"


@contextlib.contextmanager
def ctrl_c_at(*names):
    """Presses it once for each of these files, when a call has written that."""
    def press():
        for name in names:
            wait_until(lambda: work.runs(name), f"a call is at {name}")
            signal.pthread_kill(threading.main_thread().ident, signal.SIGINT)

    signal.signal(signal.SIGINT, signal.default_int_handler)
    with pytest.raises(KeyboardInterrupt):
        threading.Thread(target=press, daemon=True).start()
        yield


def used_executor(workers=1, **options):
    ex = pvm.Executor(workers, initializer=work.open_rows, **options)
    ex.submit(work.add_row, "first").result()
    return ex


def rows():
    return work.text_of("rows").split()


def test_generated_interrupts(vm):
    outcome = vm.run([sys.executable, HERE / "generated/interrupts.py", "0", str(size(1, 20, 100))],
                     280)
    assert outcome.status == 0, outcome.err


def by_joblib(ex, *functions):
    joblib = need("joblib")
    __import__("pvm.joblib")
    with joblib.parallel_backend("pvm", executor=ex):
        joblib.Parallel()(joblib.delayed(function)("long") for function in functions)


def by_dask(ex, *functions):
    dask = need("dask")
    dask.compute(*(dask.delayed(function)("long") for function in functions), scheduler=ex)


@pytest.mark.parametrize("run", [by_dask, pytest.param(by_joblib, marks=pytest.mark.full)])
def test_a_failure_in_a_library_aborts_its_other_calls(vm, run):
    with used_executor(2) as ex:
        with pytest.raises(ZeroDivisionError):
            run(ex, lambda name: 1 / work.held(0, name), work.tidy)
        await_end(*work.runs("long"))
    assert sorted(rows()) == ["finally", "first"]


def test_a_killed_call_ends_its_worker_in_order(vm, caplog):
    with used_executor() as ex:
        call = ex.submit(work.tidy, "long")
        wait_until(lambda: work.runs("long"), "it runs")
        ex.kill(call)
        assert call.exception() and rows() == ["first", "finally"]
        assert ex.submit(work.add_row, "second").result() not in work.runs("long")
        assert isinstance(ex.options(timeout=0.01).submit(work.hold, "slow").exception(),
                          TimeoutError)
        ex.submit(work.add_row, "third")
    assert rows() == ["first", "finally", "second", "third"] and caplog.text.count(AGAIN) == 1


def test_an_interrupt_ends_a_call_in_system_and_a_worker_in_an_import(vm):
    vm.write("halting.py", "import work; work.tidy('import')")
    with used_executor() as ex:
        with ctrl_c_at("shell"):
            list(ex.map(lambda line: work.add_row(os.system(line)),
                        ["echo $PPID >shell; exec sleep 3600"]))
        ex.submit(lambda: sys.path.append(os.getcwd())).result()
        with ctrl_c_at("import"):
            list(ex.map(__import__, ["halting"]))
        assert work.runs("shell") == work.runs("import") != [ex.submit(os.getpid).result()]
    assert rows() == ["first", "finally"]


def test_each_cause_of_a_new_initializer_is_told_once(vm, caplog):
    with used_executor(max_tasks_per_child=1, retries=0) as ex:
        ex.submit(os._exit, 1).exception()
        assert list(ex.map(abs, [-1, -2])) == [1, 2]
    assert [text.partition(f"; {AGAIN}")[0] for text in caplog.messages] == [
        "new workers take over after max_tasks_per_child calls",
        "new workers take over after the loss of a worker"]


def test_a_worker_that_does_not_answer_is_ended(vm, caplog, monkeypatch):
    monkeypatch.setattr(_interrupts, "ANSWER_S", 0)
    monkeypatch.setattr(_interrupts, "ABORT_S", 3600)
    with used_executor() as ex:
        ex.submit(exec, "import pvm._base._process as it; it.CLEANUP_S = 0", {}).result()
        with ctrl_c_at("long"):
            list(ex.map(work.deaf, ["long"]))
        ex.submit(work.add_row, "second")
    assert rows() == ["first", "second"]
    assert "has not ended its call within" in caplog.text and AGAIN in caplog.text


def test_a_worker_that_cannot_end_is_killed(vm, caplog, monkeypatch):
    monkeypatch.setattr(_interrupts, "ABORT_S", 0)
    with used_executor() as ex:
        call = ex.submit(work.hold, "long")
        wait_until(lambda: work.runs("long"), "it runs")
        os.kill(*work.runs("long"), signal.SIGSTOP)
        ex.kill(call)
    assert "is killed; if its earlier calls have left data in open files" in caplog.text


def test_a_second_ctrl_c_kills(vm, monkeypatch):
    monkeypatch.setattr(_interrupts, "ANSWER_S", 3600)
    ex = used_executor()
    with ctrl_c_at("long"):
        list(ex.map(work.deaf, ["long"]))
    wait_until(lambda: work.runs("ignored"), "the call goes on")
    waiting = ex.map(abs, [1])
    with pytest.raises(KeyboardInterrupt):
        ex.map(abs, map(signal.raise_signal, [signal.SIGINT]))
    assert list(waiting) == [1]
    os.remove("ignored")
    with ctrl_c_at("again", "ignored"), ex:
        list(ex.map(work.deaf, ["again"]))
    assert not ex._loop.pool.workers


def test_the_end_of_the_executor_interrupts_an_initializer(vm, caplog):
    with pvm.Executor(1, initializer=lambda: work.open_rows() or work.tidy("long")):
        wait_until(lambda: work.runs("long"), "it runs")
    assert rows() == ["finally"] and not caplog.text


def test_ctrl_c_lets_an_actor_end_in_order(vm):
    class Writer:
        def run(self):
            work.open_rows()
            work.tidy("long")

        def __del__(self):
            work.add_row("del")

    with ctrl_c_at("long"), pvm.actor(Writer) as writer:
        writer.run()
    assert rows() == ["finally", "del"]


def test_the_death_of_the_client_interrupts_its_calls(vm):
    vm.write("work.py", work.text_of(work.__file__))
    client, _ = vm.background("""
        import pvm, work
        ex = pvm.Executor(1, initializer=work.open_rows)
        ex.submit(work.add_row, "first")
        ex.submit(work.tidy, "long")
    """)
    wait_until(lambda: work.runs("long"), "it runs")
    client.kill()
    client.wait()
    wait_until(lambda: not vm.running("pvm.worker"), "the worker ends")
    assert rows() == ["first", "finally"]
