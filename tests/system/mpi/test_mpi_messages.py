# SPDX-License-Identifier: BSD-3-Clause
"""Messages, collective calls and communicators of the MPI library, on one host and on several.
Generated programs must print what they print under Open MPI."""
import os
import pathlib

import pytest

import pvmtest
from mpi_tools import copy_sources, library_of, open_mpi_library

OPEN_MPI = ("mpirun.openmpi --allow-run-as-root --oversubscribe --bind-to none "
            "--mca mpi_yield_when_idle 1")
HOSTS = {"one host": "--oversubscribe", "three hosts": "--oversubscribe -S local:3 --map-by node"}
on_each_placement = pytest.mark.parametrize("where", HOSTS.values(), ids=HOSTS)

# glibc then overwrites all memory that is freed.
SCRUB = "-x GLIBC_TUNABLES=glibc.malloc.perturb=165:glibc.malloc.tcache_count=0"

# Yama and containers answer in this way.
FORBID_READING = """
    #include <errno.h>
    long process_vm_readv(void) { errno = EPERM; return -1; }
"""

# Reports each long copy between processes, and lets those of $REFUSED fail.
WATCH_COPIES = """
    #define _GNU_SOURCE
    #include <errno.h>
    #include <stdio.h>
    #include <stdlib.h>
    #include <string.h>
    #include <sys/syscall.h>
    #include <sys/uio.h>
    #include <unistd.h>
    typedef const struct iovec *pieces;
    static long copy(const char *name, long call, pid_t pid, pieces here, pieces there)
    {
        if (here->iov_len > 8 && strstr(getenv("REFUSED"), name)) {
            errno = EFAULT;
            return -1;
        }
        const long copied = syscall(call, pid, here, 1L, there, 1L, 0L);
        if (copied > 8)
            puts(name);
        return copied;
    }
    #define COPY(name) ssize_t process_vm_##name##v(pid_t pid, pieces here, unsigned long count, \\
        pieces there, unsigned long others, unsigned long flags) \\
        { return copy(#name, SYS_process_vm_##name##v, pid, here, there); }
    COPY(read)
    COPY(write)
"""

# Imitates Yama's ptrace_scope 1 for the copies of WATCH_COPIES: a process may reach another if that
# has named one of its ancestors. The link tracer.PID leads to the named one.
YAMA = """
    #define _GNU_SOURCE
    #include <errno.h>
    #include <linux/prctl.h>
    #include <stdio.h>
    #include <stdlib.h>
    #include <sys/syscall.h>
    #include <unistd.h>
    int prctl(int option, long a, long b, long c, long d)
    {
        char link[64], tracer[64], name[64] = "";
        if (option == PR_GET_NO_NEW_PRIVS || option == PR_GET_SECCOMP)
            return getenv("IS_WATCHED") != NULL;
        const int status = syscall(SYS_prctl, option, a, b, c, d);
        if (option != PR_SET_PTRACER)
            return status;
        sprintf(tracer, "/proc/%ld/comm", a);
        fscanf(fopen(tracer, "r"), "%s", name);
        printf("permits %s\\n", name);
        sprintf(link, "tracer.%d", getpid());
        sprintf(tracer, "%ld", a);
        return symlink(tracer, link);
    }
    long checked_syscall(long call, int pid, void *here, long count, void *there, long others)
    {
        char path[64], tracer[64] = "";
        int ancestor = getpid();
        sprintf(path, "tracer.%d", pid);
        readlink(path, tracer, sizeof(tracer));
        while (ancestor > 0 && ancestor != atoi(tracer)) {
            sprintf(path, "/proc/%d/stat", ancestor);
            FILE *file = fopen(path, "r");
            if (fscanf(file, "%*d (%*[^)]) %*c %d", &ancestor) != 1)
                ancestor = 0;
            fclose(file);
        }
        errno = EPERM;
        return ancestor > 0 ? syscall(call, pid, here, count, there, others, 0L) : -1;
    }
"""

