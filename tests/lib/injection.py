# SPDX-License-Identifier: BSD-3-Clause
"""Faults for a private virtual machine: daemons killed and stopped, and a network that loses,
delays, copies, spoils and cuts.

Net is the relay between any number of daemons of one machine (system/faults/relay.c), with which
each of them registers at its start through falseport.c; no privileges are needed. Injector makes
faults, and knows which of them may cost a host its place and which must not.
"""
import collections
import contextlib
import json
import pathlib
import re
import shutil
import signal
import subprocess
import tempfile
import time

import pvmtest

DEAD_AFTER_S = 8
SETTINGS = {"PVM_DEAD_AFTER": str(DEAD_AFTER_S)}
# A stop or a cut of LONG_S costs a host its place. One of HARMLESS_S must not, even if a busy
# computer makes it twice as long.
HARMLESS_S, LONG_S = 3.0, DEAD_AFTER_S + 2
UNTIL_OUT = float("inf")  # in place of seconds: until the victims have been removed
# Of a Job that has to outlast long faults, and need not be in a hurry when they begin.
SLOW = 10
Status = collections.namedtuple("Status", "rounds hosts members messages ended", defaults=[0] * 5)


class Net:
    """The network between the daemons of a machine that has its environment()."""

    def __init__(self, build, folder, seed):
        self.socket = pathlib.Path(folder) / "relay"
        self.library = build.helpers / "libfalseport.so"
        self.process = subprocess.Popen([str(build.helpers / "relay"), str(self.socket)],
                                        stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True,
                                        bufsize=1)
        assert self.process.stdout.readline() == "ready\n"
        self.tell("seed %d" % seed)

    def close(self):
        self.process.stdin.close()
        self.process.wait(60)
        self.process.stdout.close()

    @staticmethod
    def reason_not(build):
        """Why there can be none in this build, or None."""
        if not (build.helpers / "libfalseport.so").exists():
            return "the relay's library is not built"
        if build.is_sanitized():
            return "a sanitizer wants to be the first library itself"
        return None

    def environment(self):
        return {"LD_PRELOAD": str(self.library), "PVM_TEST_RELAY": str(self.socket)}

    def tell(self, line):
        self.process.stdin.write(line + "\n")
        answer = self.process.stdout.readline().strip()
        assert answer != "what?", line
        return answer

    def face(self, pid):
        """Number of the face of the daemon |pid|, or None."""
        for word in self.tell("faces").split():
            number, owner = word.split(":")
            if int(owner) == pid:
                return int(number)
        return None

    def cut(self, one, other="*", on=True):
        """Lets nothing through from face |one| to face |other|."""
        self.tell("cut %d @ %s %s" % (on, one, other))

    def heal(self):
        self.tell("heal")

    def counts(self):
        names = ("in", "out", "dropped", "held", "spoilt", "copied")
        return dict(zip(names, map(int, self.tell("stats").split())))


@contextlib.contextmanager
def network(build, seed):
    with tempfile.TemporaryDirectory(prefix="pvmt-net-") as folder, \
            contextlib.closing(Net(build, folder, seed)) as net:
        yield net


class Job:
    """system/faults/injection.c, which looks from inside, and what it says of itself."""

    def __init__(self, machine, per_host, folder=None, slowness=1):
        self.per_host = per_host
        self.file = (folder or machine.tmp) / "status"
        self.stop_file = (folder or machine.tmp) / "stop"
        program = machine.build.helpers / "injection"
        self.process = machine.popen([program, self.file, self.stop_file, per_host, slowness])

    def status(self):
        try:
            return Status(*map(int, self.file.read_text().split()[:5]))
        except (OSError, ValueError):
            return Status()

    def wrongs(self):
        path = self.file.with_suffix(".wrong")
        return path.read_text() if path.exists() else ""

    def expect_good(self):
        assert not self.wrongs(), self.wrongs()
        assert self.process.poll() is None, "the job has ended"

    def is_steady(self, hosts, since):
        """With so many hosts, all members answered in two rounds after round |since|."""
        self.expect_good()
        rounds, in_table, members, _, _ = self.status()
        return rounds >= since + 2 and in_table == hosts and members == self.per_host * hosts

    def wait_until_steady(self, hosts, since, limit_s):
        try:
            pvmtest.wait_until(lambda: self.is_steady(hosts, since), "steady", limit_s, 0.1)
        except pvmtest.Failure:
            self.expect_good()
            raise pvmtest.Failure("the job is not steady with %d hosts within %g s: %s" % (
                hosts, limit_s, self.status())) from None

    def hold(self, seconds, hosts):
        """Lets a fault last: so many seconds, or with UNTIL_OUT until only so many hosts are in."""
        if seconds == UNTIL_OUT:
            pvmtest.eventually(lambda: self.expect_good() or self.status()[1], hosts,
                               "the victims are removed", step_s=0.1)
        else:
            time.sleep(seconds)

    def stop(self):
        """Lets it compare what was sent and written with what there is."""
        self.stop_file.write_text("")
        pvmtest.wait_until(lambda: self.process.poll() is not None, "the job ends", 120)
        assert not self.wrongs(), self.wrongs()
        assert self.process.returncode == 0


def start_hosts(machine, hosts, *arguments):
    """Starts the master with |arguments|, and so many local hosts in all."""
    outcome = machine.start(*arguments).add(f"local:{hosts - 1}")
    assert f"{hosts - 1} successful" in outcome.out, outcome
    return machine


