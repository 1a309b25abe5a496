#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""`pvm trace --out` writes valid JSON with an arrow for each message and returns the program's
status. tracer records events and changes masks at run time, and trcsort sorts its file."""
import json
import pathlib
import re
import signal
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "lib"))
from pvmtest import (STEP_LIMIT_S, Failure, Lines, Machine, Tap, end_on_signals,
                     has_signal, is_asleep, require_build, wait_until)


def expect(condition, words):
    if not condition:
        raise Failure(str(words))


def record(machine, *command, file="run.json"):
    outcome = machine.run([machine.build.pvm, "trace", "--out", file, "--"] + list(command))
    path = machine.tmp / file
    return outcome, json.loads(path.read_text())["traceEvents"] if path.stat().st_size else []


def check_timeline(events):
    """Slices end where they began, and each arrow that ends has begun."""
    open_slices = {}
    for event in events:
        stack = open_slices.setdefault(event["tid"], [])
        if event["ph"] == "B":
            stack.append(event["name"])
        if event["ph"] == "E":
            expect(stack and stack.pop() == event["name"], "what ends has begun: %s" % event)
    expect(not any(open_slices.values()), "what begins ends: %s" % open_slices)
    begun = [event["id"] for event in events if event["ph"] == "s"]
    ended = [event["id"] for event in events if event["ph"] == "f"]
    expect(len(set(begun)) == len(begun) and set(ended) <= set(begun), "arrows: %s" % events)
    return len(ended)


def timeline(machine):
    machine.add("local")
    outcome, events = record(machine, machine.build.examples / "hello")
    expect(outcome.status == 0 and "hello, world" in outcome.out, outcome)
    expect(check_timeline(events) == 1, "one message was sent")
    names = [event["args"]["name"] for event in events if event["ph"] == "M"]
    expect(len(names) == 4 and sum("hello_other" in name for name in names) == 1,
           "two hosts and two tasks are named: %s" % names)
    arrow = {event["ph"]: event for event in events if event["ph"] in "sf"}
    expect(arrow["s"]["tid"] != arrow["f"]["tid"], "from one task to the other")
    expect(arrow["s"]["ts"] <= arrow["f"]["ts"], "and forward in time: %s" % arrow)


def ends(machine):
    script = machine.tmp / "script"
    script.write_text("#!/bin/sh\necho $#; pwd; exit 7\n")
    script.chmod(0o755)
    outcome, events = record(machine, "./script", "one", "two")
    expect(outcome.status == 7 and outcome.out == "2\n%s\n" % machine.tmp.resolve(), outcome)
    expect(any(event["name"] == "endtask" for event in events), "any program has an end")
    outcome, _ = record(machine, "no such program")
    expect(outcome.status == 1 and "no such program: No such file" in outcome.err, outcome)
    child = machine.popen([machine.build.pvm, "trace", "--out", "cut.json", "--", "traced"])
    wait_until(lambda: machine.spawned("traced"), "the program runs")
    wait_until(lambda: has_signal(child.pid, "SigCgt", signal.SIGINT), "the console catches it")
    child.send_signal(signal.SIGINT)
    expect(child.wait(STEP_LIMIT_S) == 128 + signal.SIGTERM, "an interrupt ends the program")
    json.loads((machine.tmp / "cut.json").read_text())
    expect(not machine.tasks("traced"), "and the timeline is whole")


def tracer(machine):
    path = machine.tmp / "trace"
    child = machine.popen([machine.build.bin / "tracer", "-T", path, "-O", "out"],
                          stdin=subprocess.PIPE)
    lines = Lines(child)

    def say(line, answer):
        child.stdin.write(line.encode() + b"\n")
        child.stdin.flush()
        while not re.search(answer, lines.next()):
            pass

    def told(name):
        return path.read_text().count('"%s(0.0)" {' % name)

    expect("writes %s" % path in lines.next(), "it says what it writes")
    traced = machine.popen([machine.build.helpers / "traced"])
    wait_until(lambda: told("probe") > 3, "a task that begins is traced")
    expect(not told("getsbuf"), "as the usual mask says")
    expect(', -1, -1, [2] { "-" } }' in path.read_text(), "it was started by hand")
    say("mask + getsbuf - probe", "getrbuf")
    wait_until(lambda: told("getsbuf") > 3, "another event is told by a task that runs")
    count, so_far = told("probe"), told("getsbuf")
    wait_until(lambda: told("getsbuf") > so_far + 6, "and more")
    expect(told("probe") <= count + 1, "one that was taken away is not")
    say("buffer x", "not a number")
    say("mask + nonsense", "no event")
    say("options time", "time")
    traced.terminate()
    wait_until(lambda: told("getsbuf") and "endtask" in path.read_text(), "its end is told")
    outcome = machine.run([machine.build.examples / "hello"])
    expect(outcome.status == 0, outcome)
    wait_until(lambda: path.read_text().count('"timing(0)" {') >= 2, "times are told at the end")
    out, err = child.communicate(b"quit\n", timeout=STEP_LIMIT_S)
    expect(child.returncode == 0 and not err, err)
    ordered = machine.run([machine.build.bin / "trcsort", path])
    events = re.findall(r'^"[^"]+" { (\d+), (\d+)', ordered.out, re.M)
    times = [(int(seconds), int(microseconds)) for seconds, microseconds in events]
    expect(ordered.status == 0 and times == sorted(times), "trcsort sorts")
    expect(len(times) == len(re.findall(r'^"[^"]+" { ', path.read_text(), re.M)), "all of them")
    again = machine.run([machine.build.bin / "tracer", "-T", path])
    expect(again.status == 1 and "File exists" in again.err, "no trace file is written over")


def tracer_without_input(machine):
    """As under cron. It halts the machine."""
    child = machine.popen([machine.build.bin / "tracer", "-T", "idle", "full"],
                          stdin=subprocess.DEVNULL)
    expect("writes" in Lines(child).next(), "it begins")
    wait_until(lambda: all(is_asleep(child.pid) for _ in range(1000)), "it sleeps")
    machine.halt()
    wait_until(lambda: child.poll() is not None, "it ends with the machine")


def starts_a_daemon(machine):
    outcome, events = record(machine, "/bin/true")
    expect(outcome.status == 0 and events, outcome)
    machine.console("halt")


def main():
    end_on_signals()
    build = require_build()
    tap = Tap()
    with Machine(build) as machine:
        machine.start()
        for story in (timeline, ends, tracer, tracer_without_input):
            with tap.story(story.__name__):
                story(machine)
        with tap.story("nothing is left"):
            machine.expect_nothing_left()
    with Machine(build) as machine, tap.story("without a daemon one is started"):
        starts_a_daemon(machine)
        machine.expect_nothing_left()
    return tap.done()


if __name__ == "__main__":
    sys.exit(main())
