# SPDX-License-Identifier: BSD-3-Clause
"""MPI programs that list their state and commit."""
import re
import shutil

import pytest

from mpi_tools import HERE, library_of, need

pytestmark = pytest.mark.faults
full = pytest.mark.full

SAVING = "pvm mpirun --checkpoint saved --checkpoint-every 0"


@pytest.fixture
def user(vm):
    library_of(vm.build)
    vm.write("steps.c", (HERE / "steps.c").read_text())
    vm.sh("pvm mpicc steps.c -o steps")
    return vm


def take_results(user):
    return user.sh("cat log && od -An -i values && rm log values").out


def undisturbed(user):
    user.sh("pvm mpirun -n 3 ./steps", out="from step 0\n", err="")
    return take_results(user)


def test_without_options_the_calls_succeed_and_store_nothing(user):
    user.sh("./steps && pvm mpirun -n 2 ./steps ibarrier && ls -A", err="",
            out="from step 0\n" * 2 + "log\nsteps\nsteps.c\nvalues\n")


@pytest.mark.parametrize("places", ["north,south,west",
                                    pytest.param("localhost:2,west", marks=full)])
def test_a_restart_after_a_lost_host_gives_the_same_files(user, hosts, places):
    expected = undisturbed(user)
    for name in "north", "south", "west":
        hosts.make(name)
    done = user.sh(f"{SAVING} --restart --host {places} ./steps lose",
                   err="the job restarts from commit")
    assert re.fullmatch("from step 0\nfrom step [1-5]\n", done.out)
    assert take_results(user) == expected


@full
def test_without_restart_the_same_command_resumes(user, hosts):
    expected = undisturbed(user)
    hosts.make("north")
    hosts.make("west")
    line = f"{SAVING} --host localhost,north,west ./steps lose"
    done = user.sh(line, status=1, err="the same command resumes from commit")
    assert "replaced" not in done.err
    assert re.fullmatch("from step [1-5]\n", user.sh(line).out)
    assert take_results(user) == expected


def test_a_checkpoint_resumes_after_a_change_of_pvms_library_but_not_of_the_users(user):
    upgraded = user.tmp / "upgraded"
    for part in user.build.bin, user.build.lib:
        shutil.copytree(part, upgraded / part.name, ignore=shutil.ignore_patterns("*.a"))
    user.sh("mkdir -p pvm3/mpi && echo 'int model;' | cc -shared -xc - -o pvm3/mpi/libmodel.so && "
            f"{upgraded}/bin/pvm mpicc steps.c -o steps -Wl,--no-as-needed -Lpvm3/mpi -lmodel "
            '-Wl,-rpath,"$PWD/pvm3/mpi"')
    line = f"exec {upgraded}/bin/pvm mpirun --checkpoint saved -n 2 ./steps hang"
    for start in b"from step 0\n", b"from step 5\n":
        run = user.begin(line)
        assert [run.stdout.readline() for _ in range(2)] == [start, b"waiting\n"]
        run.terminate()
        user.end(run, status=None, err="resumes from commit")
        with open(upgraded / "lib/pvm3/mpi/libmpi.so.40", "ab") as library:
            library.write(b"changed")
    user.sh(f"echo changed >>pvm3/mpi/libmodel.so; {line}", status=1,
            err="another program or build")


@full
def test_sigterm_stores_the_last_commit_of_ranks_that_wait_in_mpi(user, hosts):
    hosts.make("north")
    run = user.begin("exec pvm mpirun --checkpoint saved --host north:2 ./steps hang")
    assert [run.stdout.readline() for _ in range(2)] == [b"from step 0\n", b"waiting\n"]
    run.terminate()
    user.end(run, status=None, err="resumes from commit 5")


@full
def test_a_detached_run_restarts(user, hosts):
    expected = undisturbed(user)
    for name in "north", "south", "west":
        hosts.make(name)
    user.sh(f"{SAVING} --restart --detach --name steps -n 3 --host north,south,west "
            "./steps lose </dev/null && pvm runs steps wait")
    assert re.search("from step [1-5]\n", user.sh("pvm runs steps fetch").out)
    assert take_results(user) == expected


@full
def test_check_restart_finds_a_forgotten_variable(user):
    assert "Passed" in user.sh("pvm mpirun --check-restart -n 2 ./steps").out
    user.sh("pvm mpirun --check-restart -n 2 ./steps forget", status=1)


def test_check_restart_says_that_it_cannot_test_restart_files(vm):
    library_of(vm.build)
    assert "own restart files" in vm.sh("pvm mpirun --check-restart -n 1 true", status=2).out


def test_a_commit_allows_what_a_restart_does_not_lose(user):
    done = user.sh(f"{SAVING} -n 3 ./steps allowed", out="from step 0\n")
    assert "warning" not in done.err


MESSAGE = r"rank 1 on \S+: pvm_commit: the message from rank 0 with tag 7 "


