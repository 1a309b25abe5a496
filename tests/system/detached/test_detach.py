# SPDX-License-Identifier: BSD-3-Clause
"""pvm run --detach and its verbs, on hosts of this computer."""
import json
import os
import re
import resource
import shutil
import signal
import time

import pytest

import fakessh
import pvmtest
from detached_runs import (ROLES, expect_no_process, journals, kill_controller, lines, places,
                           prepare, with_role)

pytestmark = [pytest.mark.generic, pytest.mark.seconds(45)]

DETACH = "pvm run --detach --name s "
THREE = DETACH + "-S local:2 "


@pytest.fixture
def desk(desk):
    return prepare(desk)


def as_json(desk, name=""):
    """The run called |name|, or the only one in the list."""
    answer = json.loads(desk.sh("pvm runs %s --json" % name).out)
    run, = [answer["run"]] if name else answer["runs"]
    return run


def test_files_arrive_when_a_run_goes_on_whose_output_was_not_fetched(desk):
    desk.script("job", 'echo "$1"; echo "$1" >"$1.out"')
    desk.sh(DETACH + "--log log ./job ::: a && pvm runs s wait")
    for count, name in (3, "b"), (4, "c"):
        desk.sh(f"pvm runs s add {name}")
        pvmtest.wait_until(lambda: len(lines(desk, "log")) == count, "the fetcher stores the log")
    desk.sh("rm log; pvm runs s fetch --all", "a\nb\nc\n")
    assert len(lines(desk, "log")) == 4
    expect_no_process(desk)


def test_more_jobs_than_any_memory_holds_are_refused_at_once(desk):
    if not desk.build.is_linux():
        pytest.skip("POSIX does not tell the size of the memory")
    many = "::: {1..1000} ::: {1..1000} ::: {1..1000} ::: {1..1000}"
    desk.sh(DETACH + f"echo {many}", "", 255, "1000000000000 jobs are too many")
    assert not journals(desk)
    desk.sh(DETACH + "echo ::: a ::: b ::: c ::: d && pvm runs s wait")
    desk.sh(f"pvm runs s add {many}", "", 255, "too many")
    desk.sh("pvm runs s fetch", "a b c d\n")


def test_on_one_host_the_run_outlives_its_terminal_delivers_and_is_listed_until_removed(desk):
    desk.sh(DETACH + "-j2 --results out --log log ./mark ::: a b c", err="must stay on")
    desk.wait_for("a.on", "b.on")
    assert "s " in desk.sh("pvm runs").out and journals(desk)[0].parent.stat().st_mode & 0o77 == 0
    assert ", detached runs (s)\n" in desk.sh("pvm status").out
    live = as_json(desk)
    desk.sh(DETACH + "echo ::: a", status=255, err="there is a detached run \"s\" already")
    desk.sh("pvm runs s remove", status=255, err="still runs")
    desk.go()
    desk.wait_for("out/1/c/seq")
    expect_no_process(desk)
    assert lines(desk, "out/1/b/stdout") == ["begin b", "b"] and len(lines(desk, "log")) == 4
    assert "finished" in desk.sh("pvm runs").out and "3 of 3 done" in desk.sh("pvm runs s").out
    ended = as_json(desk)
    assert list(ended) == list(live) and ended["id"] == live["id"]
    assert [ended[key] for key in ("name", "state", "done", "total")] == ["s", "finished", 3, 3]
    shutil.rmtree(desk.tmp / "out")
    desk.sh("pvm runs s fetch; pvm runs s wait; test ! -e out", "", err="fetch --all` brings them")
    desk.sh("pvm runs s fetch --all; pvm runs s fetch there", "", err="3 of 3 jobs")
    assert lines(desk, "out/1/a/stdout") == lines(desk, "there/out/1/a/stdout") == ["begin a", "a"]
    assert len(lines(desk, "log")) == 4
    desk.sh("pvm runs s remove", "", err="")
    assert not journals(desk)
    desk.sh("pvm runs s", status=1, err="no daemon")


def test_an_ended_run_lists_its_last_failures(desk):
    desk.sh(DETACH + "false ::: $(seq 103)")
    said = desk.sh("pvm runs s wait", "", 101).err
    assert re.findall(r"job (\d+) failed", said) == [str(job) for job in range(94, 104)]
    expect_no_process(desk)
    assert [job["job"] for job in as_json(desk, "s")["failures"]] == list(range(4, 104))


