/* SPDX-License-Identifier: BSD-3-Clause */
/* Sets pairs up and ends them, by messages to and from the daemon. */
#ifndef LIBPVM_ATTACH_H
#define LIBPVM_ATTACH_H

#include "libpvm/common/xport.h"

#pragma GCC visibility push(hidden)

/* Handles a control message from the daemon. Returns 1 if it concerned shared memory, 0 if not, or
 * PvmNoMem: pass it again later. */
int pairs_control(const struct message *message, struct xport *xport);
/* As conn_write(). Once the outbox is empty it also sends TM_ATTACH and TM_WAKE, and abandons
 * failed pairs. */
int pairs_flush(void);

#pragma GCC visibility pop

#endif
