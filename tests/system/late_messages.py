#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""A barrier waits for the messages before it, however long they take, and still notices a loss."""
import os
import pathlib
import re
import signal
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "lib"))
from pvmtest import Lines, Machine, Tap, end_on_signals, require_build
from waiting import wait_until

BYSTANDER, SENDER, RECEIVER = range(3)
NO_TASK = -31


class Group:
    """A run of late_messages.c."""

    def __init__(self, machine, hosts, name, barriers, count):
        self.machine = machine
        self.path = machine.tmp / name
        program = machine.build.helpers / "late_messages"
        self.lines = Lines(machine.popen([program, self.path, barriers, count, *hosts]))
        self.tids = self.lines.next().split()

    def release(self, *members):
        for member in members:
            pathlib.Path(f"{self.path}.{member}").touch()

    def ask(self, command, member, *options):
        return self.machine.run([self.machine.build.pvm, command, *options, self.tids[member]]).out

    def await_held_sender(self):
        words = f"waits in pvm_barrier for its messages to reach {self.tids[RECEIVER]}"
        wait_until(lambda: words in self.ask("why", SENDER), words, step_s=0.4)

    def waited_s(self, member):
        found = re.search(r'"for": ?([0-9.]+)', self.ask("why", member, "--json"))
        return float(found[1]) if found else 0

    def expect(self, *wanted):
        results = sorted(tuple(map(int, self.lines.next().split())) for _ in wanted)
        assert results == list(wanted), results


def main():
    build = require_build()
    end_on_signals()
    tap = Tap()
    with Machine(build) as machine:
        machine.start()
        machine.add("local:2")
        hosts = machine.host_names()[1:]
        with tap.story("a sender waits for a receiver that computes, and `why` says so"):
            group = Group(machine, hosts, "computes", 1, 2000)
            group.release(BYSTANDER, SENDER)
            group.await_held_sender()
            group.release(RECEIVER)
            group.expect((BYSTANDER, 0, 0), (SENDER, 0, 0), (RECEIVER, 0, 2000))
        with tap.story("the loss of another member ends that wait"):
            group = Group(machine, hosts, "loss", 1, 1)
            group.release(SENDER)
            group.await_held_sender()
            group.ask("kill", BYSTANDER)
            group.expect((SENDER, NO_TASK, 0))
        with tap.story("a receiver waits for a message that the tokens have overtaken"):
            group = Group(machine, hosts, "tokens", 200, 1)
            daemon = machine.daemons()[hosts[0]]
            os.kill(daemon, signal.SIGSTOP)
            try:
                group.release(BYSTANDER, SENDER, RECEIVER)
                wait_until(lambda: group.waited_s(RECEIVER) > 1.2,
                           "it waits for more than a second", step_s=0.4)
            finally:
                os.kill(daemon, signal.SIGCONT)
            group.expect((BYSTANDER, 0, 0), (SENDER, 0, 0), (RECEIVER, 0, 1))
    return tap.done()


if __name__ == "__main__":
    sys.exit(main())
