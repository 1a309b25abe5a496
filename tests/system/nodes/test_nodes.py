# SPDX-License-Identifier: BSD-3-Clause
"""A multiprocessor as one host, without one: the rows of nodes_rows.md, on nodes that
are processes of this machine, and on nodes far away that a little scheduler loads.
"""
import collections
import os
import signal

import pytest

from echoes import stopped
from mppbed import OUT_OF_RES, Multiprocessor, is_on_node, node_of, place_of
from pvmtest import (await_end, cpu_ticks, eventually, is_alive, open_files, parent_of, read_proc,
                     variables_of, wait_until, words_of)

pytestmark = [pytest.mark.newer, pytest.mark.generic, pytest.mark.seconds(25)]


def nodes_of(tids):
    return [node_of(tid) for tid in tids]


def workers_of(machine):
    return [pid for pid in machine.spawned("node") if "worker" in words_of(pid)]


def uses_network(pid):
    return b"libpvm3fabric" in read_proc(pid, "maps")


def descriptors(pids):
    """Counts the open descriptors by process and kind."""
    return collections.Counter((pid, name.rstrip("[0123456789]"))
                               for pid in pids for name, _ in open_files(pid))


def halt(machine):
    machine.leader.process.stdin.close()
    machine.halt()
    machine.expect_nothing_left()


@pytest.fixture
def start(build, enter):
    return lambda kind, **settings: enter(Multiprocessor(build, kind, **settings))


# ---- what every kind of node can do ----

@pytest.fixture(scope="module", params=["local", "far"])
def kind(request):
    return request.param


@pytest.fixture(scope="module")
def four(build, kind):
    """The leader, and the tids of its workers on four nodes."""
    with Multiprocessor(build, kind, size=4, fabric="tcp") as machine:
        yield machine.leader, machine.leader.spawn(4)
        halt(machine)


def test_a_machine_of_five_is_one_host_and_a_tid_says_where_its_task_is(four):
    leader, tids = four
    assert leader.ask("conf") == "1 h0 LINUX64MPP"  # row 2
    assert not is_on_node(leader.ask("self"))  # row 3
    assert tids == ["t60000", "t60001", "t60002", "t60003"]  # row 17
    assert [leader.who(tid)["node"] for tid in tids] == ["0", "1", "2", "3"]


def test_a_task_on_a_node_is_told_so_and_of_the_fabric(four):  # row 34
    leader, tids = four
    who = leader.who(tids[0])
    assert [who[name] for name in ("arch", "fabric", "limit", "passthru", "shared")] == [
        "LINUX64MPP", "tcp", "131072", "1", "1"]


def test_the_service_node_is_an_ordinary_machine_that_runs_the_same_program(four):
    leader, tids = four
    front = leader.spawn(1, "front") + leader.spawn(1, "front", "h0")
    assert [is_on_node(tid) for tid in front] == [False, False]  # row 29
    who = leader.who(front[0])
    assert (who["arch"], who["fabric"], who["node"]) == ("LINUX64", "-", "-")
    assert leader.ask("mcast", 300000, *tids, *front) == "6"  # row 30


def test_siblings_groups_and_a_ring_over_nodes(four):  # row 45
    leader, tids = four
    assert leader.ask("ring", *tids) == "4"
    assert leader.ask("meet", *tids) == "f"


def test_two_send_each_other_3000_messages_before_they_receive(four):  # row 24
    leader, tids = four
    assert leader.ask("flood", tids[0], tids[1], "bb8") == "2"


def test_a_task_that_is_killed_is_told_and_ends_no_other(four):  # row 12
    leader, _ = four
    victim, other = leader.spawn(2)
    leader.ask("pong", victim, other, "a", "8")
    leader.ask("watch", victim)
    leader.ask("kill", victim)
    assert leader.ask("ended") == victim
    assert leader.who(other)["tid"] == other


def test_a_spawn_from_the_console_gives_the_output_by_task(start, kind):  # row 35
    out = start(kind, size=4).console("spawn -4 -> node tell\nwait\nquit").out
    for node in range(4):
        assert f"[1:t6000{node}] on node {node}" in out


def test_the_console_shows_which_tasks_are_on_which_node(start, kind):  # row 17
    machine = start(kind, size=2)
    machine.leader.spawn(3)
    rows = [line.split() for line in machine.console("nodes").out.splitlines()
            if line.strip().startswith("h0 ")]
    assert [(words[1], words[2], words[4:]) for words in rows] == [
        ("0", "busy", ["t60000", "t64000"]), ("1", "busy", ["t60001"])]


