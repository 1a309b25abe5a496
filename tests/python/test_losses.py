# SPDX-License-Identifier: BSD-3-Clause
"""A future has one value, whatever is lost. Each remedy that an error names is followed here."""
import concurrent.futures
import gc
import importlib
import operator
import os
import queue
import signal
import sys

import pytest

import pvm
import pvmtest
import work
from helpers import need
from pvm._objects import _object_server
from pvm._pool import _lineage

pytestmark = [pytest.mark.generic, pytest.mark.newer]

SAFE = "hold the future of that call, without keep=True"


class Stage:
    """`there` runs calls on the other host, and `keep` keeps their results."""

    def __init__(self, vm, ex):
        self.vm, self.ex, self.there = vm, ex, ex.options(host="h0-1")
        self.keep = self.there.options(keep=True)

    def lose(self):
        """Loses all values of the other host, and returns when the client knows."""
        cache, = self.vm.started("pvm._porter")
        pvmtest.end_pid(cache)
        directory = _object_server._state.server.directory
        pvmtest.wait_until(lambda: set(directory.places) <= {_object_server._state.server.place},
                           "the values are lost")

    def parts(self, names, submitter, *call, holds=False):
        """Kept parts of the result of one call. The list ends with its future if this `holds`."""
        gate = concurrent.futures.Future()
        whole = submitter.submit(lambda function, _, *args: function(*args), call[0], gate,
                                 *call[1:])
        parts = [self.keep.submit(work.part, name, whole) for name in names]
        held = [whole] * holds
        del whole
        gate.set_result(None)
        return [part.result(60) for part in parts] + held


@pytest.fixture
def stage(vm):
    with pvm.Executor(2, hosts="local", retries=1) as ex:
        yield Stage(vm, ex)


def counts(*names):
    return [len(work.runs(name)) for name in names]


def test_a_used_value_comes_back_the_same_or_not_at_all(stage):
    ex, keep = stage.ex, stage.keep
    used, seeded, unused, stamped = refs = [
        keep.submit(*call).result(60) for call in [
            (work.drawn_block, "used"), (work.drawn_block, "seeded", 7),
            (work.drawn_block, "unused"), (work.stamped_block, "stamped")]]
    first = stage.there.submit(lambda *blocks: blocks[0][:9], seeded, used, stamped).result(60)
    shared = stage.parts("ab", stage.there, work.drawn_block, "shared")
    private, = stage.parts("c", stage.there, work.drawn_block, "private")
    *safe, held = stage.parts("de", stage.there, work.drawn_block, "held", holds=True)
    expected = held.result()[:]
    held.result()[0] ^= 1
    stage.lose()
    for _ in range(2):
        with pytest.raises(pvm.WorkerLost, match=r"of drawn_block\(\) on h0-1 is lost, and the "
                           f"call gave another result [^.]*; {SAFE}.* seed.* KDTree"):
            ex.submit(len, used).result(60)
    assert private.get()  # nobody has seen its first value
    for ref in stamped, shared[0]:
        with pytest.raises(pvm.WorkerLost, match="gave another result"):
            ref.get()
    assert seeded.get()[:9] == first and safe[0].get() == safe[1].get() == expected
    assert ex.submit(bytes, unused).result(60) == unused.get() and len(refs) == 4
    assert counts("used", "seeded", "unused", "held", "a", "d") == [2, 2, 2, 1, 1, 2]


@pytest.mark.parametrize("keeps", pvmtest.size([False], [False, True]))
def test_a_value_may_change_if_its_only_reader_is_lost_with_it(stage, keeps):
    def read(block):
        work.hold(f"reading{pvm.attempt()}", "go")
        return len(block)

    gate = concurrent.futures.Future()
    made = stage.there.options(keep=keeps).submit(lambda _: work.drawn_block("made"), gate)
    reader = stage.there.submit(read, made)
    del made
    gate.set_result(None)
    pvmtest.wait_until(lambda: work.runs("reading1"), "the reader has the value")
    stage.lose()
    pvmtest.end_pid(*work.runs("reading1"))
    stage.vm.write("go", "")
    assert reader.result(60) and counts("made") == [2]


