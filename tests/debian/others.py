# SPDX-License-Identifier: BSD-3-Clause
"""Tests Debian's PVM programs in Fortran and S-Lang, one with a window, and a timetable solver."""
import collections
import contextlib
import hashlib
import os
import re
import shutil
import subprocess
import time
import xml.etree.ElementTree

from stage import HERE, STORY_LIMIT_S, Running, Wrong, expect

WORKERS = 4
SCREEN_SIDE = 400
FONT = "/usr/share/fonts/X11/misc/6x13.pcf.gz"  # with another the picture lies elsewhere


def fortran(stage):
    """Fortran versions of the examples: workers compute, and a token goes round."""
    workers = 3 * stage.hosts
    text = stage.program("fmaster1").stdout
    results = re.findall(r"^ I got +([\d.]+) from +(\d+) \(expected +([\d.]+) \)$", text, re.M)
    expect(sorted(int(worker) for _, worker, _ in results), list(range(workers)), text)
    expect([result for result, _, _ in results], [wanted for _, _, wanted in results], text)
    text = re.sub(r"\d{6,}", "TID", stage.program("fspmd").stdout)
    expect(text.split(), "Pass a token through the 1 tid ring: TID -> TID token ring done".split(),
           "fspmd")
    stage.expect_programs({"fmaster1": 1, "fslave1": workers, "fspmd": 1})


def tile(stage):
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


def window(stage):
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


def script(stage):
    """A script for slsh adds a host, starts itself on each, and exchanges structures."""
    path = str(HERE / "helpers" / "exchange.slsh")
    new = [] if stage.vm.side.name == "original" else ["local"]  # the original needs rsh for it
    lines = stage.program("slsh", path, path, *new).stdout.splitlines()
    expect(lines[0], "%d hosts added" % len(new), "first line")
    answers = [re.fullmatch(r"(\S+) on (\d+): 55, 100", line) for line in lines[1:]]
    if not all(answers):
        raise Wrong("answers:\n" + "\n".join(lines))
    names, hosts = zip(*[answer.groups() for answer in answers])
    expect((len(set(names)), len(set(hosts))), (stage.hosts + len(new),) * 2, "hosts that answered")
    stage.expect_programs({"slsh": 1 + len(names)})
    stage.vm.stop()


def timetable(stage):
    """tablix2 finds hours and rooms for 18 lessons, on all hosts; no two may meet."""
    shutil.copy(HERE / "helpers" / "school.xml", stage.vm.tmp)
    outcome = stage.program("tablix2", "-n", str(WORKERS), "-d", "2", "school.xml")
    expect(outcome.status, 0, "exit status\n" + outcome.stdout + outcome.stderr)
    found = stage.vm.tmp / "result0.xml"
    lessons = xml.etree.ElementTree.parse(found).getroot().findall("events/event")
    expect(len(lessons), 18, "lessons")
    taken = collections.Counter()
    for lesson in lessons:
        place = {resource.get("type"): resource.get("name") for resource in lesson}
        taken.update((place["time"], kind, place[kind]) for kind in ("room", "class", "teacher"))
    expect([meeting for meeting, count in taken.items() if count > 1], [], "lessons that meet")
    stage.expect_programs({"tablix2": 1, "tablix2_kernel": WORKERS})


STORIES = [
    (fortran, ["fmaster1", "fslave1", "fspmd"]),
    (tile, ["mtile"]),
    (window, ["xep", "mtile", "Xvfb", FONT]),
    (script, ["slsh", "/usr/share/slsh/local-packages/pvm.sl"]),
    (timetable, ["tablix2", "tablix2_kernel"]),
]
