# SPDX-License-Identifier: BSD-3-Clause
"""Runs probe.c under a launcher, and compares what its tasks observe."""
import contextlib
import os
import pathlib
import re
import subprocess
import tempfile

import pvmtest

# A script that has changed its process since the daemon started. STALE is set for that daemon.
CHANGES = ("unset STALE; export FRESH='a b\nc' http_proxy=fresh; umask 027; "
           "ulimit -S -n 777; ulimit -S -s 4000; ulimit -S -t 9000; ")
DATA = bytes(range(256)) * 100 + b"no newline"  # MPICH gives up on more than a pipe holds
TYPED = b"a typed line\n"
STREAMS = ("pipes", "files", "terminal")
# 32 and 33. GNU make leaves them ignored, and a program's first thread ends that for one of them.
SIGNALS_OF_LIBC = 3 << 31


def script(site, folder, launcher, mode):
    """The command line that runs the probe in |folder|, with another priority."""
    return ["sh", "-c", CHANGES + 'cd "$0" && exec nice -n 3 "$@"', folder, *launcher,
            site.build.helpers / "probe", folder, mode]


def new_folder(site):
    folder = pathlib.Path(tempfile.mkdtemp(dir=site.tmp))
    pvmtest.give(folder)
    return folder


def reports(folder):
    """The facts of each task, by its number."""
    return [dict(line.split(" ", 1) for line in path.read_text().split("\n") if " " in line)
            for path in sorted(folder.glob("[0-9]"))]


def at_terminal(site, command):
    """Returns the process, which has a controlling terminal for its input, and the keyboard."""
    keyboard, terminal = os.openpty()
    process = site.popen(["setsid", "--ctty", "--wait", *command], stdin=terminal, stdout=terminal,
                         stderr=terminal)
    os.close(terminal)
    return process, open(keyboard, "r+b", buffering=0)


def run_with(site, folder, command, streams):
    """Returns the status, and whether the input has come back exactly on both streams."""
    if streams == "terminal":
        process, keyboard = at_terminal(site, command)
        with keyboard:
            keyboard.write(TYPED + b"\x04")
            status = process.wait(pvmtest.STEP_LIMIT_S)
            os.set_blocking(keyboard.fileno(), False)
            shown = b""
            with contextlib.suppress(OSError):  # EIO is the end of a terminal's output
                while part := keyboard.read(4096):
                    shown += part
            return status, shown.count(TYPED.strip()) == 3  # with the echo
    if streams == "pipes":
        process = site.popen(command, stdin=subprocess.PIPE)
        got = process.communicate(DATA, pvmtest.STEP_LIMIT_S)
        return process.returncode, got == (DATA, DATA)
    (folder / "in").write_bytes(DATA)
    with open(folder / "in") as given, open(folder / "out", "w") as out, \
            open(folder / "err", "w") as err:
        status = site.popen(command, stdin=given, stdout=out, stderr=err).wait(
            pvmtest.STEP_LIMIT_S)
    return status, (folder / "out").read_bytes() == DATA == (folder / "err").read_bytes()


def observe(site, launcher, streams):
    """The facts of each task, among them the outcome of the whole run."""
    folder = new_folder(site)
    status, is_exact = run_with(site, folder, script(site, folder, launcher, "read"), streams)
    found = reports(folder)
    assert found, "%s has started no task, and ends with %s" % (launcher, status)
    for facts in found:
        facts["SigIgn:"] = "%x" % (int(facts["SigIgn:"], 16) & ~SIGNALS_OF_LIBC)
    return [{**{name: value.replace(str(folder), "FOLDER") for name, value in facts.items()},
             "status": status, "exact": is_exact} for facts in found]


def await_waiting(folder, count):
    pvmtest.wait_until(lambda: sum("signals" in facts for facts in reports(folder)) == count,
                       "the tasks wait for signals", 120)


def signals(folder):
    return [[int(word) for word in facts["signals"].split(",") if word]
            for facts in reports(folder)]


def expect_same(ours, theirs, *known):
    """Fails for a fact whose name matches no pattern of |known|, and that differs."""
    assert len(ours) == len(theirs)
    found = ["task %d: %s is %.80r, not %.80r" % (number, name, own.get(name), other.get(name))
             for number, (own, other) in enumerate(zip(ours, theirs))
             for name in sorted({*own, *other})
             if own.get(name) != other.get(name) and not re.fullmatch("|".join(known), name)]
    assert not found, "\n".join(found)
    assert ours[0]["status"] == 0 and ours[0]["exact"], "the input has not come back"
