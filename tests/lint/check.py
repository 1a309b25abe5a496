#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Runs tools/check.py on build folders whose tests are lines of shell."""
import json
import multiprocessing
import pathlib
import signal
import subprocess
import sys
import tempfile

SOURCE = pathlib.Path(__file__).resolve().parents[2]
sys.path[:0] = [str(SOURCE / "tests" / "lib"), str(SOURCE / "tools")]
import pvmtest  # noqa: E402
from runner import pool  # noqa: E402

GOOD = "echo ok 1 - good; echo 1..1"
SKIP = "echo 'ok 1 - far # SKIP no moon here'; echo 1..1"


def listed(name, script, suite=("unit",), **more):
    return dict(dict(name=name, cmd=["sh", "-c", script], suite=["pvm:" + s for s in suite], env={},
                     workdir=None, protocol="tap", priority=0, timeout=30, is_parallel=True),
                **more)


def command(build, tests, *options):
    (build / "meson-info").mkdir(exist_ok=True)
    (build / "meson-info/intro-tests.json").write_text(json.dumps(tests))
    return [sys.executable, str(SOURCE / "tools/check.py"), str(build), *map(str, options)]


def check(build, tests, *options, status=0, wrap=()):
    done = subprocess.run([*wrap, *command(build, tests, *options)], text=True,
                          capture_output=True, check=False)
    assert done.returncode == status, done.stdout + done.stderr
    return done.stdout.splitlines()


def stored(build):
    return json.loads((build / "check/results.json").read_text())["unit"]


def the_last_lines_count_tests_and_points(build):
    lines = check(build, [listed("two", "echo ok 1; echo ok 2; echo 1..2"), listed("moon", SKIP),
                          listed("bad", "echo not ok 1 - wrong; echo 1..1")], status=1)
    assert lines[-1] == "2 passed, 1 failed, 1 skipped", lines
    assert lines[-2].startswith("3 tests in") and "1 failed and 1 were" in lines[-2], lines
    assert "skipped: unit/moon: no moon here" in lines and "failed: unit/bad" in lines, lines


def a_test_that_ends_early_or_badly_or_never_starts_fails(build):
    tests = [listed("no plan", "echo ok 1"), listed("short", "echo 1..2; echo ok 1"),
             listed("status", GOOD + "; exit 3"), listed("plain", "exit 1", protocol="exitcode"),
             listed("missing", "", cmd=[str(build / "missing")])]
    assert check(build, tests, status=1)[-1] == "3 passed, 5 failed, 0 skipped"


def only_listed_skips_pass(build):
    skips = build / "skips.txt"
    for line, status in ("unit/moon: no sun here", 1), ("sim/*: no moon here", 1), \
                        ("unit/*: no moon *", 0):
        skips.write_text("# unit/moon: no moon here\n%s\n" % line)
        lines = check(build, [listed("moon", SKIP)], "--skips", skips, status=status)
        assert lines[-1] == "0 passed, %d failed, %d skipped" % (status, 1 - status), lines


def each_kind_of_check_runs_its_tests_at_its_size(build):
    script = "echo ok 1 - $PVM_TEST_FULL; echo 1..1"
    tests = [listed("quick", script), listed("slow", script, priority=20),
             listed("long", script, suite=["unit", "all"])]
    for options, names, size in (["--quick"], {"quick"}, "0"), ([], {"quick", "slow"}, "0"), \
                                (["--all"], {"quick", "slow", "long"}, "1"), \
                                (["unit/s*"], {"slow"}, "0"):
        check(build, tests, *options)
        assert {(t["name"], *t["passed"]) for t in stored(build)} == {(n, size) for n in names}