def test_printed_output_is_kept_in_order_until_it_is_fetched_and_wait_counts_the_failures(desk):
    desk.sh(DETACH + "-k 'sleep 0.{}; echo {}; echo no >&2; test {} != 1' ::: 2 1 0")
    for said in "fetch` brings them", "1 of 3 jobs failed", "job 2 failed on":
        desk.sh("pvm runs s wait", "", 1, said)
    assert "job 2 failed on" in (shown := desk.sh("pvm runs s").out) and "    no\n" in shown
    desk.sh("pvm runs s remove", status=255, err="not fetched")
    desk.sh("pvm runs s fetch", "2\n1\n0\n", err="1 failed")
    expect_no_process(desk)
    run = as_json(desk, "s")
    job, = run["failures"]
    assert [job[key] for key in ("job", "status", "last_lines")] == [2, "exit status 1",
                                                                     "1\nno\n"]
    desk.sh("pvm runs s", "s: {command}\nfinished: 3 of 3 done, 1 failed\nthe results are kept in "
            "{results}\njob 2 failed on {host} (exit status 1): {0[command]}\n    1\n    no\n"
            .format(job, **run))
    desk.sh("echo quit | pvm")
    assert as_json(desk, "s") == run and as_json(desk)["failed"] == 1


def test_an_ended_run_shows_control_characters_as_a_live_one_does(desk):
    desk.script("red", r'''printf '\033[31m\377\n' >&2; exit 1''')
    desk.sh(DETACH + r"./red $'\a' ::: $'\e[2J'; pvm runs s wait", status=1, err=r"\x1b[2J")
    shown = desk.sh("pvm runs s").out
    assert r"\x1b[31m\xff" in shown and shown.replace("\n", "").isprintable()
    desk.sh("pvm runs s fetch")
    expect_no_process(desk)


def test_a_later_fetch_leaves_log_and_table_untouched_but_all_undoes_changes(desk):
    desk.sh(DETACH + "--log log --results out.csv seq ::: 1 30000 2 && pvm runs s wait")
    expect_no_process(desk)
    files = {path: path.read_bytes() for path in (desk.tmp / "log", desk.tmp / "out.csv")}
    for path in files:
        os.utime(path, (0, 0))
    desk.sh("pvm runs s wait && pvm runs s follow && pvm runs s fetch && pvm runs s fetch --all")
    assert [path.stat().st_mtime for path in files] == [0, 0], "they were written"
    for change in (lambda text: text + b"more\n", lambda text: text[:-5],
                   lambda text: text[:-9] + b"?" + text[-8:], lambda text: b""):
        for path, text in files.items():
            path.write_bytes(change(text))
        desk.sh("pvm runs s fetch")
        assert all(path.read_bytes() == change(text) for path, text in files.items())
        desk.sh("pvm runs s fetch --all")
        assert {path: path.read_bytes() for path in files} == files


def test_follow_prints_a_line_once_that_a_worker_sends_to_the_next_controller_again(desk):
    """The standby gets the line, but cannot confirm it, so the worker retains it."""
    desk.shut("say")
    desk.script("late", ": >ready; %s; echo first-$1; exec ./hold $1" % desk.passing("say"))
    desk.sh(THREE + "./late ::: a")
    desk.wait_for("ready")
    hosts = places(desk, "s")
    controller, standby = (with_role(desk, *ROLES)[host] for host in hosts)
    leading, copy = (next(path for path in journals(desk) if path.stem == host) for host in hosts)
    pvmtest.wait_until(lambda: copy.read_bytes() == leading.read_bytes(), "the copy is current")
    os.kill(standby, signal.SIGSTOP)
    try:
        desk.go("say")
        pvmtest.wait_until(lambda: b"first-a" in leading.read_bytes(), "the line is in the journal")
        pvmtest.end_pid(controller)
        pvmtest.await_end(controller)
    finally:
        os.kill(standby, signal.SIGCONT)
    desk.go()
    desk.sh("pvm runs s follow", "first-a\na\n")


def test_follow_shows_each_progress_line_with_its_tag_while_the_job_runs(desk):
    desk.sh(DETACH + "--tag --results out 'printf \"1%%\\r2%%\\r\"; ./hold {}' ::: a")
    follower = desk.begin("pvm runs s follow")
    assert follower.stdout.read(10) == b"a\t1%\ra\t2%\r"
    desk.go()
    assert follower.stdout.read() == b"a\ta\n" and follower.wait() == 0
    assert (desk.tmp / "out/1/a/stdout").read_bytes() == b"1%\r2%\ra\n"


