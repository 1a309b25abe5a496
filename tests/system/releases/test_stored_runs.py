# SPDX-License-Identifier: BSD-3-Clause
"""Detached runs that the releases have left in stored/COMMIT are fetched and resumed.

Each was recorded on a host named north, in the folder /, by

    pvm run --detach --name s -j1 -k 'echo {} $$; sleep {}' ::: 0 0.0 2 0.1 0.2

and then `pvm runs s pause` during the third job, and `pvm halt` after it. That in
stored/COMMIT-retried is from the folder /home/ada/work, as a server has it after

    pvm run --detach --name s -j1 -k --return {}.out \\
        'echo {} | tee {}.out; test {} != b || test -e mended' ::: a b c

and a retry of b when its file was there."""
import pathlib
import shutil

import pytest

from detached_runs import expect_no_process

pytestmark = [pytest.mark.sanitize, pytest.mark.generic]

STORED = pathlib.Path(__file__).resolve().parent / "stored"
FINISHED = "0 20609\n0.0 20610\n2 20621\n"  # a job that ran again would print another pid


def test_a_journal_is_fetched_and_resumed_without_repeating_a_job(desk):
    shutil.copytree(STORED / "cb905f9f", desk.tmp / ".local/state/pvm/runs")
    desk.sh("chmod -R go=u .local")  # as under umask 0
    desk.env["XDG_STATE_HOME"] = str(desk.tmp / "elsewhere")
    assert "3 of 5 done" in desk.sh("pvm runs s").out
    desk.sh("pvm runs s fetch", FINISHED, err="3 of 5 jobs")
    desk.sh("pvm runs s resume && pvm runs s wait")
    out = desk.sh("pvm runs s fetch --all", err="5 of 5 jobs").out
    assert out.startswith(FINISHED)
    assert [line.split()[0] for line in out.splitlines()[3:]] == ["0.1", "0.2"]
    expect_no_process(desk)


def test_one_with_a_retry_prints_each_job_once_names_lacking_files_and_takes_more(desk):
    shutil.copytree(STORED / "cb905f9f-retried", desk.tmp / ".local/state/pvm/runs")
    desk.sh("pvm runs s fetch", "a\nb\nc\n", 255, "first job 1, are only in /home/ada/work")
    desk.sh("pvm runs s add d && pvm runs s wait")
    desk.sh("touch a.out b.out c.out; pvm runs s fetch; cat d.out", "a\nb\nc\nd\nd\n",
            err="4 of 4 jobs have ended, 0 failed")
    expect_no_process(desk)
