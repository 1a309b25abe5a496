/* SPDX-License-Identifier: BSD-3-Clause */
/* The calls that cannot fail, and so need no generated entry point. */
#include "abi/fortran.h"
#include "system/clock.h"

static int64_t origin_ns;

/* Times begin near 0, so that they are still useful in a float. */
__attribute__((constructor)) static void start_clock(void)
{
    origin_ns = clock_read_ns(CLOCK_MONOTONIC);
}

double PMPI_Wtime(void)
{
    return (double)(clock_read_ns(CLOCK_MONOTONIC) - origin_ns) / NS_PER_S;
}
PROFILED(Wtime);
FORTRAN_NAMES(PMPI_Wtime, wtime, WTIME, Wtime);
FORTRAN_SPELLINGS(PMPI_Wtime, "mpi_wtime_f90", "MPI_WTIME_F90");
F08_NAMES(PMPI_Wtime, wtime);

double PMPI_Wtick(void)
{
    struct timespec tick = {.tv_nsec = 1};
    clock_getres(CLOCK_MONOTONIC, &tick);
    return (double)timespec_ns(tick) / NS_PER_S;
}
PROFILED(Wtick);
FORTRAN_NAMES(PMPI_Wtick, wtick, WTICK, Wtick);
FORTRAN_SPELLINGS(PMPI_Wtick, "mpi_wtick_f90", "MPI_WTICK_F90");
F08_NAMES(PMPI_Wtick, wtick);

/* Only a profiler gives this a meaning. */
int PMPI_Pcontrol(const int level, ...)
{
    return MPI_SUCCESS;
}
PROFILED(Pcontrol);

static void do_nothing(void *argument)
{
}
FORTRAN_NAMES(do_nothing, pcontrol, PCONTROL, Pcontrol);
FORTRAN_NAMES(do_nothing, f_sync_reg, F_SYNC_REG, F_sync_reg);
F08_NAMES(do_nothing, pcontrol);
F08_NAMES(do_nothing, f_sync_reg);
ALIAS(do_nothing, "mpi_f_sync_reg_f08ts_");
ALIAS(do_nothing, F08_PROFILED "f_sync_reg_f08ts_");

static MPI_Aint aint_add(const MPI_Aint *base, const MPI_Aint *disp)
{
    return MPI_Aint_add(*base, *disp);
}
FORTRAN_NAMES(aint_add, aint_add, AINT_ADD, Aint_add);
FORTRAN_SPELLINGS(aint_add, "mpi_aint_add_f90", "MPI_AINT_ADD_F90");
F08_NAMES(aint_add, aint_add);

static MPI_Aint aint_diff(const MPI_Aint *first, const MPI_Aint *second)
{
    return MPI_Aint_diff(*first, *second);
}
FORTRAN_NAMES(aint_diff, aint_diff, AINT_DIFF, Aint_diff);
FORTRAN_SPELLINGS(aint_diff, "mpi_aint_diff_f90", "MPI_AINT_DIFF_F90");
F08_NAMES(aint_diff, aint_diff);

/* Programs ask these whether they may pass buffers on a GPU, and else copy them first. */
static int lacks_support(void)
{
    return false;
}
C_NAMES(lacks_support, "MPIX_Query_cuda_support");
C_NAMES(lacks_support, "MPIX_Query_hip_support");
C_NAMES(lacks_support, "MPIX_Query_rocm_support");
C_NAMES(lacks_support, "MPIX_Query_ze_support");
