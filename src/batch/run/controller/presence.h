/* SPDX-License-Identifier: BSD-3-Clause */
/* Which hosts of the roster have a worker, and which the controller may wait for. No I/O. */
#ifndef RUN_CONTROLLER_PRESENCE_H
#define RUN_CONTROLLER_PRESENCE_H

#include "run/options/roster.h"

enum presence_state { HOST_WITHOUT_WORKER, HOST_WORKS, HOST_AWAITED, HOST_DELETED };

struct presence {
    const struct roster *roster;
    enum presence_state *states; /* by place in the roster */
};

void presence_init(struct presence *presence, const struct roster *roster);
void presence_fini(struct presence *presence);
/* A worker has come on the host |name|, which may be our |own| or another on this computer. Returns
 * the entry of that host, or NULL. */
const struct roster_host *presence_came(struct presence *presence, const char *name, bool is_own,
                                        bool is_on_this_computer);
/* The worker of |entry|, which may be NULL, is lost or unfit. */
void presence_went(struct presence *presence, const struct roster_host *entry, bool is_lost);
/* The name of a host that was lost and may come back; or NULL. */
const char *presence_awaited(const struct presence *presence);

#endif
