#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Uses each part of PVM once, on three local hosts, and needs nothing of Linux."""
import importlib.util
import pathlib
import re
import shutil
import subprocess
import sys
import urllib.request

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "lib"))
import anywhere  # noqa: E402
import pvmtest  # noqa: E402

POOL = "import pvm\nwith pvm.Executor() as ex: print(sum(ex.map(abs, range(-100, 0))))"


def expect(outcome, pattern):
    assert outcome.status == 0 and re.search(pattern, outcome.out), outcome


def runs(pid):
    """By its pid, because macOS hides the environment of its own programs."""
    state = subprocess.run(["ps", "-o", "stat=", "-p", pid], stdout=subprocess.PIPE).stdout
    return state.strip()[:1] not in (b"", b"Z")


def programs(tap, machine):
    pvm, tutorial = machine.build.pvm, machine.build.examples / "tutorial"
    with tap.story("tasks exchange messages"):
        expect(machine.run([tutorial / "workers"]), r"\b\d+ primes")
    with tap.story("a group adds up over three hosts"):
        expect(machine.run([pvm, "-np", "6", tutorial / "group"]), r"\b\d+ primes")
    with tap.story("pvm run runs jobs, and one of a few MiB stays within 1 GiB"):
        expect(machine.run([pvm, "run", "-k", "--memory", "1G", "echo", ":::", *"abc"]),
               "^a\nb\nc\n$")


def python(tap, machine):
    name, folder = "the Python pool maps", machine.build.folder / "python"
    if not any(folder.glob("pvm/_core.*so")) or not importlib.util.find_spec("cloudpickle"):
        tap.skip(name, "the headers of Python or cloudpickle are not installed")
        return
    with tap.story(name):
        expect(machine.run([sys.executable, "-c", POOL],
                           env=dict(machine.env, PYTHONPATH=str(folder))), "^5050\n$")


def web(tap, machine):
    name = "pvm web serves its page"
    if not (machine.build.bin / "pvmweb").exists():
        tap.skip(name, "libmicrohttpd is not installed")
        return
    with tap.story(name):
        server = machine.popen([machine.build.pvm, "web", "--no-browser"])
        lines = pvmtest.Lines(server)
        address = pvmtest.wait_until(lambda: re.search(r"http://\S+", lines.next()), "an address")
        browser = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        assert b"<html" in browser.open(address[0], timeout=pvmtest.STEP_LIMIT_S).read()
        server.terminate()
        server.wait(pvmtest.STEP_LIMIT_S)


def main():
    pvmtest.end_on_signals()
    if not shutil.which("ps"):
        pvmtest.skip_all("ps is not installed")
    tap = pvmtest.Tap()
    with anywhere.Machine(pvmtest.require_build()) as machine:
        with tap.story("a daemon starts, and adds two hosts"):
            machine.start().add("local:2")
            assert sorted(machine.daemons()) == sorted(machine.host_names()), machine.log()
            assert len(machine.daemons()) == 3, machine.log()
        for stories in programs, python, web:
            stories(tap, machine)
        with tap.story("halt ends the children of a task, and leaves nothing"):
            note = machine.tmp / "child"
            note.touch()
            machine.run([machine.build.pvm, "spawn", "/bin/sh", "-c",
                         f"sleep 600 & echo $! >{note}; wait"])
            child = pvmtest.wait_until(note.read_text, "the child starts").strip()
            assert runs(child)
            machine.halt()
            pvmtest.wait_until(lambda: not runs(child), "the child ends")
            machine.expect_nothing_left()
    return tap.done()


if __name__ == "__main__":
    sys.exit(main())
