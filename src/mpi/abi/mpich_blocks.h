/* SPDX-License-Identifier: BSD-3-Clause */
/* The common blocks in which MPICH's mpif.h and module mpi have Fortran's special arguments.
 *
 * The program's Fortran code has its own blocks. The loader gives these to the libraries that it
 * loads with that code, but libmpi may be there already, as for an extension of Python. So
 * libmpifort refers to the blocks, and tells libmpi their addresses. */
#ifndef ABI_MPICH_BLOCKS_H
#define ABI_MPICH_BLOCKS_H

#include "abi/fortran.h"

EXPORTED void pvm_mpi_use_blocks(void *const addresses[FORTRAN_SPECIALS]);

#endif
