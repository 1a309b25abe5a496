# SPDX-License-Identifier: BSD-3-Clause
"""Runs tools/check.py on build folders whose tests are lines of shell."""
import json
import multiprocessing
import os
import pathlib
import signal
import subprocess
import sys

import pytest

import pvmtest
from computers import write
from runner import changes, listing, pool
from runner.progress import Progress
from runner.result import Result

pytestmark = pytest.mark.seconds(5)

SOURCE = pathlib.Path(__file__).resolve().parents[2]
GOOD = "echo ok 1 - good; echo 1..1"
SKIP = "echo 'ok 1 - far # SKIP no moon here'; echo 1..1"


def listed(name, script, suite=("unit", "caller"), **more):
    return dict(dict(name=name, cmd=["sh", "-c", script], suite=["pvm:" + s for s in suite], env={},
                     workdir=None, protocol="tap", priority=0, timeout=30, is_parallel=True,
                     depends=[]), **more)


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


@pytest.fixture
def build(tmp_path):
    return tmp_path


def test_each_file_of_pytest_is_a_test_with_the_tags_of_its_markers(build):
    write(build / "cases/run/test_some.py", """
        import pytest
        pytestmark = [pytest.mark.seconds(7),
                      pytest.mark.sanitize]
        def test_good(): pass
        def test_bad(): assert 1 + 1 == 3
        def test_far(): pytest.skip("no moon here")
        @pytest.mark.full
        def test_long(): pass
    """)
    write(build / "cases/test_absent.py",
          "import pytest\npytest.importorskip('a', reason='no sun')")
    write(build / "cases/test_broken.py", "import absent")
    write(build / "cases/test_dies.py", "import os\ndef test_it(): os._exit(0)")
    write(build / "cases/test_empty.py", "def tset_it(): pass")
    write(build / "cases/test_long.py", "import pytest\npytestmark = pytest.mark.full")
    tests = [listed("pytest", "", cmd=[sys.executable, "-m", "pytest", str(build / "cases")])]
    lines = check(build, tests, status=1)
    assert lines[-1] == "1 passed, 4 failed, 2 skipped" and lines[-2].startswith("5 tests in")
    assert {"skipped: unit/run/some: no moon here", "skipped: unit/absent: no sun"} <= set(lines)
    assert "(1 + 1) == 3" in "".join(lines)
    assert check(build, tests, "--all", "--suite=sanitize", status=1)[-1].startswith("2 passed")
    assert listing.read(build)[0].usual_s == 7


def test_pytest_at_the_top_runs_the_short_cases_and_then_those_that_failed(tmp_path):
    top = pathlib.Path(__file__).resolve().parents[2]
    for name in "pytest.ini", "tests/conftest.py":
        write(tmp_path / name, (top / name).read_text())
    (tmp_path / "tests/lib").symlink_to(top / "tests/lib")
    write(tmp_path / "tests/system/test_some.py", "import pytest\ndef test_good(): pass\n"
          "def test_bad(): assert 0\n@pytest.mark.night\ndef test_long(): assert 0\n")
    first, again = (subprocess.run([sys.executable, "-m", "pytest", "-q", *words], cwd=tmp_path,
                                   capture_output=True, text=True, check=False).stdout
                    for words in ([], ["--lf"]))
    assert "1 failed, 1 passed, 1 deselected" in first
    assert "1 failed" in again and "passed" not in again


def test_each_file_of_pytest_lies_in_a_folder_that_is_run():
    tests = SOURCE / "tests"
    suites = {path.parent.name for path in tests.glob("*/meson.build")
              if "args: pytest +" in path.read_text()} | {"packaging"}  # that of `make dist`
    assert [path for path in tests.rglob("test_*.py")
            if path.relative_to(tests).parts[0] not in suites] == []


def test_a_name_that_matches_no_test_is_refused(build):
    check(build, [listed("moon", SKIP)], "unit/moon", "unit/sun", status=1)


