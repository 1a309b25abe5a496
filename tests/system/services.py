#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""The services of examples/services work with real daemons. Each is killed with an open request,
and the daemons take over."""
import os
import pathlib
import re
import signal
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "lib"))
from pvmtest import (Failure, Machine, Tap, end_on_signals, end_pid, parent_of, require_build,
                     wait_until, words_of)

# The hoster's command for each host. It hangs if a file `slow` lies beside it.
HOSTER = """#!/bin/sh
cd "${0%/*}"
[ -e slow ] && touch begun && exec sleep 600
echo "$HOST $OPTIONS" >> hosted
exec env -u PVMEPID -u PVMSOCK sh -c "$COMMAND" # as from afar: a daemon is no task
"""
# Instead of ssh: the last word is the command.
RSH = """#!/bin/sh
for command; do :; done
exec sh -c "$command"
"""
LIMITS = """#!/bin/sh
allowed=$(sed -n 's/^Cpus_allowed_list:.//p' /proc/self/status)
echo "open files $(ulimit -n), core $PVM_CORE is $allowed."
"""
# tail keeps the last line, which is all of it.
GREEDY = """#!/bin/sh
head -c 300000000 /dev/zero | tail -n 1 >/dev/null || echo "has none"
"""
SPINNING = """#!/bin/sh
while :; do :; done
"""
ADDRESSES = ["127.0.0.%d" % i for i in range(2, 6)]


def expect(condition, words):
    if not condition:
        raise Failure(str(words))


def write(machine, name, text):
    path = machine.tmp / name
    path.write_text(text)
    path.chmod(0o755)
    return path


def start(machine):
    write(machine, "rsh", RSH)
    write(machine, "limits", LIMITS)
    write(machine, "greedy", GREEDY)
    write(machine, "spinning", SPINNING)
    write(machine, "hosts", "".join("&$%s so=opt\n" % address for address in ADDRESSES))
    # A sanitizer's own address space is larger than any limit.
    memory = "" if machine.build.is_sanitized() else "-m 200"
    machine.env.update(PVM_RSH=str(machine.tmp / "rsh"), PVM_RM="manager",
                       PVM_TASKER="tasker -f 77 -t 1 " + memory,
                       PVM_HOSTER="hoster %s" % write(machine, "host", HOSTER))
    machine.env["PVM_PATH"] += ":%s:%s" % (machine.build.examples / "services", machine.tmp)
    machine.start("-d0x4", str(machine.tmp / "hosts"))


def registered(machine, classes):
    text = machine.console("names").out
    return all("###_PVM_%s_###" % name in text for name in classes)


def enrolled(machine):
    return len(re.findall(r"task t[0-9a-f]+: enrolled", machine.log()))


def stop_in_request(machine, service, command, begun=None):
    """|service| stands still, |command| asks it for something, then it is killed: the command's
    output."""
    pids = machine.spawned(service)
    expect(len(pids) == 1, "%s runs: %s" % (service, pids))
    if not begun:
        os.kill(pids[0], signal.SIGSTOP)
    before = enrolled(machine)
    asking = machine.popen(command[:1], stdin=-1)
    asking.stdin.write(command[1].encode())
    asking.stdin.flush()
    wait_until(begun or (lambda: enrolled(machine) > before), "%s is asked" % service)
    expect(asking.poll() is None, "and waited for")
    end_pid(pids[0])
    out, err = asking.communicate(timeout=60)
    return out.decode() + err.decode()


def stories(tap, machine):
    with tap.story("services start with the virtual machine"):
        start(machine)
        wait_until(lambda: registered(machine, ["RM", "TASKER", "HOSTER"]), "all are registered")
    if tap.failed:
        return
    with tap.story("a hoster starts hosts by a command of its own"):
        outcome = machine.add(*ADDRESSES[:2])
        expect("2 successful" in outcome.out, "%s\n%s" % (outcome, machine.log()))
        hosted = (machine.tmp / "hosted").read_text().split()
        expect(sorted(hosted) == sorted(ADDRESSES[:2] + ["opt", "opt"]), hosted)
    with tap.story("a tasker starts tasks under its limits, each on the core a manager gave it"):
        cores = sorted(os.sched_getaffinity(0))[:4]
        expect("successful" in machine.console("spawn -%d -h0 limits" % len(cores)).out, "started")
        for number, core in enumerate(cores):
            words = "open files 77, core %d is %d." % (number, core)
            machine.await_log(words)
    with tap.story("a task that wants too much memory or time gets it not"):
        if not machine.build.is_sanitized():
            machine.console("spawn -h0 greedy")
            machine.await_log("has none")
        machine.console("spawn -h0 spinning")
        wait_until(lambda: re.search(r'"spinning": ended with signal (9|24) ', machine.log()),
                   "it is ended after a second of the processor")
    with tap.story("a manager uses all hosts"):
        out = machine.console("spawn -6 limits").out
        hosts = {int(tid, 16) >> 18 for tid in re.findall(r"^t([0-9a-f]+)$", out, re.M)}
        expect(hosts == {1, 2, 3}, out)
    with tap.story("programs see no difference"):
        outcome = machine.run([machine.build.examples / "hello"])
        expect("hello, world" in outcome.out, outcome)
    with tap.story("a manager that is killed in the middle of a request"):
        out = stop_in_request(machine, "manager", [machine.build.pvm, "spawn -2 hello_other\n"])
        expect("2 successful" in out, out)
    with tap.story("a hoster that is killed in the middle of a request"):
        (machine.tmp / "slow").touch()
        out = stop_in_request(machine, "hoster",
                              [machine.build.pvm, "add %s\n" % " ".join(ADDRESSES[2:])],
                              (machine.tmp / "begun").exists)
        expect("2 successful" in out, out + machine.log())
    with tap.story("a tasker that is killed: what it has not handed over is said to have ended"):
        tasker = [p for p in machine.spawned("tasker", "h0") if parent_of(p) == machine.master.pid]
        expect(len(tasker) == 1, [words_of(p) for p in tasker])
        out = machine.console("spawn -h0 /bin/sleep 600").out
        tid = re.search(r"^(t[0-9a-f]+)$", out, re.M).group(1)
        wait_until(lambda: machine.spawned("sleep"), "it runs")
        end_pid(tasker[0])
        wait_until(lambda: "No such task" in machine.console("pstat " + tid).out, "it has ended")
        outcome = machine.run([machine.build.examples / "hello"])
        expect("hello, world" in outcome.out, "the daemon starts tasks itself: %s" % outcome)
    with tap.story("after halt nothing is left, the orphans of the tasker neither"):
        machine.halt()
        machine.expect_nothing_left()


def main():
    end_on_signals()
    build = require_build()
    tap = Tap()
    with Machine(build) as machine:
        stories(tap, machine)
    return tap.done()


if __name__ == "__main__":
    sys.exit(main())
