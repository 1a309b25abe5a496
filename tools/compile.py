#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Runs ninja and shows its progress: one line that counts on a terminal, a line now and then
elsewhere, and nothing if there is nothing to do. Messages, status and signals pass.

    [JOBS=N] compile.py BUILD [TARGET...]
"""
import os
import re
import signal
import subprocess
import sys
import time

PAUSE_S = 15  # between two lines of a log
STATUS = "\x01%f %t\x01"  # ninja puts this before the description of each step
STEP = re.compile(rb"\x01(\d+) (\d+)\x01.*\n")
CHATTER = b"ninja: Entering directory", b"ninja: no work to do"
ERASE = b"\r\x1b[K"


class Progress:
    def __init__(self) -> None:
        self.is_terminal = sys.stdout.isatty() and os.environ.get("TERM") != "dumb"
        self.is_line_open = False
        self.due_s = 0.0
        self.unshown = b""
        self.done = self.total = 0

    def write(self, text: bytes) -> None:
        sys.stdout.buffer.write((ERASE if self.is_line_open else b"") + text)
        sys.stdout.buffer.flush()
        self.is_line_open = False

    def count(self, done: int, total: int) -> None:
        self.done, self.total = done, total
        line = b"compiling: %d of %d" % (done, total)
        if self.is_terminal:
            self.write(line)
            self.is_line_open = True
        elif time.monotonic() >= self.due_s:
            self.write(line + b"\n")
            self.due_s, self.unshown = time.monotonic() + PAUSE_S, b""
        else:
            self.unshown = line + b"\n"

    def end(self, is_complete: bool) -> None:
        """After a failure the compiler's message stays the last thing on the screen."""
        if is_complete and self.done < self.total:  # ninja found that the rest need not run
            self.count(self.done, self.done)
        if self.is_line_open:
            self.is_line_open = False
            self.write(b"\n")
        elif is_complete:
            self.write(self.unshown)


def run(command: list[str]) -> int:
    """Ninja's status, or the negative number of the signal that came."""
    progress = Progress()
    environment = dict(os.environ, NINJA_STATUS=STATUS)
    if progress.is_terminal:
        environment["CLICOLOR_FORCE"] = "1"
    ninja: subprocess.Popen[bytes] | None = None
    signals: list[int] = []

    def pass_on(number: int, _frame: object) -> None:
        signals.append(number)
        if ninja:
            ninja.send_signal(number)

    for number in signal.SIGINT, signal.SIGTERM, signal.SIGHUP:
        if signal.getsignal(number) != signal.SIG_IGN:
            signal.signal(number, pass_on)
    ninja = subprocess.Popen(command, env=environment, stdout=subprocess.PIPE,
                             stderr=subprocess.STDOUT)
    if signals:  # it came during the start
        ninja.send_signal(signals[0])
    assert ninja.stdout
    with ninja:
        for line in ninja.stdout:
            if step := STEP.fullmatch(line):
                progress.count(int(step[1]), int(step[2]))
            elif not line.startswith(CHATTER):
                progress.write(line)
    progress.end(ninja.returncode == 0)
    return -signals[0] if signals else ninja.returncode


def main() -> None:
    if len(sys.argv) < 2 or sys.argv[1].startswith("-"):
        sys.exit(__doc__)
    jobs = ["-j" + os.environ["JOBS"]] if os.environ.get("JOBS") else []
    try:
        status = run(["ninja", "-C", sys.argv[1], *jobs, *sys.argv[2:]])
    except FileNotFoundError:
        sys.exit("make: ninja is not installed; on Debian and Ubuntu: apt-get install ninja-build")
    except BrokenPipeError:
        status = -signal.SIGPIPE
    if status < 0:  # a shell stops its loop only if the program dies of the signal
        if status != -signal.SIGKILL:
            signal.signal(-status, signal.SIG_DFL)
        os.kill(os.getpid(), -status)
    sys.exit(status)


if __name__ == "__main__":
    main()
