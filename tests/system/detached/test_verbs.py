# SPDX-License-Identifier: BSD-3-Clause
"""`pvm run --detach` and `pvm runs` as a script uses them: JSON, names, ranges and statuses."""
import json
import os
import re
import select
import signal
import time

import pytest

import pvmtest
from detached_runs import expect_no_process, journals, lines, with_role

pytestmark = [pytest.mark.sanitize, pytest.mark.generic, pytest.mark.seconds(20)]


def objects(desk, line, status=0):
    return [json.loads(each) for each in desk.sh(line, status=status).out.splitlines()]


def ask(desk, words, status=0, error=None):
    """The one object of `pvm runs WORDS --json`; |error| is a part of its error."""
    answer, = objects(desk, "pvm runs %s --json" % words, status)
    assert answer["command"] == "runs" and answer["status"] == status
    assert error in answer["error"] if error else "error" not in answer
    return answer


def test_without_a_daemon_the_list_is_empty_and_each_failure_is_an_object_with_its_cause(desk):
    assert ask(desk, "")["runs"] == []
    desk.sh("pvm runs", "no runs\n", err="")
    for verb in "wait", "follow", "fetch", "add 1", "remove", "jobs", "drop":
        ask(desk, "nobody " + verb, 255, 'no detached run "nobody"')
    desk.sh("pvm runs nobody wait", "", 255, 'no detached run "nobody"')
    for words, status, error in (("nobody", 1, "no daemon"), ("s stop", 1, "no verb"),
                                 ("wait a b", 1, "name comes first"), ("s --al", 1, "--all"),
                                 ("s retry 3-2", 255, "3-7"), ("s follow 1 2", 255, "usage")):
        ask(desk, words, status, error)
    assert objects(desk, "pvm run --dry-run --json --tag echo {} x ::: 'a b' c") == [
        {"event": "command", "job": 1, "input": ["a b"], "command": "echo 'a b' x"},
        {"event": "command", "job": 2, "input": ["c"], "command": "echo c x"}]
    for words, error in (("--wrong --json true", "unknown option"),
                         ("--json --detach true </dev/null", "no inputs"),
                         ("--json --once echo {}", "no inputs, {}"),
                         ("--json --once echo ::: 1", "no inputs, {}"),
                         ("--json --print-name true ::: 1", "add --detach")):
        event, = objects(desk, "pvm run " + words, 255)
        assert event["event"] == "error" and error in event["error"]
    assert not desk.processes()


def test_each_verb_answers_in_json_while_the_run_works_and_after_it_has_ended(desk):
    desk.script("work", 'echo "out $1"; case $1 in held*) exec ./hold $1;; bad*) [ -e ok ];; esac')
    before = time.time()
    start, = objects(desk, "pvm run --detach --json -j1 ./work ::: a bad1 bad2 held b c d e")
    assert (start["event"], start["name"], start["total"]) == ("detached", "work", 8)
    desk.wait_for("held.on")
    ask(desk, "work pause")
    jobs = ask(desk, "work jobs")["jobs"]
    assert [job["state"] for job in jobs] == "succeeded failed failed running".split() + 4 * [
        "waiting"], jobs
    assert jobs[4] == {"job": 5, "state": "waiting", "input": ["b"], "command": "./work b"}
    assert (jobs[1]["exit"], jobs[1]["status"]) == (1, "exit status 1") and "exit" not in jobs[3]
    assert all(job["host"] == start["host"] and job["seconds"] >= 0 and
               before - 1 < job["start"] < time.time() + 1 for job in jobs[:4]), jobs
    ask(desk, "work retry 1,4-5", 255, "has not failed")
    ask(desk, "work retry 4-", 255, "none of those")
    ask(desk, "work cancel 9-", 255, "has no job 9")
    assert ask(desk, "work cancel 7-99 7")["count"] == 2
    assert ask(desk, "work add f")["count"] == 1
    ask(desk, "work remove", 255, "still runs")
    ask(desk, "work cancel")
    assert ask(desk, "work wait", 255, "it was cancelled")["run"]["state"] == "stopped"
    desk.go()
    ask(desk, "work resume")
    run = ask(desk, "work wait", 4)["run"]
    assert (run["id"], run["state"], run["done"], run["failed"]) == (start["id"], "finished", 9, 4)
    *events, last = objects(desk, "pvm runs work fetch --json")
    assert {event["job"]: event["stdout"] for event in events}[9] == "out f\n", events
    assert last["run"]["failed"] == 4
    expect_no_process(desk)

    ask(desk, "work pause", 255, "does not run")
    head, *rows = [row.split() for row in desk.sh("pvm runs work jobs 2,9-").out.splitlines()]
    assert head == "JOB STATE HOST STARTED SECONDS STATUS COMMAND".split()
    assert [row[:3] + row[5:] for row in rows] == [
        ["2", "failed", start["host"], "1", "./work", "bad1"],
        ["9", "succeeded", start["host"], "0", "./work", "f"]], rows
    event, last = objects(desk, "pvm runs work follow 2 --json", 1)
    assert (event["exit"], event["stdout"], last["status"]) == (1, "out bad1\n", 1)
    desk.sh("touch ok")
    assert ask(desk, "work retry 1-2,8")["count"] == 2
    run = ask(desk, "work wait", 2)["run"]
    assert [job["job"] for job in run["failures"]] == [3, 7], run
    ask(desk, "work remove --force")
    assert not journals(desk)