def test_repeats_use_up_no_retries_and_a_shared_ancestor_runs_once(stage, monkeypatch):
    monkeypatch.setattr(_lineage, "LOSSES_MAX", 3)
    parts = stage.parts("abcd", stage.there, work.drawn_block, "whole", 1)
    for losses in range(1, 4):
        stage.lose()
        assert len({stage.there.submit(bytes, part).result(60) for part in parts}) == 1
        assert counts("whole", *"abcd") == [1 + losses] * 5
    stage.lose()
    with pytest.raises(pvm.WorkerLost, match=f"computed again 3 times already; {SAFE}"):
        parts[0].get()


def test_what_the_program_holds_is_never_forgotten(stage, monkeypatch):
    monkeypatch.setattr(_lineage, "_lineage", _lineage.Lineage(1_000_000))
    ex, keep, size = stage.ex, stage.keep, 2_000_000
    table = ex.put(bytes(size))
    of_put, = stage.parts("a", ex.options(host="h0"), work.part, "cut", table)
    of_future, held = stage.parts("b", stage.there, work.drawn_block, "held", None, size,
                                  holds=True)
    forgotten = [keep.submit(work.part, "c", each).result(60)
                 for each in (bytes(size), ex.put(bytes(size)))]
    keep.submit(work.block, "newest").result(60)
    stage.lose()
    assert of_put.get() == bytes(300_000) and of_future.get() == held.result()[:300_000]
    for ref in forgotten:
        with pytest.raises(pvm.WorkerLost, match=r"put\(\) large arguments and hold their refer"):
            ref.get()
    assert counts("cut", "held") == [2, 1]


def test_lost_values_come_back_for_initializers_and_actors(stage):
    refs = [stage.keep.submit(work.block, name).result(60) for name in "abc"]
    once = stage.keep.options(retries=0).submit(work.block, "once").result(60)
    stage.lose()
    with pvm.Executor(1, initializer=work.set_buffer, initargs=refs[:1]) as second:
        assert list(second.map(lambda _: work._buffer, range(3))) == [[1]] * 3
    with pvm.Executor(1, initializer=work.set_buffer, initargs=[once]) as second:
        with pytest.raises(pvm.WorkerLost, match=f"retries=0, .*; {SAFE}"):
            second.submit(abs, 1).result(60)
    with pvm.ActorOptions(host="h0-1").actor(work.Diary, [refs[1]]) as diary:
        assert [entry[0] for entry in diary.add(refs[2]).result(60)] == [1, 1]
        gate = concurrent.futures.Future()
        held, dropped = (diary.run(work.part, "made", refs[2], gate) for _ in range(2))
        late = concurrent.futures.Future()
        readers = [stage.ex.submit(lambda block, _: block[0], each, late)
                   for each in (held, dropped)]
        del dropped
        gate.set_result(None)
        diary.run(abs, 1).result(60)
        stage.lose()
        late.set_result(None)
        assert readers[0].result(60) == 1
        with pytest.raises(pvm.WorkerLost, match=f"Diary.run.* a call of an actor.*; {SAFE}"):
            readers[1].result(60)


@pytest.mark.full  # a further case of the test above
def test_a_lost_value_comes_back_when_an_initializer_runs_again(stage, monkeypatch):
    stage.vm.write("modules/tuning.py", "")
    monkeypatch.syspath_prepend(stage.vm.tmp / "modules")
    tuning, ref = importlib.import_module("tuning"), stage.keep.submit(work.block, "a").result(60)
    with pvm.Executor(2, initializer=work.set_buffer, initargs=[ref]) as second:
        there = second.options(host="h0-1")
        there.submit(exec, "import tuning").result(60)
        stage.lose()
        importlib.reload(tuning)
        assert there.submit(lambda: work._buffer).result(60) == [1]
    del sys.modules["tuning"]


def test_a_callback_does_not_wait_for_a_lost_value(stage):
    def read(_):
        try:
            outcomes.put(ref.get())
        except pvm.Error as error:
            outcomes.put(error)
            outcomes.put(stage.ex.submit(operator.getitem, ref, 0))

    ref, outcomes = stage.keep.submit(work.block, "a").result(60), queue.SimpleQueue()
    stage.lose()
    stage.ex.submit(work.held, 1).add_done_callback(read)
    stage.vm.write("go", "")
    assert "another thread, or pass the future or the reference" in str(outcomes.get(True, 60))
    assert ref.get()[0] == outcomes.get(True, 60).result(60) == 1


