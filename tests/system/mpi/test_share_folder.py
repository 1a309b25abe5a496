# SPDX-License-Identifier: BSD-3-Clause
"""With --share-folder, all hosts work in one directory."""
import contextlib
import os
import re
import shlex
import signal

import pytest

import fakessh
import pvmtest
from computers import write
from mpi_tools import HERE, library_of

faults, full = pytest.mark.faults, pytest.mark.full
SHARE = "pvm mpirun --share-folder"
FROM_COPY, FROM_HOME = "--host north,south", "--host localhost,south"
LAYOUTS = pytest.mark.parametrize("layout", [FROM_COPY, FROM_HOME], ids=["copy", "home"])
# `turn N COMMAND` runs the command on rank N, while the other ranks wait.
PRELUDE = """#!/bin/bash
export LC_ALL=C
rank=${OMPI_COMM_WORLD_RANK:-$PVM_INDEX} turns=0
await() { until test -e "$1"; do sleep 0.02; done; }
turn() {
    turns=$((turns + 1))
    if [ $rank = $1 ]; then eval "$2"; : >.turn$turns; else await .turn$turns; fi
}
"""


@pytest.fixture
def user(vm, hosts):
    library_of(vm.build)
    for name in "north", "south":
        hosts.make(name).allow_fuse()
    return vm


def script(vm, text):
    vm.sh("rm -f .turn*")
    write(vm.folder / "job", PRELUDE + text + "\n")


def processes_of(vm, option):
    def has_option(pid):
        with open(f"/proc/{pid}/cmdline") as file:
            return file.read().split("\0")[1:2] == [option]
    return sorted(pid for pid in vm.processes()
                  if pvmtest.program_of(pid) == "pvm-fs" and has_option(pid))


PASSING = "turn 0 'echo a >>log'; turn 1 'rm input; echo b >>log'; turn 0 'cat log input 2>&-; :'"


@pytest.mark.parametrize("start", [
    f"{SHARE} {FROM_COPY}", f"{SHARE} {FROM_HOME}", f"{SHARE} --same-path {FROM_COPY}",
    "pvm -np 2 -S 1/north,1/south --no-local --share-folder",
    pytest.param("pvm -np 2 -S 1/localhost,1/south --share-folder", marks=full)])
def test_hosts_see_each_others_changes(user, start):
    user.write("input", "old\n")
    script(user, PASSING + '; turn 1 "grep -c fuse.pvm /proc/mounts >mounts; hostname >>mounts"')
    user.sh(f"{start} ./job", "a\nb\n")
    assert user.read("log") == "a\nb\n" and not (user.folder / "input").exists()
    assert re.fullmatch("[1-9]\nsouth\n", user.read("mounts"))
    user.expect_nothing_left()
    assert not list(user.home.glob("*/home/pvm-work/copies/pvm-run.*"))


@pytest.mark.parametrize("start", [f"{SHARE} {FROM_COPY}", pytest.param(
    "pvm -np 2 -S 1/north,1/south --no-local --share-folder", marks=full)])
def test_a_detached_run_has_it(user, start):
    script(user, PASSING)
    user.sh(f"{start} --detach --name a ./job </dev/null >&2 && pvm runs a wait >&2 && "
            "pvm runs a fetch", "a\nb\n")
    assert user.read("log") == "a\nb\n"


def test_without_it_the_failure_names_the_option(user):
    script(user, "echo $rank >>log")
    user.sh(f"pvm mpirun {FROM_COPY} ./job", status=1, err="Pass --share-folder")


def test_paths_outside_are_still_judged(user):
    script(user, "echo $rank >>../log")
    user.sh(f"{SHARE} {FROM_COPY} ./job", status=1, err="Move it into the directory")
    write(user.home / "data", "1\n")
    script(user, "turn 1 'cat ~/data 2>&-; :'")
    user.sh(f"{SHARE} {FROM_HOME} ./job", status=1, err="data")


@LAYOUTS
def test_locks_wait_and_can_be_interrupted(user, layout):
    script(user, """
        turn 0 'exec 9>lock; flock 9; echo 0 >count'
        turn 1 'flock -w 0.1 lock true; echo $?'
        turn 0 'exec 9>&-'
        for i in $(seq 10); do flock lock sh -c 'echo $(($(cat count) + 1)) >count'; done""")
    user.sh(f"{SHARE} {layout} ./job; cat count", "1\n20\n", err="")