def test_with_watch_an_attached_run_prints_what_it_stores_and_progress_lines_too(desk):
    run = desk.begin("pvm run --watch --results out 'printf \"1%%\\r\"; ./hold {}; printf z' ::: a")
    assert run.stdout.read(3) == b"1%\r"
    desk.go()
    assert run.stdout.read() == b"a\nz" and run.wait() == 0
    assert (desk.tmp / "out/1/a/stdout").read_bytes() == b"1%\ra\nz"


def test_jobs_of_other_hosts_go_on_through_the_loss_of_controllers_standbys_and_their_hosts(desk):
    desk.sh(THREE + "-j1 --results out ./mark ::: a b c")
    desk.wait_for("a.on", "b.on", "c.on")
    kill_controller(desk, "s")
    both = with_role(desk, *ROLES).values()
    for pid in both:
        pvmtest.end_pid(pid)
    pvmtest.await_end(*both)
    pvmtest.wait_until(lambda: len(with_role(desk, *ROLES)) == 2, "a worker starts a controller")
    assert len(lines(desk, "starts")) == 3
    pvmtest.end_pid(desk.daemons()[places(desk, "s")[0]])
    places(desk, "s")
    desk.go()
    desk.sh("pvm runs s wait", "")
    assert len(lines(desk, "starts")) == 4
    assert all(lines(desk, "out/1/%s/stdout" % x) == ["begin " + x, x] for x in "abc")
    expect_no_process(desk)


def test_a_new_controller_adopts_the_jobs_on_hosts_that_the_machine_had_before_the_run(desk):
    desk.start().sh("pvm add local:2")
    desk.sh("pvm run --detach --name s -j1 ./mark ::: a b c")
    desk.wait_for("a.on", "b.on", "c.on")
    kill_controller(desk, "s")
    desk.go()
    desk.sh("pvm runs s wait")
    assert sorted(lines(desk, "starts")) == list("abc")


def test_a_new_controller_goes_on_with_the_grants_of_cpus(desk):
    desk.sh(THREE + "--cpus 1 --results out ./mark ::: a b c d e")
    desk.wait_for("a.on")
    kill_controller(desk, "s")
    desk.go()
    desk.sh("pvm runs s wait", "")
    assert sorted(lines(desk, "starts")) == list("abcde")


def test_output_beyond_the_window_is_whole_and_single_after_a_change_of_controller(desk):
    desk.sh(THREE + "'seq 400000; ./hold {}; seq 400000' ::: a")
    desk.wait_for("a.on")
    desk.go()
    kill_controller(desk, "s")
    half = "".join("%d\n" % n for n in range(1, 400001))
    desk.sh("pvm runs s wait; pvm runs s fetch", half + "a\n" + half)


def test_a_slow_standby_gets_the_run_and_one_that_hangs_is_passed_over(desk):
    def stop_standby_and_kill_controller():
        controller, standby = places(desk, "s")
        pids = with_role(desk, *ROLES)
        os.kill(pids[standby], signal.SIGSTOP)
        pvmtest.end_pid(pids[controller])
        pvmtest.await_end(pids[controller])
        return standby, pids[standby]

    desk.sh(THREE + "--no-local -j1 ./mark ::: a b")
    desk.wait_for("a.on", "b.on")
    host, slow = stop_standby_and_kill_controller()
    pause = desk.begin("pvm runs s pause")
    time.sleep(2)  # the fault: without a standby, they revive the run after a second
    os.kill(slow, signal.SIGCONT)
    assert pause.wait() == 0 and places(desk, "s")[0] == host
    _, hung = stop_standby_and_kill_controller()
    desk.sh("PVM_PATIENCE=1000 timeout -s INT 0.5 pvm runs s wait", status=124)  # frees its pipes
    desk.sh("PVM_PATIENCE=1 pvm runs s resume")
    pvmtest.end_pid(hung)
    desk.go()
    desk.sh("pvm runs s wait && pvm runs s remove --force")
    assert sorted(lines(desk, "starts")) == ["a", "b"]