def test_the_last_lines_count_tests_and_points(build):
    lines = check(build, [listed("two", "echo ok 1; echo ok 2; echo 1..2"), listed("moon", SKIP),
                          listed("bad", "echo not ok 1 - wrong; echo 1..1")], status=1)
    assert lines[-1] == "2 passed, 1 failed, 1 skipped"
    assert lines[-2].startswith("3 tests in") and "1 failed and 1 were" in lines[-2]
    assert "skipped: unit/moon: no moon here" in lines and "failed: unit/bad" in lines


def test_the_summary_repeats_a_note_once(build):
    noted = "echo '# note: nothing was read'; " + GOOD
    lines = check(build, [listed("one", noted), listed("two", noted)])
    assert lines.count("nothing was read") == 1


def test_a_test_that_ends_early_or_badly_or_never_starts_fails(build):
    tests = [listed("no plan", "echo ok 1"), listed("short", "echo 1..2; echo ok 1"),
             listed("status", GOOD + "; exit 3"), listed("plain", "exit 1", protocol="exitcode"),
             listed("missing", "", cmd=[str(build / "missing")])]
    assert check(build, tests, status=1)[-1] == "3 passed, 5 failed, 0 skipped"


def test_only_listed_skips_pass(build):
    skips = build / "skips.txt"
    for line, status in ("unit/moon: no sun here", 1), ("sim/*: no moon here", 1), \
                        ("unit/*: no moon *", 0):
        skips.write_text("# unit/moon: no moon here\n%s\n" % line)
        lines = check(build, [listed("moon", SKIP)], "--skips", skips, status=status)
        assert lines[-1] == "0 passed, %d failed, %d skipped" % (status, 1 - status)


def test_each_kind_of_check_runs_its_tests_at_its_size(build):
    script = "echo ok 1 - $PVM_TEST_FULL$PVM_TEST_NIGHT; echo 1..1"
    tests = [listed("quick", script), listed("slow", script, priority=20),
             listed("long", script, suite=["unit", "all", "caller"]),
             listed("more", script, suite=["unit", "night", "caller"])]
    for options, names, size in (["--quick"], {"quick"}, "00"), ([], {"quick", "slow"}, "00"), \
                                (["--all"], {"quick", "slow", "long"}, "10"), \
                                (["--night"], {"quick", "slow", "long", "more"}, "11"), \
                                (["unit/s*"], {"slow"}, "00"):
        check(build, tests, *options)
        assert {(t["name"], *t["passed"]) for t in stored(build)} == {(n, size) for n in names}


def test_the_longest_starts_first_and_a_lone_test_last(build):
    """Each test waits for the one before it, and the pool cannot hold all of them."""
    count = pool.EXTRA_MAX + 3
    tests = [listed(str(n), "until [ -e %d ]; do sleep 0.05; done; touch %d; %s" % (n + 1, n, GOOD),
                    priority=n) for n in range(count)]
    tests.insert(0, listed("lone", "[ -e 0 ] && " + GOOD, is_parallel=False, priority=100))
    (build / str(count)).touch()
    lines = check(build, tests, "--jobs", 1)
    assert sum(" s  unit/" in line for line in lines) == 10
    # The stored times count more than the priorities.
    times = [dict(test, seconds=count - int(test["name"])) for test in stored(build)[:-1]]
    (build / "check/results.json").write_text(json.dumps({"unit": times}))
    for n in range(count):
        (build / str(n)).unlink()
    check(build, [dict(test, name=str(count - 1 - test["priority"]), priority=-test["priority"])
                  for test in tests[1:]], "--jobs", 1)


def test_waiting_tests_share_idle_processors_but_not_busy_ones():
    meeting = multiprocessing.Barrier(1 + pool.EXTRA_MAX, timeout=pvmtest.STEP_LIMIT_S)
    assert len(list(pool.run(range(meeting.parties), lambda _: meeting.wait(), 1, lambda: True)))
    looks, started = multiprocessing.Semaphore(0), multiprocessing.Value("i")

    def work(job):
        started.value += 1
        for _ in range(3 if job == 0 else 0):
            looks.acquire()
        return started.value
    assert list(pool.run(range(2), work, 1, lambda: bool(looks.release()))) == [1, 2]


