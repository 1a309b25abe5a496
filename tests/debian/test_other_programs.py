# SPDX-License-Identifier: BSD-3-Clause
"""Debian's programs in Fortran and S-Lang, one with a window, a timetable solver, and the
original's console, tracer and resource manager."""
import collections
import contextlib
import hashlib
import os
import re
import select
import shutil
import signal
import subprocess
import time
import xml.etree.ElementTree

import pytest

import test_examples
from stage import FONT, HERE, STORY_LIMIT_S, Running

WORKERS = 4
SCREEN_SIDE = 400


@pytest.mark.programs("fmaster1", "fslave1", "fspmd")
def test_fortran(stage):
    """Fortran versions of the examples: workers compute, and a token goes round."""
    workers = 3 * stage.hosts
    text = stage.program("fmaster1").stdout
    results = re.findall(r"^ I got +([\d.]+) from +(\d+) \(expected +([\d.]+) \)$", text, re.M)
    assert sorted(int(worker) for _, worker, _ in results) == list(range(workers)), text
    assert [result for result, _, _ in results] == [wanted for _, _, wanted in results], text
    text = re.sub(r"\d{6,}", "TID", stage.program("fspmd").stdout)
    assert text.split() == "Pass a token through the 1 tid ring: TID -> TID token ring done".split()
    stage.expect_programs({"fmaster1": 1, "fslave1": workers, "fspmd": 1})


@pytest.mark.programs("mtile")
def test_tile(stage):
    """The worker of the picture program computes a picture that everybody knows."""
    stage.note("tile", stage.helper("tile"))
    stage.expect_programs({"mtile": 1})


@contextlib.contextmanager
def screen(folder):
    """An X server without a screen, whose picture is a file; gives its display and that file."""
    ready, told = os.pipe()
    command = ["Xvfb", "-displayfd", str(told), "-nolisten", "tcp", "-fbdir", str(folder),
               "-screen", "0", "%dx%dx24" % (SCREEN_SIDE, SCREEN_SIDE)]
    server = subprocess.Popen(command, pass_fds=[told], stderr=subprocess.DEVNULL)
    os.close(told)
    try:
        yield ":" + os.read(ready, 100).decode().strip(), folder / "Xvfb_screen0"
    finally:
        os.close(ready)
        server.terminate()
        server.wait()


def drawing(picture):
    """The middle of the window; its margins depend on the hosts."""
    pixels = picture.read_bytes()[-SCREEN_SIDE * SCREEN_SIDE * 4:]
    rows = (pixels[4 * (SCREEN_SIDE * y + 32):4 * (SCREEN_SIDE * y + 190)] for y in range(80, 260))
    return hashlib.sha256(b"".join(rows)).hexdigest()


@pytest.mark.programs("xep", "mtile", "Xvfb", FONT)
def test_window(stage):
    """The picture program has its workers draw the same picture in its window."""
    recorded = HERE / "expected" / "window.txt"
    with screen(stage.vm.tmp) as (display, picture):
        stage.vm.env["DISPLAY"] = display
        with Running(stage, "xep"):
            end = time.monotonic() + STORY_LIMIT_S
            while drawing(picture) not in recorded.read_text() and time.monotonic() < end:
                time.sleep(0.05)
            stage.note("xep", drawing(picture))
        del stage.vm.env["DISPLAY"]
    stage.helper("end_tasks", "mtile")
    stage.expect_programs({"xep": 1})


@pytest.mark.programs("slsh", "/usr/share/slsh/local-packages/pvm.sl")
def test_script(stage):
    """A script for slsh adds a host, starts itself on each, and exchanges structures."""
    path = str(HERE / "helpers" / "exchange.slsh")
    new = [] if stage.vm.side.name == "original" else ["local"]  # the original needs rsh for it
    lines = stage.program("slsh", path, path, *new).stdout.splitlines()
    assert lines[0] == "%d hosts added" % len(new)
    answers = [re.fullmatch(r"(\S+) on (\d+): 55, 100", line) for line in lines[1:]]
    assert all(answers), lines
    names, hosts = zip(*[answer.groups() for answer in answers])
    assert (len(set(names)), len(set(hosts))) == (stage.hosts + len(new),) * 2
    stage.expect_programs({"slsh": 1 + len(names)})
    stage.vm.stop()


