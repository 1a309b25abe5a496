#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""A run or an executor uses the hosts that the user meant, and not those that another brought."""
import json
import sys

from detach_lib import kill_controller
from run_lib import Skip, pvmtest, tell

EXECUTOR = """import sys, pvm
with pvm.Executor(1, hosts=sys.argv[1:]) as ex:
    print(*sorted(ex._loop.hosts.values()))
"""


def used(desk, options=""):
    """The hosts on which a run has got workers before its end."""
    events = desk.sh("pvm run --json -j1 %s true ::: a" % options).splitlines()
    return sorted(event["host"] for event in map(json.loads, events) if event["event"] == "host")


def table(desk):
    """The user's host comes first."""
    return sorted(row["host"] for row in json.loads(desk.sh("pvm conf --json"))["hosts"])


def of_a_run(desk):
    """the hosts of a run are used by others only if those name them, or after `pvm add`"""
    desk.sh("echo add local | pvm")
    own, common = table(desk)
    night = desk.begin("pvm run --only-hosts -S local -j1 --json ./hold ::: a b")
    desk.wait_for("a.on")
    brought, = set(table(desk)) - {own, common}
    assert brought not in used(desk)
    assert used(desk, "--only-hosts -S " + brought) == [brought]
    assert used(desk, "--only-hosts -S :") == [own]
    copies = desk.sh("pvm run --json -n 4 true").splitlines()
    assert {json.loads(line).get("host") for line in copies} == {own, common, None}
    waiter = desk.begin("pvm run -j1 ./hold ::: c d e")
    desk.wait_for("c.on", "d.on")
    assert not (desk.tmp / "e.on").exists()
    desk.sh("pvm add " + brought, status=1, err="now all runs use it")
    desk.wait_for("e.on")
    desk.go()
    desk.end(waiter)
    desk.end(night)
    desk.sh("pvm run --only-hosts true ::: a", status=255, err="name them with -S or -H")


def of_a_detached_run(desk):
    """the hosts of a detached run get neither the jobs nor the journal of another"""
    (desk.tmp / "hosts").write_text("local:2\n")
    desk.sh("pvm run --detach --name night -j1 -H hosts --no-local ./hold ::: a b")
    desk.wait_for("a.on", "b.on")
    own = table(desk)[0]
    said = desk.sh("pvm run --detach --name day -j1 ./hold ::: c d")
    assert "controller is on %s, without a standby" % own in said, said
    kill_controller(desk, "night")
    assert used(desk) == [own]
    desk.wait_for("c.on")
    assert not (desk.tmp / "d.on").exists()


def of_an_executor(desk):
    """executors and runs leave each other's hosts alone, until add_hosts() asks for one"""
    package = desk.build.folder / "python"
    if not (package / "pvm/_core.abi3.so").exists() or sys.version_info < (3, 11):
        raise Skip("the Python package needs Python's headers and a build without sanitizers")
    (desk.tmp / "hosts.py").write_text(EXECUTOR)
    python = "PYTHONPATH=%s %s " % (package, sys.executable)
    desk.sh("echo quit | pvm")
    own, brought = desk.sh(python + "hosts.py local").split()
    assert used(desk) == [own] and desk.sh(python + "hosts.py").split() == [own]
    if not pvmtest.size(False, True):
        return
    assert desk.sh(python + "hosts.py " + brought).split() == [own, brought]
    desk.sh(python + "-c 'import pvm; pvm.add_hosts(\"%s\")'" % brought)
    assert desk.sh(python + "hosts.py").split() == [own, brought]


if __name__ == "__main__":
    sys.exit(tell([of_a_run, of_a_detached_run, of_an_executor]))
