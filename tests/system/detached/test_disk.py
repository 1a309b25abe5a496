# SPDX-License-Identifier: BSD-3-Clause
"""Runs on disks that fail, lose files or have coarse times. test_power_cut.py draws whole cuts,
and test_lost_writes.py has a real disk."""
import signal
import struct

import pytest

import pvmtest
from detached_runs import journals, lines
from powercut import NO_RECORDER, recorder

pytestmark = [pytest.mark.sanitize, pytest.mark.generic]

DETACH = "pvm run --detach --name s "


def preloading(desk):
    if not recorder(desk.build):
        pytest.skip(NO_RECORDER)
    return "LD_PRELOAD=%s " % recorder(desk.build)


def test_a_killed_run_has_logged_all_that_it_has_printed_though_the_disk_was_not_due(desk):
    line = "pvm run -j1 --log l --resume 'test {} != 4 || ./hold {} >&2; echo {}' ::: 1 2 3 4"
    run = desk.begin(line)
    assert [run.stdout.readline() for _ in range(3)] == [b"1\n", b"2\n", b"3\n"]
    run.kill()
    run.wait()
    desk.go()
    assert desk.sh(line).out in ("4\n", "3\n4\n")  # the kill may come between output and line


def test_lines_appended_to_the_output_after_a_sudden_end_are_kept_aside_aloud(desk):
    line = "pvm run -j1 --log l --resume '[ {} = 1 ] || ./hold {} >&2; echo {}' ::: 1 2 >>out"
    run = desk.begin(line)
    pvmtest.wait_until(lambda: len(lines(desk, "l")) == 2, "the first job is logged")
    for pid in pvmtest.children_of(run.pid):  # or the committer would end in order
        pvmtest.end_pid(pid, signal.SIGSTOP)
    desk.end_all()
    desk.go()
    desk.sh("cp l l1; cp l.pending l1.pending; printf '\\0note\\n' >>out; " + line +
            "; cat out l.removed", "1\n2\n\0note\n", err="is moved to l.removed")
    desk.sh(line.replace("log l", "log l1 --line-buffer"), err="it may have incomplete lines")


def test_the_pending_file_of_earlier_releases_is_read(desk):
    line = "pvm run --log l --resume echo >>out ::: a"
    desk.sh(line + "; echo b >>out")
    (desk.tmp / "l.pending").write_bytes(struct.pack(
        "4Q", (desk.tmp / "l").stat().st_size, (desk.tmp / "out").stat().st_ino, 2, 4))
    desk.sh(line + " b; cat out; ls l*", "a\nb\nl\n", err="")


def test_with_times_in_whole_seconds_no_returned_file_replaces_that_of_another_job(desk):
    desk.sh("DISK_COARSE=1 " + preloading(desk) + "pvm run -j1 --workdir ... --return out "
            "'echo {} >out' ::: a b c; cat out*", "a\nb\nc\n", err="stored as out.job3")


def test_records_that_a_failed_fsync_has_lost_are_written_again(desk):
    desk.sh("DISK_FAULT=$PWD/fault " + preloading(desk) + DETACH + "./hold ::: a b")
    desk.wait_for("a.on")
    desk.sh(">fault")
    desk.go()
    desk.sh("pvm runs s wait; test ! -e fault")
    desk.end_all()
    desk.sh("pvm runs s fetch | sort", "a\nb\n", err="2 of 2 jobs have ended")


def test_an_error_of_the_disk_stops_a_run_only_for_a_file_of_the_run_or_of_a_job(desk):
    line = preloading(desk) + "pvm run --log l --results out 'echo {} >own' ::: a"
    desk.sh("DISK_LOST=theirs %s && cat out/1/a/seq" % line, "1", err="no loss was found")
    for name in "own", "stdout":
        desk.sh("rm -r l* out; DISK_LOST=%s %s" % (name, line), status=255, err=name + ": ")
        assert len(lines(desk, "l")) == 1 and not (desk.tmp / "out/1/a/seq").exists()


def test_zeros_at_the_end_of_a_journal_are_told_as_a_power_cut(desk):
    desk.sh(DETACH + "./hold ::: a")
    desk.end_all()
    with open(journals(desk)[0], "ab") as journal:
        journal.write(bytes(2000))
    desk.go()
    desk.sh("pvm runs s resume", err="as after a power cut")


def test_a_run_goes_on_that_lost_power_before_its_first_controller_had_named_the_journal(desk):
    desk.sh(DETACH + "./hold ::: a")
    desk.end_all()
    path, = journals(desk)
    path.rename(path.with_name("#first.journal"))
    desk.go()
    desk.sh("pvm runs s resume >/dev/null && pvm runs s wait && pvm runs s fetch", "a\n")


def test_remove_refuses_while_fetched_results_are_missing_or_short_and_fetch_all_brings_them(desk):
    desk.sh(DETACH + "-j1 --results out 'echo {} $PVM_JOB' ::: a a b c d"
            " && pvm runs s wait && >out/1/b/stdout && rm -r out/1/c && echo note >>out/1/d/stdout")
    desk.sh("pvm runs s remove", status=255, err="missing or cut short in %s;" % desk.tmp)
    desk.sh("pvm runs s fetch; cat out/1/*/stdout", "a 2\nd 5\nnote\n",
            err="2 of the results that had arrived")
    desk.sh("pvm runs s fetch --all; cat out/1/*/stdout", "a 2\nb 3\nc 4\nd 5\nnote\n")
    desk.sh("pvm runs s fetch other && rm -r out && pvm runs s remove")
    desk.sh(DETACH + "--results t.csv echo ::: a && pvm runs s wait && >t.csv")
    desk.sh("pvm runs s remove", status=255, err="missing or cut short")
    desk.sh("pvm runs s fetch --all && pvm runs s remove && wc -l <t.csv", "3\n")
