# SPDX-License-Identifier: BSD-3-Clause
"""One-sided communication, on one host and on several. windows.c has the cases."""
import re

import pytest

import pvmtest
from mpi_tools import copy_sources, library_of, open_mpi_library

# Open MPI 4.1's default for windows crashes in correct programs.
OPEN_MPI = ("mpirun.openmpi --allow-run-as-root --oversubscribe --bind-to none "
            "--mca mpi_yield_when_idle 1 --mca osc pt2pt")
HOSTS = {"one host": "--oversubscribe", "two hosts": "--oversubscribe -S local:2 --map-by node"}
on_each_placement = pytest.mark.parametrize("where", HOSTS.values(), ids=HOSTS)
SAVING = "pvm mpirun --oversubscribe --checkpoint saved --checkpoint-every 0"

# Each step adds to the next rank's cell, and leaves that access to the commit. The first start ends
# after the third commit. The argument names a mistake.
COUNTING = """
    #include <mpi.h>
    #include <pvmstate.h>
    #include <stdio.h>
    int main(int argc, char **argv)
    {
        const char mistake = argc > 1 ? argv[1][0] : 0;
        int rank, step = 0, cell = 0, five = 5;
        MPI_Win win;
        MPI_Init(&argc, &argv);
        MPI_Comm_rank(MPI_COMM_WORLD, &rank);
        MPI_Win_create(&cell, sizeof(cell), 1, MPI_INFO_NULL, MPI_COMM_WORLD, &win);
        pvm_keep("MPI_COMM_WORLD", &step, 1, PVM_INT);
        pvm_keep("MPI_COMM_WORLD", &cell, 1, PVM_INT);
        if (mistake != 'e') MPI_Barrier(MPI_COMM_WORLD);
        if (mistake == 'l') MPI_Win_lock(MPI_LOCK_SHARED, 1 - rank, 0, win);
        else MPI_Win_lock_all(0, win);
        do {
            MPI_Accumulate(&five, 1, MPI_INT, 1 - rank, 0, 1, MPI_INT, MPI_SUM, win);
            step++;
            pvm_commit("MPI_COMM_WORLD");
        } while (step % 3);
        MPI_Win_unlock_all(win);
        MPI_Win_free(&win);
        printf("%d\\n", cell);
        return MPI_Finalize() + 4;
    }
"""
# Ranks in separate containers see other descriptors, or none.
HIDE_DESCRIPTORS = """
    #define _GNU_SOURCE
    #include <fcntl.h>
    #include <string.h>
    #include <sys/stat.h>
    int stat64(const char *path, struct stat64 *status)
    {
        const int is_hidden = !strncmp(path, "/proc/", 6) && strstr(path, "/fd/");
        return fstatat64(AT_FDCWD, is_hidden ? "/" : path, status, 0);
    }
    int stat(const char *path, struct stat *status) { return stat64(path, (void *)status); }
"""


def build(vm):
    copy_sources(vm, "windows.c")
    vm.sh(f"{library_of(vm.build)}/bin/mpicc -pthread windows.c -o windows")


@pytest.mark.parametrize("ranks", [4, *(pytest.param(n, marks=pytest.mark.full) for n in (1, 7))])
def test_generated_programs_agree_with_open_mpi(vm, ranks):
    library_of(vm.build)
    open_mpi_library(vm)
    copy_sources(vm, "drawn_windows.c")
    vm.sh("mpicc.openmpi -O1 drawn_windows.c -o drawn")
    seeds = pvmtest.size(9, 36, 120)
    command = f"-n {ranks} ./drawn 1 {seeds}"
    expected = vm.sh(f"{OPEN_MPI} {command}").out
    assert len({line.split()[-1] for line in expected.splitlines()}) > 5 * seeds
    for where in HOSTS.values():
        vm.sh(f"pvm mpirun {where} {command}", out=expected)


@on_each_placement
def test_locks_progress_shared_memory_errors_and_threads(vm, where):
    build(vm)
    vm.sh(f"pvm mpirun {where} -n 4 ./windows contend passive moving shared errors dynamic tested")
    vm.sh(f"pvm mpirun {where} -n 2 ./windows threads pairs flushed")


def test_a_single_rank_needs_no_daemon(vm):
    build(vm)
    vm.sh("./windows books hints contend shared errors dynamic tested", err="")


def test_only_a_window_with_far_parts_has_a_thread(vm):
    build(vm)
    vm.sh("pvm mpirun --oversubscribe -n 2 ./windows unpaid")


def test_a_rank_that_waits_does_not_wake_its_service_thread(vm):
    build(vm)
    vm.sh(f"pvm mpirun {HOSTS['two hosts']} -n 2 ./windows undisturbed")


def test_an_idle_service_thread_does_not_make_its_rank_seem_to_wait(vm):
    build(vm)
    vm.start()
    run = vm.begin("exec pvm mpirun --oversubscribe -n 2 ./windows working")
    wait = "is rank 0 and waits in MPI_Recv for rank 1, tag 5"
    pvmtest.wait_until(lambda: wait in vm.sh("pvm why; true").out, "the wait of rank 0")
    assert "for any rank" not in vm.sh("pvm why; true").out
    vm.write("go", "")
    vm.end(run)


def test_errors_are_fatal_whatever_the_handler_of_the_communicator_is(vm):
    build(vm)
    vm.sh("./windows fatal", status=68,
          err="MPI_Accumulate failed (MPI_ERR_RMA_RANGE): the access covers the bytes 8 to 15")


def test_a_creation_that_meets_another_call_says_so(vm):
    build(vm)
    vm.sh("pvm mpirun --oversubscribe -n 2 ./windows astray", status=40,
          err="the order of the collective calls is not the same in all ranks")


def test_ranks_that_cannot_share_memory_lack_only_shared_windows(vm):
    build(vm)
    vm.write("hide.c", HIDE_DESCRIPTORS)
    vm.sh("cc -shared -fPIC hide.c -o hide.so")
    start = "pvm mpirun --oversubscribe -x LD_PRELOAD=$PWD/hide.so -n 2 ./windows"
    vm.sh(f"{start} contend")
    vm.sh(f"{start} shared", status=71, err="separate containers")


def test_a_window_orders_the_uses_of_a_file(vm, hosts):
    build(vm)
    hosts.make("north")
    hosts.make("south")
    vm.write("deck", "old\n")
    places = " : ".join(f"-n 1 --host {host} ./windows announced"
                        for host in ("north", "localhost", "south"))
    done = vm.sh(f"pvm add north south >&2 && pvm mpirun {places}", status=1)
    assert re.search("deck was changed on north, but read on south", done.err)


@pytest.mark.faults
def test_a_commit_covers_the_accesses_before_it_or_refuses(vm):
    library_of(vm.build)
    vm.write("count.c", COUNTING)
    vm.sh("pvm mpicc count.c -o count")
    for cell in 15, 30:
        vm.sh(f"{SAVING} -n 2 ./count", out=f"{cell}\n" * 2, status=4)
    for mistake, remedy in ("locked", "MPI_Win_unlock()"), ("early", "after listing the state"):
        vm.sh(f"rm -rf saved; {SAVING} -n 2 ./count {mistake}", status=1, err=remedy)