def test_the_cpu_seconds_of_a_test_include_its_orphans(build):
    burn = "import time\nwhile time.process_time() < 0.3: pass"
    check(build, [listed("daemon", f"(setsid {sys.executable} -c '{burn}' &); {GOOD}")])
    assert stored(build)[0]["cpu_seconds"] >= 0.3


def test_a_test_runs_as_an_ordinary_user_even_below_a_closed_folder(tmp_path):
    build = tmp_path / "build"
    build.mkdir()
    build.chmod(0o755)
    script = ("echo ok 1 - $(id -u) $(ulimit -Sn) $(ulimit -Hn) $(umask) ${PVM_TEST_UID-} $(grep "
              "CapPrm /proc/self/status); echo kept >>$PVM_TEST_CACHE/notes && echo 1..1")
    tests = [listed(name, script, suite=["unit", *tags])
             for name, tags in (("user", []), ("root", ["root"]), ("caller", ["caller"]))]
    lines = check(build, tests, "--repeat", 2, wrap=["sh", "-c", 'umask 2; exec "$@"', "sh"])
    seen = {test["name"]: test["passed"][0].split() for test in stored(build)}
    assert seen["user"][1:4] == seen["root"][1:4] == ["1024", "1024", "0022"]
    assert seen["caller"][3] == "0002" and seen["caller"][0] == seen["root"][0]
    notes = build / "check/cache/unit-user/notes"
    assert notes.read_text() == "kept\n" * 2 and notes.stat().st_uid == os.geteuid()
    if os.geteuid() == 0 and subprocess.call(["unshare", "-m", "true"]) != 0:
        assert "2 tests ran as root" in "\n".join(lines)
    else:
        assert int(seen["user"][0]) != 0 and int(seen["user"][-1], 16) == 0
        assert os.geteuid() != 0 or int(seen["root"][4]) != 0


def test_a_repeated_check_stops_at_its_first_failure(build):
    script = "echo >>runs; [ $(wc -l <runs) != 3 ] && " + GOOD
    check(build, [listed("third", script)], "--repeat", 5, status=1)
    assert (build / "runs").read_text() == "\n" * 3
    before = set(pvmtest.children_of(os.getpid()))
    with pool.busy(2):
        assert len(set(pvmtest.children_of(os.getpid())) - before) == 2
    assert set(pvmtest.children_of(os.getpid())) <= before


def test_the_whole_check_tells_its_budget(build):
    for options, has_budget in ([], True), (["unit/*"], False), (["--all"], False):
        lines = check(build, [listed("one", GOOD)], *options)
        total, = (line for line in lines if "CPU s in all" in line)
        assert ("the budget is" in total) == has_budget
        assert any("the budget is 100 on two cores" in line for line in lines) == (
            options == ["--all"])


def test_the_full_check_runs_in_parts_and_resumes(build):
    tests = [listed(name, f"echo {name} >>ran; [ ! -e {name}-fails ] && {GOOD}",
                    suite=[suite, "all", "caller"])
             for name, suite in (("small", "unit"), ("asan", "builds"), ("tsan", "builds"))]

    def ran(*options, status=0):
        (build / "ran").write_text("")
        last = check(build, tests, "--all", *options, status=status)[-1]
        return sorted((build / "ran").read_text().split()), last.split()[0]

    assert ran("--part=tests", "--part=tsan") == (["small", "tsan"], "2")
    (build / "tsan-fails").touch()
    assert ran("--part=tsan", status=1) == (["tsan"], "0")
    (build / "tsan-fails").unlink()
    has_git = (SOURCE / ".git").exists()
    assert ran("--resume") == (["asan", *["small"] * (not has_git), "tsan"], "3")
    journal = build / "check/all.jsonl"
    journal.write_text(journal.read_text().replace('asan", "', 'asan", "other source') + '["ha')
    assert ran("--resume")[0] == (["asan"] if has_git else ["asan", "small", "tsan"])
    check(build, tests, "--all", "--part=moon", status=1)


