# SPDX-License-Identifier: BSD-3-Clause
"""Large results that stay on their hosts: their travel, their order, their memory, their loss."""
import concurrent.futures
import functools
import gc
import operator
import os
import signal

import pytest

import pvm
import pvmtest
import work
from helpers import need
from pvm._base import _memory, _regions
from pvm._objects import _object_server
from pvm._pool import _engine, _results
from pvmtest import wait_until

pytestmark = [pytest.mark.generic, pytest.mark.newer]


@pytest.fixture
def travels(monkeypatch):
    """The hosts from which and to which each large value goes."""
    found, fetch, take = [], _object_server.ObjectServer.fetch, _engine.Engine._take_results

    def note_fetch(server, cache, key, source):
        found.append((pvm.Task(source[0]).host if source else "client", pvm.Task(cache[0]).host))
        fetch(server, cache, key, source)

    def note_results(engine, messages):
        found.extend((each.source.host, "client") for each in messages if each.nbytes > 100_000)
        take(engine, messages)

    monkeypatch.setattr(_object_server.ObjectServer, "fetch", note_fetch)
    monkeypatch.setattr(_engine.Engine, "_take_results", note_results)
    return found


def shared_bytes(pids):
    gc.collect()
    return sum({file.st_ino: file.st_blocks * 512 for pid in pids
                for name, file in pvmtest.open_files(pid) if "pvm-data" in name}.values())


def chain(executor, name, count):
    """Its first call ends only when the file `go` is there, so that the futures are dropped."""
    future = executor.submit(work.block, f"{name}0", until="go")
    for number in range(1, count):
        future = executor.submit(work.block, f"{name}{number}", future)
    return future


def test_a_value_goes_only_where_it_is_needed(vm, travels):
    before = shared_bytes([os.getpid()])
    with pvm.Executor(3, hosts="local:2") as ex:
        here, one, two = (ex.options(host=host) for host in ("h0", "h0-1", "h0-2"))
        last = chain(one, "a", 4)
        firsts = [on.submit(operator.getitem, last, 0) for on in (one, two, two, one)]
        one.submit(work.block, "unused", until="go")
        del last
        vm.write("go", "")
        assert [first.result(60) for first in firsts] == [4] * 4
        assert travels == [("h0-1", "h0-2")]
        wait_until(lambda: shared_bytes([os.getpid(), *vm.processes()]) <= before, "it is freed")

        travels.clear()
        held = one.submit(work.block, "held", gate := concurrent.futures.Future())
        changed = one.submit(lambda block: block.__setitem__(0, 9) or block[0], held)
        same = one.submit(operator.getitem, held, 0)
        gate.set_result([1])
        assert (changed.result(60), same.result(60)) == (9, 2) and travels == [("h0-1", "client")]

        travels.clear()
        assert [two.submit(operator.getitem, held, 0).result(60) for _ in range(3)] == [2] * 3
        held.result()[0] = 5
        assert two.submit(operator.getitem, held, 0).result(60) == 5
        assert travels == [("client", "h0-2")] * 2

        travels.clear()
        kept = [on.options(keep=True).submit(work.block, "kept").result(60) for on in (one, two)]
        assert ex.submit(work.where, kept[1]).result(60) in ("h0-2", *(t[1] for t in travels))
        assert here.submit(lambda: kept[0][0]).result(60) == 1 and ("h0-1", "h0") in travels
        assert kept[0].get() == bytes([1]) * 300_000 and "client" not in sum(travels, ())
        unread = two.options(keep=True).submit(work.block, "unread").result(60)
    assert held.result(0)[:2] == b"\5\2" and kept[0].get()[0] == 1 and len(pvm.tasks()) == 1
    with pytest.raises(pvm.WorkerLost, match="block.. on h0-2 is lost, and its executor has ended"):
        unread.get()


@pytest.mark.full  # test_losses.py keeps results too
def test_kept_results_are_references(box):
    assert box.python("""
        import dataclasses, numpy, pvm
        @dataclasses.dataclass
        class Table:
            rows: object
            def scaled(self):
                return int(self.rows[0]) * scale
        def make(count):
            return Table(numpy.ones(count))
        def closure():
            rows = numpy.ones(50_000)
            return lambda: len(rows)
        def use(table):
            return table.scaled(), type(table) is Table, table.rows.flags.writeable
        scale = 2
        with pvm.Executor(1, max_tasks_per_child=1, retries=0) as ex:
            keep = ex.options(keep=True)
            small, large = keep.map(make, [1, 50_000], chunksize=2)
            scale = 3
            print(type(small).__name__, ex.submit(lambda *tables: [*map(use, tables)], small, large,
                                                  keep.submit(make, 50_000)).result())
            print(ex.submit(lambda f: f(), keep.submit(closure)).result(),
                  repr(keep.submit(divmod, 1, 0).exception())[:12])
            put = ex.put([large, small])
        large.get().rows[0] = 7
        print(use(large.get()), use(small.get()), [len(table.rows) for table in put.get()])
    """).splitlines() == [
        "Ref [(3, True, False), (3, True, False), (3, True, True)]", "50000 ZeroDivision",
        "(3, True, True) (3, True, True) [50000, 1]"]