@pytest.mark.parametrize("mode, cause", [
    ("unreceived", MESSAGE + "was sent and not received"),
    ("ibarrier", "a nonblocking collective call is unfinished"),
    *(pytest.param(*case, marks=full) for case in [
        ("offered", MESSAGE + "was sent and not received"),
        ("unwaited", MESSAGE + "has an unfinished receive"),
        ("bcast", "rank 0 has begun a collective call that this rank has not"),
        ("iwrite", "a nonblocking file operation is unfinished"),
        ("split", "a split collective file operation is unfinished"),
        ("recover", r"no use for pvm_recover\(\)"),
        ("name", 'the team of an MPI program is "MPI_COMM_WORLD"')])])
def test_a_mistake_ends_the_run_and_is_not_stored(user, mode, cause):
    err = user.sh(f"{SAVING} --restart -n 2 ./steps {mode}", status=1).err
    assert re.search(cause, err)
    assert not re.search("restarts|MPI_Finalize|from commit [3-9]", err)


@full
def test_a_rank_that_fails_gives_its_status(user):
    err = user.sh(f"{SAVING} --restart -n 3 ./steps exit", status=3, err="rank 1").err
    assert "restarts" not in err


@full
def test_a_program_without_commits_gets_a_warning(user):
    user.write("rank.c", (HERE / "rank.c").read_text())
    user.sh(f"pvm mpicc rank.c -o rank && {SAVING} -n 2 ./rank", err="--checkpoint had no effect")


SOURCES = {
    "mpicxx": ("c++", "count.cpp", """
        #include <mpi.h>
        #include <pvmstate.h>
        #include <iostream>
        int main()
        {
            int step = 0;
            MPI_Init(nullptr, nullptr);
            pvm_keep("MPI_COMM_WORLD", &step, 1, PVM_INT);
            std::cout << step++ << std::endl;
            pvm_commit("MPI_COMM_WORLD");
            return MPI_Finalize() + 4;
        }
    """),
    "mpifort": ("gfortran", "count.f90", """
        module state
          use pvmstate
          integer, target :: step = 0
        contains
          subroutine list_state()
            call pvmfkeep('MPI_COMM_WORLD', step, info)
          end subroutine
        end module

        use mpi
        use state
        call MPI_Init(ierr)
        call pvmfstate('MPI_COMM_WORLD', list_state, info)
        print '(i0)', step
        step = step + 1
        call pvmfcommit('MPI_COMM_WORLD', info)
        call MPI_Finalize(ierr)
        stop 4
        end
    """)}


@full
@pytest.mark.parametrize("wrapper", SOURCES)
def test_the_wrappers_build_other_languages_with_no_further_option(vm, hosts, wrapper):
    compiler, name, text = SOURCES[wrapper]
    library_of(vm.build)
    need(compiler)
    hosts.make("north")
    vm.write(name, text)
    vm.sh(f"pvm {wrapper} {name} -o count")
    for step in "01":
        vm.sh(f"{SAVING} --host north ./count", out=f"{step}\n", status=4)


def test_message_handlers_hold_up_no_packet(vm):
    """--checkpoint installs handlers too. Rank 0 computes, and later only polls."""
    vm.write("handled.c", """
        #include <mpi.h>
        #include <pvm3.h>
        #include <sched.h>
        #include <stdio.h>
        static int handled;
        static int handle(int buffer) { return ++handled; }
        int main(int argc, char **argv)
        {
            static volatile int cell;
            int rank, one = 1, is_done = 0;
            MPI_Win win;
            MPI_Request request;
            MPI_Init(&argc, &argv);
            MPI_Comm_rank(MPI_COMM_WORLD, &rank);
            pvm_addmhf(pvm_mytid(), 5, 0, handle);
            MPI_Win_create((int *)&cell, 4, 4, MPI_INFO_NULL, MPI_COMM_WORLD, &win);
            pvm_psend(pvm_mytid(), 5, &one, 1, PVM_INT);
            if (rank == 1) {
                MPI_Win_lock(MPI_LOCK_SHARED, 0, 0, win);
                MPI_Put(&one, 1, MPI_INT, 0, 0, 1, MPI_INT, win);
                MPI_Win_unlock(0, win);
            }
            while (rank == 0 && !cell)
                sched_yield();
            MPI_Win_free(&win);
            MPI_Ibarrier(MPI_COMM_WORLD, &request);
            for (; !is_done; sched_yield())
                MPI_Test(&request, &is_done, MPI_STATUS_IGNORE);
            while (!handled)
                pvm_nrecv(-1, -1);
            printf("%d\\n", handled);
            return MPI_Finalize();
        }
    """)
    library_of(vm.build)
    vm.sh("pvm mpicc handled.c -o handled && "
          "pvm mpirun -S local:2 --map-by node -n 2 ./handled", "1\n1\n")
