# SPDX-License-Identifier: BSD-3-Clause
"""Detached runs in `pvm web`, without a browser. detached/test_ledger.py compares their ends."""
import pytest

import fakessh
from computers import Hosts
from detached_runs import expect_no_process, kill_controller
from webdesk import WebDesk

pytestmark = [pytest.mark.sanitize, pytest.mark.threads, pytest.mark.generic,
              pytest.mark.seconds(15)]

JOB = "case $1 in 2) [ -e mended ] || exit 3;; 3) ./hold 3;; esac; echo $1"


@pytest.fixture
def desk(build):
    with WebDesk(build) as machine:
        yield machine


def jobs_of(kept):
    return {(job["job"], job["outcome"]) for job in kept["jobs"]}


def changes_of(kept):
    """A controller on the user's host soon passes the run on."""
    return list(dict.fromkeys(controller["why"] for controller in kept["controllers"]))


def test_the_failures_of_a_run_count_until_another_run_starts(desk):
    desk.start().serve()
    first = desk.begin("pvm run --name old --shell './hold {} && false' ::: a")
    desk.run_until("old", lambda kept: kept["run"]["running"], "its job")
    desk.go()
    desk.end(first, status=1)
    desk.run_until("old", lambda kept: kept["ended"], "its end")
    assert desk.json("/now")["failed_jobs"] == 1
    desk.shut()
    second = desk.begin("pvm run --name new ./hold ::: b")
    desk.run_until("new", lambda kept: kept["run"]["running"], "its job")
    assert desk.json("/now")["failed_jobs"] == 0
    assert desk.run_until("old", bool, "the run")["run"]["failed"] == 1
    desk.go()
    desk.end(second)


def test_the_page_shows_the_machine_that_follows_a_halt(desk):
    desk.start().serve()
    desk.until(lambda now: now["hosts"], "the first machine")
    desk.sh("pvm halt")
    desk.until(lambda now: now["over"], "its end")
    run = desk.begin("pvm run --name next ./hold ::: a")
    desk.run_until("next", lambda kept: kept["run"]["running"], "its job")
    now = desk.json("/now")
    assert not now["over"] and not now["problems"]
    assert [host["state"] for host in now["hosts"]] == ["deleted", "well"]
    desk.go()
    desk.end(run)


def test_a_run_reports_why_it_has_excluded_a_host(desk):
    if not fakessh.has_namespaces():
        pytest.skip("no user namespaces")
    Hosts(desk).make("north")
    desk.start().serve()
    desk.sh("mkdir in; pvm add north")
    run = desk.begin("env -C in PVM_COPY=0 pvm run --name s ../hold ::: a")
    kept = desk.run_until("s", lambda kept: kept["run"]["excluded"], "the reason")
    (excluded,) = kept["run"]["excluded"]
    assert excluded["host"] == "north" and "there is no" in excluded["reason"]
    desk.go()
    desk.end(run)


def test_a_run_outlives_controller_and_machine_and_is_fetched_and_retried(desk):
    desk.sh("pvm web", status=1, err="pvm web")
    desk.script("job", JOB)
    desk.sh("pvm run --detach --name s -S local -j2 --results out ./job ::: 1 2 3")
    desk.serve()
    ended = {(1, "succeeded"), (2, "failed")}
    desk.run_until("s", lambda kept: jobs_of(kept) == ended, "two jobs")
    kill_controller(desk, "s")
    kept = desk.run_until("s", lambda kept: kept["controllers"] and not kept["stored"], "the mark")
    assert jobs_of(kept) == ended and changes_of(kept) == ["took over"]
    first_end = min(job["start"] + job["seconds"] for job in kept["jobs"])
    assert kept["controllers"][0]["start"] > first_end
    desk.go()
    desk.run_until("s", lambda kept: kept["stored"] and kept["journal"]["arrived"] and
                   kept["run"]["state"] == "finished", "its end")
    desk.stop_serving()
    expect_no_process(desk)

    desk.sh("rm -r out/1/3")
    desk.serve()
    now, kept = desk.json("/now"), desk.look_again("s")
    assert not now["joined"] and now["failed_jobs"] == 1
    assert jobs_of(kept) == ended | {(3, "succeeded")} and changes_of(kept) == ["took over"]
    assert "missing" in kept["journal"]["delivery"] and kept["journal"]["can_fetch"]
    assert desk.ask("POST", "/do", {"argv": ["halt"]})[0] == 409
    desk.json("/do", {"argv": ["runs", "s", "fetch", "--all"]})
    kept = desk.run_until("s", lambda kept: kept["journal"]["arrived"], "the results")
    assert kept["journal"]["delivery"] == "All results have arrived in %s/out." % desk.tmp
    desk.sh("touch mended")
    desk.json("/do", {"argv": ["runs", "s", "retry"]})
    desk.run_until("s", lambda kept: kept["stored"] and (2, "succeeded") in jobs_of(kept) and
                   kept["run"]["state"] == "finished", "the retry")
    kept = desk.look_again("s")  # the last report may come before the journal is read
    assert changes_of(kept) == ["took over", "started again"] and not kept["run"]["failed"]
    desk.sh("pvm runs s wait && pvm runs s remove")
    desk.until(lambda now: not now["runs"], "the run goes")
    desk.stop_serving()
    assert not list(desk.tmp.glob("pvm-web.*"))


def test_an_interrupted_run_needs_a_look_and_the_page_joins_its_new_machine(desk):
    desk.sh("pvm run --detach --name s ./hold ::: a")
    desk.wait_for("a.on")
    desk.end_all()
    desk.serve()
    problems = desk.until(lambda now: now["problems"], "the problem")
    assert [each["title"] for each in problems] == ["run s is interrupted"]
    desk.json("/do", {"argv": ["runs", "s", "resume"]})
    desk.run_until("s", lambda kept: kept["run"].get("running_jobs"), "its job")
    desk.go()
    kept = desk.run_until("s", lambda kept: "waits on" in kept["journal"]["delivery"] and
                          kept["stored"] and kept["run"]["state"] == "finished", "its end")
    assert not kept["journal"]["arrived"] and not kept["journal"]["can_fetch"]
    desk.sh("pvm runs s fetch", "a\n")
    desk.run_until("s", lambda kept: kept["journal"]["arrived"], "the fetch")
