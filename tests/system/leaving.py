#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""A task that is slow to wake in pvm_exit() does not read the ring that its daemon has by then
given to another task."""
import pathlib
import signal
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "lib"))
import pvmtest  # noqa: E402
from echoes_lib import Echoes, stopped  # noqa: E402
from stories_lib import NEVER_SILENT, await_sleep  # noqa: E402

EXCHANGE = ("1 100000", "take")


def sleeps(pid):
    await_sleep([pid])
    return pvmtest.number_of(pid, "voluntary_ctxt_switches")


def late_leaver(machine, exchanges):
    """The next task does one exchange more, and so fills the slot that the first would read."""
    first = Echoes(machine, "h0-1", "daemons")
    first.do(*EXCHANGE * exchanges)
    with stopped(machine.master.pid):
        before = sleeps(first.near)
        first.program.stdin.close()
        pvmtest.wait_until(lambda: sleeps(first.near) != before, "it waits in pvm_exit")
        first.program.send_signal(signal.SIGSTOP)
    machine.console("conf")
    Echoes(machine, "h0-1", "daemons").do(*EXCHANGE * (exchanges + 1))
    first.program.send_signal(signal.SIGCONT)
    status = first.program.wait(pvmtest.STEP_LIMIT_S)
    said = first.program.stderr.read()
    assert status == 0 and not said, said


def main():
    pvmtest.end_on_signals()
    build, tap = pvmtest.require_build(), pvmtest.Tap()
    for exchanges in 2, 3, 4, 5:
        with tap.story("a task leaves late after %d exchanges, and nobody complains" % exchanges), \
                pvmtest.Machine(build, NEVER_SILENT, is_calm=True) as machine:
            machine.start().add("local")
            late_leaver(machine, exchanges)
    return tap.done()


if __name__ == "__main__":
    sys.exit(main())