def test_a_killed_daemon_ends_every_task_on_its_nodes(start, kind):  # row 12
    machine = start(kind, size=3)
    assert [tid[0] for tid in machine.leader.spawn(3)] == ["t"] * 3
    os.kill(machine.daemons()["h0"], signal.SIGKILL)
    leader = machine.leader.process
    wait_until(lambda: set(machine.tasks("node")) <= {leader.pid}, "tasks end")
    leader.stdin.close()
    machine.expect_nothing_left()


def test_each_group_has_a_proxy_on_the_front_end_and_they_end_together(start, kind):
    machine = start(kind, policy="partition", size=4, partition_min=4)
    leader = machine.leader
    tids, others = leader.spawn(3), leader.spawn(2)
    proxies = ["t" + line.split()[1] for line in machine.console("ps -a").out.splitlines()
               if line.rstrip().endswith("node.host")]
    assert [is_on_node(tid) for tid in proxies] == [False, False]  # row 38
    assert leader.ask("mcast", 300000, *tids, *others) == "5"
    for tid in tids:
        leader.ask("watch", tid)
    leader.ask("kill", proxies[0])
    assert sorted(leader.ask("ended") for _ in tids) == tids  # row 37
    assert leader.who(others[0])["tid"] == others[0]
    leader.end(others)
    wait_until(lambda: "node.host" not in machine.console("ps -a").out, "no proxy is left")
    halt(machine)


def test_the_advice_of_the_book_on_sending_holds_on_every_route(start, kind):
    machine = start(kind, size=3)
    leader = machine.leader
    first, second, third = leader.spawn(3)
    hold, sending, taking = (machine.tmp / name for name in ("hold", "sending", "taking"))

    def post(*senders, count, size):
        leader.order("post", *senders, third, "%x" % count, "%x" % size, 0)

    def post_to_sleeper(count, size):
        hold.touch()
        sending.touch()
        post(first, count=count, size=size)
        wait_until(lambda: not sending.exists(), "all is sent")

    def receive():
        hold.unlink(missing_ok=True)
        assert leader.lines.next().split()[-1] == "whole"

    post_to_sleeper(count=20, size=100000)  # row 22
    receive()
    post(first, second, count=5, size=3000000)  # row 27
    receive()
    post_to_sleeper(count=1, size=3000000)  # row 25
    receive()
    sender, = [pid for pid in workers_of(machine) if variables_of(pid).get("PVM_NODE") == "0"]
    post_to_sleeper(count=1, size=1000)
    taking.touch()
    with stopped(sender):  # the receiver needs nothing more from it
        hold.unlink()
        wait_until(lambda: not taking.exists(), "it is received")
    receive()


# ---- policies ----

def test_each_spawn_has_a_cube_until_its_last_task_has_gone(start):
    machine = start("far", policy="cube", size=16)
    leader = machine.leader
    first = leader.spawn(3)
    assert nodes_of(first) == [0, 1, 2]
    assert len(machine.trace("allocate 4")) == 1 and not machine.trace("free")  # row 8
    second = leader.spawn(4)
    assert nodes_of(second) == [4, 5, 6, 7]  # row 19
    assert float(leader.ask("pong", first[0], second[0], "a", "8")) > 0  # row 9
    leader.end(first)
    wait_until(lambda: machine.trace("free"), "the cube is freed")
    assert leader.who(second[0])["tid"] == second[0]


def test_there_is_no_eleventh_cube_nor_one_for_which_too_few_nodes_are_free(start):  # row 10
    leader = start("local", policy="cube", size=16).leader
    tids = [leader.spawn(1)[0] for _ in range(10)]
    assert leader.spawn(1) == [OUT_OF_RES]
    leader.end(tids[:1])
    assert len(wait_until(lambda: set(leader.spawn(1)) - {OUT_OF_RES}, "there is room")) == 1
    leader.end(tids[1:3])
    assert leader.spawn(16) == [OUT_OF_RES] * 16


