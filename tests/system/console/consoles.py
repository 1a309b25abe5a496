# SPDX-License-Identifier: BSD-3-Clause
"""A console on a pipe or a terminal that is talked to step by step, and short forms of commands."""
import fcntl
import json
import os
import re
import select
import shlex
import struct
import subprocess
import termios
import time

import pytest

from pvmtest import STEP_LIMIT_S, wait_until

HOST = os.uname().nodename
PROMPT = "pvm> "
CTRL_A, CTRL_C, CTRL_D, CTRL_E, CTRL_U = "\x01", "\x03", "\x04", "\x05", "\x15"


def pvm(vm, *words, text=None):
    """The Outcome of `pvm WORDS`, whatever its status."""
    return vm.run([vm.build.pvm, *words], text=text)


def add_host(vm):
    return vm.sh("pvm add local").out.split()[-2]


def spawn(vm, *words):
    """The first tid, as the console names it."""
    answer = vm.sh("pvm spawn --json " + shlex.join(map(str, words)))
    return json.loads(answer.out)["tasks"][0]["tid"]


def see(vm, command, pattern, step_s=0.05):
    """Runs a command until its output has |pattern|, and returns that Outcome."""
    def look():
        seen = pvm(vm, *command.split())
        return re.search(pattern, seen.out, re.M) and seen
    return wait_until(look, f"{pattern} in {command}", step_s=step_s)


def need_editor(build):
    if b"libedit" not in build.pvm.read_bytes():
        pytest.skip("the console was built without libedit")


class Session:
    """A console on pipes. Everything that it has written is in |text|."""

    def __init__(self, vm, *words, program=None):
        self.text, self.seen = "", 0
        self.start(vm, [program or vm.build.pvm, *words])

    def start(self, vm, command):
        self.process = vm.popen(command, stdin=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.input, self.output = self.process.stdin, self.process.stdout

    def send(self, text):
        os.write(self.input.fileno(), text.encode())

    def read(self, limit_s):
        """Whether more has come, before the limit and the end of the output."""
        if not select.select([self.output], [], [], max(0, limit_s))[0]:
            return False
        try:
            data = os.read(self.output.fileno(), 65536)
        except OSError:  # the end of a terminal
            return False
        self.text += data.decode(errors="replace").replace("\r\n", "\n")
        return bool(data)

    def expect(self, pattern):
        """Waits for |pattern| after the last match, and returns the text from there to its end."""
        __tracebackhide__ = True
        deadline = time.monotonic() + STEP_LIMIT_S
        while not (found := re.compile(pattern, re.M).search(self.text, self.seen)):
            assert self.read(deadline - time.monotonic()), f"no {pattern!r} in:\n{self.text}"
        start, self.seen = self.seen, found.end()
        return self.text[start:self.seen]

    def type(self, keys):
        """Sends them at the next prompt."""
        self.expect(PROMPT)
        self.send(keys)

    def command(self, line):
        """Sends a line, and returns the text up to the prompt after it."""
        self.send(line + "\n")
        return self.expect(PROMPT)

    def wait(self):
        """Reads to the end, and returns the exit status."""
        def has_ended():
            is_over = self.process.poll() is not None
            while self.read(0):
                pass
            return is_over
        wait_until(has_ended, "the console ends")
        return self.process.returncode


class Terminal(Session):
    """A console on a terminal of its own, which had the |settings| before."""

    def start(self, vm, command):
        master, slave = os.openpty()
        self.settings = termios.tcgetattr(slave)
        self.process = vm.popen(command, stdin=slave, stdout=slave, stderr=slave,
                                preexec_fn=lambda: fcntl.ioctl(0, termios.TIOCSCTTY, 0))
        os.close(slave)
        # As the process's stream it is closed with |vm|.
        self.input = self.output = self.process.stdout = open(master, "r+b", buffering=0)

    def resize(self, rows, columns):
        fcntl.ioctl(self.output, termios.TIOCSWINSZ, struct.pack("HHHH", rows, columns, 0, 0))
