# SPDX-License-Identifier: BSD-3-Clause
"""Executor.put(), and futures as arguments."""
import concurrent.futures
import copy
import gc
import operator
import os
import resource
import signal

import numpy
import pytest

import pvm
import pvmtest
import work
from helpers import only_in_full
from pvm._objects import _object_server
from pvmtest import wait_until

pytestmark = [pytest.mark.generic, pytest.mark.newer]


def memory_files(pids):
    """The inodes of the shared data that these processes have open or mapped."""
    found = set()
    for pid in pids:
        found |= {int(line.split()[4]) for line in pvmtest.read_proc(pid, "maps").splitlines()
                  if b"pvm-data" in line}
        found |= {file.st_ino for name, file in pvmtest.open_files(pid) if "pvm-data" in name}
    return found


@pytest.fixture
def fetches(monkeypatch):
    """For each fetch, the hosts to which and from which it goes."""
    found, fetch = [], _object_server.ObjectServer.fetch

    def note(server, cache, key, source):
        found.append((pvm.Task(cache[0]).host, pvm.Task(source[0]).host if source else "client"))
        fetch(server, cache, key, source)

    monkeypatch.setattr(_object_server.ObjectServer, "fetch", note)
    return found


def test_a_reference_arrives_as_the_object(ex):
    large = numpy.arange(60_000.).reshape(200, 300)
    for value in (large, large.T, large[::2, ::-3], large[0, :3], large[:0], large.astype("M8[s]"),
                  numpy.zeros(9000, "i1,f8"), numpy.array(5), numpy.array([None, "a"])):
        got = ex.submit(lambda *, x: x["a"][0], x={"a": [ex.put(value)]}).result()
        assert got.dtype == value.dtype and numpy.array_equal(got, value) and got.flags.writeable
    for value in large, large[0, :3], large[:, ::2]:
        assert "read-only" in str(ex.submit(operator.setitem, ex.put(value), 0, 1).exception())
    ref, items = ex.put(large), ex.put([ex.put(large), 2])
    large[:] = 0
    assert list(ex.map(lambda x, i: x[0, i], [ref] * 300, range(300))) == list(range(300))
    assert ex.submit(lambda: ref[1, 1]).result() == 301 and copy.deepcopy(ref) is ref
    assert list(ex.map(lambda x: (x.pop(), x[0][0, 1]), [items] * 50)) == [(2, 1)] * 50
    with pytest.raises(pvm.Error, match="only go into the calls"):
        pvm.send(pvm.me(), ref)


def test_data_travel_once_to_each_host_and_go_with_the_last_reference(vm, fetches):
    def inode_on(host):
        return ex.options(host=host).submit(work.inode_of, ref).result(60)

    def held():
        gc.collect()
        return memory_files([os.getpid(), *vm.processes()])

    before = held()
    with pvm.Executor(4, hosts="local") as ex:
        ref = ex.put(numpy.ones(700_000))
        inodes = {inode_on(host) for host in ["h0", "h0-1"] * 3}
        for task in pvm.tasks():
            if task.pid in vm.started("pvm.worker") and task.host == "h0-1":
                os.kill(task.pid, signal.SIGKILL)
        assert len(inodes) == 2 and inode_on("h0-1") in inodes
        source, = vm.started("pvm._porter")
        pvm.add_hosts("local")
        inode_on("h0-2")
        assert fetches == [("h0-1", "client"), ("h0-2", "h0-1")]
        os.kill(source, signal.SIGSTOP)
        pvm.add_hosts("local")
        stalled = ex.options(host="h0-3").submit(numpy.sum, ref)
        wait_until(lambda: fetches[2:], "the fetch begins")
        os.kill(vm.daemons()["h0-1"], signal.SIGKILL)
        pvmtest.end_pid(source)
        assert stalled.result(60) == 700_000 and fetches[2:] == [("h0-3", "h0-1"), ("h0-3", "h0-2")]
        for pid in vm.started("pvm._porter"):
            pvmtest.end_pid(pid)
        gate = concurrent.futures.Future()
        late = ex.options(host="h0-2").submit(lambda x, _: x.sum(), ref, gate)
        ref = None
        assert held() - before
        gate.set_result(0)
        assert late.result(60) == 700_000
        wait_until(lambda: held() <= before, "all copies are freed")
    assert len(pvm.tasks()) == 1