def test_a_fixed_size_is_taken_at_the_start_and_gives_each_task_a_node(start):
    machine = start("far", arguments=["-sz", "3", "-pn", "fast"], policy="default")
    eventually(lambda: machine.trace("allocate"), ["allocate 3"], "what is asked")  # row 14
    assert nodes_of(machine.leader.spawn(2)) == [0, 1]  # row 6
    assert machine.leader.spawn(2) == [OUT_OF_RES] * 2
    assert nodes_of(machine.leader.spawn(1)) == [2]
    assert len(machine.trace("allocate")) == 1


def test_a_console_hands_its_options_to_the_daemon_that_it_starts(vm):  # row 14
    out = vm.sh("pvm -pool local -sz 3 spawn -3 '->' node tell").out
    for node in range(3):
        assert f"on node {node}" in out
    vm.console("halt")
    vm.expect_nothing_left()


def test_nx_dflt_size_is_heard(build, enter):  # row 13
    machine = Multiprocessor(build, "local", policy="default")
    machine.env["NX_DFLT_SIZE"] = "2"
    assert nodes_of(enter(machine).leader.spawn(2)) == [0, 1]
    assert machine.leader.spawn(1) == [OUT_OF_RES]


def test_the_whole_partition_is_held_and_groups_share_it(build, start):
    machine = start("far", policy="partition", size=4, partition_min=4)
    one = machine.leader.spawn(1)
    assert machine.trace("allocate") == ["allocate 4"]  # row 7
    tids = one + machine.leader.spawn(3)
    assert nodes_of(tids) == [0, 0, 1, 2]  # row 44
    assert [place_of(tid) for tid in tids] == [0, 1, 1, 1]
    assert machine.leader.ask("mcast", 1000, *tids) == "4"
    states = [row.split()[2] for row in machine.run([build.pvm, "nodes"]).out.splitlines()]
    assert states[1:] == ["busy"] * 3 + ["free"] and not machine.trace("free")  # row 43
    assert machine.leader.spawn(5) == [OUT_OF_RES] * 5  # row 42


def test_a_partition_has_at_least_16_nodes(start):  # row 41
    machine = start("local", policy="partition", size=15)
    assert machine.leader.spawn(1) == [OUT_OF_RES]
    machine.await_log("a partition has at least 16")


def test_nodes_are_asked_for_when_they_are_needed_used_again_and_given_back(start):
    machine = start("far", size=4)
    leader = machine.leader
    assert not machine.trace("allocate")  # row 5
    leader.end(tids := leader.spawn(4))
    again = leader.spawn(4)
    assert machine.trace("allocate") == ["allocate 4"]
    assert not set(again) & set(tids)
    leader.end(again)
    wait_until(lambda: machine.trace("free"), "the nodes are freed")
    (machine.tmp / "busy").write_text("")
    assert leader.spawn(2) == [OUT_OF_RES] * 2  # row 10
    machine.await_log("others have them")


def test_eight_tasks_on_one_node_are_told_apart_by_their_place(start):  # row 20
    *tids, ninth = start("local", size=1, node_tasks=8).leader.spawn(9)
    assert [(node_of(tid), place_of(tid)) for tid in tids] == [(0, place) for place in range(8)]
    assert ninth == OUT_OF_RES


# ---- what only one kind shows ----

def test_nodes_exchange_messages_while_the_daemon_is_stopped(start):  # row 18
    machine = start("local", size=2)
    first, second = machine.leader.spawn(2)
    machine.leader.ask("pong", first, second, "10", "8")
    for tid in (first, second) * 5:  # each takes the setting up of a pair a step further
        assert machine.leader.who(tid)["tid"] == tid
    with stopped(machine.daemons()["h0"]):
        assert float(machine.leader.ask("pong", first, second, "3e8", "8")) > 0


def test_tasks_on_one_far_node_share_memory_and_need_neither_daemon_nor_network(start):  # row 18
    def await_ticks(count, what):
        begin = {pid: cpu_ticks(pid) for pid in workers}
        wait_until(lambda: all(cpu_ticks(pid) > begin[pid] + count for pid in workers), what)

    machine = start("far", size=1)
    leader = machine.leader
    first, second = leader.spawn(2)
    assert leader.ask("flood", first, second, "bb8") == "2"  # in order while memory takes over
    leader.ask("pong", first, second, "3e8", "8")
    workers = workers_of(machine)
    staying = workers + [parent_of(pid) for pid in workers]
    before = descriptors(staying)
    for _ in range(10):
        guests = leader.spawn(3)
        for guest in guests:
            leader.ask("pong", first, guest, "64", "8")
        leader.end(guests)
    leader.ask("pong", first, second, "64", "8")
    # |before| may hold more: a task reads its quota from a file just after a long exchange.
    eventually(lambda: descriptors(staying) - before, {}, "the guests leave no descriptor")
    assert [uses_network(pid) for pid in workers] == [False, False]
    leader.order("pong", first, second, "7fffffff", "8")  # until the machine is ended
    await_ticks(2, "they talk")
    os.kill(machine.daemons()["h0"], signal.SIGSTOP)
    await_ticks(5, "they go on")


