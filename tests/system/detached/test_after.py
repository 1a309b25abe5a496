# SPDX-License-Identifier: BSD-3-Clause
"""--after and --after-any. test_host_restart.py has them across a reboot."""
import pytest

import pvmtest
from detached_runs import kill_controller, lines, places

pytestmark = [pytest.mark.sanitize, pytest.mark.generic]

DETACH = "pvm run --detach -j1 --name "


def test_a_run_says_for_what_it_waits_and_an_unknown_or_failed_one_is_loud(desk):
    for name, said in ("''", "the name of a detached run"), ("a", 'no detached run "a"'):
        desk.sh("pvm run --after %s --once touch ran" % name, status=255, err=said)
    desk.sh(DETACH + "a --results out './hold {}; test {} = x' ::: x y")
    strict = desk.begin("pvm run --after a --once touch ran")
    lenient = desk.begin("pvm run --after-any a cat :::: <(echo out/1/y/stdout)")
    assert b"wait until a has succeeded" in strict.stderr.readline()
    assert b"wait until a has ended" in lenient.stderr.readline()
    desk.go()
    desk.end(lenient, "y\n")
    desk.end(strict, status=255)
    desk.sh(DETACH + "b --after a --once touch ran", status=255, err="after a, which has failed")
    assert not (desk.tmp / "ran").exists()


def test_a_failure_stops_the_waiting_run_until_retry_and_resume_and_removing_is_safe_at_once(desk):
    desk.sh(DETACH + "a --results out './hold {}; test -e mended' ::: x")
    desk.sh(DETACH + "b --after a --once 'cat out/1/x/stdout >>ran'", err="until a has succeeded")
    assert "until a has succeeded" in desk.sh("pvm runs b").out
    for option in "--transfer", "--basefile hold", "--basefile unmade":
        desk.sh(DETACH + "c --after a %s cat ::: hold" % option, status=255,
                err="start this run after `pvm runs a wait`")
    desk.go()
    desk.sh("pvm runs b wait", status=255, err="after a, which has failed")
    desk.sh("pvm runs b resume", "", 255, "b cannot continue: it comes after a, which has failed")
    desk.shut()
    desk.sh("touch mended; pvm runs a retry && pvm runs b resume")
    assert not (desk.tmp / "ran").exists()
    desk.go()
    desk.sh("pvm runs a wait && pvm runs a remove && pvm runs b wait")
    assert lines(desk, "ran") == ["x"]
    assert "wait until" not in desk.sh("pvm runs b wait 2>&1 && pvm runs b").out
    desk.sh(DETACH + "c --after b --transfer cat ::: ran && pvm runs c follow | grep -x x")


@pytest.mark.full
def test_a_cancelled_or_removed_run_stops_those_after_it_but_for_after_any_or_no_after(desk):
    desk.sh(DETACH + "a ./hold ::: x")
    desk.script("mark", "touch b.ran")
    desk.sh(DETACH + "b --after a --copy --once ./mark", err="mark is sent as it is now")
    desk.sh(DETACH + "c --after-any b --once touch c.ran")
    desk.sh("pvm runs a cancel; pvm runs b wait", status=255, err="which was cancelled")
    desk.wait_for("c.ran")
    desk.sh("pvm runs a remove --force; pvm runs b resume; pvm runs b wait", status=255,
            err="which was removed")
    assert not (desk.tmp / "b.ran").exists()
    desk.sh("pvm runs b set --no-after && pvm runs b resume && pvm runs b wait && test -e b.ran")


@pytest.mark.full
def test_a_run_starts_after_another_without_the_users_host_and_under_a_new_controller(desk):
    desk.sh(DETACH + "a -S local:2 --no-local ./hold ::: x")
    desk.sh(DETACH + "b -S %s,%s --no-local --after a --once touch ran" % places(desk, "a"))
    kill_controller(desk, "b")
    pvmtest.end_pid(desk.daemons()[desk.name])
    assert not (desk.tmp / "ran").exists()
    desk.go()
    desk.wait_for("ran")
