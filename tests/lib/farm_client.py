# SPDX-License-Identifier: BSD-3-Clause
"""Runs the task farm of examples/farm, and checks its results."""
import pvmtest

LOST_DAEMON = 3  # the client's word for: run me again


def right_result(item):
    steps, n = 0, item + 1
    while n != 1:
        n, steps = (n // 2 if n % 2 == 0 else 3 * n + 1), steps + 1
    return steps


def check(text, items):
    """Every item has its result, once, and the right one."""
    assert text.splitlines() == [f"{item} {right_result(item)}" for item in range(items)]


class Farm:
    """One run of the farm: the client is started again wherever a daemon lives."""

    def __init__(self, machine, items, ms, workers):
        self.machine, self.items = machine, items
        self.options = ["-n", items, "-t", ms, "-w", workers]
        self.file = machine.tmp / "results"
        self.file.unlink(missing_ok=True)
        self.client = self.home = None  # and its host
        self.said = ""

    def use_living_host(self):
        for name in sorted(self.machine.daemons()):
            if (path := self.machine.host_folder(name) / "sock").exists():
                self.machine.env["PVMSOCK"] = str(path)
                return name
        raise pvmtest.Failure("no daemon lives")

    def step(self):
        """Keeps a client running; true when the results are there and checked."""
        if self.client and self.client.poll() is None:
            return False
        if self.client:
            self.said = b"".join(self.client.communicate()).decode(errors="replace")
            assert self.client.returncode in (0, LOST_DAEMON), self.said
            if self.client.returncode == 0:
                check(self.file.read_text(), self.items)
                return True
        self.home = self.use_living_host()
        self.client = self.machine.popen([self.machine.build.examples / "farm" / "farm",
                                          *self.options, "-o", self.file])
        return False