# Runs a whole program, whose main() has another name, on a thread with little stack.
SMALL_STACK = """
    #include <limits.h>
    #include <pthread.h>
    #include <stdlib.h>
    #undef main
    int inner_main(int argc, char **argv);
    static int count;
    static void *run(void *words) { exit(inner_main(count, words)); }
    int main(int argc, char **argv)
    {
        pthread_t thread;
        pthread_attr_t small;
        count = argc;
        pthread_attr_init(&small);
        pthread_attr_setstacksize(&small, PTHREAD_STACK_MIN > 32768 ? PTHREAD_STACK_MIN : 32768);
        pthread_create(&thread, &small, run, argv);
        pthread_join(thread, 0);
        return 1;
    }
"""


def is_copying_forbidden():
    scope = pathlib.Path("/proc/sys/kernel/yama/ptrace_scope")
    return scope.exists() and int(scope.read_text()) > 1


def build(vm, name):
    wrapper = library_of(vm.build) / "bin/mpicc"
    copy_sources(vm, f"{name}.c")
    vm.sh(f"{wrapper} -pthread {name}.c -o {name}")


@pytest.mark.parametrize("ranks", [5, *(pytest.param(n, marks=pytest.mark.full)
                                        for n in (1, 2, 8, 13))])
def test_generated_programs_agree_with_open_mpi(vm, ranks):
    library_of(vm.build)
    open_mpi_library(vm)
    copy_sources(vm, "drawn.c")
    vm.sh("mpicc.openmpi -O1 drawn.c -o drawn")
    vm.write("forbid.c", FORBID_READING)
    vm.sh("cc -shared -fPIC forbid.c -o forbid.so")
    seeds = pvmtest.size(8, 20, 60)
    command = f"-n {ranks} ./drawn {100 * ranks} {seeds}"
    expected = vm.sh(f"{OPEN_MPI} {command}").out
    assert expected.count("\n") == 25 * seeds
    for options in *HOSTS.values(), "--oversubscribe -x LD_PRELOAD=$PWD/forbid.so":
        vm.sh(f"pvm mpirun {options} {command}", out=expected)
    vm.sh("pvm mpicc -DPERSISTENT drawn.c -o drawn")
    vm.sh(f"pvm mpirun {HOSTS['three hosts']} {SCRUB} {command}", out=expected)


@on_each_placement
def test_modes_errors_probes_and_threads(vm, where):
    build(vm, "promises")
    vm.sh(f"pvm mpirun {where} -n 2 ./promises synchronous truncated cancelled probed buffered "
          "disconnected persistent synchronous_lengths")
    vm.sh(f"pvm mpirun {where} {SCRUB} -n 3 ./promises threads freed_in_messages freed_in_scan")


@pytest.mark.parametrize("name, words", [("drawn", "0 4"), ("datatypes", "0 100")])
def test_a_thread_with_a_small_stack_can_call_mpi(vm, name, words):
    copy_sources(vm, f"{name}.c")
    vm.write("small.c", SMALL_STACK)
    vm.sh(f"{library_of(vm.build)}/bin/mpicc -pthread -Dmain=inner_main {name}.c small.c")
    for where in HOSTS.values():
        assert vm.sh(f"pvm mpirun {where} -n 2 ./a.out {words}").out


@on_each_placement
def test_large_counts_exchanges_and_the_tool_interface(vm, where):
    build(vm, "large")
    vm.sh(f"pvm mpirun {where} {SCRUB} -n 3 ./large collectives datatypes exchanges tools")


def test_both_ranks_copy_a_long_message_and_either_copy_may_fail(vm):
    build(vm, "promises")
    vm.write("watch.c", WATCH_COPIES)
    vm.sh("cc -shared -fPIC watch.c -o watch.so && cp watch.so vgpreload.so")

    def copies(refused, options="", library="watch"):
        out = vm.sh(f"pvm mpirun --oversubscribe -x LD_PRELOAD=$PWD/{library}.so {options} "
                    f"-x REFUSED={refused} -n 2 ./promises helped").out
        return out.count("read"), out.count("write")

    if len(os.sched_getaffinity(0)) < 2 or is_copying_forbidden():
        pytest.skip("it needs two processors, and a system that lets processes read each other")
    assert copies("none", "-x FLAG=$PWD/flag") == (4, 4)
    assert copies("write") == (4, 0)
    assert copies("read") == (0, 4)
    assert copies("read,write") == (0, 0)
    assert copies("none", library="vgpreload") == (4, 0)


