# SPDX-License-Identifier: BSD-3-Clause
"""Runs the conformance programs under gVisor, a kernel that shares no code with Linux. The sandbox
sees this computer's files, keeps its own changes in memory, and has no network but its loopback.
PVM_TEST_ONLY chooses programs, as `pytest -k` does."""
import os
import shutil
import subprocess
import sys

import pytest

from pvmtest import setting


def test_conformance(build, compiled, tmp_path):
    if not shutil.which("runsc"):
        pytest.skip("runsc is not installed")
    rootless = ["--rootless"] if os.geteuid() else []
    sandbox = ["runsc", f"--root={tmp_path}", *rootless, "--network=none", "--platform=ptrace",
               "do"]
    trial = subprocess.run([*sandbox, "true"], capture_output=True, text=True)
    if trial.returncode:
        pytest.skip("runsc cannot run here: " + " ".join(trial.stderr.split())[-200:])
    suite = ["env", f"PVM_TEST_BUILD={build.folder}", f"PVM_TEST_CACHE={compiled}", sys.executable,
             "-m", "pytest", build.source / "tests/conformance",
             "-k", f"one_host- and ({setting('ONLY', 'test')})"]
    subprocess.run([*suite, "--setup-only", "-qq"], check=True)  # it compiles much faster outside
    subprocess.run([*sandbox, *suite], check=True)
