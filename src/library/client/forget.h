/* SPDX-License-Identifier: BSD-3-Clause */
/* Drops what a task knows of tids that are to be used again. */
#ifndef CLIENT_FORGET_H
#define CLIENT_FORGET_H

#include "client/state.h"

/* Handles TM_FORGET. Returns 0 or PvmNoMem. */
int forget_peers(struct client *client, const struct wire_tm_forget *request);

#endif
