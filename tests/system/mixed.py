#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Three kinds of machine in one virtual machine: this one, one of the other byte order, and one of
32 bits.

The two others are s390x, under qemu's user emulation, and i386, both built here. The tests of the
layers run there too. Where an emulator, a compiler or their libraries are missing, what needs them
is skipped with the reason. A task of 32 bits under a daemon of 64 has the socket route, while
others share memory.
"""
import pathlib
import re
import signal
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "lib"))
from foreign import Foreign
from pvmtest import (Failure, Lines, Machine, Tap, end_on_signals, end_pid, require_build,
                     wait_until)

# PVM's name of the architecture, Debian's name of the processor.
KINDS = {"LINUXS390X": "s390x", "LINUX": "i386"}
DAEMON, HELPERS = "src/daemon/pvmd/pvmd", "tests/system/"
PROGRAMS = ("mixed", "mixed_groups", "collectives", "wordsize")
WORDSIZE_ROUNDS = 20
EXCHANGE_LIMIT_S = 120


def make_kinds(tap, build):
    """{architecture: Foreign} of those that can be had here."""
    found = {}
    for arch, name in KINDS.items():
        foreign = Foreign(build, name)
        words = "this tree builds for %s" % name
        reason = foreign.prepare()
        if reason:
            tap.skip(words, reason)
            continue
        with tap.story(words):
            foreign.make([DAEMON] + [HELPERS + name for name in PROGRAMS])
            found[arch] = foreign
    return found


class MixedMachine(Machine):
    """A host of this kind of machine, and one of each of |kinds|."""

    def __init__(self, build, kinds):
        super().__init__(build)
        self.bin = self.tmp / "bin"
        for arch, foreign in kinds.items():
            foreign.wrap(DAEMON, self.bin / arch / "pvmd")
            for name in PROGRAMS:
                foreign.wrap(HELPERS + name, self.bin / arch / name)

    def surroundings(self, host):
        """Of a program that belongs to the daemon of |host|, whatever kind itself."""
        return dict(self.env, PVMSOCK=str(self.host_folder(host) / "sock"))

    def say(self, line, host):
        return self.run([self.build.pvm], env=self.surroundings(host), text=line + "\n").out

    def hosts(self, host=None):
        """{architecture: host} as |host| knows them; all must have data formats of their own."""
        text = self.say("conf", host or self.name)
        rows = re.findall(r"^ +(\S+) +[0-9a-f]+ +(\S+) +1000 0x[0-9a-f]{8}$", text, re.M)
        if "%d hosts, %d data formats\n" % (len(rows), len(rows)) not in text:
            raise Failure(text)
        return {arch: name for name, arch in rows}

    def add_kind(self, arch, daemon, path, host=None):
        text = self.say('add "local dx=%s ep=%s"' % (daemon, path), host or self.name)
        if "1 successful" not in text or arch not in self.hosts(host):
            raise Failure(text)

    def program(self, arch, name="mixed"):
        path = self.bin / arch / name
        return path if path.exists() else self.build.helpers / name

    def exchange(self, tap, words, arch, host, *arguments):
        """A program of kind |arch| at |host| and the one it spawns try each other."""
        done = self.run([self.program(arch)] + list(arguments), EXCHANGE_LIMIT_S,
                        env=self.surroundings(host))
        lines = done.out.splitlines()
        for line in lines:
            good, subject = re.fullmatch(r"(ok|not ok) (.*)", line).groups()
            tap.ok(good == "ok", "%s: %s" % (words, subject))
        tap.ok(done.status == 0 and lines, words + ": to the end", done)


def exchange_all(tap, machine, hosts):
    """Each kind with the next, which is all pairs of three; and one under a daemon of another."""
    kinds = list(hosts)
    for arch, other in zip(kinds, kinds[1:] + kinds[:1]):
        machine.exchange(tap, "%s and %s" % (arch, other), arch, hosts[arch], other)
    for other in kinds[1:]:
        machine.exchange(tap, "%s under the daemon of %s" % (other, kinds[0]), kinds[0],
                         hosts[kinds[0]], "here", machine.program(other))


def expect_group(machine, hosts, first):
    """A task of kind |first| and one of each kind do together what a group can."""
    done = machine.run([machine.program(first, "mixed_groups")] + list(hosts), EXCHANGE_LIMIT_S,
                       env=machine.surroundings(hosts[first]))
    if not done.out.startswith("ok "):
        raise Failure("%s\n%s" % (done, machine.log()[-1000:]))


def expect_collectives(machine, members):
    """With 19 members a gather has a tree, and members of each kind pass parts on."""
    done = machine.run([machine.build.helpers / "collectives", "drawn", members, members, 60],
                       EXCHANGE_LIMIT_S, env=machine.surroundings(machine.name))
    if done.status != 0 or done.out.count("is well") != members:
        raise Failure(done)


def expect_notice(machine, hosts, arch, victim, deed):
    """A task of kind |arch| is told that |deed| ended the host of kind |victim|."""
    lines = Lines(machine.popen([machine.program(arch), "-w", victim],
                                env=machine.surroundings(hosts[arch])))
    if lines.next() != "watching":
        raise Failure("it does not watch")
    deed()
    if lines.next() != "gone":
        raise Failure("it is not told")


def wordsize_facts(machine, twin):
    """Bytes of the twin's long, and the segments that it and its parent have mapped."""
    done = machine.run([machine.build.helpers / "wordsize", twin, WORDSIZE_ROUNDS], 60)
    found = re.fullmatch(r"twin (\d+) maps (\d+) own (\d+)\n", done.out)
    if not found:
        raise Failure(str(done))
    return [int(word) for word in found.groups()]


