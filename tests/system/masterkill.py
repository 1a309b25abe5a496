#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Five hosts in mid-job, and the master is killed with -9: hosts can be added and tasks started
again without waiting for silence, no task is lost but those of that host, mailboxes have what was
written, pending notices come exactly once. Also with another host killed at the same time, and
while the master adds hosts.

    masterkill.py [--repetitions N] [--seed N] [--variants alone,two,adding]

Without options the test chooses moment and victim. The repetitions of the full form draw them.
"""
import argparse
import pathlib
import shlex
import subprocess
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent))
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "lib"))
import injection  # noqa: E402
import pvmtest  # noqa: E402
from stories_lib import NEVER_SILENT, await_voters, figure  # noqa: E402

HOSTS = 5
PER_HOST = 2
STEADY_LIMIT_S = 60
MESSAGES_BEFORE = 400  # by then the members have also written to their mailboxes
VARIANTS = {"alone": "the master killed", "two": "the master and another host killed at once",
            "adding": "the master killed while it adds hosts"}


class Repetition:
    """Without |chance| nothing is drawn."""

    def __init__(self, machine, variant, chance):
        self.machine = machine
        self.variant = variant
        self.chance = chance
        self.adder = None

    def start(self):
        machine = self.machine
        machine.start()
        outcome = machine.add("local:%d" % (HOSTS - 1))
        if "%d successful" % (HOSTS - 1) not in outcome.out:
            raise pvmtest.Failure("the hosts do not come: %s" % outcome)
        await_voters(machine, HOSTS)
        self.home = sorted(n for n in machine.daemons() if n != machine.name)[0]
        machine.env["PVMSOCK"] = str(machine.host_folder(self.home) / "sock")
        self.job = injection.Job(machine, PER_HOST)
        self.job.wait_until_steady(HOSTS, 0, STEADY_LIMIT_S)
        self.again = machine.popen([machine.build.helpers / "again", HOSTS], stdin=-1)
        self.lines = pvmtest.Lines(self.again)
        self.lines.next()

    def begin_adding(self, hosts):
        self.adder = self.machine.popen([self.machine.build.pvm], stdin=subprocess.PIPE)
        self.adder.stdin.write(b"add %s\n" % hosts.encode())
        self.adder.stdin.close()
        self.adder.stdin = None

    def await_drawn_moment(self):
        time.sleep(self.chance.random())
        if self.variant == "adding":
            self.begin_adding("local local")
            time.sleep(self.chance.random() * 0.4)

    def await_chosen_moment(self):
        """Of two hosts that are added, one has a daemon, and the starter of the other hangs. It
        works when the next master gets the request."""
        machine = self.machine
        pvmtest.wait_until(lambda: self.job.status()[3] >= MESSAGES_BEFORE, "the job is at work")
        if self.variant == "adding":
            starter = machine.tmp / "starter"
            starter.write_text('#!/bin/sh\nmkdir "$0.hung" 2>&- && exec sleep 600\n'
                               'exec "$PVM_DPATH" "$@"\n')
            starter.chmod(0o755)
            self.begin_adding("local " + shlex.quote("local dx=%s" % starter))
            pvmtest.wait_until(lambda: len(machine.daemons()) > HOSTS and machine.tasks("sleep"),
                               "the master is adding both")

    def kill(self):
        """Returns how long it took until a host was added and tasks started."""
        daemons = self.machine.daemons()
        victims = [daemons.pop(self.machine.name)]
        daemons.pop(self.home)
        if self.variant == "two":
            victims.append(daemons[self.chance.choice(sorted(daemons)) if self.chance else
                                   min(daemons)])
        if self.chance:
            self.await_drawn_moment()
        else:
            self.await_chosen_moment()
        begin = time.monotonic()
        for pid in victims:
            pvmtest.end_pid(pid)
        self.killed = len(victims)
        self.again.stdin.write(b"go\n")
        self.again.stdin.flush()
        words = self.lines.next()
        took = time.monotonic() - begin
        if not words.startswith("ok"):
            raise pvmtest.Failure(words)
        self.lost = int(words.split()[-1])
        return took

    def look(self):
        """Checks the state after the kill."""
        if self.adder:
            try:
                out, _ = self.adder.communicate(timeout=60)
            except Exception:
                raise pvmtest.Failure("the call that adds hosts never came back") from None
            if b"successful" not in out and b"add" not in out:
                raise pvmtest.Failure("adding hosts meanwhile ended with %s" % out.decode())
        # A host that was being added may end with the master, and is then removed as silent.
        hosts = pvmtest.wait_until(self.table_is_true, "the table has the hosts that live", 60, 0.2)
        # Until then it may be given a task, which no other host may lose.
        half_added = self.machine.log(self.home).count('": failed') - self.killed
        if self.lost > half_added:
            raise pvmtest.Failure("%d tasks got PvmHostFail, and %d hosts ended half added" %
                                  (self.lost, half_added))
        self.job.wait_until_steady(hosts, self.job.status()[0], STEADY_LIMIT_S)
        self.job.stop()
        ended = self.job.status()[4]
        if ended != self.killed * PER_HOST:
            raise pvmtest.Failure("%d tasks ended, of %d killed hosts with %d each" %
                                  (ended, self.killed, PER_HOST))

    def table_is_true(self):
        """Number of hosts, when there is one for each daemon."""
        names = set(self.machine.host_names())
        return len(names) if names == set(self.machine.daemons()) else 0

    def end(self):
        self.machine.console("halt")
        self.machine.expect_nothing_left()


def one(build, variant, chance):
    # Only silence removes a host that was half added.
    with pvmtest.Machine(build, {} if variant == "adding" else NEVER_SILENT) as machine:
        repetition = Repetition(machine, variant, chance)
        try:
            repetition.start()
            took = repetition.kill()
            repetition.look()
            repetition.end()
        except pvmtest.Failure:
            injection.print_logs(machine, 25)
            raise
        return took


def many(tap, build, variant, seed, repetitions):
    times, name = [], VARIANTS[variant]
    print("# seed %d" % seed)
    with tap.story("%s, %d times: all goes on" % (name, repetitions)):
        for number in range(repetitions):
            _, chance = injection.seeded(seed + number)
            try:
                times.append(one(build, variant, chance))
            except pvmtest.Failure as problem:
                raise pvmtest.Failure("%s\nmasterkill.py --variants %s --seed %d" % (
                    problem, variant, seed + number)) from None
            if repetitions > 10:
                print("# %s %d: %.3f s" % (variant, number + 1, times[-1]), flush=True)
    if times:
        figure("again_s", max(times))
        print("# %s: %d times, until add and spawn worked: median %.3f s, at most %.3f s" % (
            name, len(times), sorted(times)[len(times) // 2], max(times)))


def main():
    pvmtest.end_on_signals()
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--repetitions", type=int,
                        default=1 if sys.argv[1:] else pvmtest.size(0, 2))
    parser.add_argument("--seed", type=int)
    parser.add_argument("--variants", default=",".join(VARIANTS))
    options = parser.parse_args()
    build = pvmtest.require_build()
    tap = pvmtest.Tap()
    seed, _ = injection.seeded(options.seed)
    for variant in () if sys.argv[1:] else VARIANTS:
        with tap.story(VARIANTS[variant] + ": all goes on"):
            one(build, variant, None)
    for variant in options.variants.split(",") if options.repetitions else ():
        many(tap, build, variant, seed, options.repetitions)
    return tap.done()


if __name__ == "__main__":
    sys.exit(main())