def test_single_jobs_get_names_of_their_own_and_are_listed_by_date_awaited_and_removed(desk):
    desk.start()
    desk.sh("pvm run --once wc -l <hold", "", 255, "does not get standard input")
    if desk.build.is_linux():
        desk.sh("seq 5 | pvm run --once wc -l", "", 255, "does not get standard input")
    reader, writer = os.pipe()
    for said in "", "standard input has data":
        desk.end(desk.begin("pvm run --once --cpus 1 --retries 2 echo one", stdin=reader), "one\n",
                 err=said)
        os.write(writer, b"unread\n")
    os.close(reader)
    os.close(writer)
    before = time.time()
    names = [desk.sh("pvm run --detach --print-name --once " + words).out.rstrip("\n")
             for words in ("false", "false", "--name zeta true", "--name alpha ./hold a")]
    assert all(re.fullmatch("false-[0-9a-f]{8}", name) for name in names[:2]), names
    desk.wait_for("a.on")
    runs = ask(desk, "")["runs"]
    assert [run["name"] for run in runs] == names, runs
    assert all(before - 1 < run["started"] < time.time() + 1 for run in runs), runs
    rows = {row.split()[0]: row for row in desk.sh("TZ=UTC pvm runs").out.splitlines()}
    for run in runs:
        assert re.search(r"  \d{4}-\d\d-\d\d \d\d:\d\d$", rows[run["name"]])
    ask(desk, "alpha nobody wait", 255, '"nobody"')
    ask(desk, "zeta add 1", 255, "one job")
    desk.go()
    answers = ask(desk, " ".join(names) + " wait", 2)["answers"]
    assert [(each["name"], each["status"], each["run"]["done"]) for each in answers] == list(
        zip(names, (1, 1, 0, 0), (1, 1, 1, 1))), answers
    desk.sh("pvm runs nobody %s remove --force" % " ".join(names), "", 255, '"nobody"')
    assert not journals(desk)


def test_inputs_that_come_when_the_controller_has_ended_get_a_new_one(desk):
    desk.sh("pvm run --detach --name s './hold {} >/dev/null' ::: a")
    reader, writer = os.pipe()
    adder = desk.begin("pvm runs s add", stdin=reader)
    os.write(writer, b"b\n")
    pvmtest.wait_until(lambda: not select.select([reader], [], [], 0)[0], "it has found the run")
    desk.go()
    pvmtest.wait_until(lambda: not with_role(desk, "--controller"), "the controller ends")
    os.close(reader)
    os.close(writer)
    desk.end(adder, "s: 1 job is added\n")
    desk.wait_for("b.on")


