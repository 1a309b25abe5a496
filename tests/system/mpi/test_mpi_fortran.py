# SPDX-License-Identifier: BSD-3-Clause
"""mpif.h, `use mpi` and `use mpi_f08`, in programs built with PVM and with Open MPI."""
import pytest

from mpi_tools import copy_sources, library_of, need, open_mpi_library

pytestmark = pytest.mark.newer

COMPILE = "-w -ffree-line-length-none -o bindings bindings.F90"


@pytest.fixture
def ours(build):
    need("gfortran")
    return library_of(build)


@pytest.mark.parametrize("form", ["-DWITH_MODULE", "-fallow-argument-mismatch"])
def test_every_kind_of_argument_is_translated(vm, ours, form):
    copy_sources(vm, "bindings.F90")
    vm.sh(f"{ours}/bin/mpifort {form} {COMPILE} && ./bindings", out="right\n", err="")


def test_a_program_built_with_open_mpi_passes_with_both(vm, ours):
    open_mpi_library(vm)
    copy_sources(vm, "bindings.F90")
    vm.sh(f"mpifort.openmpi -DWITH_MODULE {COMPILE}")
    vm.sh("OMPI_MCA_ess_singleton_isolated=1 OMPI_MCA_pml=ob1 OMPI_MCA_btl=self "
          "OMPI_MCA_osc=pt2pt ./bindings", out="right\n")
    vm.sh("LD_BIND_NOW=1 pvm mpirun -n 3 --oversubscribe ./bindings", out="right\n", err="")


def test_the_module_refuses_a_call_without_ierror(vm, ours):
    vm.write("wrong.f90", "use mpi\ncall MPI_Barrier(MPI_COMM_WORLD)\nend\n")
    vm.sh(f"{ours}/bin/mpifort -c wrong.f90", status=1, err="ierror")


@pytest.mark.parametrize("mangling", ["-funderscoring", "-fsecond-underscore", "-fno-underscoring"])
def test_fixed_form_links_with_each_mangling(vm, ours, mangling):
    vm.write("old.f", """C
      PROGRAM OLD
      INCLUDE 'mpif.h'
      CALL MPI_INIT(IERR)
      N = 7
      CALL MPI_ALLREDUCE(MPI_IN_PLACE, N, 1, MPI_INTEGER, MPI_SUM,
     &                   MPI_COMM_WORLD, IERR)
      PRINT '(I1)', N
      CALL MPI_FINALIZE(IERR)
      END
""")
    vm.sh(f"{ours}/bin/mpifort {mangling} old.f && ./a.out", out="7\n", err="")


def test_c_and_fortran_share_handles_statuses_and_attributes(vm, ours):
    copy_sources(vm)
    vm.write("side.c", """
        #include "expect.h"
        #include <mpi.h>
        void in_c_(MPI_Fint *number, MPI_Fint *key, MPI_Fint *f_status, MPI_Fint *ignored)
        {
            MPI_Comm comm = MPI_Comm_f2c(*number);
            MPI_Status status;
            MPI_Aint *value;
            int flag;
            MPI_Comm_get_attr(comm, *key, &value, &flag);
            EXPECT(flag && *value == 55);
            MPI_Comm_set_attr(comm, *key, (void *)66);
            MPI_Sendrecv_replace(&flag, 1, MPI_INT, 0, 77, 0, 77, comm, &status);
            MPI_Status_c2f(&status, f_status);
            EXPECT(ignored == MPI_F_STATUS_IGNORE);
        }
    """)
    vm.write("main.f90", """
        use mpi
        integer :: comm, key, status(MPI_STATUS_SIZE)
        integer(MPI_ADDRESS_KIND) :: value = 55
        logical :: flag
        call MPI_Init(ierr)
        call MPI_Comm_dup(MPI_COMM_SELF, comm, ierr)
        call MPI_Comm_create_keyval(MPI_COMM_DUP_FN, MPI_COMM_NULL_DELETE_FN, key, value, ierr)
        call MPI_Comm_set_attr(comm, key, value, ierr)
        call in_c(comm, key, status, MPI_STATUS_IGNORE)
        call MPI_Comm_get_attr(comm, key, value, flag, ierr)
        print '(2i3)', value, status(MPI_TAG)
        call MPI_Finalize(ierr)
        end
    """)
    vm.sh(f"{ours}/bin/mpicc -c side.c && {ours}/bin/mpifort main.f90 side.o && ./a.out",
          out=" 66 77\n", err="")


def test_a_call_of_mpi_4_ends_the_run_even_if_errors_return(vm, ours):
    vm.write("four.f90", """
        use mpi
        call MPI_Init(ierr)
        call MPI_Comm_set_errhandler(MPI_COMM_WORLD, MPI_ERRORS_RETURN, ierr)
        call MPI_Pready(0, MPI_REQUEST_NULL, ierr)
        call MPI_Finalize(ierr)
        end
    """)
    vm.sh(f"{ours}/bin/mpifort four.f90 && ./a.out", status=52, err="MPI_Pready failed")


def test_mpi_f08_translates_every_kind_of_argument(vm, ours):
    copy_sources(vm, "modern.F90")
    vm.sh(f"{ours}/bin/mpifort -DWITH_CONVERSIONS -w -ffree-line-length-none modern.F90")
    vm.sh("pvm mpirun -n 3 --oversubscribe ./a.out", out="right\n", err="")


@pytest.mark.parametrize("options", ["", pytest.param("-fno-pie -no-pie", marks=pytest.mark.full)])
def test_a_program_built_with_the_mpi_f08_of_open_mpi_passes_with_both(vm, ours, options):
    open_mpi_library(vm)
    copy_sources(vm, "modern.F90")
    vm.sh(f"mpifort.openmpi {options} -w -ffree-line-length-none modern.F90")
    vm.sh("OMPI_MCA_ess_singleton_isolated=1 OMPI_MCA_pml=ob1 OMPI_MCA_btl=self "
          "OMPI_MCA_osc=pt2pt,sm ./a.out", out="right\n")
    vm.sh("LD_BIND_NOW=1 pvm mpirun -n 3 --oversubscribe ./a.out", out="right\n", err="")


def test_mpi_f08_refuses_a_handle_of_another_kind(vm, ours):
    vm.write("wrong.f90", "use mpi_f08\ncall MPI_Barrier(MPI_INTEGER)\nend\n")
    vm.sh(f"{ours}/bin/mpifort -c wrong.f90", status=1, err="no specific subroutine")
