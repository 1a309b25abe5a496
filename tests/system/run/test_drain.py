# SPDX-License-Identifier: BSD-3-Clause
"""`pvm delete --drain`, with runs of `pvm run`. tests/python/test_hosts.py has the executors."""
import json
import signal

import pytest

import pvmtest

# Its output is the host and the attempt. One that is held waits at the gate NAME.go.
JOB = """host=$PARALLEL_SSHHOST; : >"$1.on"
case $1 in held*) %s;; esac; echo "$host $PVM_ATTEMPT\""""


@pytest.fixture(autouse=True)
def two_hosts(desk):
    desk.script("job", JOB % desk.passing("$1.go"))
    for name in "held", "held0", "held1", "held2":
        desk.shut(name + ".go")
    desk.start().add("local")


def await_line(child, words):
    pvmtest.wait_until(lambda: words in child.stderr.readline().decode(), words)


def names(desk):
    return [row["host"] for row in json.loads(desk.sh("pvm conf --json").out)["hosts"]]


def test_jobs_finish_and_a_later_run_starts_none_there_and_then_the_host_goes(desk):
    runs = [desk.begin(f"pvm run --name r{n} --no-local -j1 ./job ::: held{n} next{n}")
            for n in (1, 2)]
    desk.wait_for("held1.on", "held2.on")
    drain = desk.begin("pvm delete --drain h0-1", bufsize=0)
    for _ in runs:
        await_line(drain, ": 1 job runs there")
    drain.send_signal(signal.SIGSTOP)  # so only its mailbox can tell the next run
    desk.sh("pvm run -j2 --delay 0.01 ./job ::: $(seq 30)", ": 1\n" * 30, err="")
    drain.send_signal(signal.SIGCONT)
    desk.go("held1.go")
    assert runs[0].stdout.readline() == b"h0-1 1\n" and names(desk) == ["h0", "h0-1"]
    assert not (desk.tmp / "next1.on").exists()
    desk.add("local")
    desk.go("held2.go")
    assert "h0-1  deleted" in desk.end(drain).out and names(desk) == ["h0", "h0-2"]
    desk.end(runs[0], "h0-2 1\n", err="")
    assert sorted(desk.end(runs[1], err="").out.splitlines()) == ["h0-1 1", "h0-2 1"]


def test_a_backlog_is_given_back_and_no_job_runs_twice(desk):
    run = desk.begin("pvm run -j1 ./job < <(n=0; until [ -e go ]; do echo $((n += 1)); "
                     "[ $((n % 50)) != 0 ] || until [ -e $n.on ]; do sleep 0.01; done; done)")
    pvmtest.wait_until(lambda: b"h0-1" in run.stdout.readline(), "the host works", step_s=0)
    desk.sh("pvm delete h0-1 --drain")
    desk.go()
    out, err = run.stdout.read(), run.stderr.read()
    assert run.wait() == 0 and not err and set(out.split()[1::2]) <= {b"1"}


def test_after_ctrl_c_or_a_kill_of_the_command_the_host_stays_and_takes_jobs_again(desk):
    run = desk.begin("pvm run --no-local -j1 ./job ::: held0 held1 held2 last")
    for n, (line, number) in enumerate([("pvm delete --drain h0-1", signal.SIGINT),
                                        ("pvm delete --drain h0-1", signal.SIGKILL),
                                        ("pvm < <(echo delete --drain h0-1; sleep 600)",
                                         signal.SIGINT)]):
        desk.wait_for(f"held{n}.on")
        drain = desk.begin(line, bufsize=0)
        await_line(drain, "h0-1 waits for job: ")
        drain.send_signal(number)
        if number == signal.SIGINT:
            await_line(drain, "interrupted; no host was deleted, and all take jobs again")
        assert n == 2 or drain.wait() == -number
        desk.go(f"held{n}.go")
    desk.end(run, "h0-1 1\n" * 4, err="")
    assert drain.poll() is None and "pvm.drains" not in desk.sh("pvm names").out


def test_it_waits_for_a_stopped_run_and_for_one_that_is_controlled_from_there(desk):
    run = desk.begin("pvm run --no-local ./job ::: held")
    desk.wait_for("held.on")
    run.send_signal(signal.SIGSTOP)
    drain = desk.begin("env PVM_PATIENCE=1 pvm delete --drain h0", bufsize=0)
    await_line(drain, "h0 waits for job: it does not answer")
    run.send_signal(signal.SIGCONT)
    await_line(drain, "h0 waits for job: it is controlled from there")
    desk.go("held.go")
    desk.end(run, "h0-1 1\n")
    assert "h0  deleted" in desk.end(drain).out


def test_a_deletion_that_would_fail_does_so_before_any_wait_and_an_idle_host_goes_at_once(desk):
    desk.sh("pvm delete --drain h0-1 north", "", 1, 'no host is called "north"')
    desk.sh("pvm delete --drain h0-1 h0", "", 1, "no host would be left")
    desk.sh("pvm delete --drain", "", 1, "a word is missing")
    desk.sh("pvm delete --drian h0-1", "", 1, "did you mean --drain?")
    assert "h0-1  deleted" in desk.sh("pvm delete --drain h0-1", err="").out