def test_a_flock_ends_with_the_last_close(user):
    user.write("turns.c", r"""
        #include <fcntl.h>
        #include <mpi.h>
        #include <stdio.h>
        #include <sys/file.h>
        #include <unistd.h>
        int main(int argc, char **argv) {
            int rank;
            MPI_Init(&argc, &argv);
            MPI_Comm_rank(MPI_COMM_WORLD, &rank);
            for (int i = 0; i < 60; i++) {
                int fd = open("lock", O_RDWR | O_CREAT, 0644), is_mine = i % 3 == rank;
                if (is_mine && (flock(fd, LOCK_EX | LOCK_NB) < 0 || close(dup(fd)) < 0))
                    puts("refused");
                MPI_Barrier(MPI_COMM_WORLD);
                if (!is_mine && flock(fd, LOCK_EX | LOCK_NB) == 0)
                    puts("stolen");
                MPI_Barrier(MPI_COMM_WORLD);
                close(fd);
                MPI_Barrier(MPI_COMM_WORLD);
            }
            return MPI_Finalize();
        }
    """)
    user.sh(f"pvm mpicc turns.c -o turns && {SHARE} --host localhost,north,south ./turns", "",
            err="")


def test_a_reader_that_is_ahead_sees_a_later_write(user):
    (user.folder / "big").write_bytes(b"o" * 3000000)
    script(user, """
        turn 1 'exec 3<big; dd bs=4096 count=100 status=none <&3 | wc -c'
        turn 0 'python3 -c "f = open(\\"big\\", \\"r+\\"); f.seek(409600); f.write(\\"new\\")"'
        turn 1 'tr -d o <&3; echo; cksum <big >sum'""")
    user.sh(f"{SHARE} {FROM_COPY} ./job && cksum <big | cmp - sum", "409600\nnew\n", err="")


@LAYOUTS
def test_files_of_per_host_stay_apart_and_come_back(user, layout):
    user.write("cache/seed", "seed\n")
    user.write("out/shared", "")
    user.write("map.py", """
        import mmap
        with open("cache/seed", "r+b") as file:
            mmap.mmap(file.fileno(), 0)[:1] = b"S"
    """)
    script(user, """
        turn 1 'python3 map.py; echo 1 >out/a.own; mv out/a.own out/b.own; ls out; cat cache/seed'
        turn 0 'ls out >listing; cat cache/seed >>listing'""")
    user.sh(f"{SHARE} {layout} --per-host cache --per-host '*.own' ./job", "b.own\nshared\nSeed\n")
    assert user.read("listing") == "shared\nseed\n" and user.read("out/b.own") == "1\n"


def test_files_of_per_host_move_with_their_directory(user):
    script(user, """turn 1 'mkdir -p tmp/a out; echo 1 >tmp/a/r.scr; mv tmp out/final &&
                            cat out/final/a/r.scr'""")
    user.sh(f"{SHARE} {FROM_HOME} --per-host '*.scr' ./job", "1\n", err="")
    assert user.read("out/final/a/r.scr") == "1\n" and not (user.folder / "tmp").exists()
    user.sh(f"rm -r out .turn*; {SHARE} {FROM_HOME} --per-host tmp/a/r.scr ./job", status=1,
            err="along from tmp to final")


def test_a_map_is_right_or_names_its_file(user):
    user.write("map.py", """
        import mmap, os, sys
        with open("table", "r+b" if sys.argv[1] == "write" else "rb") as file:
            try:
                map = mmap.mmap(file.fileno(), 0, prot=mmap.PROT_READ | 2 * file.writable())
                print(map[:3].decode())
                os.system(sys.argv[2])
            except OSError:
                pass
    """)
    script(user, """args=("$@"); turn 0 'echo abc >table'; turn 1 'python3 map.py "${args[@]}"'""")
    line = f"rm -f .turn*; {SHARE} {FROM_COPY} ./job"
    user.sh(f"{line} read true", "abc\n", err="")
    user.sh(f"{line} write true", status=1, err="could not map table")
    user.sh(f"{line} read 'echo more >>table'", status=1, err="had mapped table")


