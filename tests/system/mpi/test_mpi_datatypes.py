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


def test_16_bit_floats_are_sent_and_reduced(vm):
    """Open MPI 5 has them under this symbol. 0x3e00 is 1.5, and 0xc200 is -3."""
    vm.write("half.c", """
        #include <mpi.h>
        extern char ompi_mpi_short_float[];
        int main(void)
        {
            MPI_Datatype half = (MPI_Datatype)ompi_mpi_short_float;
            unsigned short own[2] = {0x3e00, 0xbe00}, sum[2];
            MPI_Init(0, 0);
            MPI_Allreduce(own, sum, 2, half, MPI_SUM, MPI_COMM_WORLD);
            MPI_Reduce_local(own, sum, 1, half, MPI_MIN);
            return MPI_Finalize() + (sum[0] != 0x3e00 || sum[1] != 0xc200);
        }
    """)
    vm.sh(f"{library_of(vm.build)}/bin/mpicc half.c && pvm mpirun --oversubscribe -n 2 ./a.out")
