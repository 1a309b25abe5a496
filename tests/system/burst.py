#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""A daemon gives the memory of a burst back when the messages were taken."""
import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "lib"))
import pvmtest  # noqa: E402
from echoes_lib import Echoes, stopped  # noqa: E402

MIB = 1 << 20
MOST, REST = pvmtest.size(("33000 1000", "3300 1000"), ("100000 300", "10000 300"))  # count, bytes


def main():
    pvmtest.end_on_signals()
    build = pvmtest.require_build()
    if build.is_sanitized():
        pvmtest.skip_all("a sanitizer keeps freed memory")
    if not build.is_linux():
        pvmtest.skip_all("only the Linux build tells the C library to give freed memory back")
    tap = pvmtest.Tap()
    for words, host, environment in (("for another host", "h0-1", {}),
                                     ("on a host alone", "h0", {"PVM_SHM_LIMIT": "0"})):
        with tap.story("memory goes back after messages waited " + words), \
                pvmtest.Machine(build, environment, is_calm=True) as machine:
            pid = machine.start().master.pid
            if host != "h0":
                machine.add("local:1")
            pair = Echoes(machine, host, "daemons")
            before = pvmtest.own_bytes(pid)
            with stopped(pair.far):
                pair.do(MOST)
                pvmtest.wait_until(lambda: pvmtest.own_bytes(pid) > before + 30 * MIB, "it grows")
            pair.do("take")
            pvmtest.wait_until(lambda: pvmtest.own_bytes(pid) < before + 6 * MIB, "it shrinks")
    with tap.story("and after the small rest of a burst was taken later"), \
            pvmtest.Machine(build, {"PVM_SHM_LIMIT": "0"}, is_calm=True) as machine:
        pid = machine.start().master.pid
        most, rest = (Echoes(machine, "h0", "daemons") for _ in range(2))
        before = pvmtest.own_bytes(pid)
        with stopped(rest.far):
            rest.do(REST)
            with stopped(most.far):
                most.do(MOST)
                pvmtest.wait_until(lambda: pvmtest.own_bytes(pid) > before + 30 * MIB, "it grows")
            most.do("take")
            pvmtest.wait_until(lambda: pvmtest.own_bytes(pid) < before + 12 * MIB, "it shrinks")
            with_rest = pvmtest.own_bytes(pid)
        rest.do("take")
        pvmtest.wait_until(lambda: pvmtest.own_bytes(pid) < with_rest - MIB, "it shrinks again")
    return tap.done()


if __name__ == "__main__":
    sys.exit(main())