def test_her_ignored_files_and_secrets_are_not_served(user):
    user.write(".pvmignore", "private\nresults/\n*.log\n")
    for name in "private", "results/old", "run.log", ".env", ".git/config":
        user.write(name, "hers\n")
    script(user, """
        turn 0 'echo new >results/new'
        turn 1 'ls -A . results | grep -v turn | xargs; cat private results/*; echo again >run.log
                cat run.log results/old' 2>/dev/null""")
    user.sh(f"{SHARE} {FROM_HOME} ./job", ".: .pvmignore job results results: new\nnew\nagain\n")
    script(user, "turn 1 'cat .env 2>&-'")
    user.sh(f"{SHARE} {FROM_HOME} ./job", "", status=1, err=".env")
    script(user, "turn 1 'echo lost >.env'")
    user.sh(f"{SHARE} {FROM_HOME} ./job", status=1, err="could not make .env")
    assert user.read(".env") == "hers\n"


def test_an_ignored_file_is_not_continued(user):
    user.write(".pvmignore", "*.log\n")
    user.write("sum.log", "old\n")
    script(user, "turn 1 'rm -f sum.log; echo new >>sum.log; :'")
    user.sh(f"{SHARE} {FROM_HOME} ./job", status=1, err="could not make sum.log")
    assert user.read("sum.log") == "old\n"


@LAYOUTS
def test_links_lead_where_they_do_on_one_computer(user, layout):
    write(user.home / "mesh/points", "1 2 3\n")
    write(user.home / "mesh/.netrc", "password\n")
    user.sh("ln -s ../mesh mesh")
    script(user, """
        turn 0 'echo a >a; ln -s $PWD/a to-a'
        turn 1 'cat to-a mesh/points; ls -A mesh/; echo b >b; ln -s $PWD/b to-b; rm -r mesh'
        turn 0 'cat to-b >seen'""")
    user.sh(f"{SHARE} {layout} ./job && cat seen to-b ../mesh/points",
            "a\n1 2 3\npoints\nb\nb\n1 2 3\n")


def test_it_works_with_her_software_in_one_user_namespace(user, hosts):
    hosts["south"].as_root("mount --bind /dev/null /usr/bin/tac")
    script(user, """turn 0 'seq 2 >list'; turn 1 'tac list'
        [ $rank = 0 ] || readlink /proc/self/ns/user >>spaces""")
    user.sh(f"{SHARE} --software mine --same-path --host north,south:2 ./job && "
            "uniq spaces | wc -l", "2\n1\n1\n", err="")


def test_spawned_ranks_and_mpi_io_have_it(user):
    user.write("spawn.c", r"""
        #include <mpi.h>
        #include <stdio.h>
        int main(int argc, char **argv) {
            MPI_Comm other;
            MPI_Info info;
            MPI_File file;
            char text[8] = "";
            MPI_Init(&argc, &argv);
            MPI_Comm_get_parent(&other);
            if (other == MPI_COMM_NULL) {
                FILE *note = fopen("note", "w");
                fputs("abc", note);
                fclose(note);
                MPI_Info_create(&info);
                MPI_Info_set(info, "host", argv[1]);
                MPI_Comm_spawn("./spawn", MPI_ARGV_NULL, 1, info, 0, MPI_COMM_SELF, &other,
                               MPI_ERRCODES_IGNORE);
            } else {
                MPI_File_open(MPI_COMM_SELF, "note", MPI_MODE_RDWR, MPI_INFO_NULL, &file);
                MPI_File_read_at(file, 0, text, 3, MPI_CHAR, MPI_STATUS_IGNORE);
                MPI_File_write_at(file, 3, text, 3, MPI_CHAR, MPI_STATUS_IGNORE);
                MPI_File_close(&file);
            }
            MPI_Barrier(other);
            return MPI_Finalize();
        }
    """)
    user.sh("pvm mpicc spawn.c -o spawn && pvm add north south")
    for first, second in ("north", "south"), ("north", "localhost"):
        user.sh(f"{SHARE} --host {first},{second} -n 1 ./spawn {second} && cat note", "abcabc",
                err="")


