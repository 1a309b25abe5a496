# SPDX-License-Identifier: BSD-3-Clause
"""A virtual machine on hosts with real sshd (sshbed.py) and firewalls. The first host is the
user's; the master runs there. All rules and addresses exist only in the hosts' namespaces.

    with wallbed.site(["home", "north"], {"PVM_DEAD_AFTER": "5"}) as site:
        site.wall("north")
        site.machine.start()
        site.add("north")
"""
import contextlib
import os
import shutil
import signal

import pvmtest
import sshbed

LIMIT_S = 150
WALL = """
table inet wall {
    chain arrive {
        type filter hook input priority 0;
        iifname lo accept
        %s
        %s drop
    }
}
"""
SSH_PASSES = "tcp dport 22 accept; meta l4proto tcp ct state established accept"


def require(tools=("nft", "tc")):
    """Skips the test if there can be no such hosts here."""
    import pytest  # the benchmark does without
    os.environ["PATH"] += ":/usr/sbin:/sbin"
    missing = [tool + " is not installed" for tool in tools if not shutil.which(tool)]
    if reason := sshbed.reason_not() or ", ".join(missing):
        pytest.skip(reason)


class Site:
    def __init__(self, machine, bed):
        self.machine = machine
        self.bed = bed
        self.home = bed.hosts[0]
        self.run = bed.run  # as root

    def temporary_files(self, host, pattern):
        """Not those of a build that is mounted below /tmp, where other tests are at work."""
        return self.run(host, "find", "/tmp", *[self.machine.tmp] * (host == self.home), "-xdev",
                        "-path", pattern)

    # ---- the network ----

    def wall(self, host, sources=(), passes_ssh=True):
        """From the hosts or addresses |sources| (default: all) only ssh enters |host|."""
        addresses = [self.bed.address(s) if s in self.bed.hosts else s for s in sources]
        match = "ip saddr { %s }" % ", ".join(addresses) if addresses else "meta nfproto ipv4"
        self.run(host, "nft", "-f", "-", text=WALL % (SSH_PASSES if passes_ssh else "", match))

    def open(self, host):
        self.run(host, "nft", "delete table inet wall")

    def limit(self, host, kbit):
        """|host| sends no faster."""
        self.run(host, "tc", "qdisc", "add", "dev", "eth0", "root", "tbf", "rate", "%dkbit" % kbit,
                 "burst", "8k", "latency", "100ms")

    def move(self, host, address):
        self.run(host, "sh", "-c", "ip addr flush dev eth0 && ip addr add %s/24 dev eth0" % address)

    def configure(self, text, host=None):
        """Puts |text| first in the configuration of ssh."""
        path = self.bed.home(host or self.home) / ".ssh" / "config"
        path.write_text(text + "\n" + path.read_text())

    def allow_logins(self, allows):
        """Withdraws the user's key from all hosts, or gives it back."""
        for host in self.bed.hosts:
            names = [self.bed.home(host) / ".ssh" / name for name in ("authorized_keys", "aside")]
            os.rename(*(names[::-1] if allows else names))

    @contextlib.contextmanager
    def asleep(self, host):
        """Its network is gone, and its processes stand still."""
        self.run(host, "ip", "link", "set", "eth0", "down")
        pids = self.bed.processes(host)
        for pid in pids:
            pvmtest.end_pid(pid, signal.SIGSTOP)
        try:
            yield
        finally:
            # nsenter stops when its child does, and would then never reap it.
            for pid in pids + [c.pid for c in self.machine.children if c.poll() is None]:
                pvmtest.end_pid(pid, signal.SIGCONT)
            self.run(host, "ip", "link", "set", "eth0", "up")

    # ---- the virtual machine ----

    def add(self, *hosts):
        outcome = self.machine.add(*hosts, limit_s=90)
        assert "%d successful" % len(hosts) in outcome.out, "%s\n%s" % (outcome, self.log())

    def delete(self, name, host=None):
        """No process may stay on |host|, which by default has that name."""
        outcome = self.pvm("delete", name)
        assert outcome.status == 0 and "1 successful" in outcome.out, outcome
        self.expect_empty(host or name)

    def pvm(self, *words, **variables):
        """The Outcome of the command `pvm`."""
        return self.machine.run([self.machine.build.pvm, *words], LIMIT_S,
                                env=dict(self.machine.env, **variables))

    def expect_hosts(self, hosts):
        try:
            pvmtest.eventually(lambda: sorted(self.machine.host_names()), sorted(hosts),
                               "the hosts", 90, 0.2)
        except pvmtest.Failure as failure:
            raise pvmtest.Failure("%s%s" % (failure, self.logs())) from None

    def log(self, host=None):
        return self.machine.log() if host in (None, self.home) else self.bed.log(host)

    def logs(self):
        """Of all hosts, for a failure."""
        return "".join("\n%s:\n%s" % (host, self.log(host)[-6000:]) for host in self.bed.hosts)

    def expect_log(self, words, host=None):
        try:
            pvmtest.wait_until(lambda: words in self.log(host), "the log has " + words, 90)
        except pvmtest.Failure as failure:
            raise pvmtest.Failure("%s%s" % (failure, self.logs())) from None

    def pids(self, host, program):
        """The processes of |host| that run |program|, as they are numbered here."""
        return [pid for pid in self.bed.processes(host) if pvmtest.program_of(pid) == program]

    def daemon(self, host):
        """The pid of its daemon, which is the parent of the watchdog."""
        def is_watchdog(pid):
            if self.machine.build.is_linux():
                return pvmtest.read_proc(pid, "comm").startswith(b"pvmd-guardian")
            return os.getsid(pid) == pid and os.readlink("/proc/%d/cwd" % pid) == "/" and \
                pvmtest.words_of(pid) == pvmtest.words_of(pvmtest.parent_of(pid))
        return pvmtest.wait_until(lambda: next(
            (pvmtest.parent_of(pid) for pid in self.pids(host, "pvmd") if is_watchdog(pid)), None),
            "the watchdog of %s has begun" % host)

    def expect_empty(self, *hosts):
        self.bed.await_empty(*hosts)


@contextlib.contextmanager
def site(hosts, environment=None, *, shared=(), shares_product=not pvmtest.FULL):
    """Gives a Site whose master is not started yet. Each story has one, so a copy of the daemon for
    each host would cost `make check` too much."""
    with pvmtest.Machine(pvmtest.Build(), environment, name=hosts[0]) as machine:
        with sshbed.Bed(hosts, machine, shared=shared, shares_product=shares_product) as bed:
            yield Site(machine, bed)
