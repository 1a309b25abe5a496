# SPDX-License-Identifier: BSD-3-Clause
"""--share-folder on a host that allows fusermount3, but no namespace."""
import shlex
import shutil
import subprocess

import pytest

import pvmtest
import sshbed
from mpi_tools import library_of

pytestmark = [pytest.mark.root, pytest.mark.faults]

SHARE = "pvm mpirun --share-folder --host localhost,south"
NO_NAMESPACE = """
    #define _GNU_SOURCE
    #include <errno.h>
    #include <string.h>
    #include <sys/syscall.h>
    #include <unistd.h>
    int unshare(int flags) {
        errno = EPERM;
        return strcmp(program_invocation_short_name, "pvm-fs") ? syscall(SYS_unshare, flags) : -1;
    }
"""
JOB = """#!/bin/sh
rank=$OMPI_COMM_WORLD_RANK
mkdir new$rank; echo $rank | tee -a log >new$rank/a.own
mv new$rank/a.own new$rank/b.own; mv new$rank out$rank
until [ $(wc -l <log) = 2 ]; do sleep 0.02; done
"""


def forbid_namespaces(bed):
    """South gets a /dev/fuse for all, and a profile that preloads the refusal."""
    library = bed.home("south") / "no.so"
    subprocess.run(["cc", "-shared", "-fPIC", "-xc", "-", "-o", library], input=NO_NAMESPACE,
                   text=True, check=True)
    library.chmod(0o755)
    bed.sh("south", "echo 'export LD_PRELOAD=$HOME/no.so' >~/.pvmprofile")
    bed.run("south", "sh", "-ec",
            "mknod -m 666 /tmp/fuse c 10 229; mount --bind /tmp/fuse /dev/fuse")


def test_it_works_and_a_kill_leaves_no_mount(build):
    if reason := sshbed.reason_not() or (not shutil.which("fusermount3") and "needs /dev/fuse"):
        pytest.skip(reason)
    library_of(build)
    with pvmtest.Machine(build, name="north") as machine, \
            sshbed.Bed(["north", "south"], machine, shares_product=True) as bed:
        def bash(line):
            return ["bash", "-c", f"PATH={build.bin}:$PATH; mkdir -p work; cd work; {line}"]

        def has_mount():
            return "fuse.pvm" in bed.run("south", "cat", "/proc/mounts")

        forbid_namespaces(bed)
        machine.start()
        machine.add("south")
        done = machine.run(bash(f"echo {shlex.quote(JOB)} >job; {SHARE} --per-host '*.own' sh job "
                                "&& sort log && cat out*/b.own"))
        assert (done.status, done.out) == (0, "0\n1\n" * 2), done
        assert not has_mount()
        run = machine.popen(bash(f"{SHARE} sh -c 'echo ready; exec sleep 1000'"))
        assert [run.stdout.readline() for _ in range(2)] == [b"ready\n"] * 2
        assert has_mount()
        (agent,) = bed.sh("south", "pgrep -f '[-]-directory-agent'").split()
        bed.sh("south", f"kill -KILL {agent}")
        pvmtest.wait_until(lambda: not has_mount(), "the mount is gone")
        done = machine.communicate(run, "the run", 60)
        assert done.status != 0 and "pvm-fs was killed" in done.err, done