def test_workers_on_compute_nodes_keep_their_own_copies(box, fetches):
    box.start("-sz", "2", "-pool", "local")
    with pvm.Executor(initializer=work.set_computer, initargs=["a node"]) as ex:
        assert set(ex.map(numpy.sum, [ex.put(numpy.ones(100_000))] * 20)) == {100_000}
        assert not box.running("pvm._porter") and len(fetches) == 1


@only_in_full
def test_data_outlive_the_clients_daemon(box):
    with pvm.Executor(2, hosts="local") as ex:
        ref, other = ex.put(numpy.ones(100_000)), pvm.hosts()[1].name
        assert ex.options(host=other).submit(numpy.sum, ref).result(60) == 100_000
        gate = concurrent.futures.Future()
        late = [ex.submit(lambda x, _: x.sum(), ref, gate) for _ in range(9)]
        held = ex.submit(work.hold, "a", "go")
        wait_until(lambda: work.runs("a"), "it runs")
        os.kill(pvm._base._session.state.daemon_pid, signal.SIGKILL)
        wait_until(lambda: len(work.runs("a")) == 2, "it runs again")
        gate.set_result(box.write("go", ""))
        assert {future.result(60) for future in late} == {100_000} and held.result(60)


def test_a_worker_that_cannot_reach_the_file_fetches_it(vm, fetches):
    with pvm.Executor(1, initializer=work.close_proc) as ex:
        assert set(ex.map(numpy.sum, [ex.put(numpy.ones(100_000))] * 5)) == {100_000}
    assert fetches == [("h0", "client")]


def test_a_host_without_room_says_so_and_a_killed_client_leaves_nothing(vm):
    client, lines = vm.background("""
        import pvm, time
        with pvm.Executor(2, hosts="local") as ex:
            there = ex.options(host="h0-1")
            while True:
                future = there.submit(len, ex.put(bytes(300_000)))
                print(repr(future.exception() or future.result()))
                input()
    """, stdin=-1)
    assert lines.next() == "300000"
    cache, = vm.started("pvm._porter")
    resource.prlimit(cache, resource.RLIMIT_FSIZE, (1000, 1000))
    client.stdin.write(b"\n")
    assert lines.next().startswith("NoMemory('no room for")
    client.kill()
    wait_until(lambda: not vm.running("pvm._porter") + vm.running("pvm.worker"), "all end")


def test_initargs_and_large_globals_are_shared_and_stay_private(box):
    assert box.python("""
        import numpy, functools, pvm, work
        table, text = numpy.zeros(200_000), "x" * 2_000_000
        def keep(array):
            global kept
            kept = array
        def look():
            kept[0] += 1
            return work.inode_of(kept), work.inode_of(table), table[0], len(text)
        def spoil():
            table[1] = 7
        with pvm.Executor(2, hosts="local", initializer=keep, initargs=[table + 1]) as ex:
            here, there = ex.options(host=pvm.me().host), ex.options(host=pvm.hosts()[1].name)
            first = there.submit(look).result()
            here.submit(spoil).result()
            print(all(first[:2]), there.submit(lambda: table[1]).result(), table[1])
            print(there.submit(look).result() == first, here.submit(lambda: kept[0]).result())
            table[0] = 5
            changed = there.submit(look)
            table[0] = 6
            print(*changed.result()[2:])
            bump = functools.partial(lambda a, _: (a.__iadd__(1)[0], work.inode_of(a)), table + 1)
            (value, inode), = {*there.map(bump, range(50)), there.submit(bump, 0).result()}
            print(value, bool(inode))
    """.replace("import numpy", f"import sys; sys.path.append({os.path.dirname(__file__)!r}); "
                "import numpy")) == "True 0.0 0.0\nTrue 1.0\n5.0 2000000\n8.0 True\n"


