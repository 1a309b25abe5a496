#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""`pvm runs` on runs of `pvm run` and on the farm: what it shows, and its orders."""
import json
import os
import shutil
import signal
import subprocess
import sys

from run_lib import Skip, pvmtest, tell

# An input that begins with "bad" fails until the file `mended` exists.
WORK = r"""case $1 in
bad*) [ -e mended ] || { echo out; printf 'no \033[2Jmodel \377\0\n' >&2; exit 3; };;
held*) exec ./hold "$1";;
esac
echo "$1" """


def seen(desk, name="", **wanted):
    """Waits until the only run, or the one called |name|, has these members."""
    found = []

    def matches():
        answer = desk.run([desk.build.pvm, "runs", *name.split(), "--json"])
        answer = json.loads(answer.out) if answer.status == 0 else {}
        found[:] = [answer["run"]] if "run" in answer else answer.get("runs", [])
        return len(found) == 1 and wanted.items() <= found[0].items()

    pvmtest.wait_until(matches, "a run has %s" % wanted, step_s=0.05)
    return found[0]


def shows(desk):
    """runs shows counts, running inputs and failures with their last lines, as plain text"""
    desk.script("work", WORK)
    run = desk.begin("pvm run -k -j2 ./work ::: held1 a bad b held2 c")
    desk.wait_for("held1.on", "held2.on")
    shown = seen(desk, "work", done=3, failed=1, running=2, total=6, total_final=True,
                 state="running", kind="run", command="./work {}")
    assert shown["rate"] > 0 and shown["left"] > 0, shown
    assert [job["command"] for job in shown["running_jobs"]] == ["./work held1", "./work held2"]
    assert [job["job"] for job in shown["recent"]] == [2, 3, 4], shown
    lines = desk.sh("pvm runs").splitlines()
    assert lines[0].split() == "NAME KIND HOST STATE DONE RUNNING FAILED RATE LEFT STARTED".split()
    assert lines[1].split()[:7] == ["work", "run", shown["host"], "running", "3/6", "2", "1"]
    text = desk.sh("pvm runs work")
    for part in ("./work held2\n", "./work bad\n", "exit status 3\n", shown["host"],
                 "| no \\x1b[2Jmodel \\xff\\x00\n"):
        assert part in text, text
    desk.sh("pvm complete runs w; pvm complete runs work re", "work\nremove\nresume\nretry\n")
    desk.sh("pvm runs work retry", "", 1, "with -k a failure counts when")
    desk.sh("pvm runs work stop", "", 1, "pause|resume|cancel|retry")
    desk.sh("pvm runs work cancel x", "", 1, "not the number of a job")
    desk.sh("pvm runs work pause 1", "", 1, "too many words")
    desk.sh("pvm runs other", "", 1, 'there is no run "other"')
    desk.go()
    desk.end(run, status=1)
    desk.expect_nothing_left()