@pytest.mark.programs("tablix2", "tablix2_kernel")
def test_timetable(stage):
    """tablix2 finds hours and rooms for 18 lessons, on all hosts; no two may meet."""
    shutil.copy(HERE / "helpers" / "school.xml", stage.vm.tmp)
    outcome = stage.program("tablix2", "-n", str(WORKERS), "-d", "2", "school.xml")
    assert outcome.status == 0, outcome
    found = stage.vm.tmp / "result0.xml"
    lessons = xml.etree.ElementTree.parse(found).getroot().findall("events/event")
    assert len(lessons) == 18
    taken = collections.Counter()
    for lesson in lessons:
        place = {resource.get("type"): resource.get("name") for resource in lesson}
        taken.update((place["time"], kind, place[kind]) for kind in ("room", "class", "teacher"))
    assert [meeting for meeting, count in taken.items() if count > 1] == []
    stage.expect_programs({"tablix2": 1, "tablix2_kernel": WORKERS})


# ---- the tools of the original ----

@pytest.mark.programs("pvm", "hello.pvm", "hello_other")
def test_console(stage):
    """The original's console: it finds our daemon, and works with all its commands."""
    with Running(stage, "pvm") as pvm:
        pvm.type("conf")
        pvm.expect(r"%d hosts?, 1 data format\n" % stage.hosts)
        pvm.type("spawn -> hello.pvm")
        pvm.expect(r"1 successful\n")
        pvm.expect(r"\[1:t[0-9a-f]+\] from t[0-9a-f]+: hello, world from ")
        pvm.expect(r"\[1\] finished\n")
        pvm.type("names")
        pvm.expect(r"###_PVM_NO_RESET_###")
        pvm.type("mstat .")
        pvm.expect(r"\.  ok\n")
        pvm.type("idump")
        pvm.expect(r"i_dump\(\) \d+ bytes total\n")
        pvm.type("quit")
        pvm.expect(r"pvmd still running\.")
        assert pvm.process.wait(STORY_LIMIT_S) == 0
    stage.expect_programs({"pvm": 1, "hello.pvm": 1, "hello_other": 1})


@pytest.mark.programs("srm.pvm", "hello.pvm", "hello_other")
def test_manager(stage):
    """srm.pvm takes the requests of all tasks; on ours its end leaves none of them waiting."""
    with Running(stage, "srm.pvm") as srm:
        while stage.vm.call(["has_class", "###_PVM_RM_###"], STORY_LIMIT_S).status != 0:
            assert srm.process.poll() is None
        assert len(stage.helper("list_hosts").splitlines()) == stage.hosts
        test_examples.test_hello(stage)
        os.kill(srm.process.pid, signal.SIGSTOP)
        with Running(stage, str(stage.vm.side.bin / "list_hosts")) as waits:
            assert not select.select([waits.process.stdout], [], [], 0.5)[0], "srm is not asked"
            if stage.vm.side.name == "original":  # it would wait for ever (QRK-4)
                os.kill(srm.process.pid, signal.SIGCONT)
            else:
                srm.process.kill()
            waits.expect(r"\n")
    stage.vm.stop()


@pytest.mark.programs("tracer", "trcsort", "hello.pvm", "hello_other")
def test_tracer(stage):
    """hello.pvm is traced: what it and its partner say is in the file, and trcsort reads it."""
    with Running(stage, "tracer") as program:
        program.expect(r"version *\n")  # the last event of its mask, shown when it is registered
        outcome = stage.program("hello.pvm")
        assert outcome.status == 0
        program.expect(r"Trace File Complete")
        program.type("quit")
        program.process.wait(STORY_LIMIT_S)  # with 255, whatever happened
    path, = stage.vm.tmp.glob("tracefile.*")
    events = re.findall(r'^"(\w+\([\d.]+\))" {', path.read_text(), re.M)
    counts = {"send(0.0)": 1, "recv(1.1)": 1, "exit(0.0)": 2, "endtask(0)": 2}
    assert {name: events.count(name) for name in counts} == counts
    stage.vm.env["LD_PRELOAD"] = str(stage.vm.side.bin / "reopen.so")
    ordered = stage.program("trcsort", str(path))
    stage.vm.env["LD_PRELOAD"] = str(stage.vm.side.bin / "witness.so")
    path.unlink()
    records = re.findall(r'^"(\w+\([\d.]+\))" { (\d+), (\d+)', ordered.stdout, re.M)
    assert sorted(name for name, _, _ in records) == sorted(events)
    times = [(int(seconds), int(microseconds)) for _, seconds, microseconds in records]
    if stage.hosts == 1:  # else it goes host by host
        assert times == sorted(times)
    stage.expect_programs({"tracer": 1, "hello.pvm": 1, "hello_other": 1})


def test_every_example_has_a_test():
    files = subprocess.getoutput("dpkg-query -L pvm-examples")
    examples = re.findall(r"(?m)^/usr/bin/(.+)$", files)
    if not examples:
        pytest.skip("pvm-examples is not installed")
    names = vars(test_examples) | globals()
    tests = [names[name] for name in names if name.startswith("test_")]
    assert set(examples) <= {name for test in tests for mark in getattr(test, "pytestmark", [])
                             for name in mark.args}
