/* SPDX-License-Identifier: BSD-3-Clause */
/* The route through the daemon's socket. It also hands the other routes what the daemon has to
 * tell them. */
#ifndef LIBPVM_DAEMON_ROUTE_H
#define LIBPVM_DAEMON_ROUTE_H

#include "libpvm/common/row.h"

#pragma GCC visibility push(hidden)

extern const struct route_ops daemon_route;

#pragma GCC visibility pop

#endif
