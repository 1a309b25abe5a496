# SPDX-License-Identifier: BSD-3-Clause
"""With --share-folder, drawn file operations on three hosts give the results of one computer."""
import contextlib
import tempfile

import pytest

import injection
import pvmtest
from mpi_tools import HERE, library_of

HOSTS = "north", "south", "west"
LAYOUTS = "north,south,west", "south,localhost,north"
STEPS = pvmtest.size(400, 3000)
CONTENTS = ("find . -name .pvm-replaced -prune -o -type f -printf '%p %m %n ' -exec cksum {} ';' "
            "-o -printf '%p %y %l\\n' | sort")


@pytest.fixture
def net(vm):
    """The hosts have their own /tmp, and would miss a relay there."""
    if reason := injection.Net.reason_not(vm.build):
        pytest.skip(reason)
    with tempfile.TemporaryDirectory(dir="/var/tmp") as folder, \
            contextlib.closing(injection.Net(vm.build, folder, 1)) as network:
        vm.env.update(network.environment())
        yield network
        vm.end_all()


def prepare(vm, hosts):
    library_of(vm.build)
    for name in HOSTS:
        hosts.make(name).allow_fuse()
    vm.sh(f"pvm mpicc {HERE}/drawn_files.c -o drawn && pvm add {' '.join(HOSTS)}")


def outcome(vm, name, options, seed, steps):
    """The results of the steps, and then the files."""
    return vm.sh(f"mkdir {name} && cd {name} && pvm mpirun {options} -n 3 ../drawn {seed} {steps} "
                 f"&& {CONTENTS}", err="").out.splitlines()


def compare(vm, seed, layout, steps):
    expected = outcome(vm, f"alone{seed}", "--host localhost:3", seed, steps)
    assert len(expected) > steps
    assert outcome(vm, f"shared{seed}", f"--share-folder --host {layout}", seed, steps) == expected


def test_the_results_are_those_of_one_computer(vm, hosts):
    prepare(vm, hosts)
    for seed in pvmtest.seeds(2, 12, 100):
        compare(vm, seed, LAYOUTS[seed % 2], STEPS)


@pytest.mark.faults
def test_lost_packets_change_nothing(vm, net, hosts):
    prepare(vm, hosts)
    for line in "drop 30", "reorder 100 20", "copy 50", "spoil 10":
        net.tell(line)
    for seed in pvmtest.seeds(1, 4):
        compare(vm, 1000 + seed, LAYOUTS[seed % 2], STEPS // 3)
    assert net.counts()["dropped"] > 0


@pytest.mark.faults
@pytest.mark.parametrize("victim", ["north", pytest.param("west", marks=pytest.mark.full)])
def test_a_killed_host_fails_the_run(vm, hosts, victim):
    prepare(vm, hosts)
    run = vm.begin(f"mkdir shared && cd shared && pvm mpirun --share-folder --host {LAYOUTS[0]} "
                   "../drawn 7 1000000", bufsize=0)  # vm.end() would miss what a buffer holds
    lines = [run.stdout.readline().decode().rstrip("\n") for _ in range(100)]
    vm.sh(f"pvm spawn -{victim} /bin/sh -c 'kill -9 $PPID' || true")
    done = vm.end(run, status=None, err=victim)
    assert done.status != 0
    lines += done.out.splitlines()[:-1]
    assert lines == outcome(vm, "alone", "--host localhost:3", 7, len(lines))[:len(lines)]