def socket_of(machine, host):
    return str(machine.host_folder(host) / "sock")


def finish(machine):
    """A halt leaves nothing, whichever host is master by now."""
    machine.console("halt")
    machine.expect_nothing_left()


def table(machine):
    """{host name: tid} as the console shows it."""
    rows = [line.split() for line in machine.console("conf").out.splitlines()]
    return {row[0]: row[1] for row in rows
            if len(row) >= 4 and re.fullmatch(r"[0-9a-f]+", row[1]) and row[0] != "HOST"}


def lost_since(machine, earlier):
    """The names of an |earlier| table() that have lost their place, even if they have a new one."""
    return {name for name, _ in earlier.items() - table(machine).items()}


def master_of(machine):
    """The name of the host that is master now."""
    def look():
        hosts = json.loads(machine.run([machine.build.pvm, "status", "--json"]).out or "{}")
        return [row["host"] for row in hosts.get("hosts", []) if row.get("role") == "master"]
    return pvmtest.wait_until(look, "a host is master", step_s=0.2)[0]


def how_long(seconds):
    return "until removed" if seconds == UNTIL_OUT else "for %g s" % seconds


class Fault:
    """One fault: what it is called, and whether it may cost hosts their place."""

    def __init__(self, words, costs, run):
        self.words = words
        self.costs = costs  # names of hosts that may be removed, and no others
        self.run = run


class Injector:
    """Makes Faults for a running machine and its Job."""

    def __init__(self, machine, job, net=None):
        self.machine = machine
        self.job = job
        self.net = net

    def _lasting(self, words, victims, seconds, begin, end):
        def run():
            staying = self.job.status()[1] - len(victims)
            try:
                begin()
                self.job.hold(seconds, staying)
            finally:
                end()
        return Fault("%s %s" % (words, how_long(seconds)),
                     set(victims) if seconds > HARMLESS_S else set(), run)

    # ---- daemons ----

    def _daemons(self, names):
        return list(map(self.machine.daemons().__getitem__, names))

    def _families(self, names):
        """The daemons, their watchdogs, their tasks and what those started."""
        return [pid for name, daemon in zip(names, self._daemons(names))
                for pid in [daemon, *self.machine.descendants(name)]]

    def kill(self, *names):
        """kill -9 of daemons; the watchdogs are left to do their work."""
        return Fault("kill -9 of " + " and ".join(names), set(names),
                     lambda: signal_all(self._daemons(names), signal.SIGKILL))

    def kill_host(self, *names):
        """Whole hosts at once: daemon, watchdog and tasks; nobody is left to say so."""
        def run():
            signal_all(self._families(names), signal.SIGSTOP)
            pids = self._families(names)
            signal_all(pids, signal.SIGKILL)
            pvmtest.await_end(*pids)
            for name in names:
                shutil.rmtree(self.machine.host_folder(name), ignore_errors=True)
        return Fault("kill -9 of everything on " + " and ".join(names), set(names), run)

    def _stop(self, words, names, pids, seconds):
        return self._lasting(words + " and ".join(names), names, seconds,
                             lambda: signal_all(pids, signal.SIGSTOP),
                             lambda: signal_all(pids, signal.SIGCONT))

    def stop(self, *names, seconds):
        """SIGSTOP of daemons alone, then SIGCONT."""
        return self._stop("stop of ", names, self._daemons(names), seconds)

    def freeze(self, *names, seconds):
        """SIGSTOP of whole hosts."""
        return self._stop("freeze of ", names, self._families(names), seconds)

    # ---- network ----

    def _cut(self, words, victims, ways, seconds):
        """|ways| are pairs of a speaker and a listener, each a host or "*"."""
        def begin():
            faces = {name: self.net.face(pid) for name, pid in self.machine.daemons().items()}
            for way in ways:
                self.net.cut(*(faces.get(name, name) for name in way))
        return self._lasting(words, victims, seconds, begin, self.net.heal)

    def silence(self, *names, seconds):
        return self._cut("nobody hears " + " and ".join(names), names,
                         [(name, "*") for name in names], seconds)

    def deafen(self, *names, seconds):
        return self._cut("nothing reaches " + " and ".join(names), names,
                         [("*", name) for name in names], seconds)

    def cut_ways(self, *names, seconds):
        """Nothing goes from the first to the second, from the third to the fourth and so on. Other
        hosts reach both: nobody is removed."""
        ways = list(zip(names[::2], names[1::2]))
        return self._cut("no path " + ", ".join("from %s to %s" % way for way in ways), [], ways,
                         seconds)

    def cut_pairs(self, *names, seconds):
        """As cut_ways(), in both directions."""
        return self.cut_ways(*names, *names[::-1], seconds=seconds)

    def split(self, *few, seconds):
        """The machine in two parts; the smaller one is cut off."""
        ways = [way for name in self.machine.daemons() if name not in few
                for cut in few for way in ((name, cut), (cut, name))]
        return self._cut("split: %s cut off" % " ".join(few), few, ways, seconds)

    def lossy(self, *lines, seconds):
        """A bad network for all, by lines for the relay: nobody is removed."""
        return self._lasting("lossy: " + ", ".join(lines), [], seconds,
                             lambda: list(map(self.net.tell, lines)), self.net.heal)


def signal_all(pids, number):
    for pid in pids:
        pvmtest.end_pid(pid, number)
