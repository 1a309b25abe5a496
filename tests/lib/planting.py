# SPDX-License-Identifier: BSD-3-Clause
"""For the tests of oracles, which hand a judge one right outcome and several wrong ones."""
import functools
import importlib.util
import pathlib
import signal
import sys
from unittest import mock

import pytest

import pvmtest

TESTS = pathlib.Path(__file__).resolve().parent.parent
CRASH = -signal.SIGSEGV
REFUSAL = AssertionError, pvmtest.Failure


@functools.cache
def load(name):
    """The file tests/NAME.py of another folder as a module."""
    path = TESTS / f"{name}.py"
    spec = importlib.util.spec_from_file_location(name.replace("/", "_"), path)
    module = importlib.util.module_from_spec(spec)
    with mock.patch.object(sys, "path", [*sys.path, str(path.parent)]):
        spec.loader.exec_module(module)
    return module


def planted(**wrong):
    """Parameters for a test of |change| and |is_right|: no change, and each of these."""
    return pytest.mark.parametrize(
        "change, is_right", [({}, True), *((change, False) for change in wrong.values())],
        ids=["right", *wrong])


def accepts(judge, *arguments):
    try:
        judge(*arguments)
    except REFUSAL:
        return False
    return True


def ends(line):
    """Parameters |outcome| and |is_right|: the end of a program that prints this line, and wrong
    ends."""
    cases = {"right": (0, line), "crash_at_the_end": (CRASH, line), "unexpected_error": (1, line),
             "lost_line": (0, ""), "repeated_line": (0, line * 2),
             "complaint": (0, "failed: 1 wrong\n")}
    return pytest.mark.parametrize("outcome, is_right", [
        pytest.param(pvmtest.Outcome(status, out, ""), name == "right", id=name)
        for name, (status, out) in cases.items()])
