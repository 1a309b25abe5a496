# SPDX-License-Identifier: BSD-3-Clause
"""Long operations between hosts advance while the program makes no call of MPI."""
import platform
import signal

import pytest

from mpi_tools import copy_sources, library_of

MPIRUN = "pvm mpirun --oversubscribe -S local:2 --map-by node -x FLAGS=$(mktemp -d $PWD/XXXX)"


@pytest.fixture(autouse=True)
def program(vm):
    copy_sources(vm, "overlap.c")
    vm.sh(f"{library_of(vm.build)}/bin/mpicc -pthread -frounding-math overlap.c -o overlap -lm")


@pytest.mark.parametrize("level", ["single", "multiple"])
def test_messages_arrive_while_ranks_compute(vm, level):
    vm.sh(f"{MPIRUN} -n 2 ./overlap {level} sends receives exchange interrupted own_reduction "
          "idle pvm_handler")


def test_collective_calls_finish_while_any_one_rank_computes(vm):
    vm.sh(f"{MPIRUN} -n 4 ./overlap single no_thread collectives")


@pytest.mark.skipif(platform.machine() != "x86_64", reason="no traps for floating-point errors")
def test_a_trap_in_the_background_reaches_the_programs_handler(vm):
    vm.sh(f"{MPIRUN} -n 2 ./overlap single trap", status=int(signal.SIGFPE))


def test_a_callback_starts_no_thread_and_a_deadlock_is_found_with_it(vm):
    vm.sh(f"{MPIRUN} -n 2 ./overlap single callback receives deadlock", status=1, err="deadlock")
