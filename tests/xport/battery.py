#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""battery.py PROGRAM ROW: runs battery.c in a virtual machine whose tasks choose the route ROW."""
import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "lib"))
import mppbed  # noqa: E402
import pvmtest  # noqa: E402

LIMIT_S = 60
SETTINGS = {
    "daemon": {"PVM_SHM_LIMIT": "0"},
    "fabric": {"PVM_SHM_LIMIT": "0", "PVM_FABRIC": "tcp;ofi_rxm", "FI_TCP_IFACE": "lo",
               "FI_OFI_RXM_ENABLE_PASSTHRU": "1", **mppbed.for_libfabric()},
}


def main():
    pvmtest.end_on_signals()
    build = pvmtest.require_build()
    program, row = sys.argv[1:]
    # Without spinning, every wait tests that the route ends a sleep.
    settings = dict(SETTINGS.get(row, {}), PVM_SPIN_US="0", LD_LIBRARY_PATH=str(build.lib))
    with pvmtest.Machine(build, settings) as machine:
        machine.start()
        if row == "tcp":
            machine.add("local:1")
        host = "h0-1" if row == "tcp" else "h0"
        outcome = machine.run([pathlib.Path(program).resolve(), row, host], LIMIT_S)
        machine.halt()
        machine.expect_nothing_left()
    sys.stdout.write(outcome.out)
    sys.stderr.write(outcome.err)
    return outcome.status


if __name__ == "__main__":
    sys.exit(main())
