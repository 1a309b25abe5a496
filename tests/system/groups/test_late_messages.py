# SPDX-License-Identifier: BSD-3-Clause
"""No message is overtaken in a group. A barrier waits for the messages before it, however long they
take, and still notices a loss. A Gauss elimination whose members receive their pivot rows from any
sender is right in every run, as on PVM 3.4.6. tests/random draws other programs of that kind."""
import os
import re

import pytest

from echoes import stopped
from planting import ends
from pvmtest import Lines, size, wait_until

pytestmark = pytest.mark.generic

BYSTANDER, SENDER, RECEIVER = range(3)
NO_TASK = -31
GAUSS_ROWS = [60, 200] * size(2, 50)  # of each run: a row lies in the ring, or is lent


class Group:
    """A run of late_messages.c."""

    def __init__(self, vm, barriers, count):
        self.vm = vm
        vm.start().add("local:2")
        self.lines = Lines(vm.popen([vm.build.helpers / "late_messages", vm.folder / "group",
                                     barriers, count, "h0-1", "h0-2"]))
        self.tids = self.lines.next().split()

    def release(self, *members):
        for member in members:
            self.vm.write(f"group.{member}", "")

    def ask(self, command, member, *options):
        return self.vm.run([self.vm.build.pvm, command, *options, self.tids[member]]).out

    def await_held_sender(self):
        words = f"waits in pvm_barrier for its messages to reach {self.tids[RECEIVER]}"
        wait_until(lambda: words in self.ask("why", SENDER), words, step_s=0.4)

    def waited_s(self, member):
        found = re.search(r'"for": ?([0-9.]+)', self.ask("why", member, "--json"))
        return float(found[1]) if found else 0

    def results(self, count):
        return sorted(tuple(map(int, self.lines.next().split())) for _ in range(count))


def test_sender_waits_for_a_receiver_that_computes_and_why_says_so(vm):
    group = Group(vm, 1, 2000)
    group.release(BYSTANDER, SENDER)
    group.await_held_sender()
    group.release(RECEIVER)
    assert group.results(3) == [(BYSTANDER, 0, 0), (SENDER, 0, 0), (RECEIVER, 0, 2000)]


def test_loss_of_another_member_ends_that_wait(vm):
    group = Group(vm, 1, 1)
    group.release(SENDER)
    group.await_held_sender()
    group.ask("kill", BYSTANDER)
    assert group.results(1) == [(SENDER, NO_TASK, 0)]


@pytest.mark.faults
def test_receiver_waits_for_a_message_that_the_tokens_have_overtaken(vm):
    group = Group(vm, 200, 1)
    with stopped(vm.daemons()["h0-1"]):
        group.release(BYSTANDER, SENDER, RECEIVER)
        wait_until(lambda: group.waited_s(RECEIVER) > 1.2, "it waits for more than a second",
                   step_s=0.4)
    assert group.results(3) == [(BYSTANDER, 0, 0), (SENDER, 0, 0), (RECEIVER, 0, 1)]


def has_eliminated(outcome):
    return (outcome.status, outcome.out) == (0, "0 wrong\n")


@pytest.mark.parametrize("hosts, processors", [(2, None), (1, slice(-1, None)), (1, slice(2))],
                         ids=["two hosts", "one processor", "two processors"])
def test_gauss_elimination(vm, request, hosts, processors):
    if processors and hasattr(os, "sched_setaffinity"):
        allowed = sorted(os.sched_getaffinity(0))
        request.addfinalizer(lambda: os.sched_setaffinity(0, allowed))
        os.sched_setaffinity(0, allowed[processors])
    vm.start()
    if hosts == 2:
        vm.add("local")
    for rows in GAUSS_ROWS:
        assert has_eliminated(vm.run([vm.build.helpers / "gauss", rows]))


@ends("0 wrong\n")
def test_judge_of_gauss(outcome, is_right):
    assert has_eliminated(outcome) == is_right
