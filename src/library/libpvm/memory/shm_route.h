/* SPDX-License-Identifier: BSD-3-Clause */
/* The route through shared memory (memory/pairs.h). */
#ifndef LIBPVM_SHM_ROUTE_H
#define LIBPVM_SHM_ROUTE_H

#include "libpvm/common/row.h"

#pragma GCC visibility push(hidden)

extern const struct route_ops shm_route;

#pragma GCC visibility pop

#endif
