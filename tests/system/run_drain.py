#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""`pvm delete --drain`, with runs of `pvm run`. tests/python/test_hosts.py has the executors."""
import json
import signal
import sys

from run_lib import pvmtest, tell

# Its output is the host and the attempt. One that is held waits at the gate NAME.go.
JOB = """host=$PARALLEL_SSHHOST; : >"$1.on"
case $1 in held*) %s;; esac; echo "$host $PVM_ATTEMPT\""""


def prepare(desk):
    desk.script("job", JOB % desk.passing("$1.go"))
    for name in "held", "held0", "held1", "held2":
        desk.shut(name + ".go")
    desk.start()
    desk.add("local")


def expect(child, words):
    pvmtest.wait_until(lambda: words in child.stderr.readline().decode(), words)


def release(desk, *names):
    for name in names:
        desk.go(name + ".go")


def hosts(desk):
    return [row["host"] for row in json.loads(desk.sh("pvm conf --json"))["hosts"]]


def finishes(desk):
    """the jobs of two runs finish, a later run starts none there, and then the host goes"""
    prepare(desk)
    runs = [desk.begin(f"pvm run --name r{n} --no-local -j1 ./job ::: held{n} next{n}")
            for n in (1, 2)]
    desk.wait_for("held1.on", "held2.on")
    drain = desk.begin("pvm delete --drain h0-1", bufsize=0)
    for _ in runs:
        expect(drain, ": 1 job runs there")
    drain.send_signal(signal.SIGSTOP)  # so only its mailbox can tell the next run
    desk.sh("pvm run -j2 --delay 0.01 ./job ::: $(seq 30)", ": 1\n" * 30, err="")
    drain.send_signal(signal.SIGCONT)
    release(desk, "held1")
    assert runs[0].stdout.readline() == b"h0-1 1\n" and hosts(desk) == ["h0", "h0-1"]
    assert not (desk.tmp / "next1.on").exists()
    desk.add("local")
    release(desk, "held2")
    assert "h0-1  deleted" in desk.end(drain) and hosts(desk) == ["h0", "h0-2"]
    desk.end(runs[0], "h0-2 1\n", err="")
    assert sorted(desk.end(runs[1], err="").splitlines()) == ["h0-1 1", "h0-2 1"]


def short_jobs(desk):
    """a backlog is given back, and no job runs twice"""
    prepare(desk)
    run = desk.begin("pvm run -j1 ./job < <(n=0; until [ -e go ]; do echo $((n += 1)); "
                     "[ $((n % 50)) != 0 ] || until [ -e $n.on ]; do sleep 0.01; done; done)")
    pvmtest.wait_until(lambda: b"h0-1" in run.stdout.readline(), "the host works", step_s=0)
    desk.sh("pvm delete h0-1 --drain")
    desk.go()
    out, err = run.stdout.read(), run.stderr.read()
    assert run.wait() == 0 and not err and set(out.split()[1::2]) <= {b"1"}, (out[-200:], err)


def interrupted(desk):
    """after Ctrl-C or a kill of the command the host stays, and takes jobs again"""
    prepare(desk)
    run = desk.begin("pvm run --no-local -j1 ./job ::: held0 held1 held2 last")
    for n, (line, number) in enumerate([("pvm delete --drain h0-1", signal.SIGINT),
                                        ("pvm delete --drain h0-1", signal.SIGKILL),
                                        ("pvm < <(echo delete --drain h0-1; sleep 600)",
                                         signal.SIGINT)]):
        desk.wait_for(f"held{n}.on")
        drain = desk.begin(line, bufsize=0)
        expect(drain, "h0-1 waits for job: ")
        drain.send_signal(number)
        if number == signal.SIGINT:
            expect(drain, "interrupted; no host was deleted, and all take jobs again")
        assert n == 2 or drain.wait() == -number
        release(desk, f"held{n}")
    desk.end(run, "h0-1 1\n" * 4, err="")
    assert drain.poll() is None and "pvm.drains" not in desk.sh("pvm names")


def awaited(desk):
    """it waits for a stopped run, and for one that is controlled from there"""
    prepare(desk)
    run = desk.begin("pvm run --no-local ./job ::: held")
    desk.wait_for("held.on")
    run.send_signal(signal.SIGSTOP)
    drain = desk.begin("env PVM_PATIENCE=1 pvm delete --drain h0", bufsize=0)
    expect(drain, "h0 waits for job: it does not answer")
    run.send_signal(signal.SIGCONT)
    expect(drain, "h0 waits for job: it is controlled from there")
    release(desk, "held")
    desk.end(run, "h0-1 1\n")
    assert "h0  deleted" in desk.end(drain)


def refused(desk):
    """a deletion that would fail does so before any wait, and an idle host goes at once"""
    prepare(desk)
    desk.sh("pvm delete --drain h0-1 north", "", 1, 'no host is called "north"')
    desk.sh("pvm delete --drain h0-1 h0", "", 1, "no host would be left")
    desk.sh("pvm delete --drain", "", 1, "a word is missing")
    desk.sh("pvm delete --drian h0-1", "", 1, "did you mean --drain?")
    assert "h0-1  deleted" in desk.sh("pvm delete --drain h0-1", err="")


if __name__ == "__main__":
    sys.exit(tell([finishes, short_jobs, interrupted, awaited, refused]))
