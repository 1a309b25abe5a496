# SPDX-License-Identifier: BSD-3-Clause
"""The fixture `mount`, for daemons on small or false file systems."""
import os
import shutil
import subprocess

import pytest


@pytest.fixture
def mount(vm):
    """After mount(line), each command of `vm` has a mount namespace in which root has run it."""
    unshare = ["unshare", "--mount", *(["--map-root-user"] if os.geteuid() else [])]
    if not shutil.which("unshare") or subprocess.call([*unshare, "true"]):
        pytest.skip("no mounts of our own here")

    def prepare(line):
        vm.wrap = [*unshare, "sh", "-ec", line + '\nexec "$@"', "sh"]
    return prepare