def orders(desk):
    """a run pauses, resumes, retries and cancels jobs, and its log and status follow"""
    desk.script("work", WORK)
    run = desk.begin("pvm run --name sweep --log log -j1 --retries 2 ./work", stdin=subprocess.PIPE)
    run.stdin.write(b"bad1\nbad2\n")
    run.stdin.flush()
    seen(desk, "sweep", failed=2)  # or a second attempt could wait behind the next job
    run.stdin.write(b"held1\nheld2\nlast\n")
    run.stdin.flush()
    desk.wait_for("held1.on")
    # The fifth is read ahead only if the first two were quick.
    pvmtest.wait_until(lambda: seen(desk, "sweep")["total"] >= 4, "the next job is read")
    desk.sh("pvm runs sweep pause", "sweep: paused, with 1 job still running\n")
    desk.sh("pvm runs sweep cancel 3", "sweep: job 3 is cancelled\n")
    shown = seen(desk, "sweep", state="paused", running=0, failed=3, left=None)
    assert shown["failures"][2]["status"] == "cancelled by `pvm runs`", shown
    assert not (desk.tmp / "held2.on").exists() and not desk.tasks("sh")
    desk.sh("pvm runs sweep cancel 4", "sweep: job 4 is cancelled\n")
    desk.sh("pvm runs sweep cancel 1", "", 1, "job 1 neither runs nor")
    desk.sh("pvm runs sweep retry 5", "", 1, "job 5 has not failed")
    desk.go()
    desk.sh("touch mended; pvm runs sweep retry 1", "sweep: job 1 runs again\n")
    seen(desk, "sweep", done=3, failed=3)
    desk.sh("pvm runs sweep retry 5-", "", 1, "any of those jobs")
    desk.sh("pvm runs sweep retry 1-2,9-", "sweep: job 2 runs again\n")
    desk.sh("pvm runs sweep retry", "sweep: 2 of 2 failed jobs queued again\n")
    desk.sh("pvm runs sweep retry", "", 1, "no job has failed")
    desk.sh("pvm runs sweep resume", "sweep: resumed\n")
    assert {"bad1", "bad2", "held1", "held2", "last"} <= set(desk.end(run).split())
    desk.sh("pvm run --log log --resume-failed ./work ::: bad1 bad2 held1 held2 last", "")


def set_aside(desk):
    """a failure can be retried while it waits for a trial that no host can give"""
    desk.script("work", WORK)
    desk.start().add("local")
    run = desk.begin("pvm run --name sweep -j1 ./work", stdin=subprocess.PIPE)
    run.stdin.write(b"held1\n")
    run.stdin.flush()
    desk.wait_for("held1.on")
    run.stdin.write(b"bad2\nbad3\nbad4\nbad5\n")
    run.stdin.flush()
    seen(desk, "sweep", failed=4)
    desk.sh("pvm runs sweep retry 1", "", 1, "job 1 has not failed")
    desk.sh("pvm runs sweep retry 3", "sweep: job 3 runs again\n")
    seen(desk, "sweep", failed=4, running=1)
    desk.sh("touch mended; pvm runs sweep retry", "sweep: 4 of 4 failed jobs queued again\n")
    seen(desk, "sweep", done=4, failed=0)
    desk.go()
    assert {"bad2", "bad3", "bad4", "bad5"} <= set(desk.end(run).split())


def cancelled(desk):
    """a cancelled run ends its jobs and says why; --pipe says why it cannot retry"""
    run = desk.begin("pvm run --pipe ./hold a <<<x")
    desk.wait_for("a.on")
    assert seen(desk, "hold", running=1)["orders"] == ["pause", "resume", "cancel"]
    desk.sh("pvm runs hold retry", "", 1, "does not keep the blocks")
    desk.sh("pvm runs hold cancel", "hold: cancelled\n")
    desk.end(run, "", 255, "cancelled by `pvm runs`")
    desk.expect_nothing_left()


def open_input(desk):
    """the total is marked while inputs may still come, and a new gateway lists the same run"""
    desk.start()
    desk.sh("pvm runs", "no runs\n")
    desk.script("job.sh", "")
    run = desk.begin("pvm run sh ./job.sh", stdin=subprocess.PIPE)
    run.stdin.write(b"1\n2\n")
    run.stdin.flush()
    first = seen(desk, state="idle", done=2, total=2, total_final=False)
    assert first["name"] == "job.sh" and " 2/2+ " in desk.sh("pvm runs")
    os.kill(*pvmtest.children_of(run.pid), signal.SIGKILL)
    run.stdin.write(b"3\n")
    run.stdin.flush()
    assert seen(desk, done=3, id=first["id"])["tid"] != first["tid"]
    desk.end(run)
    desk.sh("pvm run --name -x true ::: 1", "", 255, "does not begin with -")


