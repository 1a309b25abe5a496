/* SPDX-License-Identifier: BSD-3-Clause */
/* A master from before RULE_NEGOTIATION (wire/levels.def) accepts only an answer line with its own
 * protocol, 3 or 4, and does not say which that is. Later masters ignore the number. */
#ifndef PVMD_OLD_MASTER_H
#define PVMD_OLD_MASTER_H

#include "pvmd/state/config.h"

/* The protocol that the master of this new host speaks, if it is such a one. PVM_MASTER_PROTOCOL
 * overrides it. Call before daemonizing. */
uint32_t old_master_protocol(const struct config *config);
/* The value of -a for a new host. An old daemon passes it on when it becomes master, so it must not
 * look like the default of protocol 4. */
double old_master_dead_after_s(const struct config *config);

#endif
