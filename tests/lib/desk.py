# SPDX-License-Identifier: BSD-3-Clause
"""The user's computer for the tests of `pvm run`, with gates at which jobs wait."""
import os
import select

import pvmtest
from computers import VirtualMachine


class Desk(VirtualMachine):
    """Commands run in the home folder, where `./hold NAME` makes NAME.on and waits for go().

    A gate is open while the file of its name is there. At a shut one a job sleeps on a FIFO, into
    which go() writes a line for each."""

    def __init__(self, build):
        super().__init__(build, folder="")
        self.script("hold", ': >"$1.on"; %s; echo "$1"' % self.passing("go"))
        self.fifos = []  # (gate, descriptor); all stay open, so that nobody blocks in an open()
        self.shut()

    def clean_up(self):
        super().clean_up()
        for _, fifo in self.fifos:
            os.close(fifo)

    def script(self, name, text):
        self.write(name, "#!/bin/sh\n%s\n" % text)

    def begin(self, line, **options):
        """The Popen is that of the line's own program."""
        return super().begin("exec " + line, **options)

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
