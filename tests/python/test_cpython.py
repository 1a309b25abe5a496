# SPDX-License-Identifier: BSD-3-Clause
"""CPython's own executor tests on pvm.Executor, imported from the installed test suite."""
import contextlib
import gc
import importlib
import logging.handlers
import os
import unittest
import weakref

import pytest

import pvm
import work
from helpers import only_in_full
from pvmtest import size, wait_until

pytestmark = [pytest.mark.generic, pytest.mark.newer]

try:
    suite = importlib.import_module("test.test_concurrent_futures")
except ImportError:
    suite = None
modules = [suite] + [  # later versions split it into a package
    importlib.import_module(f"{suite.__name__}.{name}") for name in
    ("util", "executor", "test_wait", "test_as_completed", "test_shutdown", "test_init")
    if hasattr(suite, "__path__")]

# These race a call against a sleep. test_executor.py checks the same with calls that are held.
RACING = ("test_first_completed test_first_completed_some_already_completed test_first_exception "
          "test_first_exception_some_already_complete test_first_exception_one_already_failed "
          "test_timeout test_zero_timeout test_future_times_out test_map_timeout "
          "test_cancel_futures").split()


@pytest.fixture(autouse=True)
def scripts_use_pvm(monkeypatch):
    """Three tests run scripts that import the executor's class from concurrent.futures."""
    def run(option, script):
        from test.support.script_helper import assert_python_ok
        assert "from concurrent.futures import Executor" in script
        return assert_python_ok(option, script.replace("from concurrent.futures ", "from pvm "),
                                PYTHONPATH=os.environ["PYTHONPATH"])

    for module in modules:
        if hasattr(module, "assert_python_ok"):
            monkeypatch.setattr(module, "assert_python_ok", run)


class Patient:
    def test_free_reference(self):
        """The receiving thread may still be handing the result over."""
        for result in self.executor.map(work.Tally, range(10)):
            reference = weakref.ref(result)
            del result
            wait_until(lambda: (gc.collect(), reference())[1] is None, "the result is freed")


class Listening:
    """The workers start with the executor, so they may log before the test itself begins."""

    def setUp(self):
        self.log = logging.handlers.BufferingHandler(99)
        self.log.setLevel("CRITICAL")
        logger = logging.getLogger("concurrent.futures")
        logger.addHandler(self.log)
        self.addCleanup(logger.removeHandler, self.log)
        super().setUp()

    @contextlib.contextmanager
    def _assert_logged(self, text):
        yield
        assert any(text in self.log.format(record) for record in self.log.buffer)


def on_pvm(name, *own):
    if suite is None:
        return type(name, (unittest.TestCase,), {
            "test_all": lambda self: self.skipTest("CPython's test suite is not installed")})
    bases = (next(getattr(module, base) for module in modules if hasattr(module, base))
             for base in (name, "ExecutorMixin", "BaseTestCase"))
    return type(name, (*own, *bases), {"executor_type": pvm.Executor, **dict.fromkeys(RACING),
                                       **size({"worker_count": 1}, {})})


TestShutdown = on_pvm("ExecutorShutdownTest")
TestFailingInitializer = on_pvm("FailingInitializerMixin", Listening)
# test_executor.py has the behaviours of these.
TestExecutor = only_in_full(on_pvm("ExecutorTest", Patient))
TestWait = only_in_full(on_pvm("WaitTests"))
TestAsCompleted = only_in_full(on_pvm("AsCompletedTests"))
TestInitializer = only_in_full(on_pvm("InitializerMixin"))
