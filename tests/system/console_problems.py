#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""`pvm status` and `pvm why` find the problems of a virtual machine without being given a tid."""
import json
import os
import pathlib
import re
import signal
import subprocess
import sys

sys.path[0] = str(pathlib.Path(__file__).resolve().parent.parent / "lib")
import concurrent.futures  # noqa: E402
import pvmtest  # noqa: E402
import webbed  # noqa: E402


def see(machine, command, pattern):
    return pvmtest.wait_until(lambda: re.search(pattern, machine.pvm(command), re.M),
                              f"{pattern} in {command}", step_s=0.3)


def problems(machine):
    return {row["kind"]: row for row in json.loads(machine.pvm("status", "--json"))["problems"]}


def report_with(machine, command, kind):
    """A report leaves out the tasks and runs that answer late."""
    def look():
        report = json.loads(machine.pvm(command, "--json"))
        return any(row["kind"] == kind for row in report["problems"]) and report
    return pvmtest.wait_until(look, f"{kind} in {command} --json", step_s=0.3)


def deadlock(machine):
    """tasks that only wait are no problem, and a deadlock across hosts among them is named"""
    machine.add("local")
    machine.spawn("-40", "waits")
    machine.spawn("/bin/sleep", 3600)
    see(machine, "why", r"^No problem was found.\nTasks:\n.* any tag, for .*; so do 39 more\n"
                        r'.*"/bin/sleep" on \S+ has not called PVM yet\n\Z')
    pvmtest.wait_until(lambda: "Problem" not in machine.pvm("status") and not problems(machine),
                       "no problem in status", step_s=0.3)
    tid = machine.spawn("waits", "pair")[0]
    see(machine, "status", rf"^Problem: 2 tasks wait for each other. Deadlock of .*{tid} ")
    see(machine, "why", rf"^    {tid} .* tag 7, for")
    see(machine, "why", rf"^    t.* from {tid}, tag 8, for")
    report = report_with(machine, "why", "deadlock")
    assert any(row["kind"] == "deadlock" and tid in row["tasks"] for row in report["problems"])
    assert len(report["tasks"]) >= 2


def barrier(machine):
    """a barrier that does not fill is named, with what its missing member does"""
    absent = machine.spawn("waits", "meet", "0")[0]
    machine.spawn("waits", "meet", "1")
    see(machine, "status", rf'^Problem: barrier "crowd" is not full. 1 of 2 .*Missing: {absent} ')
    see(machine, "why", rf"Missing: .*\n    {absent} .* waits for a message from anybody")


def hosts(machine):
    """a host is silent, then lost, until it is added again; a deleted one is no problem"""
    machine.add("local:4")
    _, kept, _, deleted, victim = machine.host_names()
    machine.pvm("delete", deleted)
    machine.spawn("--host=" + kept, "waits")
    os.kill(machine.daemons()[victim], signal.SIGSTOP)
    see(machine, "status", rf"^Tasks: waits  x 1\nProblem: host {victim} is silent.*\n\Z")
    os.kill(machine.daemons()[victim], signal.SIGKILL)
    see(machine, "why", rf"\AProblem: host {victim} is lost. It was removed \S+ s ago.\nTasks")
    assert problems(machine)["lost host"]["host"] == victim
    machine.add("local:2")
    assert victim in machine.host_names()
    pvmtest.wait_until(lambda: not problems(machine), "no problem is left", step_s=0.3)


def failed_jobs(machine):
    """a run is listed, and its failed jobs are a problem"""
    run = machine.popen([machine.build.pvm, "run", "-j1", "--name", "sweep", "sh", "-c",
                         "[ $0 = sleep ] && exec sleep 3600; exit $0", "{}", ":::",
                         0, 3, 0, 3, 0, 3, 0, "sleep"],
                        stderr=subprocess.DEVNULL)
    for command in "status", "why":
        see(machine, command, r"^sweep .*\nProblem: 3 jobs failed. .*: 3 on h0 with exit status 3")
    see(machine, "why", r'"pvm-run" on h0 sleeps outside PVM')
    status = report_with(machine, "status", "failed jobs")
    assert [(row["name"], row["failed"]) for row in status["runs"]] == [("sweep", 3)], status
    assert {"hosts", "programs", "failures"} <= status.keys()
    run.terminate()
    run.wait(pvmtest.STEP_LIMIT_S)


def only_failures(machine):
    """failures count while they are set aside for a trial that no host can give yet"""
    machine.add("local")
    run = machine.popen([machine.build.pvm, "run", "-j2", "--name", "sweep", "sh", "-c",
                         "[ $0 = hold ] && exec sleep 3600; exit 3", "{}", ":::",
                         *["hold"] * 3, *range(8)],
                        stderr=subprocess.DEVNULL)
    see(machine, "status", r"^Problem: 8 jobs failed. .* with exit status 3")
    run.terminate()
    run.wait(pvmtest.STEP_LIMIT_S)


def waiting_run(machine):
    """a detached run says that it waits for a GPU, and the ends of such runs are no failures"""
    machine.add("'local gpus=1'", "local")
    machine.pvm("run", "--detach", "--name", "hog", "--gpus", "1", "sleep", ":::", "3600")
    pvmtest.wait_until(lambda: any(row.get("running") for row in
                                   json.loads(machine.pvm("runs", "--json"))["runs"]),
                       "the first job")
    machine.pvm("run", "--detach", "--name", "late", "--gpus", "1", "true", ":::", "1")
    for words in ["runs"], ["runs", "late"], ["status"], ["why"]:
        pvmtest.wait_until(lambda: "wait for resources that other runs have; each needs 1 GPU" in
                           machine.pvm(*words), f"the reason in {words}", step_s=0.3)
    machine.pvm("runs", "hog", "cancel")
    machine.pvm("runs", "late", "wait")
    machine.pvm("run", "true", ":::", "1", "2")
    see(machine, "why", r"\ANo problem was found.\n\Z")


def main():
    def run(story):
        with webbed.Web(build) as machine:
            machine.env["PVM_DEAD_AFTER"] = "600"  # a stopped host stays silent until it is killed
            if story is waiting_run:
                machine.env["PVM_PATIENCE"] = "1"
            story(machine.start())
    build, tap = pvmtest.require_build(), pvmtest.Tap()
    pvmtest.end_on_signals()
    stories = [barrier, deadlock, hosts, failed_jobs, only_failures, waiting_run]
    with concurrent.futures.ThreadPoolExecutor(len(stories)) as pool:
        for story, future in [(story, pool.submit(run, story)) for story in stories]:
            with tap.story(story.__doc__):
                future.result()
    return tap.done()


if __name__ == "__main__":
    sys.exit(main())
