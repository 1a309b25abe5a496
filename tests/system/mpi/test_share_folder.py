# SPDX-License-Identifier: BSD-3-Clause
"""With --share-folder, all hosts work in one directory."""
import contextlib
import os
import re
import shlex
import shutil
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


PARTS = """
    turn 0 'python3 -c "import tempfile; print(tempfile.mkdtemp())" >name'
    parts=$(cat name)
    turn 1 'mkdir -p $parts; echo 1 >$parts/1; %s'
    turn 0 'echo 0 >$parts/0; %s'"""
REMOVE = 'python3 -c "import shutil; shutil.rmtree(\\"$parts\\")"'


@LAYOUTS
def test_parts_in_a_temporary_directory_fail_the_run_or_meet(user, layout):
    script(user, PARTS % (":", f"ls $parts; {REMOVE}"))
    user.sh(f"{SHARE} {layout} ./job", "0\n", status=1, err="--same-path --env TMPDIR=$PWD/tmp")
    user.sh(f"rm .turn*; mkdir tmp; {SHARE} --same-path --env TMPDIR=$PWD/tmp {layout} ./job",
            "0\n1\n", err="")


@pytest.mark.parametrize("writer, maker, fault", [
    (":", "test -e $parts/1; rm -r $parts", "found missing"),
    (":", REMOVE, ""),
    (":", "rm -r $parts", ""),
    ("cat $parts/1 >/dev/null", "ls $parts >/dev/null; rm -r $parts", ""),
    ("mkdir -m 700 $parts.own; echo 1 >$parts.own/1",
     "mkdir -m 700 $parts.own; ls $parts.own; rm -r $parts $parts.own", "")])
def test_a_temporary_directory_may_hold_scratch_files(user, writer, maker, fault):
    script(user, PARTS % (writer, maker))
    user.sh(f"{SHARE} {FROM_COPY} ./job", "", status=1 if fault else 0, err=fault)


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
def test_a_reader_that_is_ahead_lets_the_serving_host_truncate(user, layout):
    (user.folder / "big").write_bytes(b"o" * 3000000)
    script(user, """
        turn 1 'exec 3<big; dd bs=4096 count=10 status=none <&3 >/dev/null'
        turn 0 'truncate -s 40963 big || exit'
        turn 1 'cat <&3'""")
    user.sh(f"{SHARE} {layout} ./job", "ooo", err="")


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
            err="r.scr along from tmp/a to out/final/a")


@LAYOUTS
def test_they_follow_the_renames_of_other_hosts(user, layout):
    user.write("in/seed.own", "seed\n")
    script(user, """
        turn 1 'mkdir -p a/deep b; echo a >a/1.own; echo b >b/2.own; echo deep >a/deep/3.own'
        turn 0 'mv a c; mv b a; mv c b; mv in moved'
        turn 1 'ls a b | xargs; cat b/deep/3.own moved/seed.own'
        turn 0 'mv a last'""")
    user.sh(f"{SHARE} {layout} --per-host '*.own' ./job && cat last/*.own b/*.own moved/* && ls",
            "a: 2.own b: 1.own deep\ndeep\nseed\n" "b\na\nseed\n" "b\njob\nlast\nmoved\n")


def append_beside_rank_0(user, mebibytes):
    """Rank 1 appends long lines, by write() and by writev(), while rank 0 appends short ones."""
    user.write("append.py", f"""
        import os, sys, time
        fd = os.open("log", os.O_WRONLY | os.O_APPEND | os.O_CREAT)
        if sys.argv[1] == "0":
            while not os.path.exists("done"):
                os.write(fd, b"0\\n")
                time.sleep(1e-5)
        else:
            while not os.path.getsize("log"):
                pass
            os.write(fd, b"1" * ({mebibytes} << 20) + b"\\n")
            os.writev(fd, [b"111"] * 999 + [b"\\n"])
            open("done", "w").close()
    """)
    script(user, "exec python3 append.py $rank")
    return user.sh(f"{SHARE} {FROM_HOME} ./job", status=None)


def test_a_long_append_stays_in_one_piece(user):
    assert append_beside_rank_0(user, 5).status == 0
    assert set(user.read("log").split()) == {"0", "1" * (5 << 20), "1" * 2997}


@full
def test_an_append_beyond_the_limit_stays_in_one_piece_or_fails(user):
    done = append_beside_rank_0(user, 70)
    is_whole = set(user.read("log").split()) == {"0", "1" * (70 << 20), "1" * 2997}
    assert (done.status, "a long append to log" in done.err) == (int(not is_whole), not is_whole)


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


