/* SPDX-License-Identifier: BSD-3-Clause */
/* Establishes the TCP connections of direct routes, and carries these routes. */
#ifndef LIBPVM_CONNECT_H
#define LIBPVM_CONNECT_H

#include "libpvm/network/direct_state.h"

#pragma GCC visibility push(hidden)

extern const struct carrier by_stream;

/* Closes the listener if no route is INVITING. */
void connect_update_listener(void);
void connect_leave(void);
/* In the child of a fork. */
void connect_forked(void);

#pragma GCC visibility pop

#endif