@pytest.mark.parametrize("job", pvmtest.size([None], [None, "waits"]))
def test_a_callback_cannot_wait_for_its_own_executor_but_for_another(vm, job):
    def wait(_):
        for each in (lambda: ex.submit(abs, -1).result(), lambda: ex.submit(abs, -1).exception(60),
                     lambda: list(ex.map(abs, [-1])), lambda: other.submit(abs, -2).result(60),
                     ex.shutdown):
            try:
                outcomes.put(each())
            except pvm.Error as error:
                outcomes.put(str(error)[:22])

    outcomes, refusal = queue.SimpleQueue(), "a callback cannot wait"
    with pvm.Executor(1) as other, pvm.Executor(1, job=job) as ex:
        ex.submit(work.held, 1).add_done_callback(wait)
        vm.write("go", "")
        assert [outcomes.get(True, 60) for _ in range(5)] == [*[refusal] * 3, 2, None]


def test_what_loses_its_only_host_names_several_as_the_remedy(stage, caplog):
    both = ["h0-1", "h0"]
    with (pvm.actor(work.Diary, [], host="h0-1", restarts=3) as bound,
          pvm.actor(work.Diary, [], host=both, restarts=3) as free):
        ref = stage.keep.submit(work.block, "a").result(60)
        running = stage.there.submit(work.hold, "running", "go")
        stage.vm.await_file("running")
        stage.lose()
        os.kill(stage.vm.daemons()["h0-1"], signal.SIGKILL)
        for wait in running.result, ref.get, lambda: stage.ex.submit(len, ref).result(60):
            with pytest.raises(pvm.WorkerLost, match=r"\w\(\) has no host .* Name sev") as info:
                wait()
            assert isinstance(info.value, pvm.HostLost)
        pvmtest.wait_until(lambda: "names several hosts" in str(bound.add(1).exception(60)),
                           "the actor is given up")
        assert "restarts left: 0" not in caplog.text
        pvmtest.wait_until(lambda: not free.add(1).exception(60), "the other actor answers")
        assert stage.ex.options(host=both).submit(abs, -1).result(60) == 1


def test_a_kept_value_does_not_keep_an_actor_alive(stage):
    mixer = pvm.actor(work.Mixer)
    kept = [stage.keep.submit(work.mix_by, mixer, 1, 300_000, 0).result(60),
            stage.keep.submit(lambda own=mixer: work.mix_by(own, 1, 300_000, 0)).result(60)]
    stage.lose()
    assert stage.there.submit(bytes, kept[0]).result(60) == work.mix(1, 300_000, 0)
    del mixer
    pvmtest.wait_until(lambda: gc.collect() >= 0 and len(stage.vm.started("pvm.worker")) == 2,
                       "the actor has ended")
    with pytest.raises(pvm.WorkerLost, match="the actor has ended") as info:
        kept[1].get()
    assert SAFE in info.value.__notes__[-1]


def test_an_unrepeatable_task_of_dask_is_named(stage):
    def lose_once(block):
        if not work.runs("lost"):
            work.hold("lost", ".")
            pvmtest.end_pid(int(work.text_of("cache")))
            pvmtest.await_end(int(work.text_of("cache")))
        return block[0]

    dask, ref = need("dask"), stage.keep.submit(work.block, "starts the cache").result(60)
    stage.vm.write("cache", str(*stage.vm.started("pvm._porter")))
    block = dask.delayed(work.drawn_block)("a")
    with pytest.raises(pvm.WorkerLost, match=r"of drawn_block\(\) .* gave another .* persist"):
        dask.delayed(operator.getitem)(block, dask.delayed(lose_once)(block)).compute(
            scheduler=stage.there)
    assert ref.get()[0] == 1
    safe = dask.delayed(work.drawn_block)("b").persist(scheduler=stage.there)
    first = safe[:9].compute(scheduler=stage.there)
    stage.lose()
    assert safe[:9].compute(scheduler=stage.there) == first and counts("b") == [1]


def test_a_lone_worker_runs_later_calls_while_one_waits_for_a_future(vm):
    with pvm.Executor(1) as ex:
        ex.submit(work.note, "first", gate := concurrent.futures.Future())
        ex.submit(work.note, "second", 0)
        ex.submit(work.note, "third", 0).result(60)
        gate.set_result(0)
    assert work.text_of("order").split() == ["second", "third", "first"]
