# SPDX-License-Identifier: BSD-3-Clause
"""The shared parts of test_walls.py and test_walls_long.py."""
import itertools
import re

import pvmtest
import sshbed

CARRIED = "no UDP passes, so its traffic goes through ssh"


class Rounds:
    """The tasks of rounds.c."""
    numbers = itertools.count()

    def __init__(self, site, hosts, size=8):
        self.site = site
        folder = "rounds-%d" % next(self.numbers)
        self.marks = [site.bed.home(host) / folder / str(index) for index, host in enumerate(hosts)]
        for mark in self.marks:
            mark.parent.mkdir()
        pvmtest.give(*(mark.parent for mark in self.marks))
        program = site.machine.build.helpers / "rounds"
        site.bed.copy(program)
        outcome = site.machine.run([program, "%s/%s" % (sshbed.HOME, folder), size, *hosts])
        assert outcome.status == 0, "%s%s" % (outcome, site.logs())

    def done(self):
        return min(path.stat().st_size if path.exists() else 0 for path in self.marks)

    def expect_more(self, rounds=3):
        wanted = self.done() + rounds
        try:
            pvmtest.wait_until(lambda: self.done() >= wanted, "the tasks go on", 120, 0.1)
        except pvmtest.Failure as failure:
            raise pvmtest.Failure("%s%s" % (failure, self.site.logs())) from None


def paths(site):
    """{host: PATH} of `pvm status`; empty without that column."""
    lines = site.machine.console("status").out.splitlines()
    head = next(line for line in lines if re.search(r"\bHOST\s+DTID\b", line))
    rows = [line for line in lines[lines.index(head) + 1:] if line.split()[:1] and
            line.split()[0] in site.bed.hosts]
    return {row.split()[0]: row[head.index("PATH"):] for row in rows} if "PATH" in head else {}


def expect_path(site, host, pattern):
    pvmtest.wait_until(lambda: re.fullmatch(pattern, paths(site).get(host, "")),
                       "the path to %s is %s" % (host, pattern), 60, 0.3)


def expect_no_ssh(site):
    pvmtest.wait_until(lambda: not site.pids(site.home, "ssh"), "no ssh is left", 60, 0.1)


def start_walled(site, *hosts):
    """Starts the master, and adds these hosts, which let only ssh in."""
    for host in hosts:
        site.wall(host)
    site.machine.start()
    site.add(*hosts)