def test_pause_cancel_retry_and_add_outlast_the_controller_that_took_them(desk):
    desk.sh(THREE + "--no-local -j1 --log log ./mark ::: a b c d")
    desk.wait_for("a.on", "b.on")
    assert ":::" not in desk.sh("pvm runs s pause && pvm runs s cancel 1 4 && "
                                "pvm runs s --json add ::: e").err
    kill_controller(desk, "s")
    pvmtest.wait_until(lambda: len(lines(desk, "log")) == 3, "the cancelled jobs fail")
    kill_controller(desk, "s")
    shown = pvmtest.wait_until(lambda: "paused" in (text := desk.sh("pvm runs s").out) and text,
                               "the new controller says that it is paused")
    assert "./mark d" in shown and "cancelled" in shown
    desk.sh("pvm runs s retry 4")
    desk.go()
    pvmtest.wait_until(lambda: len(lines(desk, "log")) == 4, "the running job ends")
    kill_controller(desk, "s")
    assert sorted(lines(desk, "starts")) == ["a", "b"]
    waiter = desk.begin("pvm runs s wait 2>said")
    pvmtest.wait_until(lambda: "s is paused" in str(lines(desk, "said")), "wait says why")
    desk.sh("pvm runs s resume")
    assert waiter.wait() == 1 and sorted(lines(desk, "starts")) == list("abcde")


def test_an_ended_run_takes_retry_and_add_and_a_cancelled_one_is_resumed(desk):
    desk.sh(DETACH + "--results out 'test -e {} && ./mark {}' ::: a")
    desk.sh("pvm runs s wait", status=1)
    expect_no_process(desk)
    desk.sh("touch a b; pvm runs s retry")
    desk.wait_for("a.on")
    desk.sh("pvm runs s cancel")
    expect_no_process(desk)
    assert [as_json(desk)[key] for key in ("state", "done", "failed")] == ["stopped", 0, 0]
    desk.sh("pvm runs s wait", status=255, err="it was cancelled")
    desk.go()
    desk.sh("echo b | pvm runs s add && pvm runs s resume && pvm runs s wait")
    assert lines(desk, "out/1/a/stdout") == ["begin a", "a"] and lines(desk, "out/1/b/seq")
    desk.sh("pvm runs s retry", status=255, err="no job has failed")
    desk.sh("pvm runs s follow 7", status=255, err="has no job 7")


def test_halt_on_error_stops_the_run_with_the_status_of_an_attached_one(desk):
    desk.sh(DETACH + "-j1 --halt-on-error 'echo {} >>starts; test {} != 2' ::: 1 2 3")
    desk.sh("pvm runs s wait", status=1, err="--halt-on-error has stopped it")
    assert lines(desk, "starts") == ["1", "2"]
    desk.sh("pvm runs s resume; pvm runs s wait", status=1)
    desk.sh("pvm runs s remove && " + DETACH + "-j1 --halt now,success=1 test 2 = ::: 1 2 3")
    desk.sh("pvm runs s wait", err="with 1 job left")


def test_resume_runs_the_rest_after_a_halt_and_after_a_sudden_end_with_a_torn_record(desk):
    desk.sh(THREE + "-j1 --results out.csv 'test {} = a || ./mark {}' ::: a b")
    pvmtest.wait_until(lambda: len(lines(desk, "out.csv")) == 2, "the first result is there")
    desk.wait_for("b.on")
    desk.sh("pvm halt")
    expect_no_process(desk)
    desk.sh("pvm runs s wait", status=255, err="`pvm runs s resume` resumes it")
    desk.sh("pvm runs s resume")
    pvmtest.wait_until(lambda: len(lines(desk, "starts")) == 2, "it starts again")
    places(desk, "s")
    desk.end_all()
    for path in journals(desk):
        path.write_bytes(path.read_bytes()[:-3])
    assert "interrupted: 1 of 2 done" in desk.sh("pvm runs s").out
    assert as_json(desk, "s")["state"] == "interrupted"
    desk.go()
    desk.sh("pvm runs s resume && pvm runs s wait")
    assert [row[0] for row in lines(desk, "out.csv") if "test " in row] == ["1", "2"]


