# SPDX-License-Identifier: BSD-3-Clause
"""The programs that the tests of `pvm mpirun` start."""
from mpi_tools import HERE, library_of

DECOY = """
    #include <stdio.h>
    #include <stdlib.h>
    char ompi_mpi_comm_world[512], ompi_mpi_int[512], ompi_mpi_op_sum[2048];
    int MPI_Init(void) { puts("decoy"); exit(0); }
"""
LOADER = """
    #include <dlfcn.h>
    int main(int argc, char **argv)
    {
        int (*run)(int, char **) = dlsym(dlopen(argv[1], RTLD_NOW), "main");
        return run(1, argv);
    }
"""
CALLS = "Comm_rank Comm_size Allreduce Barrier Abort Finalize".split()


def build_rank(vm):
    """Makes ./rank from rank.c."""
    vm.write("rank.c", (HERE / "rank.c").read_text())
    vm.sh(f"{library_of(vm.build)}/bin/mpicc rank.c -o rank")


def build_for_other_library(vm, output, *options):
    """Builds rank.c so that a DT_RPATH leads it to ~/other/libmpi.so.40, which stands for an Open
    MPI of the user's. That library's MPI_Init prints "decoy"."""
    vm.write("rank.c", (HERE / "rank.c").read_text())
    vm.write("../other/decoy.c", DECOY + "".join(f"    int MPI_{call}(void) {{ return 0; }}\n"
                                                 for call in CALLS))
    vm.sh(f"""set -e
        cc -w -shared -fPIC -Wl,-soname,libmpi.so.40 ~/other/decoy.c -o ~/other/libmpi.so.40
        cc -I{library_of(vm.build)}/include {' '.join(options)} rank.c -o {output} \\
            ~/other/libmpi.so.40 -Wl,--disable-new-dtags,-rpath,$HOME/other""")