def test_tasks_that_cannot_have_each_others_memory_go_by_the_network(build, start):  # row 18
    machine = start("far", size=1)
    tids = machine.leader.spawn(2)
    assert [machine.leader.who(tid)["tid"] for tid in tids] == tids
    for broker in machine.tmp.rglob("shelf"):
        broker.unlink()
    assert machine.leader.ask("flood", *tids, "bb8") == "2"
    if (build.lib / "libpvm3fabric.so").exists():
        assert [uses_network(pid) for pid in workers_of(machine)] == [True, True]


def test_only_a_spawn_starts_a_task_on_a_node(build, start):  # row 4
    machine = start("far", size=2)
    tid, = machine.leader.spawn(1)
    machine.leader.who(tid)  # it is there
    pid = workers_of(machine)[0]
    agent = next(p for p in machine.spawned("pvmd") if "-node" in words_of(p))
    (machine.tmp / "elsewhere").mkdir()
    env = dict(machine.env, PVM_TMP=str(machine.tmp / "elsewhere"))
    assert machine.run([build.helpers / "node"], env=env).status == 1
    env.update(item for item in variables_of(agent).items() if item[0].startswith("PVM_NODE_"))
    assert machine.run([build.pvmd, "-node"], env=env).status == 126  # a token is good once
    machine.await_log("refused")
    env["PVM_NODE_KEY"] = env["PVM_NODE_KEY"][:-4] + "0000"
    assert machine.run([build.pvmd, "-node"], env=env).status == 126
    assert "cannot be done by hand" in machine.run([build.pvmd, "-node", "x"]).err
    assert machine.leader.who(tid)["tid"] == tid and is_alive(pid)


def test_a_scheduler_that_kills_what_it_has_loaded_leaves_no_task(build, start):  # row 12
    if not build.is_linux():
        pytest.skip("only Linux ends a child with its parent")
    machine = start("far", size=2)
    tid, = machine.leader.spawn(1)
    machine.leader.who(tid)  # it is there
    pid = workers_of(machine)[0]
    machine.leader.ask("watch", tid)
    os.kill(pid, signal.SIGSTOP)  # it does not notice by itself
    os.kill(parent_of(pid), signal.SIGKILL)
    await_end(pid)
    assert machine.leader.ask("ended") == tid


def one_way_us(leader, first, second):
    times = sorted(float(leader.ask("pong", first, second, "64", "8")) for _ in range(3))
    print(f"# one way: {times[1]:.0f} us")
    return times[1]


@pytest.mark.parametrize("nodes, how", [("local", ()), ("far", ("front",))],
                         ids=["between nodes", "to the front end"])
def test_the_way_through_the_daemon_can_be_measured(start, nodes, how):  # rows 31, 32
    leader = start(nodes, size=2).leader
    assert one_way_us(leader, *leader.spawn(1), *leader.spawn(1, *how)) > 0


@pytest.mark.parametrize("policy", ["default", "partition"])
def test_the_hop_through_a_proxy_can_be_measured(start, policy):  # row 39
    leader = start("far", policy=policy, size=2, partition_min=2).leader
    assert one_way_us(leader, *leader.spawn(2)) > 0


def test_front_end_and_nodes_have_programs_of_their_own(build, enter):  # row 33
    machine = Multiprocessor(build, "local", size=2)
    for arch in ("LINUX64", "LINUX64MPP"):
        (machine.tmp / arch).mkdir()
        (machine.tmp / arch / "node").symlink_to(build.helpers / "node")
    machine.env["PVM_PATH"] = "%s/$PVM_ARCH" % machine.tmp
    leader = enter(machine).leader
    found = [leader.who(leader.spawn(1, *how)[0])["program"].split("/")[-2]
             for how in ((), ("front",), ("arch", "LINUX64MPP"))]
    assert found == ["LINUX64MPP", "LINUX64", "LINUX64MPP"]
