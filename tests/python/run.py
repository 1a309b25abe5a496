#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Runs one pytest for each FILE[::TEST] side by side, and prints TAP. Options go to pytest.

    PVM_TEST_BUILD=build tests/python/run.py test_kill.py --seeds=50
    PVM_TEST_BUILD=build tests/python/run.py test_packaging.py --compile
"""
import contextlib
import gc
import importlib.util
import os
import pathlib
import shutil
import sys
import tempfile
from xml.etree import ElementTree

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "lib"))
import pvmtest  # noqa: E402

SYSTEM_PYTHON = "/usr/bin/python3"  # another one in PATH does not see the system's packages


def require_packages():
    if sys.version_info >= (3, 11) and all(map(importlib.util.find_spec,
                                               ["pytest", "cloudpickle", "numpy"])):
        return
    if sys.executable != SYSTEM_PYTHON and shutil.which(SYSTEM_PYTHON):
        os.execv(SYSTEM_PYTHON, [SYSTEM_PYTHON, *sys.argv])
    pvmtest.skip_all("no Python 3.11 with pytest, cloudpickle and numpy")


def fork_pytest(selection, options, stem):
    """Returns its pid. It writes STEM.log and STEM.xml. The import of pytest is paid only once."""
    import pytest
    gc.freeze()  # no collection in a child walks through pytest, and so copies its pages
    if pid := os.fork():
        return pid
    with open(f"{stem}.log", "w") as log:
        for descriptor in 1, 2:
            os.dup2(log.fileno(), descriptor)
    sys.exit(pytest.main(["-q", "--tb=short", "-p", "no:cacheprovider", f"--junitxml={stem}.xml",
                          f"--basetemp={stem}.tmp", selection, *options]))


def report(tap, selection, pid, stem):
    status = os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1])
    with contextlib.suppress(FileNotFoundError):
        for case in ElementTree.parse(f"{stem}.xml").iter("testcase"):
            name = f"{case.get('classname')} {case.get('name')}".replace("#", "")
            if case.find("skipped") is not None:
                tap.skip(name, case.find("skipped").get("message"))
            else:
                tap.ok(case.find("failure") is None and case.find("error") is None, name)
    if status:
        tap.ok(False, f"pytest {selection} ends with {status}",
               pathlib.Path(f"{stem}.log").read_text(errors="replace"))


def main():
    build = pvmtest.require_build()
    package = build.folder / "python"
    if not (package / "pvm/_core.abi3.so").exists():
        pvmtest.skip_all("the Python package needs Python's headers and a build without sanitizers")
    require_packages()
    os.environ.update(PVM_TEST_BUILD=str(build.folder), PYTEST_DISABLE_PLUGIN_AUTOLOAD="1",
                      PYTHONPATH=f"{package}:{HERE.parent / 'lib'}", OPENBLAS_NUM_THREADS="1")
    sys.path.insert(0, str(package))
    os.chdir(HERE)
    options = [word for word in sys.argv[1:] if word.startswith("-")]
    selections = [word for word in sys.argv[1:] if word not in options] or ["."]
    tap, folder = pvmtest.Tap(), tempfile.mkdtemp()
    runs = [(selection, fork_pytest(selection, options, f"{folder}/{number}"), f"{folder}/{number}")
            for number, selection in enumerate(selections)]
    try:
        for run in runs:
            report(tap, *run)
    finally:
        shutil.rmtree(folder)
    return tap.done()


if __name__ == "__main__":
    sys.exit(main())
