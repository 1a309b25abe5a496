# SPDX-License-Identifier: BSD-3-Clause
"""MPI-IO by four ranks, on one host and on hosts with separate homes. files.c has the cases."""
import array
import os
import struct

import pytest

from mpi_tools import copy_sources, library_of

APART = "--host north:2,south,localhost"


@pytest.fixture
def run(vm, hosts):
    wrapper = library_of(vm.build) / "bin/mpicc"
    hosts.make("north")
    hosts.make("south")
    copy_sources(vm, "files.c")
    vm.sh(f"{wrapper} files.c -o files")
    return lambda cases, where=APART, **expected: vm.sh(
        f"pvm mpirun {where} -n 4 ./files {cases}", **expected)


def lines(*rows):
    """A row is a label and the number of each rank, or one number for all."""
    return "".join(f"{label}: {' '.join(map(str, numbers * (4 // len(numbers))))}\n"
                   for label, *numbers in rows)


@pytest.mark.parametrize("where", [APART, pytest.param("--oversubscribe", marks=pytest.mark.full)])
def test_views_give_each_rank_its_part_of_one_file(vm, run, where):
    run("matrix irregular external digits sizes", where, out=lines(
        ("written", 750 * 1602, 750 * 1400), ("read", 1500 * 3002 // 4), ("wrong", 0),
        ("written", 18000), ("neighbour", 1, 2, 3, 0),
        ("long", 0, -1000, -2000, -3000), ("extent", 4), ("too large", 1),
        ("digit", 4, 5, 6, 7), ("read", 2, 2, 2, 1),
        ("allocated", 100), ("end", 2, 2, 1, 1), ("beyond 8 GiB", 0, 4, 8, 12),
        ("there", 0, 1, 2, 3), ("after it", 0)))
    is_counting = (vm.folder / "matrix").read_bytes() == array.array(
        "i", range(1500 * 3002)).tobytes()
    assert is_counting
    assert vm.read("irregular") == "abcdaabbccddaaabbbcccddd" * 3000
    assert (vm.folder / "external").read_bytes() == struct.pack(
        ">8i", 0, 1, 2, 3, 0, -1000, -2000, -3000)
    assert vm.read("digits") == "01234567"
    assert not (vm.folder / "sizes").exists()


@pytest.mark.skipif(not os.path.exists("/proc/thread-self/io"), reason="no counts of I/O")
def test_small_pieces_are_gathered_and_the_first_host_does_its_own_io(vm, run):
    run("pieces", "--host north:2,south:2",
        out=lines(("few calls", 1), ("reads itself", 0, 1, 0, 0)))
    count = 3 << 19
    is_right = vm.read("pieces") == "abc" * (count - 100) + "a\0c" * 100 + "d" * count
    assert is_right


def test_the_first_rank_orders_accesses_also_while_it_computes(vm, run):
    # Each rank looks for the file "reversed" in its own copy, on purpose.
    run("threads shared atomic busy reversed", where=f"--per-host reversed {APART}", out=lines(
        ("for its own file", 0), ("for a shared file", 1, 0, 0, 0),
        ("appending", 407), ("letter", 1, 1, 3, 3), ("torn", 0), ("seen", 3, 0, 0, 0),
        ("has the file", 0, 0, 0, 1)))
    *unordered, ordered = vm.read("shared").split("\n")
    assert sorted(unordered) == sorted("0123" * 50) and ordered == "abbdddd"
    assert vm.read("reversed") == "3210"


def test_errors_reach_the_ranks_that_they_concern(vm, run):
    labels = ("missing", "exists", "one bad mode", "two modes", "full", "write only",
              "before the start", "unsorted")
    run("errors", out=lines(*((label, 1) for label in labels)))
    assert not (vm.folder / "bad").exists()
    done = run("fatal", "--oversubscribe", status=41, err="/dev/full: No space left on device")
    assert "rank 3" in done.err and "MPI_File_write" in done.err
    run("together", "--oversubscribe", status=41, err="in rank 3: /dev/full: No space left")


def test_a_deadlock_is_ended_once_the_files_are_closed(run):
    run("threads deadlock", "--oversubscribe", status=1, err="so they are ended")


# Each rank prints the TCP segments and bytes of 200 barriers, with a use of the files before each.
TRAFFIC = """
    #include <fcntl.h>
    #include <linux/tcp.h>
    #include <mpi.h>
    #include <netinet/in.h>
    #include <stdio.h>
    #include <sys/stat.h>
    #include <unistd.h>
    static unsigned segments, bytes;
    static void count(void)
    {
        segments = bytes = 0;
        for (int fd = 0; fd < 1024; fd++) {
            struct tcp_info info = {0};
            getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &(socklen_t){sizeof(info)});
            segments += info.tcpi_data_segs_out - info.tcpi_total_retrans;
            bytes += info.tcpi_bytes_sent - info.tcpi_bytes_retrans;
        }
    }
    int main(int argc, char **argv)
    {
        int rank, step = 0, has_route = 0;
        MPI_Init(&argc, &argv);
        MPI_Comm_rank(MPI_COMM_WORLD, &rank);
        if (*argv[1 + rank] == 'p')
            mkfifo(argv[1 + rank], 0600);
        const int fd = open(argv[1 + rank], O_RDWR | O_CREAT, 0600);
        for (; !has_route; count())
            MPI_Allreduce(&(int){segments > 20}, &has_route, 1, MPI_INT, MPI_LAND, MPI_COMM_WORLD);
        const unsigned first_segments = segments, first_bytes = bytes;
        for (; step < 200 && write(fd, "x", 1) == 1; step++)
            MPI_Barrier(MPI_COMM_WORLD);
        count();
        printf("%u %u\\n", segments - first_segments, bytes - first_bytes);
        return MPI_Finalize() + (step < 200);
    }
"""


def test_files_add_no_tcp_packet_to_the_next_message_and_pipes_no_bytes(vm, hosts):
    def traffic(files):
        words = vm.sh(f"pvm mpirun --host localhost,north -n 2 ./traffic {files}").out.split()
        assert len(words) == 4, words
        return max(map(int, words[::2])), max(map(int, words[1::2]))

    if not (vm.build.lib / "libpvm3seal.so").exists():
        pytest.skip("built without direct routes")
    hosts.make("north")
    vm.write("traffic.c", TRAFFIC)
    vm.sh(f"{library_of(vm.build)}/bin/mpicc traffic.c -o traffic")
    _, plain_bytes = traffic("/dev/null /dev/null")
    segments, file_bytes = traffic("zero one")
    assert segments < 300 and file_bytes > 1.2 * plain_bytes
    vm.sh("mkfifo present")
    for pipe in "present", "planned":
        assert traffic(f"{pipe} /dev/null")[1] < 1.2 * plain_bytes
