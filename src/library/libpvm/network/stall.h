/* SPDX-License-Identifier: BSD-3-Clause */
/* Finds connections of direct routes that stand still. */
#ifndef LIBPVM_STALL_H
#define LIBPVM_STALL_H

#include "libpvm/network/direct_state.h"

#pragma GCC visibility push(hidden)

/* Starts monitoring the outgoing connection. Returns -1 if no timer can be created. */
int stall_open(struct direct *route);
void stall_close(struct direct *route);
/* Call after each write. If the connection stalls, its messages are resent through the daemon. */
void stall_watch(struct direct *route);
/* True while the other host takes the bytes as fast as the network brings them. */
bool stall_waits_for_link(const struct direct *route);
/* The connection has stalled and has not caught up yet. */
bool stall_lasts(struct direct *route);

#pragma GCC visibility pop

#endif
