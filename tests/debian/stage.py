# SPDX-License-Identifier: BSD-3-Clause
"""Helpers for the tests of Debian's programs.

A Stage is a running virtual machine with the programs on its path. Their output is compared with a
pattern, or with a transcript that `PVM_TEST_RECORD=1 pytest -k original` stores in expected/. It
names tids, contexts and hosts in order of appearance, so it is the same on every computer."""
import os
import pathlib
import re
import select
import subprocess
import time

HERE = pathlib.Path(__file__).resolve().parent
DEBIAN = pathlib.Path("/usr/bin")
FONT = "/usr/share/fonts/X11/misc/6x13.pcf.gz"  # with another the picture lies elsewhere
STORY_LIMIT_S = 300
NUMBERS = re.compile(r"\b(?:t|0x|t?id: )(?P<tid>[0-9a-f]{5,8})(?![0-9a-f])|"
                     r"\b(?P<context>(?:context:?|ctx =) +)(?P<number>\d{6,})\b")


def named(text):
    """|text| with every tid, context and host under a name."""
    names = {}

    def name(found):
        if found["context"]:
            return found["context"] + names.setdefault(found[0].split()[-1], "c%d" % len(names))
        return names.setdefault(int(found["tid"], 16), "t%d" % len(names))
    text = re.sub(r"\b%s(-\d+)?\b" % re.escape(os.uname().nodename), "HOST", text)
    return NUMBERS.sub(name, text)


class Stage:
    """A running machine of some hosts with Debian's programs on its path."""

    def __init__(self, vm):
        self.vm = vm
        self.hosts = vm.hosts
        self.witness = vm.tmp / "witness"
        for note in self.witness.iterdir():  # those of the last test
            note.unlink(missing_ok=True)  # a draft may get its name just now
        self.transcript = ""

    def program(self, name, *arguments, typed="", limit_s=STORY_LIMIT_S):
        outcome = self.vm.call([str(DEBIAN / name)] + list(arguments), limit_s, typed)
        assert outcome.status != "its time limit", outcome
        return outcome

    def helper(self, *command, limit_s=STORY_LIMIT_S):
        outcome = self.vm.call(list(command), limit_s)
        assert outcome.status == 0, outcome
        return outcome.stdout

    def tell(self, name, *arguments, typed="", sort=False):
        """Runs a program and writes what it says into the test's transcript."""
        outcome = self.program(name, *arguments, typed=typed)
        self.note(" ".join((name,) + arguments), outcome.stdout + outcome.stderr, sort)
        if outcome.status != 0:
            self.transcript += "ended with %s\n" % outcome.status
        return outcome

    def note(self, heading, text, sort=False):
        """|sort| is for lines whose order is chance, as when several tasks speak."""
        lines = text.splitlines()
        lines = sorted(lines) if sort else lines
        self.transcript += "\n".join(["$ " + heading] + [line.rstrip() for line in lines]) + "\n"

    def check_transcript(self, path, record):
        """Holds what was written against |path|, or stores it there."""
        text = named(self.transcript)
        if record and text:
            path.write_text(text)
        assert text == (path.read_text() if path.exists() else "")

    def expect_programs(self, expected):
        """Each named program ran so often, always with this side's library."""
        ran = {}
        for note in self.witness.iterdir():
            name = note.name.rsplit(".", 1)[0]
            if name not in expected:
                continue
            ran[name] = ran.get(name, 0) + 1
            library = [line for line in note.read_text().splitlines() if "/libpvm3.so" in line]
            folders = {str(pathlib.Path(line).resolve().parent) for line in library}
            assert folders == {str(self.vm.side.lib)}, note.name
        assert ran == expected


class Running:
    """A program that goes on while the test does; what it says is read meanwhile."""

    def __init__(self, stage, name, *arguments, **variables):
        # They think nobody waits for what they say.
        command = ["stdbuf", "-o0", str(DEBIAN / name), *arguments]
        self.process = subprocess.Popen(command, env={**stage.vm.env, **variables},
                                        cwd=stage.vm.tmp, stdin=subprocess.PIPE,
                                        stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                                        start_new_session=True)
        self.name = name
        self.text = ""

    def __enter__(self):
        return self

    def __exit__(self, *unused):
        self.process.kill()
        self.process.communicate()

    def expect(self, pattern, limit_s=STORY_LIMIT_S):
        """Reads until |pattern| is there, and forgets what is before its end."""
        end = time.monotonic() + limit_s
        while not (found := re.search(pattern, self.text)):
            ready, _, _ = select.select([self.process.stdout], [], [], end - time.monotonic())
            piece = os.read(self.process.stdout.fileno(), 65536) if ready else b""
            assert piece, f"{self.name} does not say {pattern!r}:\n{self.text}"
            self.text += piece.decode(errors="replace")
        self.text = self.text[found.end():]
        return found

    def type(self, line):
        self.process.stdin.write(line.encode() + b"\n")
        self.process.stdin.flush()
