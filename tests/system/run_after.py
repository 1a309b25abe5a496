#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""--after and --after-any. run_restart.py has them across a reboot."""
import sys

from detach_lib import kill_controller, lines, places
from run_lib import pvmtest, tell

DETACH = "pvm run --detach -j1 --name "


def attached(desk):
    """a run says for what it waits, and finds that run's files; an unknown or failed one is loud"""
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


def failure(desk):
    """a failure stops the run that waits, until a retry and a resume; removing is safe at once"""
    desk.sh(DETACH + "a --results out './hold {}; test -e mended' ::: x")
    desk.sh(DETACH + "b --after a --once 'cat out/1/x/stdout >>ran'", err="until a has succeeded")
    assert "until a has succeeded" in desk.sh("pvm runs b")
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
    assert "wait until" not in desk.sh("pvm runs b wait 2>&1 && pvm runs b")
    desk.sh(DETACH + "c --after b --transfer cat ::: ran && pvm runs c follow | grep -x x")


def cancelled_and_removed(desk):
    """a run that is cancelled or removed stops those after it, but for --after-any or --no-after"""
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


def without_the_user(desk):
    """a run starts after another while the user's host is gone, and under a new controller"""
    desk.sh(DETACH + "a -S local:2 --no-local ./hold ::: x")
    desk.sh(DETACH + "b -S %s,%s --no-local --after a --once touch ran" % places(desk, "a"))
    kill_controller(desk, "b")
    pvmtest.end_pid(desk.daemons()[desk.name])
    assert not (desk.tmp / "ran").exists()
    desk.go()
    desk.wait_for("ran")


if __name__ == "__main__":
    sys.exit(tell([attached, failure] +
                  pvmtest.size([], [cancelled_and_removed, without_the_user])))
