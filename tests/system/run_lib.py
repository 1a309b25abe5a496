# SPDX-License-Identifier: BSD-3-Clause
"""A user's shell for the tests of `pvm run`, and the loop over their stories."""
import os
import pathlib
import select
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "lib"))
import oracle  # noqa: E402
import pvmtest  # noqa: E402


# Lines with these words need something of Linux.
ONLY_LINUX = {"RUN -n 1 echo <n": "shows the input of the calling shell",
              "RUN -n1 echo <<<": "shows the input of the calling shell",
              "'head -c1; >m; cat'": "lets a worker read the files of another process"}


def skips_line(tap, desk, line):
    """Reports a skip if this build cannot do what |line| shows."""
    needs = [need for words, need in ONLY_LINUX.items() if words in line]
    if needs and not desk.build.is_linux():
        tap.skip(line, "only Linux " + needs[0])
        return True
    return False


class Skip(Exception):
    """The story cannot run here."""


class Desk(pvmtest.Machine):
    """`pvm` is in PATH, and `./hold NAME` makes NAME.on and waits for go().

    A gate is open while the file of its name is there. At a shut one a job sleeps on a FIFO, into
    which go() writes a line for each."""

    def __init__(self, build):
        super().__init__(build)
        self.env["PATH"] = "%s:%s" % (build.pvm.parent, self.env["PATH"])
        self.script("hold", ': >"$1.on"; %s; echo "$1"' % self.passing("go"))
        self.fifos = []  # (gate, descriptor); all stay open, so that nobody blocks in an open()
        self.shut()

    def clean_up(self):
        super().clean_up()
        for _, fifo in self.fifos:
            os.close(fifo)

    def script(self, name, text):
        (self.tmp / name).write_text("#!/bin/sh\n%s\n" % text)
        (self.tmp / name).chmod(0o755)

    def begin(self, line, **more):
        return self.popen(["bash", "-c", "exec " + line], **more)

    def end(self, child, out=None, status=0, err=None):
        """Waits for |child|; |err| is a part of its messages, or "" for none."""
        got = [text.decode(errors="replace") for text in child.communicate(timeout=180)]
        assert child.returncode == status and out in (None, got[0]) and (
            err is None or (err in got[1] if err else not got[1])), (
                child.args[-1], child.returncode, got[0][-600:], got[1][-900:])
        return got[0]

    def sh(self, line, out=None, status=0, err=None):
        return self.end(self.popen(["bash", "-c", line]), out, status, err)

    def gnu_version(self):
        """Empty without GNU parallel. Another package has a program of that name."""
        return self.sh("parallel --version 2>&1 | grep -m1 '^GNU parallel' || :").strip()

    def gnu_recording(self, name):
        path = pathlib.Path(__file__).resolve().parent / "expected" / (name + ".txt")
        return oracle.Recording(path, "GNU parallel", self.gnu_version)

    def wait_for(self, *names):
        pvmtest.wait_until(lambda: all((self.tmp / name).exists() for name in names), str(names))

    def passing(self, gate):
        """The shell's words that wait until |gate| is open."""
        return '[ -e "{0}/{1}" ] || read -r _ <"{0}/.{1}"'.format(self.tmp, gate)

    def shut(self, gate="go"):
        """Makes a gate, or shuts an open one."""
        fifo = self.tmp / ".fifo"
        os.mkfifo(fifo)
        pvmtest.give(fifo)
        self.fifos.append((gate, os.open(fifo, os.O_RDWR | os.O_NONBLOCK)))
        fifo.rename(self.tmp / ("." + gate))
        (self.tmp / gate).unlink(missing_ok=True)

    def go(self, gate="go"):
        if not (self.tmp / gate).exists():
            (self.tmp / gate).touch()
            os.write(dict(self.fifos)[gate], b"\n" * select.PIPE_BUF)

    def workers(self):
        return [pid for daemon in self.daemons().values() for pid in pvmtest.children_of(daemon)
                if pvmtest.program_of(pid) == "pvm-run"]


def tell(stories, tap=None):
    """Runs each story at a desk of its own; arguments choose stories by name."""
    pvmtest.end_on_signals()
    build, tap = pvmtest.require_build(), tap or pvmtest.Tap()
    for story in stories:
        if sys.argv[1:] and story.__name__ not in sys.argv[1:]:
            continue
        try:
            with tap.story(story.__doc__), Desk(build) as desk:
                story(desk)
        except (Skip, oracle.Absent) as reason:
            tap.skip(story.__doc__, reason)
    return tap.done()