def test_a_journal_of_another_version_is_refused_and_a_damaged_one_goes_on_aloud(desk):
    desk.sh(DETACH + "-j1 --results out 'test {} = 1 || ./hold {}' ::: 1 2")
    desk.wait_for("2.on", "out/1/1/seq")
    desk.end_all()
    path, = journals(desk)
    whole = path.read_bytes()
    path.write_bytes(whole[:11] + b"\2" + whole[12:])
    desk.sh("pvm runs s", status=255, err="has version 2 of the journal")
    path.write_bytes(whole[:-2] + bytes([whole[-2] ^ 1]) + whole[-1:])
    desk.sh("pvm runs s resume", err="was damaged at byte")
    desk.go()
    desk.sh("pvm runs s wait")


def fill_disk(pid, size):
    resource.prlimit(pid, resource.RLIMIT_FSIZE, (size, resource.RLIM_INFINITY))


def test_a_controller_with_a_full_disk_waits_for_room_or_hands_the_run_to_its_standby(desk):
    desk.sh(DETACH + "--results out './hold {}; seq 9999' ::: a")
    desk.wait_for("a.on")
    pid, = with_role(desk, *ROLES).values()
    fill_disk(pid, journals(desk)[0].stat().st_size + 99)
    desk.go()
    pvmtest.wait_until(lambda: "the jobs wait, because" in desk.sh("pvm runs s").out, "it says so")
    desk.sh("pvm runs s add b", status=255, err="the request is not stored yet")
    desk.sh("pvm runs s remove --force", status=255, err="pvm halt")
    fill_disk(pid, resource.RLIM_INFINITY)
    desk.sh("pvm runs s wait; pvm runs s remove")
    assert len(lines(desk, "out/1/a/stdout")) == 10000
    for role in 0, 1:
        desk.shut()
        desk.sh(THREE + "--results out './hold {}; seq 9999' ::: %d" % role)
        fill_disk(with_role(desk, *ROLES)[places(desk, "s")[role]], 99)
        desk.go()
        desk.sh("pvm runs s wait; pvm runs s remove")
        assert len(lines(desk, "out/1/%d/stdout" % role)) == 10000


def test_program_and_inputs_travel_in_the_journal_and_the_files_of_jobs_come_back(desk):
    desk.script("work", desk.passing("go") + '; cat base "$1" >"$1.out"')
    desk.sh("echo 0 >base; echo 1 >a; echo 2 >b; " + THREE +
            "--workdir ... --copy --basefile base --trc {}.out ./work ::: a")
    desk.sh("pvm runs s add b; rm a b base work")
    kill_controller(desk, "s")
    desk.go()
    desk.sh("pvm runs s wait", err="")
    assert lines(desk, "a.out") + lines(desk, "b.out") == ["0", "1", "0", "2"]


def test_files_come_back_unasked_from_a_host_without_the_folder_and_before_a_later_run(desk):
    if not fakessh.has_namespaces():
        pytest.skip("no user namespaces")
    desk.script("rsh", fakessh.script())
    desk.env.update(PVM_RSH=str(desk.tmp / "rsh"), PVMHOSTFILE=str(desk.tmp / "hosts"))
    (desk.tmp / "hosts").write_text(fakessh.host_lines(["north"], "&"))
    desk.sh("mkdir work")
    desk.script("work/sim", 'echo $1 >$1.txt; [ $1 != loud ] || echo $1')
    desk.start().sh("pvm add north")
    start = "cd work; pvm run --detach --no-local -S north --name "
    desk.sh(start + "s ./sim ::: a b")
    desk.wait_for("work/a.txt", "work/b.txt")
    desk.sh("pvm runs s wait && rm work/a.txt && pvm runs s remove", status=255, err="missing")
    desk.sh("pvm runs s fetch --all && pvm runs s remove && cat work/?.txt", "a\nb\n")
    desk.sh(start + "s ./sim ::: loud && "
            "pvm run --detach --name t -S : --after s --once cp loud.txt seen && pvm runs t wait")
    assert lines(desk, "work/seen") == ["loud"]
    desk.sh("pvm runs s fetch", "loud\n")
    pvmtest.wait_until(lambda: not desk.workers(), "the fetcher ends")
    # An earlier release has counted the result as fetched, and has stored nothing.
    desk.sh("cd .local/state/pvm/runs/s.* && rm files.* && truncate -s0 fetched.*")
    desk.sh("rm work/loud.txt; pvm runs s remove", status=255, err="missing")
    desk.sh("pvm runs s fetch && pvm runs s remove && cat work/loud.txt", "loud\nloud\n")


