# SPDX-License-Identifier: BSD-3-Clause
"""Tasks of one host and the memory that they share. In the cases of local_route.c the tasks'
mappings prove that they used it."""
import signal

import pytest

import pvmtest
from direct_cases import check
from echoes import Echoes, stopped

pytestmark = pytest.mark.generic

SHARED, APART = (1, 9), (0, 0)
# The case and its words, the environment, and the numbers for check().
CASES = {
    "route: every size, in order, over the change of route":
        ({}, {"mapped": SHARED, "peer mapped": SHARED}),
    "route: the same without memory to share":
        ({"PVM_SHM_LIMIT": "0"}, {"mapped": APART, "peer mapped": APART}),
    "route: the same where nobody spins": ({"PVM_SPIN_US": "0"}, {"mapped": SHARED}),
    "route: the same where everybody spins": ({"PVM_SPIN_US": "200"}, {"mapped": SHARED}),
    "route: the same with little memory": ({"PVM_SHM_LIMIT": "64m"}, {"mapped": SHARED}),
    "exchange: a waiting pvm_precv gets exactly its message, at every size": ({}, {}),
    "exchange: the same with a receiver that sleeps": ({"PVM_SPIN_US": "0"}, {}),
    "echo: every way of copying is exact, at any alignment": ({}, {}),
    "in_turn: 1 MiB to each of twelve peers uses the same memory":
        ({}, {"grown KiB": (1024, 4096)}),
    "one_way: who only sends comes to share too": ({}, {"mapped": SHARED}),
    "fds: select on the descriptor, then receive": ({}, {"mapped": SHARED, "idle wakes": (0, 40)}),
    "fds: the same on the socket alone":
        ({"PVM_SHM_LIMIT": "0"}, {"mapped": APART, "idle wakes": (0, 40)}),
    "forks: a child is a task of its own and takes nothing with it": ({}, {}),
    "again: leave and come back, with buffers from before": ({}, {"mapped": SHARED}),
    "limit: the limit is an error, and over when the receiver reads":
        ({"PVM_SHM_LIMIT": "16m"}, {}),
    "ends: what was sent outlives its sender, and comes before the notice": ({}, {}),
    "few: more peers than descriptors: the daemon wakes them": ({}, {"mapped": (16, 17)}),
    "no_descriptors: a peer that could not be mapped gets no messages of others": ({}, {}),
    "signals: a signal handler leaves at any moment": ({}, {}),
}


@pytest.mark.parametrize("case", CASES)
def test_case(vm, case):
    name, (variables, numbers) = case.split(":")[0], CASES[case]
    vm.env.update(variables)
    if not vm.build.is_linux():
        vm.env.update(PVM_TEST_FORK_KEEPS="1")
    program = name if name == "no_descriptors" else "local_route"
    check(vm.start().run([vm.build.helpers / program, name], 120), numbers)
    vm.halt()
    vm.expect_nothing_left()
    if name == "forks" and not vm.build.is_linux():
        pytest.skip("POSIX cannot keep memory out of fork(); all else has passed")


def sleeps(pid):
    pvmtest.await_sleep([pid])
    return pvmtest.number_of(pid, "voluntary_ctxt_switches")


@pytest.mark.parametrize("exchanges", [2, 3, 4, 5])
def test_late_leaver_does_not_read_the_ring_of_the_next_task(vm, exchanges):
    """It is slow to wake in pvm_exit(). The next task does one exchange more, and so fills the slot
    that the first would read."""
    exchange = "1 100000", "take"
    vm.env.update(pvmtest.NEVER_SILENT)
    vm.start().add("local")
    first = Echoes(vm, "h0-1", "daemons")
    first.do(*exchange * exchanges)
    with stopped(vm.master.pid):
        before = sleeps(first.near)
        first.program.stdin.close()
        pvmtest.wait_until(lambda: sleeps(first.near) != before, "it waits in pvm_exit")
        first.program.send_signal(signal.SIGSTOP)
    vm.console("conf")
    Echoes(vm, "h0-1", "daemons").do(*exchange * (exchanges + 1))
    first.program.send_signal(signal.SIGCONT)
    assert first.program.wait(pvmtest.STEP_LIMIT_S) == 0
    assert first.program.stderr.read() == b""