def the_longest_starts_first_and_a_lone_test_last(build):
    """Each test waits for the one before it, and the pool cannot hold all of them."""
    count = pool.EXTRA_MAX + 3
    tests = [listed(str(n), "until [ -e %d ]; do sleep 0.05; done; touch %d; %s" % (n + 1, n, GOOD),
                    priority=n) for n in range(count)]
    tests.insert(0, listed("lone", "[ -e 0 ] && " + GOOD, is_parallel=False, priority=100))
    (build / str(count)).touch()
    lines = check(build, tests, "--jobs", 1)
    assert sum(" s  unit/" in line for line in lines) == 10, lines
    # The stored times count more than the priorities.
    times = [dict(test, seconds=count - int(test["name"])) for test in stored(build)[:-1]]
    (build / "check/results.json").write_text(json.dumps({"unit": times}))
    for n in range(count):
        (build / str(n)).unlink()
    check(build, [dict(test, name=str(count - 1 - test["priority"]), priority=-test["priority"])
                  for test in tests[1:]], "--jobs", 1)


def waiting_tests_share_idle_processors_but_not_busy_ones(_build):
    meeting = multiprocessing.Barrier(1 + pool.EXTRA_MAX, timeout=pvmtest.STEP_LIMIT_S)
    assert len(list(pool.run(range(meeting.parties), lambda _: meeting.wait(), 1, lambda: True)))
    looks, started = multiprocessing.Semaphore(0), multiprocessing.Value("i")

    def work(job):
        started.value += 1
        for _ in range(3 if job == 0 else 0):
            looks.acquire()
        return started.value
    assert list(pool.run(range(2), work, 1, lambda: bool(looks.release()))) == [1, 2]


def the_cpu_seconds_of_a_test_include_its_orphans(build):
    burn = "import time\nwhile time.process_time() < 0.3: pass"
    check(build, [listed("daemon", f"(setsid {sys.executable} -c '{burn}' &); {GOOD}")])
    assert stored(build)[0]["cpu_seconds"] >= 0.3, stored(build)


def a_hang_and_a_process_that_is_left_fail_and_are_ended(build):
    left = listed("left", "env -i setsid sleep 3600 & echo $! >left; " + GOOD, timeout=1e6)
    hang = listed("hang", "exec sleep 3600")
    lines = "\n".join(check(build, [left, hang], "--patience", 0.002, status=1))
    assert "not ok: not done after" in lines and "not ok: left process" in lines, lines
    assert not pvmtest.is_alive(int((build / "left").read_text()))


def tests_get_the_signals_that_the_check_ignores(build):
    tests = [listed(name, "sh -c 'ulimit -c 0; kill -%s $$' || { %s; }" % (name, GOOD))
             for name in ("HUP", "INT", "QUIT")]
    check(build, tests, wrap=["sh", "-c", 'trap "" HUP INT QUIT; exec "$@"', "sh"])


def an_interrupt_ends_the_tests(build):
    tests = [listed("long", "setsid sleep 3600 & echo $! >new; mv new pid; wait")]
    with subprocess.Popen(command(build, tests), stdout=subprocess.DEVNULL) as running:
        pvmtest.wait_until((build / "pid").exists, "the test runs")
        running.terminate()
    assert running.returncode == 128 + signal.SIGTERM
    assert not pvmtest.is_alive(int((build / "pid").read_text()))


def main():
    tap = pvmtest.Tap()
    for story in (the_last_lines_count_tests_and_points,
                  a_test_that_ends_early_or_badly_or_never_starts_fails, only_listed_skips_pass,
                  each_kind_of_check_runs_its_tests_at_its_size,
                  the_longest_starts_first_and_a_lone_test_last,
                  waiting_tests_share_idle_processors_but_not_busy_ones,
                  the_cpu_seconds_of_a_test_include_its_orphans,
                  a_hang_and_a_process_that_is_left_fail_and_are_ended,
                  tests_get_the_signals_that_the_check_ignores, an_interrupt_ends_the_tests):
        with tempfile.TemporaryDirectory() as build, tap.story(story.__name__.replace("_", " ")):
            story(pathlib.Path(build))
    return tap.done()


if __name__ == "__main__":
    sys.exit(main())