def test_the_remedy_for_sqlite_keeps_all_rows(user):
    user.write("rows.py", """
        import sqlite3, sys
        base = sqlite3.connect("db", timeout=600, isolation_level=None)
        for statement in sys.argv[1:]:
            rows = base.execute(statement).fetchall()
        if statement.startswith("select"):
            print(len(rows))
    """)
    user.sh("python3 rows.py 'pragma journal_mode=wal' 'create table t (x)'")
    script(user, "python3 rows.py 'insert into t values '{'(1)','(2)'}")
    done = user.sh(f"{SHARE} {FROM_HOME} ./job", status=None, err="PRAGMA journal_mode=DELETE")
    assert done.status != 0 and "--per-host" not in done.err
    user.sh("python3 rows.py 'PRAGMA journal_mode=DELETE' 'delete from t' && "
            f"{SHARE} {FROM_HOME} ./job && python3 rows.py 'select x from t'", "4\n", err="")


@pytest.fixture
def owner(user):
    """She has files that other hosts do not get."""
    user.write(".pvmignore", "private*\nresults/\n*.log\nout/*.dat\n")
    for name in "private", "results/old", "run.log", "sum.log", "out/1.dat", ".env", ".git/config":
        user.write(name, "hers\n")
    write(user.home / "mesh/.netrc", "hers\n")
    (user.folder / "mesh").symlink_to("../mesh")
    return user


def test_all_ranks_see_the_names_of_her_ignored_files(owner):
    script(owner, """
        names() { find . ! -name '.turn*' -printf '%p %s\\n' | sort; }
        turn 0 'echo "$(names)" >~/names; cp ~/names .turn-names'
        turn 1 'names | cmp - .turn-names; rm -rf out/*.dat results; echo more >>sum.log
                mv run.log old.log'""")
    owner.sh(f"{SHARE} {FROM_HOME} ./job && ls . out | xargs && cat sum.log",
             ".: job mesh old.log out private sum.log out:\nhers\nmore\n", err="")


def test_an_ignored_program_disturbs_no_start(owner):
    owner.sh("cp /bin/true results/old && cp /bin/true private.so && chmod +x results/old")
    owner.sh(f"{SHARE} {FROM_HOME} echo hi", "hi\nhi\n", err="")


@pytest.mark.parametrize("option", ["", "--same-path"])
def test_the_program_itself_may_be_ignored(owner, option):
    write(owner.folder / "results/script", "#!/bin/sh\necho $1\n")
    owner.sh("cp /bin/echo results/sim")
    for program in "sim", "script":
        owner.sh(f"{SHARE} {option} {FROM_HOME} results/{program} hi", "hi\nhi\n", err="")


def test_all_ranks_read_what_the_run_writes_under_ignored_names(owner):
    owner.write("module.py", "print(7)\n")
    owner.sh("env -u PYTHONDONTWRITEBYTECODE python3 -c 'import module'", "7\n")
    script(owner, """
        turn 0 'echo 1 >results/new; echo 2 >run.log; mkdir t; echo 3 >t/a.log; mv t u'
        turn 1 'echo 4 >sum.log; echo 5 >t; mv t out/1.dat; mkdir v; echo 6 >v/.env'
        turn 2 'cat results/new run.log u/a.log sum.log out/1.dat v/.env
                python3 -c "import module"'""")
    owner.sh(f"{SHARE} --host localhost,north,south ./job | xargs", "1 2 3 4 5 6 7\n", err="")


def test_all_ranks_read_what_fortran_writes_over_an_ignored_file(owner):
    if not shutil.which("gfortran"):
        pytest.skip("it needs gfortran")
    owner.write("put.f90", """
        character(20) :: name, position
        call get_command_argument(1, name)
        call get_command_argument(2, position)
        open(10, file=name, position=position)
        write(10, '(a)') name(1:1)
        end
    """)
    script(owner, """
        turn 0 './put run.log asis'; turn 1 './put sum.log asis; cat run.log sum.log'
        turn 0 './put private append'; turn 1 'cat private 2>/dev/null; :'""")
    done = owner.sh(f"gfortran put.f90 -o put && {SHARE} {FROM_HOME} ./job", "r\ns\n", status=1,
                    err="could not read private")
    assert ".log" not in done.err


@pytest.mark.parametrize("command, fault", [
    ("printf x 1<>private; cat private", "read private"),
    ("cat results/*", "read results/old, because other hosts do not get your results;"),
    ("echo more >>sum.log; cat sum.log", "read sum.log"),
    ("mv out new; cat new/1.dat", "change out, because other hosts do not get your out/1.dat"),
    ("cat .env", "add the line !.env"),
    ("cat mesh/.netrc", "read mesh/.netrc"),
    ("echo lost >.env", "change .env"),
    *(pytest.param(*case, marks=full) for case in [
        ("ln private public; cat public", "change private"),
        ("exec 3<private; rm private; cat <&3", "read private"),
        ("mv private private2; cat private2", "read private2"),
        ("echo lost >t; mv t .env", "change .env"),
        ("rm -r .git", "change .git/config")])])
def test_her_ignored_contents_and_secrets_are_not_served(owner, command, fault):
    script(owner, f"turn 1 '{command}; :' 2>/dev/null")
    owner.sh(f"{SHARE} {FROM_HOME} ./job", "", status=1, err=fault)
    assert owner.read(".env") == owner.read(".git/config") == "hers\n"


