#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""A detached run goes on when a verb finds that its hosts have restarted, and no verb waits
without a reason."""
import collections
import fcntl
import pathlib
import signal
import subprocess
import sys

sys.path[0] = str(pathlib.Path(__file__).resolve().parent.parent / "lib")
import falseroot  # noqa: E402
import pvmtest  # noqa: E402
from falseroot import BOOT, LIMIT_S  # noqa: E402
from processes import read_proc  # noqa: E402

JOB = "touch ~/on; until [ -e ~/go ]; do sleep 0.25; done; echo $1\n"


def begin(site, options):
    site.write("job", JOB)
    site.sh("pvm run --detach --name r -j1 --results out %s sh ~/job ::: a b" % options)
    pvmtest.wait_until((site.tmp / "on").exists, "a job runs", LIMIT_S)


def lose_power(site, *hosts):
    """No process gets to tell of another's end."""
    marks = [b"PVM_TMP=%s\0" % bytes(site.tmp / host.replace("laptop", "")) for host in hosts]
    pids = [pid for pid in site.machine.processes()
            if any(mark in read_proc(pid, "environ") for mark in marks)]
    for number in signal.SIGSTOP, signal.SIGKILL:
        for pid in pids:
            pvmtest.end_pid(pid, number)
    pvmtest.await_end(*pids)


def start(site, verb):
    waiter = site.machine.popen([site.machine.build.pvm, "runs", "r", verb],
                                stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    return waiter, pvmtest.Lines(waiter)


def read_until(lines, words):
    seen = []
    try:
        while not seen or words not in seen[-1]:
            seen.append(lines.next(LIMIT_S))
    except pvmtest.Failure as failure:
        raise pvmtest.Failure("%s; before it: %s" % (failure, seen)) from None
    return seen


def expect_results(site):
    assert [(site.tmp / "out/1" / word / "stdout").read_text() for word in "ab"] == ["a\n", "b\n"]


def servers(site):
    """wait says why it waits while the servers are down, and goes on when they are back"""
    begin(site, "-S north,south --no-local")
    gate = site.write("north.env", "exit 255\n" + (site.tmp / "north.env").read_text())
    lose_power(site, "north", "south")
    waiter, lines = start(site, "wait")
    seen = read_until(lines, "reaches no majority of its hosts")
    site.write("go", "")
    gate.write_text(gate.read_text().replace("exit 255", ""))
    seen += read_until(lines, "resuming it from")
    assert waiter.wait(LIMIT_S) == 0
    assert max(collections.Counter(seen).values()) == 1 and "by a reboot" in seen[-2], seen
    expect_results(site)


def everything(site):
    """after a reboot of all, but not after a mere kill, cancel stops the run and wait goes on"""
    for boot, verb in enumerate(["cancel", "wait"]):
        site.put("laptop", BOOT, "boot %d\n" % boot)
        if verb == "cancel":
            begin(site, "")
        else:
            site.sh("pvm runs r resume")
        site.machine.end_all()
        assert "resume" in site.sh("pvm runs r wait", 255)
        site.put("laptop", BOOT, "another\n")
        assert "interrupted" in site.sh("pvm runs r")
        if verb == "wait":
            site.write("go", "")
        assert "have restarted" in site.sh("pvm runs r " + verb)
        if verb == "cancel":
            assert "it was cancelled" in site.sh("pvm runs r wait", 255)
            site.machine.end_all()
    expect_results(site)


def chain(site):
    """after a reboot, waiting for a run also takes up the one that it comes after"""
    site.put("laptop", BOOT, "boot\n")
    begin(site, "")
    site.sh("pvm run --detach --name s --after r --once 'cat out/1/b/stdout >last'")
    site.machine.end_all()
    site.put("laptop", BOOT, "another\n")
    site.write("go", "")
    assert "hosts of r have restarted" in site.sh("pvm runs s wait")
    assert (site.tmp / "last").read_text() == "b\n"


def holders(site):
    """a machine that has gone on without both journals gets their hosts back"""
    site.sh("pvm -nh0 add local local")
    begin(site, "-S north,south")
    lose_power(site, "north", "south")
    for host in falseroot.SERVERS:
        site.machine.await_log('"%s": failed' % host)
    site.write("go", "")
    assert "trying to add" in site.sh("pvm runs r wait")
    expect_results(site)


def beside(site):
    """the daemon that is halted is the run's, also if another one waits under the usual name"""
    site.sh("pvm -nh0 add north && pvm run --detach --name old --no-local sleep ::: 600")
    other = site.machine.daemons()["north"]
    lose_power(site, "laptop")
    site.machine.env["PVM_MOBILE"] = "0"
    begin(site, "-S north --no-local")
    lose_power(site, "laptop")
    site.write("go", "")
    pvmtest.wait_until(lambda: "waits" in site.sh("PVM_TMP=~/north PVM_VMID=beside-1 "
                                                  "pvm status || :"), "it waits", LIMIT_S, 0.5)
    assert "by a reboot" in site.sh("pvm runs r wait") and pvmtest.is_alive(other)
    expect_results(site)


def locked(site):
    """a fetch names the process for which it waits"""
    site.write("go", "")
    begin(site, "")
    site.sh("pvm runs r wait")
    cursor, = site.tmp.glob(".local/state/pvm/runs/r.*/fetched.*")
    with cursor.open("r+") as file:
        fcntl.lockf(file, fcntl.LOCK_EX)
        file.truncate()  # only now, or the process that held the lock could write it again
        site.machine.env["PVM_PATIENCE"] = "1"
        waiter, lines = start(site, "wait")
        read_until(lines, "waiting for process")
    assert waiter.wait(LIMIT_S) == 0


def main():
    build = pvmtest.require_build()
    falseroot.require(build)
    tap = pvmtest.Tap()
    for story in servers, everything, chain, holders, beside, locked:
        with tap.story(story.__doc__), pvmtest.Machine(build, {"PVM_DEAD_AFTER": "6"}) as machine:
            story(falseroot.Site(machine))
            machine.end_all()
    return tap.done()


sys.exit(main())
