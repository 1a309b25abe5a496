# SPDX-License-Identifier: BSD-3-Clause
"""pvm.Executor while hosts come and go, and the life of a temporary virtual machine."""
import itertools
import os
import signal
import subprocess
import sys
import threading

import pytest

import pvm
import work
from helpers import only_in_full
from pvmtest import size, wait_until


@pytest.mark.parametrize("max_workers", size([2], [None, 2]))
def test_hosts_come_and_go_during_a_map(vm, max_workers):
    with pvm.Executor(max_workers) as ex:
        results = ex.map(lambda i: (i, work.host_after(0.002)), itertools.count())
        seen = [next(results)]
        vm.add("local")
        while seen[-1][1] != "h0-1":
            seen.append(next(results))
        vm.console("delete h0-1")
        seen += itertools.islice(results, 100)
    assert [i for i, _ in seen] == list(range(len(seen)))


def test_calls_bound_to_a_host_and_a_host_that_is_drained(vm):
    def go_when_leaving(host):
        wait_until(lambda: host.is_leaving, "the host is drained")
        vm.write("go", "")

    with pvm.Executor(1, hosts="local:2", retries=0) as ex:
        names = ["h0-2", "h0", "h0-1"]
        futures = [ex.options(host=name).submit(work.host_after, 0) for name in names]
        assert [future.result(60) for future in futures] == names
        running, waiting = (ex.options(host="h0-1").submit(work.hold, name, "go") for name in "ab")
        vm.await_file("a")
        threading.Thread(target=go_when_leaving, args=[ex._loop.pool.hosts["h0-1"]]).start()
        pvm.delete_hosts("h0-1")
        assert running.result() == "a" and isinstance(waiting.exception(60), pvm.HostLost)
        assert "is not in the" in str(ex.options(host="gpu1").submit(abs, 1).exception(60))


def test_the_console_drains_executors_and_actors(vm):
    class Holder:
        def hold(self):
            return work.hold("actor", "actor.go")

    with pvm.Executor(2, hosts="local", retries=0) as ex:
        call = ex.options(host="h0-1").submit(work.hold, "a", "go")
        holder = pvm.actor(Holder, host="h0-1")
        method = holder.hold()
        vm.await_file("a")
        vm.await_file("actor")
        drain = vm.popen([vm.build.pvm, "delete", "--drain", "h0-1"])
        for _ in "ab":
            assert b"1 job runs there" in drain.stderr.readline()
        assert set(ex.map(work.host_after, [0] * 20)) == {"h0"}
        vm.write("go", "")
        vm.write("actor.go", "")
        assert (call.result(60), method.result(60), drain.wait()) == ("a", "actor", 0)
        assert [host.name for host in pvm.hosts()] == ["h0"]


def test_delete_hosts_waits_for_other_runs_until_an_interrupt(vm):
    def interrupt():
        wait_until(lambda: "pvm.drains" in vm.console("names").out, "the drain has begun")
        os.kill(os.getpid(), signal.SIGINT)

    vm.add("local")
    script = ": >{}.on; until [ -e go ]; do sleep 0.02; done; echo {} $PVM_ATTEMPT"
    run = vm.popen([vm.build.pvm, "run", "--no-local", "-j1", "--shell", script, ":::", "a", "b"])
    wait_until((vm.tmp / "a.on").exists, "the job runs")
    with pytest.raises(KeyboardInterrupt):
        threading.Thread(target=interrupt).start()
        pvm.delete_hosts("h0-1")
    (vm.tmp / "go").touch()
    assert run.communicate()[0] == b"a 1\nb 1\n" and len(pvm.hosts()) == 2


def test_a_drain_that_an_interrupt_drops_ends(vm):
    vm.add("local")
    pvm.hosts()
    drain = pvm._core.Drain("h0-1")
    assert "pvm.drains" in vm.console("names").out
    del drain
    assert "pvm.drains" not in vm.console("names").out


def test_a_call_knows_its_attempt(vm):
    def die_until(wanted):
        if pvm.attempt() < wanted:
            os.kill(os.getpid(), signal.SIGKILL)
        return pvm.attempt(), os.environ["PVM_ATTEMPT"]

    assert pvm.attempt() is None
    with pvm.Executor(1) as ex:
        assert [ex.submit(die_until, n).result(60) for n in (3, 1)] == [(3, "3"), (1, "1")]
        # Most of these travel in chunks, which a loss splits.
        seen = list(ex.map(die_until, [1] * 3000 + [2]))
        assert seen[0] == (1, "1") and seen[-1] == (2, "2")


