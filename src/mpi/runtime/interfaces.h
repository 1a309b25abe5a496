/* SPDX-License-Identifier: BSD-3-Clause */
/* Keeps the two builds of the library apart. They disagree on error classes and other numbers that
 * ranks exchange, and in one process they would take each other's handles. */
#ifndef RUNTIME_INTERFACES_H
#define RUNTIME_INTERFACES_H

#include "mpi.h"

enum { INTERFACE_OPEN_MPI, INTERFACE_MPICH };

#ifdef PVM_MPICH
enum { OWN_INTERFACE = INTERFACE_MPICH };
#else
enum { OWN_INTERFACE = INTERFACE_OPEN_MPI };
#endif

/* These end the run if another process, or a part of this one, uses the other interface. */
void interfaces_check_peer(int interface);
void interfaces_check_process(void);

#endif
