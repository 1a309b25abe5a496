/* SPDX-License-Identifier: BSD-3-Clause */
/* Requests for operations that the program carries out itself. */
#ifndef CALLS_GENERALIZED_H
#define CALLS_GENERALIZED_H

#include "runtime/request.h"

/* Copies |hooks|. Returns MPI_SUCCESS. */
int generalized_start(const struct request_hooks *hooks, struct request **request);

#endif
