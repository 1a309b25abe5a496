# SPDX-License-Identifier: BSD-3-Clause
"""Copies of the folder on a disk with reflinks."""
import shutil
import subprocess

import pytest

import pvmtest
import sshbed

pytestmark = [pytest.mark.root, pytest.mark.full, pytest.mark.seconds(10)]


def test_slots_take_no_room_on_xfs_and_yet_have_their_own_files(vm):
    if reason := sshbed.reason_not():
        pytest.skip(reason)
    if not shutil.which("mkfs.xfs"):
        pytest.skip("xfsprogs is not installed")
    if not vm.build.is_linux():
        pytest.skip("reflinks need Linux")
    with sshbed.Bed(["north", "south"], vm, shares_product=True) as bed:
        subprocess.run("truncate -s 320M disk && mkfs.xfs -q disk", shell=True, check=True,
                       cwd=bed.home("south"))
        try:
            bed.run("south", "mount", "-o", "loop,X-mount.mkdir", "disk", "xfs")
        except pvmtest.Failure:
            pytest.skip("the kernel mounts no image of XFS here")
        bed.run("south", "chown", pvmtest.UID, "xfs")
        bed.sh("south", "echo export XDG_CACHE_HOME=~/xfs/a XDG_STATE_HOME=~/xfs/b >.pvmprofile")
        vm.write("job", """
            #!/bin/sh
            printf $1 1<>data; mkdir -p ~/.signals; touch ~/.signals/$1
            until [ $(ls ~/.signals | wc -l) = 9 ]; do sleep 0.1; done
            head -c 1 data; rm data
        """)
        vm.sh(f"cd {vm.folder}; head -c 40M /dev/zero >data; "
              "pvm run -k -j9 -S south --no-local --per-host data ./job ::: {1..9}", "123456789")
