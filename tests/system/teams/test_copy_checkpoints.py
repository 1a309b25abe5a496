# SPDX-License-Identifier: BSD-3-Clause
"""Under --copy-folder the user's folder has the files of one checkpoint. test_copy_losses.py draws
the moments of losses."""
import contextlib
import shutil
import signal
import sqlite3

import pytest

import pvmtest
from seated import version_in

pytestmark = [pytest.mark.sanitize, pytest.mark.faults]

EACH_COMMIT = "--restart --checkpoint-every 0"
WAITS = "{ touch ~/waits; test -e ~/go || exit 75; }"  # a step that stays in calls of PVM


@pytest.fixture
def north(vm, hosts):
    pvmtest.give(shutil.copy(vm.build.helpers / "command_team", vm.folder))
    return hosts.make("north")


def job(vm, step, options=EACH_COMMIT, hosts="north", size=1):
    """Four steps, each of which runs the script |step| and appends to series.INDEX."""
    vm.write("step", step)
    return (f"exec pvm --copy-folder --per-host '~/*' {options} --checkpoint saved --no-local "
            f"-S {hosts} -np {size} ./command_team 4 '. ./step' series")


def await_checkpoint(vm, commit):
    path = vm.folder / "saved/pvm.checkpoint"
    pvmtest.wait_until(lambda: path.exists() and version_in(path) == commit, "it is stored")


def test_a_restart_gets_the_files_of_the_commit_whoever_reads_them(vm, north):
    vm.sh("echo 0 >count; touch fault")
    line = job(vm, """
        read count <count; echo torn >count
        if [ $STEP = 2 ] && rm fault; then touch journal; kill -9 $PPID; exit; fi
        echo $((count + 1)) >count
    """)
    with open(vm.folder / "count", "r+"):
        vm.sh(line, err="the files of north stay as at the checkpoint")
    vm.sh("echo $(cat count series.0; ls)", "4 0 1 2 3 command_team count saved series.0 step\n")
    vm.sh("cd .pvm-replaced/*/failed; cat count series.0 journal", "torn\n2\n")
    vm.sh("find .pvm-replaced/*/synced -type f", "")


@pytest.mark.parametrize("end", ["signal", pytest.param("exit", marks=pytest.mark.full)])
def test_the_last_commit_is_stored_with_its_files_although_no_commit_follows(vm, north, end):
    stop = WAITS if end == "signal" else "exit 1"
    child = vm.begin(job(vm, f"[ $STEP != 3 ] || {stop}; echo $STEP >last", options=""))
    if end == "signal":
        pvmtest.wait_until((north.home / "waits").exists, "the member waits")
        child.terminate()
    vm.end(child, status=-signal.SIGTERM if end == "signal" else 1, err="resumes from commit 3")
    assert vm.read("last") == "2\n"


@pytest.mark.full
def test_no_host_replaces_a_file_if_another_cannot_send_its_part(vm, hosts, north):
    hosts.make("south")
    child = vm.begin(job(vm, f"""
        echo $STEP >last.$PVM_INDEX
        [ $STEP$PVM_INDEX != 21 ] || mkdir -m 0 closed
        [ $STEP != 3 ] || {WAITS}
    """, hosts="north,south", size=2))
    assert any(b"commit 3 is not stored" in line for line in child.stderr)
    child.terminate()
    vm.end(child, status=-signal.SIGTERM, err="resumes from commit 2")
    vm.sh("cat last.*; chmod -R u+rwx ../north ../south", "1\n1\n")


@pytest.mark.full
def test_without_room_on_the_host_the_member_waits_until_its_files_are_here(vm, north):
    north.at_login("ulimit -f 70000")  # as a quota does, it refuses a write
    line = job(vm, """
        [ $STEP != 1 ] || { echo torn | tee part?; kill $PPID; exit; }
        seq 1500000 | tee part1 part2 part3 >part4
    """)
    vm.sh(line, status=128 + signal.SIGTERM, err="resumes from commit 1")
    vm.sh("for n in 1 2 3 4; do seq 1500000 | cmp - part$n || exit; done")


@pytest.mark.full
def test_a_series_that_the_user_has_removed_comes_again_as_at_the_commit(vm, north):
    child = vm.begin(job(vm, f"[ $STEP != 2 ] || {WAITS}; [ $STEP != 3 ] || exit 75"))
    await_checkpoint(vm, 2)
    vm.sh(f"rm series.0; touch {north.home}/go")
    await_checkpoint(vm, 3)
    assert vm.read("series.0") == "0\n1\n2\n"
    child.terminate()
    vm.end(child, status=-signal.SIGTERM)


@pytest.mark.full
def test_a_query_that_folds_the_log_into_its_database_changes_nothing(vm, north):
    def rows():
        with contextlib.closing(sqlite3.connect(vm.folder / "steps.db")) as database:
            return [step for step, in database.execute("select * from steps")]

    vm.write("insert.py", """
        import os, sqlite3
        database = sqlite3.connect("steps.db")
        database.executescript("pragma journal_mode = wal; create table if not exists steps(step);"
                               "insert into steps values(%s)" % os.environ["STEP"])
        database.close() if os.environ["STEP"] == "3" else os._exit(0)
    """)
    child = vm.begin(job(vm, f"[ $STEP != 2 ] || {WAITS}; python3 insert.py"))
    await_checkpoint(vm, 2)
    assert rows() == [0, 1]
    (north.home / "go").touch()
    vm.end(child)
    vm.sh("ls steps*", "steps.db\n")
    assert rows() == [0, 1, 2, 3]


@pytest.mark.full
def test_a_member_that_dies_while_the_others_are_held_is_replaced(vm, north):
    child = vm.begin("PVM_PATIENCE=100 exec pvm --copy-folder --checkpoint saved --no-local -S "
                     f"north -np 2 env GATE=wait {vm.build.helpers}/seats")
    assert all(any(line.startswith(b"gate") for line in child.stdout) for _ in range(2))
    victim = vm.spawned("seats")[0]
    pvmtest.end_pid(victim, signal.SIGSTOP)
    child.send_signal(signal.SIGUSR1)
    pvmtest.wait_until((vm.folder / "saved/pvm.checkpoint.draft").exists, "the other is held")
    pvmtest.end_pid(victim)
    await_checkpoint(vm, 3)
    vm.sh("pvm put go 1 1")
    vm.end(child, err="has recovered")


@pytest.mark.full
def test_a_file_of_the_checkpoint_is_neither_a_changed_input_nor_later_work(vm, north):
    vm.sh("echo heading >table")
    line = job(vm, """
        [ $STEP != "$STOP" ] && if [ $PVM_INDEX = 1 ]; then sleep 0.1; echo $STEP >>table; fi
    """, size=2)
    vm.sh("STOP=2 " + line, status=1)
    assert "table" not in vm.sh(line, err="resumes from commit 2").err
    assert vm.read("table") == "heading\n0\n1\n2\n3\n"