def test_a_worker_for_each_compute_node(box):
    box.start("-sz", "3", "-pool", "local")
    with pvm.Executor() as ex:
        futures = [ex.submit(work.hold, "a", "go") for _ in range(3)]
        wait_until(lambda: len(work.runs("a")) == 3, "all run")
        os.kill(work.runs("a")[0], signal.SIGKILL)
        box.write("go", "")
        assert [future.result() for future in futures] == ["a"] * ex._max_workers


def test_an_unfit_host_that_joins_is_left_out(box, caplog):
    box.fake_nodes()
    box.old_python_on("node3")
    with pvm.Executor(2) as ex:
        pvm.add_hosts("node3")
        wait_until(lambda: "node3 has Python 3.9" in caplog.text, "the warning comes")
        assert "node3" not in ex.map(work.host_after, [0] * 20)


def test_reset_costs_a_retry_and_halt_fails_the_calls(vm, ex):
    futures = [ex.submit(work.hold, name) for name in "abc"]
    wait_until(lambda: work.runs("a"), "it runs")
    vm.console("reset")
    wait_until(lambda: len(work.runs("a")) == 2, "it runs again")
    vm.halt()
    assert all(isinstance(future.exception(60), pvm.MachineHalted) for future in futures)
    with pytest.raises(pvm.MachineHalted):
        ex.submit(abs, 1)


@pytest.mark.parametrize("hosts", [["node1"], *size([], [["local"], ["node1", "node2"]])],
                         ids="+".join)
def test_a_new_machine_gets_the_same_hosts(box, hosts):
    box.fake_nodes(shares_home=True)  # the call waits for a file
    with pvm.Executor(len(hosts) + 1, hosts=hosts) as ex:
        names = [host.name for host in pvm.hosts()]
        future = ex.submit(work.hold, "a", "go")
        wait_until(lambda: work.runs("a"), "it runs")
        os.kill(pvm._base._session.state.daemon_pid, signal.SIGKILL)
        wait_until(lambda: len(work.runs("a")) == 2, "it runs again")
        box.write("go", "")
        assert future.result() == "a" and [host.name for host in pvm.hosts()] == names


@only_in_full  # test_temporary.py has each kind of last user
def test_the_last_user_halts_a_temporary_machine(box):
    first, lines = box.background("""
        import pvm
        with pvm.Executor(1):
            input("started\\n")
    """, stdin=subprocess.PIPE)
    lines.next()
    with pvm.Executor(1, retries=0) as ex:
        me = pvm.me()
        first.stdin.write(b"\n")
        assert first.wait(60) == 0 and ex.submit(pvm.parent).result() == me
    assert not box.daemons()


@only_in_full
def test_scripts_that_start_and_end_together(box):
    clients = [box.popen([sys.executable, "-c", """if True:
        import pvm
        for i in range(3):
            with pvm.Executor(1, retries=0) as ex:
                assert ex.submit(abs, -i).result() == i
    """], stderr=None) for _ in range(3)]
    assert [client.wait(180) for client in clients] == [0, 0, 0]


@pytest.mark.parametrize("is_temporary, number", [
    (False, signal.SIGKILL), (True, signal.SIGINT),
    *size([], [(True, signal.SIGKILL), (False, signal.SIGINT)])])
def test_workers_end_with_the_client_even_holding_the_gil(box, is_temporary, number):
    box.env["PVM_PATIENCE"] = "1"
    if not is_temporary:
        box.start()
    client, lines = box.background("""
        import contextlib, signal, pvm
        signal.signal(signal.SIGINT, signal.default_int_handler)
        ex = pvm.Executor(2)
        call = ex.submit(lambda: print("begun") or __import__("ctypes").PyDLL(None).sleep(999))
        while True:  # Python overlooks a signal that comes just before it sleeps on a lock
            with contextlib.suppress(TimeoutError):
                call.result(0.5)
    """)
    assert lines.next() == "begun"
    client.send_signal(number)
    assert client.wait(60) == -number
    wait_until(lambda: not box.running("pvm.worker"), "the workers end")
