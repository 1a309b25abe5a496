# SPDX-License-Identifier: BSD-3-Clause
"""Drives echoes.c."""
import contextlib
import os
import signal
import subprocess
import time

import pvmtest


class Echoes:
    """A task on the master's host and one on |host|; |route| is "direct" or "daemons"."""

    def __init__(self, machine, host, route):
        before = set(machine.spawned("echoes"))
        self.program = machine.popen([machine.build.helpers / "echoes", host, route],
                                     stdin=subprocess.PIPE, bufsize=0)
        self.lines = pvmtest.Lines(self.program)
        words = self.lines.next().split()
        assert words[-1] == "ready", words
        self.ports = [int(word) for word in words[:-1]]
        self.do("1 0", "take")
        self.near = self.program.pid
        self.far, = set(machine.spawned("echoes")) - before

    def do(self, *steps):
        """Returns the seconds that the steps took."""
        began = time.monotonic()
        for step in steps:
            self.program.stdin.write(step.encode() + b"\n")
            answer = self.lines.next()
            assert answer == "ok", "%s: %s" % (step, answer)
        return time.monotonic() - began


@contextlib.contextmanager
def stopped(*pids):
    for pid in pids:
        os.kill(pid, signal.SIGSTOP)
    try:
        yield
    finally:
        for pid in pids:
            pvmtest.end_pid(pid, signal.SIGCONT)
