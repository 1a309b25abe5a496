# SPDX-License-Identifier: BSD-3-Clause
"""Spawned ranks, ports and published names. spawns.c has the cases."""
import re
import socket

import pytest

import pvmtest
from computers import VirtualMachine
from fakeslurm import Cluster, job, pvm
from mpi_tools import copy_sources, library_of, need, open_mpi_library

OPEN_MPI = ("mpirun.openmpi --allow-run-as-root --oversubscribe --bind-to none "
            "--mca mpi_yield_when_idle 1 --mca osc pt2pt")
HERE = socket.gethostname()

# Gives two programs the ends of a socket. The first to come listens.
SOCKET = """
    #!/usr/bin/python3
    import os, socket, sys
    end = socket.socket(socket.AF_UNIX)
    try:
        end.bind("socket")
        end.listen()
        end = end.accept()[0]
    except OSError:
        while end.connect_ex("socket"):
            os.sched_yield()
    os.dup2(end.fileno(), 0)
    os.execv(sys.argv[1], sys.argv[1:])
"""

FORTRAN = """
    use MODULE
    implicit none
    HANDLE(Comm) :: parent, link
    character(len=MPI_MAX_PORT_NAME) :: port, found
    character(len=12) :: word
    character(len=3) :: rows(2, 3) = reshape([character(3) :: 'a b', 'c', '', 'd', '', ''], [2, 3])
    integer :: codes(2) = -1, e, i
    call MPI_Init(e)
    call MPI_Comm_get_parent(parent, e)
    if (parent /= MPI_COMM_NULL) then
        port = 'child'
        do i = 1, command_argument_count()
            call get_command_argument(i, word)
            port = trim(port) // '|' // word
        end do
        print '(a)', trim(port)
    else
        call MPI_Comm_spawn('./a.out  ', MPI_ARGV_NULL, 1, MPI_INFO_NULL, 0, MPI_COMM_SELF, link, &
                            MPI_ERRCODES_IGNORE, e)
        call MPI_Comm_spawn('a.out', [character(5) :: ' x', 'y', ''], 1, MPI_INFO_NULL, 0, &
                            MPI_COMM_SELF, link, MPI_ERRCODES_IGNORE, e)
        call MPI_Comm_spawn_multiple(2, ['./a.out', 'a.out  '], rows, [1, 1], &
                                     [MPI_INFO_NULL, MPI_INFO_NULL], 0, MPI_COMM_SELF, link, &
                                     codes, e)
        call MPI_Open_port(MPI_INFO_NULL, port, e)
        call MPI_Publish_name('sea  ', MPI_INFO_NULL, port, e)
        call MPI_Lookup_name('sea', MPI_INFO_NULL, found, e)
        call MPI_Close_port(found, e)
        if (any(codes /= MPI_SUCCESS) .or. found /= port) stop 1
    end if
    call MPI_Finalize(e)
    end
"""


@pytest.fixture(scope="module")
def program(build):
    with VirtualMachine(build) as builder:
        copy_sources(builder, "spawns.c")
        builder.sh(f"{library_of(build)}/bin/mpicc -pthread spawns.c -o spawns")
        yield (builder.folder / "spawns").read_bytes()


@pytest.fixture
def user(vm, program):
    (vm.folder / "spawns").write_bytes(program)
    vm.sh("chmod +x spawns")
    return vm


def lines_of(done):
    return sorted(done.out.splitlines())


def begin_server(user, options, clients):
    user.start()
    server = user.begin(f"exec pvm mpirun {options} ./spawns server {clients}")
    pvmtest.wait_until((user.folder / "port").exists, "the port")
    return server


@pytest.mark.parametrize("name", ["drawn", "drawn_windows"])
def test_generated_programs_among_several_worlds_agree_with_open_mpi(vm, name):
    """Open MPI starts all ranks at once, because it may hang or crash at the end of a spawn."""
    library_of(vm.build)
    open_mpi_library(vm)
    copy_sources(vm, f"{name}.c", "drawn_spawns.h")
    vm.sh(f"mpicc.openmpi {name}.c -o plain && "
          f"mpicc.openmpi -include drawn_spawns.h {name}.c -o spawning")
    for seed in range(1, 1 + pvmtest.size(1, 6, 30)):
        done = vm.sh(f"pvm mpirun -S local:2 -n {1 + seed % 2} ./spawning {seed} 3")
        assert done.out.count("\n") > 10 and int(done.err.split()[-1]) > 2
        vm.sh(f"{OPEN_MPI} -n {done.err.split()[-1]} ./plain {seed} 3", out=done.out)