def test_a_pass_is_kept_until_a_change_can_affect_its_test(tmp_path):
    source, build = tmp_path, tmp_path / "build"
    write(source / changes.TABLE, "docs/*: system/manual\nsrc/*: system/run\ntests/*:\n")
    write(source / ".gitignore", "build\n")
    write(build / "build.ninja", "rule ld\n command = true\nbuild one: ld ../src/one.c\n")
    write(build / "cases/test_long.py", "pytestmark = pytest.mark.full")
    for name in "docs/page.1", "src/one.c", "src/two.c":
        write(source / name, "old")
    command(build, [listed("one", "", cmd=["one"]), listed("style", "", suite=["lint"]),
                    listed("manual", "", suite=["system"]), listed("run", "", suite=["system"]),
                    listed("asan", "", suite=["builds", "all"]),
                    listed("", "", cmd=["python", "-m", "pytest", str(build / "cases")])])
    tests = listing.read(build)

    def git(*words):
        subprocess.run(["git", "-c", "user.name=a", "-c", "user.email=a@a.invalid", *words],
                       cwd=source, check=True, capture_output=True)

    def resume():
        """Returns the names of the tests that run again, and lets them pass."""
        progress = Progress(build / "all.jsonl", source, build)
        kept = [done.test for done in progress.passed(tests)]
        again = [test for test in tests if test not in kept]
        for test in again:
            progress.add(Result(test, build / "log", passed=["good"]))
        return " ".join(test.name for test in again)

    everything = "one style manual run asan long"
    git("init")
    assert resume() == everything
    git("add", ".")
    git("commit", "-m", "Change no file")
    assert resume() == ""
    for name, again in (("docs/page.1", "style manual"), ("src/one.c", "one style run asan long"),
                        ("tests/new.py", "style asan"), ("unknown", everything)):
        write(source / name, "new")
        assert (resume(), resume()) == (again, "")
    git("checkout", "docs")
    assert resume() == "style manual"
    (source / "src/two.c").unlink()
    assert resume() == "style run asan long"
    (source / "docs/page.1").chmod(0o700 ^ (source / "docs/page.1").stat().st_mode & 0o100)
    assert resume() == "style manual"


def test_the_full_check_begins_with_earlier_failures_and_cheap_parts(build):
    """The pool runs one test of each stage, so the order is fixed."""
    tests = [listed(name, f"echo {name} >>ran; [ ! -e {name}-fails ] && {GOOD}", priority=seconds,
                    suite=[suite, "all", "caller"], is_parallel=name != "lone")
             for name, suite, seconds in (("asan", "builds", 1000), ("lone", "surface", 0),
                                          ("slow", "system", 50), ("clang", "builds", 200),
                                          ("quick", "unit", 0))]

    def ran():
        (build / "ran").write_text("")
        check(build, tests, "--all", "--jobs", 1, status=1)
        return (build / "ran").read_text().split()

    for name in "asan", "lone", "slow":
        (build / f"{name}-fails").touch()
    assert ran() == ["quick", "clang", "slow", "lone", "asan"]
    assert ran() == ["slow", "asan", "quick", "clang", "lone"]


def test_long_builds_run_last_and_two_at_a_time(build):
    """Each build waits for the other one."""
    tests = [listed(name, f"touch {name}; [ -e lone ] || exit 1; "
                    f"until [ -e {other} ]; do sleep 0.05; done; {GOOD}",
                    suite=["builds", "all", "caller"], priority=1000)
             for name, other in (("asan", "tsan"), ("tsan", "asan"))]
    tests.append(listed("lone", "touch lone; " + GOOD, is_parallel=False))
    assert check(build, tests, "--all", "--jobs", 2)[-1] == "3 passed, 0 failed, 0 skipped"