def await_engine(ex):
    """Returns when the executor's thread has done all that was posted to it."""
    ex._loop.wait_until(lambda: not ex._loop._posted)


def await_start(*names):
    """A call that is let go before it starts is short, so its worker gets a backlog."""
    wait_until(lambda: all(map(os.path.exists, names)), "the held calls run")


def test_a_value_is_used_before_the_next_is_made(vm):
    def order():
        names = work.text_of("order").split()
        os.remove("order")
        return " ".join(names)

    with pvm.Executor(2) as ex:
        ex.submit(work.hold, "a", "end")
        ex.submit(work.hold, "b", "go")
        xs, ys = ([ex.submit(work.noted_block, f"{name}{i}") for i in range(3)] for name in "xy")
        zs = [ex.submit(work.noted_block, f"z{i}", xs.pop(0), ys.pop(0)) for i in range(3)]
        ends = [ex.submit(work.note, f"end{i}", zs.pop(0)) for i in range(3)]
        await_engine(ex)
        await_start("a", "b")
        vm.write("go", "")
        assert [end.result(60) for end in ends] == [1] * 3
        assert order() == "x0 y0 z0 end0 x1 y1 z1 end1 x2 y2 z2 end2"
        vm.write("end", "")
    with pvm.Executor(1) as ex:
        ex.submit(work.hold, "c", "go on")
        xs = [ex.submit(work.noted_block, f"x{i}") for i in range(2)]
        ex.submit(work.note, "end0", xs[0])
        ex.submit(work.note, "later", 0)
        await_engine(ex)
        await_start("c")
        vm.write("go on", "")
    assert order() == "x0 x1 end0 later"


def test_a_host_gets_a_branch_of_a_tree_but_only_one_link_of_a_chain(vm):
    def order_beside_a_slow_host(ex, name, join):
        """The slow host makes the first leaf, and is then held. The other one does the rest."""
        slow, fast = (ex.options(host=host) for host in ("h0", "h0-1"))
        fast.submit(work.hold, f"{name} held", f"{name} fast")
        leaves = [slow.submit(work.block, f"{name} first", until=f"{name} go")]
        holder = slow.submit(lambda _: work.hold(f"{name} slow", f"{name} end"), leaves[0])
        leaves += [ex.submit(work.noted_block, number) for number in range(1, 8)]
        ex.submit(work.note, "other", 0)
        total = ex.submit(len, join(ex, leaves))
        await_engine(ex)
        reader = leaves[0].last_reader()
        del leaves
        await_start(f"{name} first", f"{name} held")
        vm.write(f"{name} go", "")
        wait_until(lambda: os.path.exists(f"{name} slow") and reader.has_hurried,
                   "the first leaf is made, and its reader knows")
        await_engine(ex)
        vm.write(f"{name} fast", "")
        assert total.result(60) == 300_000
        vm.write(f"{name} end", "")
        holder.result(60)
        order = work.text_of("order").split()
        os.remove("order")
        return order

    def tree(ex, level):
        while len(level) > 1:
            level = [ex.submit(max, *level[at:at + 2]) for at in range(0, len(level), 2)]
        return level[0]

    def fold(ex, leaves):
        return functools.reduce(functools.partial(ex.submit, max), leaves)

    for join, expected in (tree, ["other", *"7654321"]), (fold, [*"234567", "other", "1"]):
        with pvm.Executor(2, hosts="local:1") as ex:  # new workers get no backlog
            assert order_beside_a_slow_host(ex, join.__name__, join) == expected


def test_values_take_no_descriptor_each(box):
    if not pvmtest.Build().is_linux():
        pytest.skip("only Linux has the leases that let values share a file")
    assert box.python("""
        import pvm, resource
        resource.setrlimit(resource.RLIMIT_NOFILE, (64, 64))
        with pvm.Executor(2) as ex:
            blocks = [ex.submit(bytearray, size) for size in [70_000, 270_000] * 70]
            print(ex.submit(lambda blocks: sum(map(len, blocks)), blocks).result())
    """) == f"{70 * 340_000}\n"


