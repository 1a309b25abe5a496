/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The Fortran routines for groups. They are an object of their own in the archive, so that programs
 * without groups need no libgpvm3.
 */
#include "libfpvm/fortran.h"

#include "pvmall.h"

/* An old program may have its own routine of such a name. */
#pragma weak pvmfallgather_
#pragma weak pvmfallreduce_
#pragma weak pvmfalltoall_

/* The library cuts long data into ranges only for operators that it knows. */
#define OPERATOR(func)                                                                             \
    ((func) == pvmsum_       ? PvmSum                                                              \
     : (func) == pvmmax_     ? PvmMax                                                              \
     : (func) == pvmmin_     ? PvmMin                                                              \
     : (func) == pvmproduct_ ? PvmProduct                                                          \
                             : (func))

#define FORTRAN(...)
#define FORTRAN_GROUP ROUTINE
#include "libfpvm/fpvm.def"