@pytest.mark.parametrize("options, near", [("", 4), ("-S local:2 --map-by node", 2)])
def test_worlds_share_communicators_files_and_memory(user, options, near):
    start = f"OMPI_MCA_orte_set_default_slots=2 pvm mpirun {options} -n 2 ./spawns"
    user.sh(f"{start} multiple && {start} merged && wc -c <numbers", out=f"{near} near\n16\n")


@pytest.mark.parametrize("case", ["parting", "threads", "cousins", "unfreed"])
def test_a_single_rank_spawns(user, case):
    user.sh(f"pvm mpirun -n 1 ./spawns {case}", err="")


def test_spawned_ranks_get_the_hosts_files_and_variables_of_the_launch(user, hosts):
    hosts.make("north")
    hosts.make("south")
    user.sh("mkdir deep && echo south >listed && pvm add north south")
    start = "pvm mpirun -x COLOUR=red -n 1 --host"
    assert lines_of(user.sh(f"{start} localhost,north:2,south ./spawns where 3")) == [
        "+++", "0/3 on north in project, 4 0 red", "1/3 on north in project, 4 0 red",
        "2/3 on south in project, 4 0 red"]
    for keys in "host south", "hostfile listed":
        done = user.sh(f"{start} north:2,south ./spawns where 1 {keys} wdir deep "
                       "env COLOUR=blue appnum 7")
        assert lines_of(done) == ["+", "0/1 on south in deep, 3 7 blue"]
    user.sh("mkdir ~/bin && cp spawns ~/bin/outside")
    assert "0/1 on south" in user.sh(f"{start} north,south ~/bin/outside where 1").out
    user.write("deck", "old\n")
    done = user.sh(f"{start} north,south ./spawns stale", status=1)
    assert re.search("deck was changed on north, but read on south", done.err)


def test_spawned_ranks_see_the_directory_at_the_path_of_their_parent(user, hosts):
    others = hosts.make("north"), hosts.make("south")
    user.write("deck", "cards\n")
    user.sh("pvm add north south")
    for first in "localhost", "north":
        user.sh(f"pvm mpirun -n 1 --host {first},south,north ./spawns absolute")
    user.sh("pvm mpirun -n 2 --host localhost,north:2,south ./spawns merged", out="2 near\n")
    for host in others:
        stubs = f"find {host.home} {host.tmp} -type d -perm 1400; true"
        pvmtest.wait_until(lambda: not user.sh(stubs).out, "no stub")


def test_a_detached_run_spawns_on_its_other_hosts(user, hosts):
    hosts.make("north")
    hosts.make("south")
    user.sh("pvm mpirun --detach --name grow -usize 9 -n 1 --host north,south ./spawns where 1 "
            "</dev/null && pvm runs grow wait")
    assert lines_of(user.sh("pvm runs grow fetch")) == ["+", "0/1 on south in project, 9 0 -"]


def test_spawned_ranks_take_the_free_nodes_of_a_slurm_job(build, user):
    user.write("child", f"""
        #!/bin/sh
        COLOUR=$SLURMD_NODENAME exec {user.folder}/spawns "$@"
    """)
    with Cluster(build) as site:
        del site.env["PVM_POOL"]
        env = job(site, "11", "c1,c2,c3", SLURM_TASKS_PER_NODE="1(x3)",
                  CHILD=str(user.folder / "child"))
        done = pvm(site, "mpirun", "-n", 1, user.folder / "spawns", "where", 2, env=env)
    assert done.status == 0, done
    assert [line.split()[-1] for line in lines_of(done)] == ["++", "c2", "c3"]


def test_the_size_of_the_universe_can_be_given_as_to_mpich(user):
    for start, size in (("MPIEXEC_UNIVERSE_SIZE=5 pvm mpiexec", 5),
                        ("MPIEXEC_UNIVERSE_SIZE=5 pvm mpiexec -usize SYSTEM", 3)):
        assert f", {size} 0 -" in user.sh(f"{start} --host localhost:3 -n 1 ./spawns where 1").out
    user.sh("pvm mpiexec -usize many ./spawns where 1", status=1, err="not a number of ranks")


def test_spare_hosts_cost_a_run_without_spawns_nothing(user, hosts):
    hosts.make("north")
    user.sh("truncate -s 50G huge && pvm mpirun -n 2 --host localhost:2,north ./spawns mistakes")


def test_the_keys_path_and_soft_and_the_labels(user):
    user.sh("mkdir tools && cp spawns tools/helper")
    done = user.sh("CHILD=helper pvm mpirun --tag-output --nooversubscribe --host localhost:4 -n 1 "
                   "./spawns where 6 path nowhere:tools soft 1,2:10:2")
    assert lines_of(done) == [
        "[1,0]<stdout>:++----",
        *(f"[2,{n}]<stdout>:{n}/2 on {HERE} in project, 4 0 -" for n in "01")]