def word_sizes(tap, machine):
    with tap.story("two tasks of the daemon's word size share memory"):
        size, maps, own = wordsize_facts(machine, machine.build.helpers / "wordsize")
        assert size == 8 and min(maps, own) >= 2, (size, maps, own)
    with tap.story("one of 32 bits gets and sends every type, without shared memory"):
        size, maps, _ = wordsize_facts(machine, machine.program("LINUX", "wordsize"))
        assert (size, maps) == (4, 0), (size, maps)


def lose_master(tap, machine, hosts):
    """The first host, of this kind of machine, dies; another kind leads, and takes in a new one."""
    native, other, last = hosts
    with tap.story("a task of another kind is told of the death of the master"):
        expect_notice(machine, hosts, other, native,
                      lambda: end_pid(machine.master.pid, signal.SIGKILL))
    with tap.story("one of the other kinds is master then, and takes in a host of this one"):
        wait_until(lambda: re.search(r"is master(?: now)?, term [2-9]", machine.log(hosts[last])),
                   "somebody leads")
        machine.add_kind(native, machine.build.pvmd, machine.build.helpers, hosts[last])
    hosts = machine.hosts(hosts[last])
    machine.exchange(tap, "%s and %s under it" % (native, other), native, hosts[native], other)
    with tap.story("a task of this kind is told that a host of another was deleted"):
        expect_notice(machine, hosts, native, other,
                      lambda: machine.say("delete " + hosts[other], hosts[native]))
    return hosts


def run_machine(tap, build, kinds):
    with MixedMachine(build, kinds) as machine:
        machine.start()
        if "LINUX" in kinds:
            word_sizes(tap, machine)
        with tap.story("one virtual machine, as many data formats as kinds"):
            for arch in kinds:
                machine.add_kind(arch, machine.bin / arch / "pvmd", machine.bin / "$PVM_ARCH")
        hosts = machine.hosts()
        exchange_all(tap, machine, hosts)
        for arch in hosts:
            with tap.story("a group of all kinds, called by %s" % arch):
                expect_group(machine, hosts, arch)
        for members in 4, 19:
            with tap.story("%d members of all kinds have the serial results" % members):
                expect_collectives(machine, members)
        if len(hosts) == 3:
            hosts = lose_master(tap, machine, hosts)
        with tap.story("nothing is left"):
            machine.say("halt", list(hosts.values())[-1])
            machine.expect_nothing_left()


def main():
    end_on_signals()
    build = require_build()
    tap = Tap()
    kinds = make_kinds(tap, build)
    for foreign in kinds.values():
        with tap.story("the layers pass their tests on %s" % foreign.name):
            foreign.test_layers()
    if kinds:
        run_machine(tap, build, kinds)
    return tap.done()


if __name__ == "__main__":
    sys.exit(main())