@full
def test_the_remedies_for_an_ignored_file_work(owner):
    script(owner, "turn 1 'cat results/old .env; :' 2>/dev/null")
    owner.sh(f"{SHARE} {FROM_HOME} --per-host results --per-host .env ./job", "")
    owner.sh(f"rm .turn*; printf '!results\\n!.env\\n' >>.pvmignore; {SHARE} {FROM_HOME} ./job",
             "hers\nhers\n")


@pytest.mark.parametrize("edit", [pytest.param("echo edit >>private", marks=full),
                                  "echo edit >saved; mv saved private"])
def test_her_own_edit_during_the_run_is_not_served(owner, hosts, edit):
    run = begin_paused(owner, hosts, FROM_HOME, "turn 1 'cat private; :' 2>/dev/null")
    owner.sh(edit)
    (hosts["south"].home / ".go").touch()
    owner.end(run, "", status=1, err="could not read private")


@LAYOUTS
def test_links_lead_where_they_do_on_one_computer(user, layout):
    write(user.home / "mesh/points", "1 2 3\n")
    user.sh("ln -s ../mesh mesh")
    script(user, """
        turn 0 'echo a >a; ln -s $PWD/a to-a'
        turn 1 'cat to-a mesh/points; ls mesh/; echo b >b; ln -s $PWD/b to-b; rm -r mesh'
        turn 0 'cat to-b >seen'""")
    user.sh(f"{SHARE} {layout} ./job && cat seen to-b ../mesh/points",
            "a\n1 2 3\npoints\nb\nb\n1 2 3\n")


def test_it_works_with_her_software_in_one_user_namespace(user, hosts):
    hosts["south"].as_root("mount --bind /dev/null /usr/bin/tac")
    script(user, """turn 0 'seq 2 >list'; turn 1 'tac list'
        [ $rank = 0 ] || readlink /proc/self/ns/user >>spaces""")
    user.sh(f"{SHARE} --software mine --same-path --host north,south:2 ./job && "
            "uniq spaces | wc -l", "2\n1\n1\n", err="")


@pytest.mark.parametrize("option", ["", pytest.param("--same-path", marks=full)])
def test_her_active_venv_may_lie_in_it(user, option):
    user.sh("/usr/bin/python3 -m venv --without-pip .venv && "
            "echo 'print(5)' >$(echo .venv/lib/*/site-packages)/mine.py")
    user.sh(f". .venv/bin/activate; {SHARE} {option} {FROM_HOME} python -m mine", "5\n5\n", err="")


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


def test_a_spawn_on_a_host_without_fuse_ends_the_run(user, hosts):
    hosts.make("west")
    user.write("pool.c", """
        #include <mpi.h>
        #include <unistd.h>
        int main(int argc, char **argv) {
            MPI_Comm other;
            MPI_Init(&argc, &argv);
            MPI_Comm_set_errhandler(MPI_COMM_SELF, MPI_ERRORS_RETURN);
            MPI_Comm_spawn("true", MPI_ARGV_NULL, 1, MPI_INFO_NULL, 0, MPI_COMM_SELF, &other,
                           MPI_ERRCODES_IGNORE);
            pause();
        }
    """)
    done = user.sh(f"pvm mpicc pool.c -o pool && {SHARE} --host localhost,west -n 1 ./pool",
                   status=1, err="west cannot take part")
    assert done.err.count("west cannot take part") == 1 and "/dev/fuse" in done.err


# ---- failures ----

FILLERS = {"write": "dd if=/dev/zero of=big bs=1M count=3; rm big",
           "fclose": "seq 1000000 >big; rm big",
           "exit": "fallocate -l $(($(stat -f -c %a*%S .))) room; ./forget"}


@pytest.mark.parametrize("rank, filler", [(1, "write"), (0, "write"), (0, "fclose"), (0, "exit")])
def test_a_full_disk_fails_the_run(user, rank, filler):
    (user.folder / "small").mkdir()
    user.write("forget.c", '#include <stdio.h>\nint main(void) { fputs("1", fopen("big", "w")); }')
    enter = fakessh.in_namespaces("m", "mount -t tmpfs -o size=2m none small; cp job small; "
                                       "cc forget.c -o small/forget")
    script(user, f"turn {rank} '{FILLERS[filler]}' 2>/dev/null")
    user.sh(shlex.join([*enter, "sh", "-c", f"cd small && {SHARE} {FROM_HOME} ./job"]), status=1,
            err="could not write big")


def test_a_full_disk_under_the_served_copy_fails_the_run(user):
    fill = fakessh.in_namespaces("m", "mkdir small; mount -t tmpfs -o size=64k none small")
    fill += ["sh", "-c", "seq 100000 >small/big"]
    script(user, f"[ $rank != 0 ] || {shlex.join(fill)} 2>/dev/null; :")
    user.sh(f"{SHARE} {FROM_COPY} ./job", status=1, err="on north could not write small/big")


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
