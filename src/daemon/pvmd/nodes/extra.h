/* SPDX-License-Identifier: BSD-3-Clause */
/* Finds idle processors for the extra allocation of a demand (pool/coverage.h).
 *
 * The core asks for that allocation while a request of the demand is in the queue. It stays
 * deferred until sinfo shows idle processors that are too few for the waiting request. */
#ifndef PVMD_EXTRA_H
#define PVMD_EXTRA_H

#include "pvmd/nodes/pool_state.h"

/* Call it when squeue has shown that the regular request |waiting| still waits. Looks for idle
 * processors, or ends the extra allocation if that may be what a limit counts. */
void extra_review(const struct allocation *waiting);

#endif