def stopped(desk):
    """a stopped run is shown as silent, holds up no other, and follows its order later"""
    desk.start()
    runs = []
    for name in "ab":
        runs.append(desk.begin("pvm run ./hold ::: %s" % name))
        desk.wait_for(name + ".on")
    listed = pvmtest.wait_until(
        lambda: [run["name"] for run in json.loads(desk.sh("pvm runs --json"))["runs"][:2]
                 if "@" in run["name"]], "both are listed")
    desk.sh("pvm runs hold", "", 1, "several runs are called hold")
    if seen(desk, listed[0], running=1)["running_jobs"][0]["command"] != "./hold a":
        listed.reverse()
    runs[0].send_signal(signal.SIGSTOP)
    patient = desk.begin("env PVM_PATIENCE=1000 pvm runs")
    order = desk.begin("env PVM_PATIENCE=1 pvm runs %s cancel" % listed[0])
    text = desk.sh("PVM_PATIENCE=1 pvm runs")
    assert " silent " in text and listed[0] + " does not answer" in text, text
    desk.sh("pvm runs %s pause" % listed[1])
    desk.end(order, "", 1, "it will cancel when it answers again")
    assert patient.poll() is None, "PVM_PATIENCE has no effect"
    runs[0].send_signal(signal.SIGCONT)
    assert "does not answer" not in desk.end(patient)
    desk.end(runs[0], "", 255, "cancelled")
    desk.go()
    desk.end(runs[1], "b\n")


def ends(desk):
    """a viewer that stays learns how a run has ended, and is not misled by another release"""
    desk.start()
    desk.script("work", WORK)
    lines = pvmtest.Lines(desk.popen([desk.build.helpers / "viewing"]))

    def expect(line):
        pvmtest.wait_until(lambda: lines.next() == line, line)

    for name, number, state in ("a", signal.SIGKILL, "lost"), ("b", signal.SIGTERM, "stopped"):
        run = desk.begin("pvm run --name %s ./work ::: bad held" % name)
        expect(name + " running 1 1")
        run.send_signal(number)
        expect("%s %s 1 1" % (name, state))
    run = desk.begin("pvm run -j1 ./work ::: held bad")
    expect("work running 0 0")
    desk.go()
    expect("work finished 2 1")
    # A persistent entry, of version 0, once that of the run has gone.
    pvmtest.wait_until(lambda: desk.run(["pvm", "put", "pvm.runs", 1, 0]).status == 0, "an entry")
    expect("unknown foreign 0 0")
    desk.sh("pvm runs unknown pause", "", 1, "runs another release")


def farm(desk):
    """the farm is listed and can pause, and says that it takes no other order"""
    program = desk.build.examples / "farm" / "farm"
    desk.env["PVM_PATH"] = str(program.parent)
    desk.start()
    desk.popen([program, "-j", "primes", "-n", "100000", "-t", "20", "-w", "2", "-s", "1"])
    shown = seen(desk, "primes", kind="program", total=100000, total_final=True, running=2)
    assert shown["running_jobs"][0]["command"].startswith("item "), shown
    desk.sh("pvm runs primes pause")
    assert seen(desk, state="paused", running=0)["done"] > 0
    desk.sh("pvm runs primes cancel", "", 1, "its program does not take this request")


def archive(desk):
    """libpvmjobs.a needs libpvm3 only in a program that publishes"""
    if not shutil.which("cc") or desk.build.is_sanitized():
        raise Skip("it needs cc and a build without sanitizers")
    source = desk.build.source
    for call, libraries in (("", ""), ("&& pvmjobs_run_open(q, &(struct pvmjobs_run_config){0})",
                                       "-lpvm3")):
        (desk.tmp / "a.c").write_text(
            "#include <pvmjobs.h>\nint main(void) {\n"
            "struct pvmjobs *q = pvmjobs_create(&(struct pvmjobs_config){0});\n"
            "return !(q %s); }\n" % call)
        desk.sh("cc -I%s/include a.c -L%s -lpvmjobs %s && LD_LIBRARY_PATH=%s ./a.out" %
                (source, desk.build.lib, libraries, desk.build.lib))


if __name__ == "__main__":
    sys.exit(tell([shows, orders, set_aside, cancelled, open_input, stopped, ends, farm,
                   archive]))