def test_returned_files_that_have_gone_or_shrunk_forbid_removal_and_only_all_brings_them(desk):
    desk.sh(DETACH + "-j1 --return 'd/*' 'echo {} >d/{}' ::: one two three && pvm runs s wait")
    assert sum(journals(desk)[0].read_bytes().count(b"d/" + name)
               for name in (b"one", b"two", b"three")) == 3, "each file is there once"
    desk.sh("rm d/one; echo t >d/two; echo more >>d/three; pvm runs s remove", status=255,
            err="missing or cut short")
    desk.sh("pvm runs s fetch; cat d/*", "three\nmore\nt\n", err="2 of the results")
    desk.sh("pvm runs s fetch --all && pvm runs s remove && cat d/{one,two,three}",
            "one\nt\nthree\nmore\n")


def test_jobs_that_overwrite_one_returned_name_here_each_keep_their_file(desk):
    desk.sh(DETACH + "-j1 --max-running 1 --return same 'echo {} >same' ::: 1 2 3")
    desk.sh("pvm runs s wait && tail -q same*", "3\n1\n2\n3\n", err="stored as same.job1")
    desk.sh("rm same*; pvm runs s fetch --all >&2 && cat same.*", "1\n2\n3\n")
    assert lines(desk, "same") == ["1"]


def test_retry_add_and_resume_send_what_has_changed_also_to_workers_with_the_old_files(desk):
    def version(word):
        desk.script("work", 'test $1 != held || (cd %s; ./hold $1 >/dev/null); '
                    'echo %s $(cat base $1); ! grep -q bad $1' % (desk.tmp, word))
        (desk.tmp / "base").write_text(word + "\n")

    def result(name):
        pvmtest.wait_until(lambda: len(lines(desk, "log")) > len(seen) + 1, "a job ends")
        seen.append(name)
        return lines(desk, "out/1/%s/stdout" % name)
    seen = []
    version("one")
    desk.sh("echo bad >a; echo b >b; echo h >held; " + DETACH + "-j2 --workdir ... --copy "
            "--basefile base --transfer --results out --log log ./work ::: held a")
    assert result("a") == ["one one bad"]
    desk.sh("echo good >a; mkdir other; cd other; pvm runs s retry", err="a has changed, and is")
    assert result("a") == ["one one good"]
    version("two")
    desk.sh("pvm runs s add b", err="work has changed, and is sent")
    assert result("b") == ["two two b"]
    desk.sh("pvm runs s add late", err="")
    result("late")
    desk.sh("echo l >late; pvm runs s retry")
    assert result("late") == ["two two l"]
    desk.end_all()
    version("three")
    desk.go()
    desk.sh("pvm runs s resume && pvm runs s wait", err="base has changed, and is sent")
    assert lines(desk, "out/1/held/stdout") == ["three three h"]


def test_a_warning_about_the_files_of_a_job_reaches_the_user_of_each_verb(desk):
    desk.script("work", "echo new >$1.one; echo >$1.two")
    desk.sh("echo old >a.one; " + DETACH + "--workdir ... --copy --return {}.one ./work ::: a")
    for verb in "wait", "fetch", "follow", "":
        assert "a.two" in desk.sh("pvm runs s %s 2>&1" % verb).out


def test_an_option_that_cannot_work_detached_is_refused_with_its_remedy_and_leaves_nothing(desk):
    for words, remedy in (("--pipe cat", "split(1)"), ("-n 2 true", "pvm spawn"),
                          ("--nonall true", "without --detach"), ("--slurm 2 true", "pvm --slurm"),
                          ("--log x --resume true", "runs NAME resume"),
                          ("--log +x true", "leave out the +"), ("--results -.csv true", "a file"),
                          ("true </dev/null", "no inputs"), ("--name a/b true ::: 1", "name"),
                          ("--colsep , true {2} ::: 1,2 1", "columns")):
        desk.sh(DETACH + words, status=255, err=remedy)
    assert not journals(desk) and not desk.processes()
    desk.sh(DETACH + "./missing ::: 1", status=255, err="there is no program ./missing")
    desk.sh(THREE + "--gpus 60 true ::: 1", status=255, err="60 GPUs")
    assert not journals(desk)
    desk.sh(DETACH + "./hold ::: a && pvm runs s remove --force")
    expect_no_process(desk)
    assert not journals(desk)
