#!python
# SPDX-License-Identifier: BSD-3-Clause
"""Runs the program of this name that the complete wheel brings."""
import importlib.util
import os
import signal
import sys

spec = importlib.util.find_spec("pvm")
assert spec and spec.origin
program = f"{os.path.dirname(spec.origin)}/_runtime/bin/{os.path.basename(sys.argv[0])}"
for number in signal.SIGPIPE, signal.SIGXFSZ:  # Python ignores these
    signal.signal(number, signal.SIG_DFL)
os.execv(program, [program, *sys.argv[1:]])