# ---- hosts that forbid it ----

def test_a_host_without_fuse_refuses(user, hosts):
    hosts.make("west")
    done = user.sh(f"{SHARE} --host north,west touch ran", status=1, err="west cannot take part")
    assert "/dev/fuse" in done.err and not (user.folder / "ran").exists()
    user.sh(f"{SHARE} --host west,north touch ran && ls", "ran\n", err="")


# ---- failures ----

def test_a_full_disk_fails_the_run(user, hosts):
    (user.folder / "small").mkdir()
    enter = fakessh.in_namespaces("m", "mount -t tmpfs -o size=2m none small; cp job small")
    script(user, "turn 1 'head -c 5000000 /dev/zero >big 2>&-; rm big'")
    user.sh(shlex.join([*enter, "sh", "-c", f"cd small && {SHARE} {FROM_HOME} ./job"]), status=1,
            err="could not write big: No space left")


def begin_paused(user, hosts, options, then):
    """Bash reads all of one line before the pause."""
    script(user, f"if [ $rank = 1 ]; then touch ~/.ready; await ~/.go; fi; {then}")
    run = user.begin(f"{SHARE} {options} ./job")
    pvmtest.wait_until((hosts["south"].home / ".ready").exists, "the rank is ready")
    return run


@faults
@pytest.mark.parametrize("victim", ["--directory-server", "--directory-agent"])
def test_a_lost_server_or_agent_fails_the_run(user, hosts, victim):
    run = begin_paused(user, hosts, FROM_COPY, "echo $rank >>log; true")
    for pid in processes_of(user, victim):
        with contextlib.suppress(ProcessLookupError):  # an anchor ends with its agent
            os.kill(pid, signal.SIGKILL)
    (hosts["south"].home / ".go").touch()
    assert user.end(run, status=None, err="on south").status != 0
    user.expect_nothing_left()


def test_a_process_that_waits_for_a_silent_server_can_be_killed(user, hosts):
    status = hosts["south"].home / ".status"
    run = begin_paused(user, hosts, FROM_COPY, """[ $rank = 0 ] || { here=$PWD; cd
        (touch .begun; exec cat $here/job) & await .begun; sleep 0.1
        kill -KILL $!; wait $!; echo $? >.status; }""".replace("\n", ";"))
    (server,) = processes_of(user, "--directory-server")
    os.kill(server, signal.SIGSTOP)
    (hosts["south"].home / ".go").touch()
    pvmtest.wait_until(lambda: status.exists() and status.read_text(), "the reader has ended")
    os.kill(server, signal.SIGCONT)
    user.end(run)
    assert status.read_text() == "137\n"


@faults
@pytest.mark.parametrize("victim, log", [("north", "old\nresumed\n"),
                                         ("west", "old\nfirst\nresumed\n")])
def test_the_command_runs_again_after_the_loss_of_any_host(user, hosts, victim, log):
    hosts.make("west").allow_fuse()
    user.write("log", "old\n")
    script(user, """
        [ "$PVM_RESUMED" != 1 ] || { [ $rank != 1 ] || echo resumed >>log; exit; }
        [ $rank != 1 ] || { echo first >>log; echo ready; }
        while sleep 0.05; do cat log >/dev/null; done""")
    user.sh("pvm add north south west")
    run = user.begin(f"{SHARE} --restart --host north,south,west ./job")
    assert run.stdout.readline() == b"ready\n"
    user.sh(f"pvm spawn -{victim} /bin/sh -c 'kill -9 $PPID' || true")
    user.end(run, err="restart 1 of 3")
    assert user.read("log") == log


@faults
@pytest.mark.parametrize("places", ["north,south,west", "west,north,south"])
def test_a_restart_from_a_checkpoint_gives_the_same_files(user, hosts, places):
    results = "cat log && od -An -i values && rm log values"
    hosts.make("west").allow_fuse()
    user.sh(f"pvm mpicc {HERE}/steps.c -o steps && pvm mpirun -n 3 ./steps")
    expected = user.sh(results).out
    user.sh(f"{SHARE} --checkpoint saved --checkpoint-every 0 --restart --host {places} "
            "./steps lose", err="the job restarts from commit")
    user.sh(results, expected)
