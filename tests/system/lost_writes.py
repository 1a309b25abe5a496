#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Runs on a disk that accepts writes and loses them later, as a file server over its quota does.
The disk is an image in a small tmpfs, and only this test's mount namespace has both."""
import contextlib
import os
import shutil
import subprocess
import sys

from run_lib import Skip, pvmtest, tell

WRITE = "yes | head -c 8000000 >"
HOLD = "(cd ../..; ./hold a >/dev/null)"


def as_root(desk, line):
    return subprocess.run(line, shell=True, cwd=desk.tmp, stderr=subprocess.DEVNULL).returncode


@contextlib.contextmanager
def failing_disk(desk):
    """Gives a function that loses what was written to a file, and then mends the disk."""
    def lose(name):
        assert as_root(desk, "sync " + name) != 0, "the write has not failed"
        assert as_root(desk, "mount -o remount,size=80m back") == 0

    try:
        if as_root(desk, "mkdir back disk && mount -t tmpfs -o size=4m none back && "
                   "truncate -s 64m back/image && mke2fs -q -t ext4 -O ^has_journal back/image && "
                   "mount -o loop,errors=continue back/image disk && mkdir disk/a disk/b"):
            raise Skip("no loop device")
        pvmtest.give(desk.tmp / "disk")
        desk.start()
        yield lose
    finally:
        desk.end_all()
        as_root(desk, "umount -l disk back")


def own_loss(desk):
    """a job whose file ../out is lost is not logged, also if another run got the error first"""
    with failing_disk(desk) as lose:
        run = desk.begin("env -C disk/a pvm run --log log '%s../out; %s #' ::: 1" % (WRITE, HOLD))
        desk.wait_for("a.on")
        lose("disk/out")
        desk.sh("cd disk/b && pvm run --log log true ::: 1", status=255, err="disk/out")
        desk.go()
        desk.end(run, status=255, err="disk/out")
        assert len((desk.tmp / "disk/a/log").read_text().splitlines()) == 1


def foreign_loss(desk):
    """the lost write of another account stops neither a run that works nor one that starts"""
    with failing_disk(desk) as lose:
        run = desk.begin("env -C disk/a pvm run -j1 --log log --results out "
                         "'%s; echo {} | tee own{}' ::: 1 2" % HOLD)
        desk.wait_for("a.on")
        as_root(desk, "sync -f disk; %sdisk/theirs" % WRITE)
        lose("disk/theirs")
        desk.sh("cd disk/b && pvm run --log log echo ::: 1", "1\n")
        desk.go()
        desk.end(run, err="no loss was found")
        desk.sh("cd disk/a; cat own?; wc -l <log; cat out/1/*/seq", "1\n2\n3\n12")


if not pvmtest.require_build().is_linux() or os.geteuid() != 0 or not shutil.which("mke2fs"):
    pvmtest.skip_all("needs Linux, root and e2fsprogs")
if not os.environ.get("PVM_TEST_OWN_MOUNTS"):
    if subprocess.call(["unshare", "--mount", "true"]):
        pvmtest.skip_all("no mount namespaces")
    os.execvp("unshare", ["unshare", "--mount", "env", "PVM_TEST_OWN_MOUNTS=1", sys.executable,
                          *sys.argv])
sys.exit(tell([own_loss, foreign_loss]))
