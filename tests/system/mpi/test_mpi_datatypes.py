# SPDX-License-Identifier: BSD-3-Clause
"""Generated datatypes must have the bounds, contents and streams that they have under Open MPI."""
import pvmtest
from mpi_tools import copy_sources, library_of, open_mpi_library

OPEN_MPI = "mpirun.openmpi --allow-run-as-root --bind-to none --mca mpi_yield_when_idle 1"


def test_generated_datatypes_agree_with_open_mpi(vm):
    library_of(vm.build)
    open_mpi_library(vm)
    copy_sources(vm, "datatypes.c")
    vm.sh("mpicc.openmpi -O1 datatypes.c -o datatypes")
    seeds = pvmtest.size(200, 3000)
    command = f"--oversubscribe -n 2 ./datatypes 0 {seeds}"
    expected = vm.sh(f"{OPEN_MPI} {command}").out
    assert expected.count("\n") == seeds and expected.count(" received ") > 0.9 * seeds
    vm.sh(f"pvm mpirun {command}", out=expected)
