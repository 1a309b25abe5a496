# SPDX-License-Identifier: BSD-3-Clause
"""pvm.actor(). test_needs.py has its resources, and test_status.py its line in `pvm runs`."""
import concurrent.futures
import contextlib
import gc
import os
import signal
import time

import pytest

import pvm
import work
from pvm._pool import _actor
from pvmtest import wait_until

pytestmark = [pytest.mark.generic, pytest.mark.newer]


def test_an_actor_keeps_its_object_and_the_order(ex):
    gate = concurrent.futures.Future()
    with pvm.actor(work.Diary, ex.put([0]), more=1) as diary:
        waiting, dropped, failed = diary.add(gate), diary.add("dropped"), diary.add()
        last = [diary.add(number) for number in range(3, 99)][-1]
        assert dropped.cancel() and not last.done()
        gate.set_result(2)
        assert waiting.result(60) == [0, 1, 2] and isinstance(failed.exception(60), TypeError)
        assert ex.submit(sum, last).result(60) == sum(range(99))
        with pytest.raises(AttributeError, match="only the methods"):
            diary.entries
        with pytest.raises(AttributeError, match="change 'entries' in one"):
            diary.entries = []
        with pytest.raises(AttributeError, match="change 'add' in one"):
            del diary.add
        unfinished = diary.add(ex.submit(abs, -99))
    assert unfinished.result(0) == list(range(100))
    with pytest.raises(TypeError, match="entries"):
        pvm.actor(work.Diary)
    with pytest.raises(pvm.HostLost, match="gpu1 is not in"):
        pvm.actor(list, host="gpu1")
    assert pvm.actor(list, "ab").pop().result(60) == "b"
    wait_until(lambda: len(pvm.tasks()) == 3, "the dropped actor ends")


def test_a_lost_actor_restarts_or_says_why(vm, caplog):
    vm.add("local")
    entries = ["first"]
    with pvm.actor(work.Diary, entries, host="h0-1", restarts=2) as diary:
        entries.append("late")
        before, fatal, after = diary.add(1), diary.run(os.abort), diary.add(2)
        assert before.result(60) == ["first", 1] and after.result(60) == ["first", 2]
        assert "Diary.run() ended its worker on h0-1" in str(fatal.exception())
        task = diary.run(pvm.me).result()
        task.signal(signal.SIGKILL)
        wait_until(lambda: len(set(each.task for each in pvm.tasks()) - {task}) == 2, "it is idle")
        assert diary.add(3).result(60) == ["first", 3]
        futures = [diary.run(os._exit, 7), diary.add(4)]
        assert "lost on h0-1: exit 7" in str(futures[1].exception(60))
        assert isinstance(diary.add(5).exception(60), pvm.WorkerLost)
    first, second = caplog.messages
    assert "Diary was lost on h0-1: signal 6; it restarts" in first and "left: 0" in second


def test_an_actor_restarts_on_another_host(vm):
    vm.add("local")
    with pvm.actor(work.Diary, [], restarts=1) as one, pvm.actor(work.Diary, [], restarts=1) as two:
        actors = {each.run(work.host_after, 0).result(60): each for each in (one, two)}
        stuck = actors["h0-1"].run(work.hold, "a")
        vm.await_file("a")
        os.kill(vm.daemons()["h0-1"], signal.SIGKILL)
        assert isinstance(stuck.exception(60), pvm.WorkerLost)
        assert actors["h0-1"].run(work.host_after, 0).result(60) == "h0"