@pytest.mark.faults
def test_a_refused_spawn_prints_its_cause_and_fails_in_all_parents(user):
    user.start()
    for prefix, keys, cause in [
            ("pvm mpirun", "host elsewhere", "elsewhere is not a host of this run; add it"),
            ("pvm mpirun", "arch vax", "the key arch is not supported; name the hosts"),
            ("pvm mpirun", "wdir missing", "there is no directory"),
            ("pvm mpirun --nooversubscribe --host localhost:3", "", "has no free slot"),
            ("CHILD=./missing pvm mpirun", "", "2 of 2 ranks did not start")]:
        user.sh(f"{prefix} -n 2 ./spawns where 2 {keys}", out="--\n", err=cause)
    user.sh("pvm mpirun --checkpoint saved -n 1 ./spawns fail exit", status=50,
            err="a checkpoint cannot hold spawned ranks")
    user.sh("./spawns fail exit", status=52, err="Start it with `pvm mpirun -n 1`")


def test_the_failure_of_a_spawned_rank_fails_the_launch(user):
    for how, status in ("abort", 5), ("exit", 3):
        user.sh(f"pvm mpirun -n 1 ./spawns fail {how}", status=status, err="rank 1 of spawn 1 on")
    user.sh("CHILD=true pvm mpirun -n 1 ./spawns where 1", status=1,
            err="ended without calling MPI_Init")
    user.expect_nothing_left()


def test_a_deadlock_between_worlds_is_ended(user):
    done = user.sh("pvm mpirun -n 1 ./spawns fail wait", status=1, err="deadlock")
    assert re.search(r"rank 0 on \S+ waits in MPI_Recv for t\w+, tag 4 \(rank 1 of spawn 1 on",
                     done.err)


def test_a_wait_for_a_world_that_has_finished_is_ended(user):
    user.sh("pvm mpirun -n 1 ./spawns fail leave", status=1, err="have not ended wait for ever")


def test_mistakes_with_ports_and_names(user):
    user.sh("pvm mpirun -n 2 ./spawns mistakes && pvm mpirun -n 2 ./spawns impatient")
    user.sh("MPIR_CVAR_CH4_COMM_CONNECT_TIMEOUT=1 pvm mpirun -n 2 ./spawns impatient")


def test_two_launches_meet_at_a_port_but_share_no_names_by_chance(user):
    server = begin_server(user, "-n 2", 2)
    user.sh("pvm mpirun -n 1 ./spawns client -", status=38, err="--ompi-server")
    user.sh("PVM_VMID=other pvm mpirun -n 1 ./spawns client $(cat port)", status=43,
            err="belongs to another virtual machine")
    for ranks in 1, 2:
        user.sh(f"pvm mpirun -n {ranks} ./spawns client $(cat port)", err="")
    user.end(server, err="")


def test_a_launch_fails_with_one_that_is_connected_to_it(user):
    server = begin_server(user, "--ompi-server pvm -n 1", 2)
    user.sh("pvm mpirun -n 1 ./spawns client -", err="")
    user.sh("pvm mpirun -n 1 ./spawns client - crash", status=9)
    user.end(server, status=1, err="a rank of another `pvm mpirun` ended without")


def test_processes_join_by_a_socket_within_one_virtual_machine(user):
    user.write("pair", SOCKET)
    user.start()
    start = "pvm mpirun -n 1 ./pair ./spawns join"
    user.sh(f"{start} & {start} && wait $!", err="")
    done = user.sh(f"rm socket; {start} & PVM_VMID=other {start}; wait $!", status=43)
    assert done.err.count("is not in this virtual machine") == 2


@pytest.mark.newer
@pytest.mark.parametrize("compiler, module", [
    ("pvm mpifort", "mpi_f08"), ("mpifort.openmpi", "mpi"), ("mpifort.mpich", "mpi_f08"),
    pytest.param("mpifort.mpich", "mpi", marks=pytest.mark.full),
    pytest.param("pvm mpifort", "mpi", marks=pytest.mark.full),
    pytest.param("mpifort.openmpi", "mpi_f08", marks=pytest.mark.full)])
def test_fortran_passes_its_strings(vm, compiler, module):
    need("gfortran", "mpifort.openmpi", "mpifort.mpich")
    library_of(vm.build)
    handle = "type(MPI_Comm)" if module == "mpi_f08" else "integer"
    vm.write("spawn.f90", FORTRAN.replace("MODULE", module).replace("HANDLE(Comm)", handle))
    done = vm.sh(f"{compiler} -ffree-line-length-none spawn.f90 && pvm mpirun -n 1 ./a.out")
    blank = " " if (compiler, module) == ("mpifort.mpich", "mpi_f08") else ""
    assert lines_of(done) == sorted(["child", "child|a b", "child|c|d", f"child|{blank}x|y"])