def test_calls_wait_for_memory_or_fail_with_the_reason(vm, monkeypatch):
    room, refusals, shortage = [0], [], _regions._shortage
    monkeypatch.setattr(_memory, "free_bytes", lambda: room[0])
    monkeypatch.setattr(_regions, "CHECKED_BYTES", 0)
    monkeypatch.setattr(_regions, "_allocator", _regions._Allocator())
    monkeypatch.setattr(_regions, "_shortage", lambda *why: refusals.append(1) or shortage(*why))
    monkeypatch.setattr(_results, "GRACE_S", 0)
    with pvm.Executor(2) as ex:
        other = ex.submit(work.hold, "other", "end")
        first = ex.submit(len, chain(ex, "a", 1))
        vm.write("go", "")
        wait_until(lambda: len(refusals) > 2, "it asks again")
        assert not first.done()
        room[0] = 1 << 30
        assert first.result(60) == 300_000
        vm.write("end", "")
        other.result(60)
        room[0] = 0
        with pytest.raises(MemoryError, match="no room for 1 MiB .* only 0 MiB of memory are free"):
            ex.submit(len, ex.options(keep=True).submit(bytes, 400_000)).result(60)
        with pytest.raises(MemoryError, match="bytes.. does not fit into the client"):
            ex.submit(bytes, 500_000).result(60)
        assert ex.submit(abs, -1).result(60) == 1


def lose_cache(pid):
    """Until its end, workers can still map its values."""
    pvmtest.end_pid(pid)
    pvmtest.await_end(pid)


def lose_host(vm, ex):
    """Returns when the executor knows. Until then it may spend attempts on the lost workers."""
    cache, = vm.started("pvm._porter")
    os.kill(vm.daemons()["h0-1"], signal.SIGKILL)
    lose_cache(cache)
    there = ex.options(host="h0-1")
    wait_until(lambda: isinstance(there.submit(abs, 1).exception(60), pvm.HostLost), "it is lost")


def test_a_lost_value_is_computed_again(vm):
    def lose_the_values():
        lose_cache(*vm.started("pvm._porter"))

    with pvm.Executor(2, hosts="local", retries=1) as ex:
        there, gate = ex.options(host="h0-1"), concurrent.futures.Future()
        ref = there.options(keep=True).submit(work.block, "top", chain(there, "a", 2))
        once = there.options(retries=0, keep=True).submit(work.block, "once")
        held = there.options(retries=0).submit(work.block, "held", until="go")
        late = [ex.submit(lambda block, _: block[0], each, gate) for each in (ref, once, held)]
        vm.write("go", "")
        ref, _, _ = ref.result(60), once.result(60), held.result(60)
        lose_the_values()
        gate.set_result(None)
        assert late[0].result(60) == 3 and late[2].result(60) == 1
        assert [len(work.runs(name)) for name in ("a0", "a1", "top", "held")] == [2, 2, 2, 1]
        with pytest.raises(pvm.WorkerLost, match="block.. on h0-1 is lost, and .* with retries=0"):
            late[1].result(60)

        refs = [there.options(keep=True).submit(work.block, name).result(60) for name in "bcd"]
        lose_the_values()
        assert refs[0].get()[0] == 1 and len(work.runs("b")) == 2
        in_closure = refs[1]
        assert list(ex.map(lambda i: in_closure[i], range(40))) == [1] * 40
        lose_host(vm, ex)
        with pytest.raises(pvm.HostLost, match="h0-1 is not in") as info:
            ex.submit(len, refs[2]).result(60)
        assert "ran again" in info.value.__notes__[0]


def test_values_outlive_their_host_and_the_order_to_drain(vm):
    with pvm.Executor(3, hosts="local:2") as ex:
        ex.options(host="h0").submit(work.hold, "busy", "end")
        ex.options(host="h0-2").submit(work.hold, "busy", "end")
        wait_until(lambda: len(work.runs("busy")) == 2, "only h0-1 is free")
        ref = ex.options(keep=True).submit(work.block, "top", chain(ex, "a", 2))
        vm.write("go", "")
        ref.result(60)
        lose_host(vm, ex)
        vm.write("end", "")
        assert ex.submit(operator.getitem, ref, 0).result(60) == 3 and len(work.runs("a0")) == 2
        once = ex.options(host="h0-2", keep=True, retries=0).submit(work.block, "once").result(60)
        pvm.delete_hosts("h0-2")
        assert ex.submit(operator.getitem, once, 0).result(60) == 1


@pytest.mark.full  # in test_losses.py dask's values stay too
def test_the_values_of_dask_stay_unless_it_looks_at_them(vm, travels):
    dask, callbacks = need("dask"), need("dask.callbacks")

    def spoil(block):
        block[0] += 1
        return block

    first = dask.delayed(work.block)("a")
    last = dask.delayed(work.block)("b", first, dask.delayed(spoil)(first))
    with pvm.Executor(2, hosts="local") as ex:
        there = ex.options(host="h0-1")
        assert last.compute(scheduler=there)[0] == 4 and travels == [("h0-1", "client")]
        seen = []
        with callbacks.Callback(posttask=lambda key, value, *_: seen.append(type(value))):
            assert last.compute(scheduler=there)[0] == 4 and seen == [bytearray] * 3