def test_the_targets_are_the_product_and_what_the_tests_need(build):
    made = [dict(id=name, filename=[str(build.resolve() / name)], build_by_default=name != "rare")
            for name in ("src/pvmd", "rare", "tests/a", "tests/b", "sim/pvmsim")]
    tests = [listed(name, GOOD, depends=["tests/" + name]) for name in "ab"]
    command(build, tests)
    (build / "meson-info/intro-targets.json").write_text(json.dumps(made))
    assert check(build, tests, "--targets", "unit/b") == ["src/pvmd", "tests/b"]


def test_a_change_chooses_by_ninja_and_by_the_table(tmp_path):
    source = tmp_path
    build = source / "build"
    (source / "tests").mkdir()
    (source / changes.TABLE).write_text("# a: b\nsrc/run/* d*: system/a\n  system/b\nsrc/*:\n")
    build.mkdir()
    (build / "build.ninja").write_text(
        "rule cc\n command = echo $out: ../src/deep.h >$out.d; touch $out\n deps = gcc\n"
        " depfile = $out.d\nrule ld\n command = touch $out\nbuild a.o: cc ../src/a$ b.c\n"
        "build one: ld a.o || two\nbuild two: ld ../src/two.c\n")
    (source / "src").mkdir()
    for name in "a b.c", "deep.h", "two.c":
        (source / "src" / name).touch()
    subprocess.run(["ninja", "-C", build], check=True, stdout=subprocess.DEVNULL)
    command(build, [listed("one", "", cmd=[str(build / "one")]), listed("two", "", cmd=["two"]),
                    *(listed(name, "", suite=["system"]) for name in "abc"),
                    listed("style", "", suite=["lint"])])
    for name, chosen in ("src/deep.h", "one"), ("src/a b.c", "one"), ("src/two.c", "two"), \
                        ("src/run/new.c", "a b"), ("unknown", "one two a b c"):
        tests = changes.choose(listing.read(build), [name], source, build)
        assert [test.name for test in tests] == [*chosen.split(), "style"], (name, tests)


def test_each_row_of_the_table_of_changes_fits_files_and_tests():
    titles = [test.title for test in listing.read(pvmtest.Build().folder)]
    suites = {title.split("/")[0] for title in titles}
    for paths, tests in changes.read_table(SOURCE / changes.TABLE):
        assert not [path for path in paths if not any(SOURCE.glob(path))], paths
        assert not [pattern for pattern in tests if pattern.split("/")[0] in suites and
                    not any(changes.matches(title, [pattern]) for title in titles)], tests


def test_a_hang_and_a_process_that_is_left_fail_and_are_ended(build):
    left = listed("left", "env -i setsid sleep 3600 & echo $! >left; " + GOOD, timeout=1e6)
    hang = listed("hang", "exec sleep 3600")
    lines = "\n".join(check(build, [left, hang], "--patience", 0.002, status=1))
    assert "not ok: not done after" in lines and "not ok: left process" in lines
    assert not pvmtest.is_alive(int((build / "left").read_text()))


def test_tests_get_the_signals_that_the_check_ignores(build):
    tests = [listed(name, "sh -c 'ulimit -c 0; kill -%s $$' || { %s; }" % (name, GOOD))
             for name in ("HUP", "INT", "QUIT", "USR2")]
    check(build, tests, wrap=["sh", "-c", 'trap "" HUP INT QUIT USR2; exec "$@"', "sh"])


def test_an_interrupt_ends_the_tests(build):
    tests = [listed("long", "setsid sleep 3600 & echo $! >new; mv new pid; wait")]
    with subprocess.Popen(command(build, tests), stdout=subprocess.DEVNULL) as running:
        pvmtest.wait_until((build / "pid").exists, "the test runs")
        running.terminate()
    assert running.returncode == 128 + signal.SIGTERM
    assert not pvmtest.is_alive(int((build / "pid").read_text()))
