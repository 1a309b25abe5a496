# SPDX-License-Identifier: BSD-3-Clause
"""`pvm trace --out` writes valid JSON with an arrow for each message and returns the program's
status. tracer records events and changes masks at run time, and trcsort sorts its file."""
import json
import re
import signal
import subprocess

import pytest

from pvmtest import Lines, has_signal, is_asleep, wait_until

pytestmark = [pytest.mark.sanitize, pytest.mark.generic]

TRACE = "exec pvm trace --out run.json -- "


@pytest.fixture
def vm(vm):
    vm.env["PVM_PATH"] = f"{vm.build.helpers}:{vm.build.examples}"
    yield vm
    vm.sh("pvm halt")
    vm.expect_nothing_left()


def events_of(vm):
    return json.loads(vm.read("run.json"))["traceEvents"]


def test_a_timeline_has_whole_slices_and_an_arrow_for_a_message(vm):
    vm.start().add("local")
    assert "hello, world" in vm.sh(f"{TRACE}{vm.build.examples}/hello").out
    events, open_slices = events_of(vm), {}
    for event in events:
        stack = open_slices.setdefault(event["tid"], [])
        if event["ph"] == "B":
            stack.append(event["name"])
        if event["ph"] == "E":
            assert stack.pop() == event["name"]
    assert not any(open_slices.values())
    starts = [event for event in events if event["ph"] == "s"]
    [end] = [event for event in events if event["ph"] == "f"]
    assert len({event["id"] for event in starts}) == len(starts)
    [start] = [event for event in starts if event["id"] == end["id"]]
    assert start["tid"] != end["tid"] and start["ts"] <= end["ts"]
    names = [event["args"]["name"] for event in events if event["ph"] == "M"]
    assert len(names) == 4 and sum("hello_other" in name for name in names) == 1  # hosts and tasks


@pytest.mark.faults
def test_any_program_has_an_end_and_gives_its_status(vm):
    """There is no daemon yet, so one is started."""
    vm.write("script", "#!/bin/sh\necho $#; pwd; exit 7\n")
    vm.sh(TRACE + "./script one two", f"2\n{vm.folder.resolve()}\n", 7)
    assert any(event["name"] == "endtask" for event in events_of(vm))
    vm.sh(TRACE + "'no such program'", status=1, err="no such program: No such file")
    vm.sh(TRACE + "/bin/true")


def test_an_interrupt_ends_the_program_and_the_timeline_is_whole(vm):
    child = vm.start().begin(TRACE + "traced")
    wait_until(lambda: vm.spawned("traced"), "the program runs")
    wait_until(lambda: has_signal(child.pid, "SigCgt", signal.SIGINT), "the console catches it")
    child.send_signal(signal.SIGINT)
    vm.end(child, status=128 + signal.SIGTERM)
    assert events_of(vm) and not vm.tasks("traced")


def test_tracer_changes_masks_and_trcsort_sorts_its_file(vm):
    path = vm.folder / "trace"
    child = vm.start().begin(f"exec tracer -T {path} -O out", stdin=subprocess.PIPE, bufsize=0)
    lines = Lines(child)

    def say(line, answer):
        child.stdin.write(line.encode() + b"\n")
        while answer not in lines.next():
            pass

    def told(name):
        return path.read_text().count('"%s(0.0)" {' % name)

    assert f"writes {path}" in lines.next()
    traced = vm.popen([vm.build.helpers / "traced"])
    wait_until(lambda: told("probe") > 3, "a task that begins is traced")
    assert not told("getsbuf")
    assert ', -1, -1, [2] { "-" } }' in path.read_text()  # it was started by hand
    say("mask + getsbuf - probe", "getrbuf")
    wait_until(lambda: told("getsbuf") > 3, "another event is told by a task that runs")
    count, so_far = told("probe"), told("getsbuf")
    wait_until(lambda: told("getsbuf") > so_far + 6, "and more")
    assert told("probe") <= count + 1
    say("buffer x", "not a number")
    say("mask + nonsense", "no event")
    say("options time", "time")
    traced.terminate()
    wait_until(lambda: "endtask" in path.read_text(), "its end is told")
    vm.sh(f"{vm.build.examples}/hello")
    wait_until(lambda: path.read_text().count('"timing(0)" {') >= 2, "times are told at the end")
    child.stdin.write(b"quit\n")
    vm.end(child, err="")
    events = re.findall(r'(?m)^"[^"]+" { (\d+), (\d+)', vm.sh("trcsort trace").out)
    times = [(int(seconds), int(microseconds)) for seconds, microseconds in events]
    assert times == sorted(times)
    assert len(times) == len(re.findall(r'(?m)^"[^"]+" { ', path.read_text()))
    vm.sh("tracer -T trace", status=1, err="File exists")


def test_tracer_without_input_sleeps_and_ends_with_the_machine(vm):
    """As under cron."""
    child = vm.start().begin("exec tracer -T idle full")
    assert "writes" in Lines(child).next()
    wait_until(lambda: all(is_asleep(child.pid) for _ in range(1000)), "it sleeps")
    vm.halt()
    vm.end(child, status=None)
