#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Runs pytest with these arguments for tools/check.py, which reads TAP. Without PVM_TEST_FULL=1 it
leaves out the tests that are marked `full`."""
import os
import pathlib
import signal
import subprocess
import sys
import tempfile
from importlib.util import find_spec
from xml.etree import ElementTree

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "lib"))
import pvmtest  # noqa: E402


def tell(tap, case):
    name, skipped = case.get("name").replace("#", ""), case.find("skipped")
    if case.find("failure") is not None or case.find("error") is not None:
        tap.ok(False, name)
    elif skipped is None:
        tap.ok(True, name)
    else:
        kind = "known fault: " if skipped.get("type") == "pytest.xfail" else ""
        tap.skip(name, kind + skipped.get("message"))


def main():
    build, tap = pvmtest.require_build(), pvmtest.Tap()
    if not find_spec("pytest"):
        pvmtest.skip_all("pytest is not installed")
    signal.signal(signal.SIGTERM, lambda *_: None)  # pytest gets it too, and tells where it was
    with tempfile.TemporaryDirectory() as folder:
        report = pathlib.Path(folder, "report.xml")
        done = subprocess.run(
            [sys.executable, "-m", "pytest", "-q", f"--junitxml={report}",
             f"--basetemp={folder}/tmp", "-m", "" if pvmtest.FULL else "not full", *sys.argv[1:]],
            env=dict(os.environ, PVM_TEST_BUILD=str(build.folder),
                     PYTEST_DISABLE_PLUGIN_AUTOLOAD="1"),
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, errors="replace")
        if report.exists():  # an interrupted case has no name
            for case in ElementTree.parse(report).iterfind(".//testcase[@name]"):
                tell(tap, case)
    if done.returncode:
        tap.ok(False, f"pytest ends with {done.returncode}", done.stdout)
    return tap.done()


if __name__ == "__main__":
    sys.exit(main())
