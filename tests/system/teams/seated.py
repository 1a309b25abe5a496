# SPDX-License-Identifier: BSD-3-Clause
"""Drives seats.c, and reads what a job with checkpoints leaves."""
import re
import shutil

import pvmtest

HOSTS = ["north", "south", "east"]


def result_of(size):
    values = [0] * size
    for _ in range(6):
        total = sum(value % 1000 + seat for seat, value in enumerate(values))
        values = [(value * 31 + total * (seat + 1)) % 2**32 for seat, value in enumerate(values)]
    return f"result {values[0]}"


def version_in(path):
    """By dev/checkpoint.md."""
    with open(path, "rb") as file:
        head = file.read(25)
    assert head[:12] == b"PVMCKPT\n\0\0\0\1" and head[16] == 1
    return int.from_bytes(head[17:], "big")


def without_named_bytes(text, name, errors):
    """The |text| of a file, less the parts that pvm has called doubtful."""
    spans = {int(first) - 1: int(last) for first, last in re.findall(
        rf"warning: \S*{name} .*keeps its bytes (\d+) to (\d+) ", errors)}
    for start in sorted(spans, reverse=True):
        text = text[:start] + text[spans[start]:]
    return text


def provide(vm):
    """Puts the program into the working folder."""
    shutil.copy(vm.build.helpers / "seats", vm.folder)
    return vm


def open_gate(vm):
    vm.sh("pvm put go 1 1")


class Job:
    """A line of bash that starts a team, which has the variable GATE."""

    def __init__(self, vm, line, gate="wait"):
        self.process = vm.popen(["bash", "-c", f"exec env GATE={gate} {line}"])
        self.lines = pvmtest.Lines(self.process)
        self.seen, self.pids = [], {}

    def await_gate(self, size):
        """Until all have reached it, anew. Returns the version from which they have come."""
        there, version = set(), None
        while len(there) < size:
            self.seen.append(line := self.lines.next())
            if found := re.search(r"seat (\d+) index (\w+) pid (\d+) version (\d+)", line):
                assert found[1] == found[2], line
                self.pids[int(found[1])], version = int(found[3]), int(found[4])
            there.update(re.findall(r"gate (\d+)", line))
        return version

    def kill(self, seat):
        pvmtest.end_pid(self.pids[seat])

    def end(self):
        out, err = self.process.communicate(timeout=pvmtest.STEP_LIMIT_S)
        return pvmtest.Outcome(self.process.returncode, "\n".join(self.seen) + "\n" +
                               (self.lines.text + out).decode(), err.decode())


def at_gate(vm, line, size=2, gate="wait"):
    """A Job whose members have reached the gate."""
    job = Job(vm, line, gate)
    job.await_gate(size)
    return job
