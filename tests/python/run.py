#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Runs one pytest for each FILE[::TEST] side by side, and prints TAP. Options go to pytest.

    PVM_TEST_BUILD=build tests/python/run.py test_kill.py --seeds=50
    PVM_TEST_BUILD=build tests/python/run.py test_packaging.py --compile
"""
import concurrent.futures
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
from xml.etree import ElementTree

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "lib"))
import pvmtest  # noqa: E402


def find_python():
    """The system's first: another one in PATH does not see the system's packages."""
    probe = "import pytest, cloudpickle, numpy, sys; assert sys.version_info >= (3, 11)"
    for python in filter(shutil.which, ["/usr/bin/python3", sys.executable]):
        if subprocess.run([python, "-c", probe], capture_output=True).returncode == 0:
            return python
    pvmtest.skip_all("no Python 3.11 with pytest, cloudpickle and numpy")


def run_pytest(python, selection, options):
    with tempfile.TemporaryDirectory() as folder:
        report = pathlib.Path(folder, "report.xml")
        run = subprocess.run([python, "-m", "pytest", "-q", "--tb=short", "-p", "no:cacheprovider",
                              f"--junitxml={report}", selection, *options], cwd=HERE, text=True,
                             stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        return run, list(ElementTree.parse(report).iter("testcase")) if report.exists() else []


def main():
    build = pvmtest.require_build()
    package = build.folder / "python"
    if not (package / "pvm/_core.abi3.so").exists():
        pvmtest.skip_all("the Python package needs Python's headers and a build without sanitizers")
    python = find_python()
    subprocess.run([python, "-m", "compileall", "-q", package])
    os.environ.update(PVM_TEST_BUILD=str(build.folder), PYTEST_DISABLE_PLUGIN_AUTOLOAD="1",
                      PYTHONPATH=f"{package}:{HERE.parent / 'lib'}", OPENBLAS_NUM_THREADS="1")
    options = [word for word in sys.argv[1:] if word.startswith("-")]
    selections = [word for word in sys.argv[1:] if word not in options] or ["."]
    tap = pvmtest.Tap()
    with concurrent.futures.ThreadPoolExecutor(len(selections)) as threads:
        runs = threads.map(lambda selection: run_pytest(python, selection, options), selections)
        for selection, (run, cases) in zip(selections, runs):
            for case in cases:
                name = f"{case.get('classname')} {case.get('name')}".replace("#", "")
                if case.find("skipped") is not None:
                    tap.skip(name, case.find("skipped").get("message"))
                else:
                    tap.ok(case.find("failure") is None and case.find("error") is None, name)
            if run.returncode:
                tap.ok(False, f"pytest {selection} ends with {run.returncode}", run.stdout)
    return tap.done()


if __name__ == "__main__":
    sys.exit(main())