def test_calls_and_actors_can_be_ended(vm, box, caplog):
    with pvm.ActorOptions(restarts=2).actor(work.Diary, []) as diary:
        stuck, after = diary.run(work.hold, "one", "never"), diary.add(1)
        box.await_file("one")
        pvm.kill(stuck)
        assert "was killed" in str(stuck.exception(60)) and after.result(60) == [1]
        assert isinstance(diary.run.options(timeout=0.05)(time.sleep, 3600).exception(60),
                          TimeoutError)
        futures = [diary[work.Diary.run](work.hold, "two", "never"), diary.add(2)]
        box.await_file("two")
        pvm.kill(diary)
        for future in *futures, diary.add(3):
            assert "the actor Diary was killed" in str(future.exception(0))
    assert "was killed; it restarts" in caplog.text and "more than 0.05 s" in caplog.text
    with pvm.ActorOptions(timeout=0.05).actor(work.Diary, []) as diary:
        stuck, after = diary.run(time.sleep, 3600), diary.add(1)
    assert isinstance(stuck.exception(0), TimeoutError) and "0.05 s" in str(after.exception(0))
    with pytest.raises(TypeError, match="takes an actor"):
        pvm.kill(concurrent.futures.Future())


def test_the_end_does_not_hang_in_silence(box, vm, caplog, monkeypatch):
    class Clinging(work.Diary):
        def __del__(self):
            time.sleep(3600)

    def let_go(record):
        return not record.getMessage().startswith("the actor Clinging ends") or box.write("go", "")

    monkeypatch.setattr(_actor, "END_S", 0.005)
    monkeypatch.setattr("pvm._pool._interrupts.ABORT_S", 0.005)
    monkeypatch.setattr(_actor.log, "filters", [let_go])
    with pvm.ActorOptions(timeout=3600).actor(Clinging, []) as clinging:
        slow = clinging.run(work.hold, "slow", "go")
    assert slow.result(0) == "slow" and "ends when Clinging.run() has finished" in caplog.text
    assert "for the end of its process" in caplog.text
    with pytest.raises(KeyError), pvm.actor(work.Diary, []) as diary:
        stuck = diary.run(time.sleep, 3600)
        raise KeyError
    assert "killed at its end" in str(stuck.exception(0))
    outcome = box.run([pvm._base._launch.interpreter(), box.write("fails.py", """
        import pvm, pvm._pool._actor, time
        pvm._pool._actor.END_S = 0.005
        class Solver:
            def solve(self):
                time.sleep(3600)
        pvm.actor(Solver).solve().result(0)
    """)])
    assert outcome.status == 1 and "s for Solver.solve()" in outcome.err


@pytest.mark.full  # in test_losses.py calls use an actor too
def test_calls_and_actors_use_an_actor(ex, box):
    def add_all(diary, numbers):
        for number in numbers:
            diary.add(number)  # without waiting

    def meddle(diary):
        stuck = diary.run(work.hold, "stuck", "never")
        while not os.path.exists("stuck"):
            time.sleep(0.01)
        pvm.kill(stuck)
        return [stuck.exception(), diary.add().exception(), diary.add(diary.run(abs, -1)).result(),
                diary.run.options(timeout=0.05)(time.sleep, 3600).exception(), pvm.kill(diary)]

    with pvm.actor(work.Diary, []) as diary, pvm.actor(work.Diary, [], restarts=1) as b:
        list(ex.map(add_all, [diary] * 2, [range(20), range(-20, 0)]))
        entries = diary.add(20).result(60)
        assert sorted(entries, key=lambda entry: entry >= 0) == list(range(-20, 21))
        assert b.run(lambda: diary.add(21).result()[-1]).result(60) == 21
        late = ex.submit(lambda _: b.run(abs, -3).result(), gate := concurrent.futures.Future())
        waiting = b.run(abs, late)
        gate.set_result(None)
        assert waiting.result(60) == 3
        assert ex.submit(lambda found: found[0], ex.put([diary])).result(60) == diary != b
        assert "wait for itself" in str(b.run(lambda: b.add(0).result()).exception(60))
        killed, failed, entries, late, _ = ex.submit(meddle, b).result(60)
        assert [type(killed), type(failed), entries, type(late)] == [pvm.WorkerLost, TypeError, [1],
                                                                     TimeoutError]
        assert isinstance(b.add(0).exception(60), pvm.WorkerLost)
        with pytest.raises(TypeError, match="an actor can only go"):
            pvm.send(pvm.me(), diary)
        with pvm.Executor(1, job="j") as job, pytest.raises(TypeError, match="without job="):
            job.submit(abs, diary)
        stuck = diary.run(work.hold, "last", "never")
        box.await_file("last")
        ex.kill(stuck)
    assert "was killed" in str(stuck.exception(0))
    assert "has ended before" in ex.submit(add_all, diary, [1]).exception(60).__notes__[0]


