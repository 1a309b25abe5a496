# SPDX-License-Identifier: BSD-3-Clause
"""Runs on a disk that accepts writes and loses them later, as a file server over its quota does.
The disk is an image in a small tmpfs, and only this test's mount namespace has both."""
import os
import shutil
import subprocess

import pytest

import pvmtest

pytestmark = [pytest.mark.full, pytest.mark.root]

WRITE = "yes | head -c 8000000 >"
HOLD = "(cd ../..; ./hold a >/dev/null)"


def as_root(desk, line):
    return subprocess.call([*desk.wrap, "sh", "-c", line], stderr=subprocess.DEVNULL)


@pytest.fixture(autouse=True)
def failing_disk(desk):
    if not desk.build.is_linux() or os.geteuid() != 0 or not shutil.which("mke2fs"):
        pytest.skip("needs Linux, root and e2fsprogs")
    with subprocess.Popen(["unshare", "--mount", "sh", "-c", "echo; read -r _"],
                          stdin=subprocess.PIPE, stdout=subprocess.PIPE) as holder:
        if not holder.stdout.readline():
            pytest.skip("no mount namespaces")
        desk.wrap = ["nsenter", "-t", str(holder.pid), "-m", "env", "-C", str(desk.tmp)]
        if as_root(desk, "mkdir back disk && mount -t tmpfs -o size=4m none back && "
                   "truncate -s 64m back/image && mke2fs -q -t ext4 -O ^has_journal back/image && "
                   "mount -o loop,errors=continue back/image disk && mkdir disk/a disk/b"):
            pytest.skip("no loop device")
        assert as_root(desk, f"chown -R {pvmtest.UID}:{pvmtest.UID} disk") == 0
        yield desk.start()


def lose(desk, name):
    """Loses what was written to a file, and then mends the disk."""
    assert as_root(desk, "sync " + name) != 0, "the write has not failed"
    assert as_root(desk, "mount -o remount,size=80m back") == 0


def test_a_job_whose_file_is_lost_is_not_logged_also_if_another_run_got_the_error_first(desk):
    run = desk.begin("env -C disk/a pvm run --log log '%s../out; %s #' ::: 1" % (WRITE, HOLD))
    desk.wait_for("a.on")
    lose(desk, "disk/out")
    desk.sh("cd disk/b && pvm run --log log true ::: 1", status=255, err="disk/out")
    desk.go()
    desk.end(run, status=255, err="disk/out")
    desk.sh("wc -l <disk/a/log", "1\n")


def test_the_lost_write_of_another_account_stops_neither_a_working_nor_a_new_run(desk):
    run = desk.begin("env -C disk/a pvm run -j1 --log log --results out "
                     "'%s; echo {} | tee own{}' ::: 1 2" % HOLD)
    desk.wait_for("a.on")
    as_root(desk, "sync -f disk; %sdisk/theirs" % WRITE)
    lose(desk, "disk/theirs")
    desk.sh("cd disk/b && pvm run --log log echo ::: 1", "1\n")
    desk.go()
    desk.end(run, err="no loss was found")
    desk.sh("cd disk/a; cat own?; wc -l <log; cat out/1/*/seq", "1\n2\n3\n12")
