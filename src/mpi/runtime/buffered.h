/* SPDX-License-Identifier: BSD-3-Clause */
/* Sends that are done at once for their caller, because they keep a copy of the items. */
#ifndef RUNTIME_BUFFERED_H
#define RUNTIME_BUFFERED_H

#include "runtime/message.h"

#include "mpi.h"

/* Sends a copy, and does not touch |send|. The copies are in the library's memory, and the
 * program's buffer only limits their size. Returns MPI_SUCCESS or an error class, as the next two
 * do. */
int buffered_send(const struct transfer *send);
int buffered_attach(void *buffer, MPI_Count size);
/* Waits until those copies have been sent. */
int buffered_detach(void **buffer, MPI_Count *size);

#endif