def test_a_failure_that_nobody_reads_is_logged(ex, caplog):
    def borrow(diary):
        diary.run(int, "read there").exception(60)
        diary.run(int, "dropped there")

    async def later():
        pass

    with pvm.actor(work.Diary, []) as diary:
        diary.run(int, "read here").exception(60)
        diary.run(int, "dropped here")
        ex.submit(borrow, diary).result(60)
        assert "holds a future" in str(ex.submit(lambda: [diary.add(1)]).exception(60))
        assert "asyncio.run()" in str(diary.run(later).exception(60))
    wait_until(lambda: gc.collect() < 0 or ("dropped here" in caplog.text and
                                            "dropped there" in caplog.text), "both are logged")
    assert caplog.messages == ["Diary.run() failed, and nobody has read its future"] * 2


def test_an_actor_lives_while_others_have_it(vm):
    def let_go():
        gc.disable()
        diary = vars(work).pop("kept")
        with contextlib.suppress(TypeError):
            diary.add().result()

    with pvm.actor(work.Diary, []) as holder:
        holder.run(setattr, work, "kept", pvm.actor(work.Diary, [1])).result(60)
        task = holder.run(lambda: work.kept.run(pvm.me).result()).result(60)
        holder.run(let_go)
        wait_until(lambda: not task.alive, "its last reference is gone")
        inner = holder.run(pvm.actor, list, [7, 8]).result(60)
        assert inner.pop().result(60) == 8
    with pytest.raises(pvm.WorkerLost, match="with the process that made it"):
        inner.pop()


def test_a_script_with_its_classes_globals_and_end(box, vm):
    outcome = box.run([pvm._base._launch.interpreter(), box.write("script.py", """
        import pvm
        RATE = 1
        class Point:
            def __repr__(self):
                return f"point{RATE}"
        class Model:
            def __init__(self, log=None):
                self.log, self.cycle, self.items = log, self, []
            def rate(self):
                return RATE
            def apply(self, function):
                return function()
            def put(self, item):
                self.items.append(item)
                return self.items
            def __del__(self):
                print("end", self.log.put("bye").result()[1:] if self.log else self.items[1:])
        log = pvm.actor(Model)
        model = pvm.actor(Model, log)
        log.put(Point())
        RATE = 2
        print(model.rate().result(), model.apply(lambda: RATE).result(), model.rate().result(),
              [model.apply(lambda: step).result() for globals()["step"] in (1, 2)])
        ex = pvm.Executor(1)
        print(ex.submit(lambda: repr(log.put(0).result())).result(), flush=True)
        ex.submit(lambda: model.apply(lambda: log.put("late") and None) and None)
    """)])
    assert outcome.out.splitlines() == ["1 1 1 [1, 2]", "[point2, 0]",
                                        *["end [0, 'late', 'bye']"] * 2], outcome
    assert "the actor Model keeps its own RATE" in outcome.err and outcome.status == 0


def test_no_option_swallows_an_argument(vm, caplog, monkeypatch):
    class Server:
        def __init__(self, host, restarts=1):
            self.given = host, restarts

        def get(self):
            return self.given

    with pvm.ActorOptions(host=["gone", "h0"]).actor(Server, host="a", restarts=9) as server:
        assert server.get().result(60) == ("a", 9)
    monkeypatch.setattr(pvm.ActorOptions, "actor", lambda options, kind, *args, **kwargs: (
        options.host, options.restarts, kind(*args, **kwargs).given))
    assert pvm.actor(Server, "a", host="h0") == (("h0",), 0, ("a", 1)) and not caplog.text
    assert pvm.actor(Server, host="a", restarts=2) == (None, 2, ("a", 1))
    assert "takes restarts= as its own option" in caplog.text
    with pytest.raises(TypeError) as raised:
        pvm.actor(Server, "a", cpus=1)
    assert "ActorOptions" in raised.value.__notes__[0]