def test_futures_as_arguments(ex):
    gate, items = concurrent.futures.Future(), [1]
    first = ex.submit(operator.add, gate, items)
    many = [ex.submit(lambda x, i: x.append(i) or x, first, i=i) for i in range(9)]
    joined = ex.submit(lambda lists: [each[-1] for each in lists], many)
    mapped = ex.map(len, many)
    items.append("late")
    assert ex.submit(abs, -1).result(60) == 1 and not first.done()
    gate.add_done_callback(lambda _: None)
    gate.set_result([0])
    gate.result().append("late")
    first.result(60).clear()
    assert joined.result(60) == list(range(9)) and list(mapped) == [3] * 9
    assert many[2].result() == [0, 1, 2] and ex.submit(sum, many[2]).result() == 3
    large = ex.submit(numpy.ones, 100_000)
    assert [ex.submit(operator.iadd, large, 1).result()[0] for _ in range(3)] == [2] * 3
    with pytest.raises(pvm.Error, match="no call waits for a future in a global"):
        ex.put(gate)


def test_values_bring_the_scripts_classes_and_no_old_globals(box):
    assert box.python("""
        import concurrent.futures, operator, pvm
        class Length:
            def scaled(self):
                return scale
        def measure(length):
            return length.scaled(), isinstance(length, Length)
        scale, gate = 1, concurrent.futures.Future()
        with pvm.Executor(1, max_tasks_per_child=1) as ex:
            ref, scaled = ex.put(Length()), operator.methodcaller("scaled")
            scale = 2
            futures = [ex.submit(scaled, ref), ex.submit(measure, gate), ex.submit(scaled, gate)]
            scale = 3
            gate.set_result(Length())
            print([future.result() for future in futures])
    """) == "[2, (2, True), 3]\n"


def test_failure_and_cancellation_pass_on(ex):
    never, gate = concurrent.futures.Future(), concurrent.futures.Future()
    chain = [ex.submit(divmod, 1, gate)]
    for _ in range(1100):
        chain.append(ex.submit(max, never, chain[-1]))
    gate.set_result(0)
    assert isinstance(chain[-1].exception(60), ZeroDivisionError)
    waiting = ex.submit(abs, never)
    behind, other = ex.submit(abs, waiting), ex.submit(abs, never)
    assert waiting.cancel() and not concurrent.futures.wait([behind], 60).not_done
    assert behind.cancelled() and not other.done()
    odd = concurrent.futures.Future()
    odd.set_result(iter(x for x in ""))
    assert "value of a future cannot be sent" in str(ex.submit(abs, odd).exception(60))
    ex.shutdown(cancel_futures=True)
    assert other.cancelled()


def test_a_shutdown_waits_for_calls_that_wait(vm):
    gate = concurrent.futures.Future()
    with pvm.Executor(1) as ex:
        last = ex.submit(operator.neg, ex.submit(abs, gate))
        ex.shutdown(wait=False)
        gate.set_result(-3)
    assert last.result(0) == -3
    with pvm.Executor(1) as ex:
        waiting = ex.submit(abs, concurrent.futures.Future())
        vm.halt()
        assert isinstance(waiting.exception(60), pvm.MachineHalted)


@only_in_full
def test_a_job_refuses_references_and_futures(ex):
    with pvm.Executor(1, job="j") as job:
        with pytest.raises(pvm.Error, match=r"put\(\) does not work with job="):
            job.put(1)
        for value, words in (ex.put(1), "with job="), (ex.submit(abs, 1), "with job="):
            with pytest.raises(pvm.Error, match=words):
                job.submit(abs, value)
        assert ex.submit(operator.neg, job.submit(abs, -2)).result(60) == -2
    pvm.forget("j")