def test_questions_do_not_read_the_output_and_what_is_fetched_can_be_dropped(desk):
    megabytes = pvmtest.size(4, 100)
    desk.sh("pvm run --detach --name s -S local:1 --results out 'yes {} | head -c %d' ::: a b"
            % (megabytes * 500000))
    desk.sh("pvm runs s wait")
    expect_no_process(desk)
    desk.sh("pvm runs s")  # a standby that is halted leaves its index to the first reader
    for verb in ("", "jobs", "wait", "fetch") if os.path.exists("/proc/self/io") else ():
        read = desk.sh("pvm runs s %s >/dev/null; grep rchar /proc/$$/io; :" % verb).out.split()[1]
        assert int(read) < 1000000, (verb, read)
    desk.sh("mv out away; pvm runs s drop", status=255, err="are missing")
    desk.sh("mv away out")
    assert ask(desk, "s drop")["count"] == 2
    expect_no_process(desk)
    assert [path.stat().st_blocks * 512 < 500000 for path in journals(desk)] == [True, True]
    desk.sh("pvm runs s add c && pvm runs s wait")
    assert [(desk.tmp / "out/1" / name / "stdout").stat().st_size for name in "abc"] == 3 * [
        megabytes * 500000]
    desk.sh("pvm runs s fetch other", status=255, err="2 of the results")
    assert os.listdir(desk.tmp / "other/out/1") == ["c"]


def test_a_script_takes_the_printed_output_piece_by_piece_while_the_run_works(desk):
    desk.sh("pvm run --detach --name s -k -j2 'echo {}; [ {} = b ] || ./hold {}' ::: a b")
    pvmtest.wait_until(lambda: ask(desk, "s jobs 2")["jobs"][0]["state"] == "succeeded", "b ends")
    ask(desk, "s drop", 255, "nothing of s is fetched")
    desk.sh("pvm runs s fetch && pvm runs s drop >&2", "b\n")
    desk.go()
    desk.sh("pvm runs s follow", "a\na\n", err="1 of the results")
    desk.sh("pvm runs s fetch", "a\na\n", err="1 of the results")


def test_files_that_were_dropped_and_moved_away_fail_only_a_fetch_which_names_one(desk):
    desk.start()
    desk.sh("pvm run --detach --name s --results out --return {}.o 'echo {} | tee {}.o' ::: a")
    desk.sh("pvm runs s wait && pvm runs s drop && mkdir away && mv a.o out away")
    said = desk.sh("pvm runs s add b >&2 && pvm runs s wait 2>&1").out
    assert said.count("were dropped") == 1 and "2 of the results, such as a.o" in said
    desk.sh("pvm runs s fetch", status=255, err="put them back")
    desk.sh("cat b.o && pvm runs s remove", "b\n")


def test_the_list_of_jobs_has_a_dash_for_a_host_or_a_status_that_a_job_lacks(desk):
    desk.sh("pvm run --detach --name s -j1 --return {}.o ./hold ::: a b")
    desk.wait_for("a.on")
    desk.sh("pvm runs s pause && pvm runs s add c && pvm runs s cancel 3")
    desk.go()
    desk.sh("pvm runs s resume; pvm runs s wait", status=3)
    rows = [row.split() for row in desk.sh("pvm runs s jobs 1,3").out.splitlines()[1:]]
    assert rows[0][5:] == ["-", "./hold", "a"]
    assert rows[1] == "3 failed - - - - ./hold c".split()


def test_a_verb_that_gets_no_answer_says_what_it_waits_for(desk):
    desk.sh("pvm run --detach --name s --log log --once './hold a >/dev/null'")
    desk.wait_for("a.on")
    controller, = with_role(desk, "--controller").values()
    os.kill(controller, signal.SIGSTOP)
    waiter = desk.begin("env PVM_PATIENCE=1 pvm runs s wait 2>said")
    pvmtest.wait_until(lambda: "waiting for an answer about s" in str(lines(desk, "said")),
                       "wait says why")
    os.kill(controller, signal.SIGCONT)
    desk.go()
    desk.end(waiter)