def test_under_yama_ranks_permit_the_tasks_of_their_daemon_to_copy(vm):
    if is_copying_forbidden():
        pytest.skip("it needs a system that lets processes read each other")
    build(vm, "promises")
    vm.write("yama.c", YAMA)
    vm.write("watch.c", WATCH_COPIES)
    vm.sh("cc -c -fPIC -Dsyscall=checked_syscall watch.c && cc -shared -fPIC yama.c watch.o")
    start = "pvm mpirun --oversubscribe -x LD_PRELOAD=$PWD/a.out -x REFUSED=none"
    # A script stands between the daemon and each rank.
    program = "-n 2 sh -c './promises helped; exit $?'"
    lines = vm.sh(f"{start} {program}").out.splitlines()
    assert set(lines) - {"write"} == {"permits pvmd", "read"}
    vm.sh(f"{start} -x IS_WATCHED=1 {program}", out="")


def test_short_blocks_of_a_root_travel_by_host(vm):
    build(vm, "promises")
    vm.sh("pvm mpirun --oversubscribe -S local:2 --map-by node -n 8 ./promises bundled")


def test_the_quick_ways_give_the_results_of_the_general_ones(vm):
    build(vm, "shortcuts")
    vm.sh(f"pvm mpirun --oversubscribe {SCRUB} -n 2 ./shortcuts")


@on_each_placement
def test_programs_may_rely_on_buffering_and_memory_stays_bounded(vm, where):
    build(vm, "promises")
    vm.sh(f"pvm mpirun {where} -n 2 ./promises buffering held_back")
    vm.sh(f"pvm mpirun {where} -x FLAG=$PWD/flag -n 2 ./promises scanned")


@pytest.mark.full
@on_each_placement
def test_a_message_may_exceed_2_gib(vm, where):
    build(vm, "promises")
    vm.sh(f"pvm mpirun {where} -n 2 ./promises huge")
    build(vm, "large")
    vm.sh(f"pvm mpirun {where} -n 2 ./large huge")


def test_sums_have_the_same_bits_in_all_ranks_and_runs(vm):
    build(vm, "promises")
    command = f"pvm mpirun {HOSTS['three hosts']} -n 7 ./promises bits"
    done = vm.sh(f"for run in 1 2 3; do {command}; done")
    lines = done.out.splitlines()
    assert len(lines) == 21 and len(set(lines)) == 1


def test_a_single_rank_has_threads_and_does_not_wait_for_ever(vm):
    build(vm, "promises")
    vm.sh("./promises threads")
    vm.write("alone.c", """
        #include <mpi.h>
        int main(int argc, char **argv)
        {
            MPI_Init(&argc, &argv);
            return MPI_Recv(&argc, 1, MPI_INT, 0, 0, MPI_COMM_WORLD, MPI_STATUS_IGNORE);
        }
    """)
    vm.sh(f"{library_of(vm.build)}/bin/mpicc alone.c -o alone && ./alone", status=1,
          err="MPI_Recv: the program has only one rank")


def test_a_deadlock_is_explained_by_ranks_calls_and_tags(vm):
    build(vm, "promises")
    vm.start()
    # Until the file `go` exists, rank 2 computes and the launcher ends nothing.
    run = vm.begin("exec pvm mpirun --oversubscribe -n 3 ./promises deadlock")
    waits = ["is rank 0 and waits in MPI_Ssend for rank 1, tag 5",
             "is rank 1 and waits in MPI_Recv for rank 0, tag 6"]
    pvmtest.wait_until(lambda: all(wait in vm.sh("pvm why; true").out for wait in waits),
                       "both waits")
    vm.write("go", "")
    done = vm.end(run, status=1, err="deadlock")
    assert "waits in MPI_Barrier for rank" in done.err
    assert "each receive has its send" in done.err and "kill-on-bad-exit" not in done.err
