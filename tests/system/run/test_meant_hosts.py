# SPDX-License-Identifier: BSD-3-Clause
"""A run or an executor uses the hosts that the user meant, and not those that another brought."""
import json

import pytest

from detached_runs import kill_controller

EXECUTOR = """import pvm
with pvm.Executor(1, hosts=%r) as ex:
    print(*sorted(ex._loop.hosts.values()))
"""


def used(desk, options=""):
    """The hosts on which a run has got workers before its end."""
    events = desk.sh("pvm run --json -j1 %s true ::: a" % options).out.splitlines()
    return sorted(event["host"] for event in map(json.loads, events) if event["event"] == "host")


def table(desk):
    """The user's host comes first."""
    return sorted(row["host"] for row in json.loads(desk.sh("pvm conf --json").out)["hosts"])


def test_others_use_the_hosts_of_a_run_only_by_name_or_after_pvm_add(desk):
    desk.sh("echo add local | pvm")
    own, common = table(desk)
    night = desk.begin("pvm run --only-hosts -S local -j1 --json ./hold ::: a b")
    desk.wait_for("a.on")
    brought, = set(table(desk)) - {own, common}
    assert brought not in used(desk)
    assert used(desk, "--only-hosts -S " + brought) == [brought]
    assert used(desk, "--only-hosts -S :") == [own]
    copies = desk.sh("pvm run --json -n 4 true").out.splitlines()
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


def test_the_hosts_of_a_detached_run_get_neither_jobs_nor_journal_of_another(desk):
    (desk.tmp / "hosts").write_text("local:2\n")
    desk.sh("pvm run --detach --name night -j1 -H hosts --no-local ./hold ::: a b")
    desk.wait_for("a.on", "b.on")
    own = table(desk)[0]
    said = desk.sh("pvm run --detach --name day -j1 ./hold ::: c d").out
    assert "controller is on %s, without a standby" % own in said
    kill_controller(desk, "night")
    assert used(desk) == [own]
    desk.wait_for("c.on")
    assert not (desk.tmp / "d.on").exists()


def of_executor(desk, *hosts):
    return desk.python(EXECUTOR % list(hosts)).out.split()


def test_executors_and_runs_leave_each_others_hosts_alone(desk):
    desk.sh("echo quit | pvm")
    own, _ = of_executor(desk, "local")
    assert used(desk) == of_executor(desk) == [own]


@pytest.mark.full
def test_an_executor_gets_such_a_host_by_name_or_after_add_hosts(desk):
    desk.sh("echo quit | pvm")
    own, brought = of_executor(desk, "local")
    assert of_executor(desk, brought) == [own, brought]
    desk.python("import pvm; pvm.add_hosts(%r)" % brought)
    assert of_executor(desk) == [own, brought]
