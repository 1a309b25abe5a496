# SPDX-License-Identifier: BSD-3-Clause
"""The attempt of a job of `pvm run`, and its private folder."""
import os
import signal

import pytest

import pvmtest

pytestmark = pytest.mark.generic

# Without the power of root over permissions, for a root who starts this test without the runner.
AS_USER = ("setpriv --bounding-set=-dac_override,-dac_read_search " if os.geteuid() == 0 else "")


def test_the_attempt_counts_failures_and_losses_of_each_job(desk):
    desk.script("job", 'echo "$1 $PVM_ATTEMPT"; [ "$PVM_ATTEMPT" = "$1" ]')
    desk.sh("PVM_ATTEMPT=7 pvm run -k --retries 5 ./job ::: 3 1 2 1", "3 3\n1 1\n2 2\n1 1\n")
    desk.script("job", '[ "$PVM_ATTEMPT" = 3 ] || { kill -9 $PPID; sleep 600; }; echo third')
    desk.sh("pvm run ./job ::: 1", "third\n")


def test_a_job_that_another_host_takes_from_a_backlog_is_in_its_first_attempt(desk):
    desk.script("job", 'case $1 in 40) until [ "$(ls | grep -c ran)" = 199 ]; do sleep 0.02; done;;'
                       '*) : >"$1.ran";; esac; echo "$PVM_ATTEMPT"')
    desk.sh("pvm run -S local -j1 ./job ::: $(seq 200)", "1\n" * 200)


def test_each_attempt_has_an_empty_folder_that_is_gone_before_the_next_job(desk):
    (desk.tmp / "tmp").mkdir()
    desk.script("job", 'cd "$TMPDIR" && echo "$(stat -c %a .) $(ls -A . | wc -l) $(ls .. | wc -l)"'
                       ' && mkdir -p a/b/c && : >a/b/c/d && chmod 0 a/b/c a/b && chmod 500 a .'
                       ' && [ "$PVM_ATTEMPT" = 2 ]')
    desk.sh(AS_USER + "pvm run -j1 --retries 2 --tmpdir tmp --private-tmp ./job ::: 1 2 3",
            "700 0 1\n" * 3)
    assert not os.listdir(desk.tmp / "tmp")
    desk.sh("pvm run --tmpdir tmp printenv ::: TMPDIR", f"{desk.tmp}/tmp\n")


def test_the_folder_goes_after_a_timeout_and_after_a_kill_of_worker_daemon_or_run(desk):
    (desk.tmp / "tmp").mkdir()
    desk.script("job", '[ -e on ] && exit; : >"$TMPDIR/file"; : >on; sleep 600')
    line = "pvm run --tmpdir tmp --private-tmp %s ./job ::: 1"
    desk.sh(line % "--timeout 0.2", status=1)
    assert not os.listdir(desk.tmp / "tmp")
    for victims in desk.workers, lambda: list(desk.daemons().values()), lambda: [run.pid]:
        (desk.tmp / "on").unlink(missing_ok=True)
        run = desk.begin(line % "")
        desk.wait_for("on")
        assert list(desk.tmp.glob("tmp/*/*/file"))
        os.kill(victims()[0], signal.SIGKILL)
        run.communicate()
        pvmtest.eventually(lambda: os.listdir(desk.tmp / "tmp"), [], "the folder is gone")


def test_clean_keeps_the_folder_of_a_worker_until_its_guard_is_killed_too(desk):
    desk.script("job", "echo $PPID >worker; exec ./hold a")
    run = desk.begin("pvm run --tmpdir . --private-tmp ./job ::: 1")
    desk.wait_for("a.on")
    assert "kept     scratch" in desk.sh("TMPDIR=$PWD pvm clean").out
    worker = int(desk.read("worker"))
    pids = [run.pid, *pvmtest.children_of(run.pid), worker, *pvmtest.children_of(worker)]
    for number in signal.SIGSTOP, signal.SIGKILL:
        for pid in pids:
            pvmtest.end_pid(pid, number)
    pvmtest.await_end(*pids)
    assert "removed  scratch" in desk.sh("TMPDIR=$PWD pvm clean").out
    assert not list(desk.tmp.glob("pvm-run.*"))
