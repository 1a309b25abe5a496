/* SPDX-License-Identifier: BSD-3-Clause */
/* Rescues the output of a team's members when the host of their owner (core/tasks/owner.h) is
 * removed: the output then goes to the log of each member's host.
 *
 * The removal comes seconds after the failure, and a member may have printed its result and ended
 * meanwhile. So the member's daemon keeps the end of that output until the owner confirms, by
 * OWNER_TAG_DONE, that it has received everything. */
#ifndef CORE_MESSAGES_RESCUE_H
#define CORE_MESSAGES_RESCUE_H

#include "core/messages/service_msg.h"
#include "core/state/state.h"

struct rescue_member {
    uint64_t ticket; /* of its child */
    uint32_t tid, owner, seat;
    const char *team;
    const struct strbuf *tail; /* of its output so far */
};

/* Begins to keep the output of |member|; repeated calls do nothing. This function and the next
 * return true if output has begun to go to the log. */
bool rescue_begin(struct node *node, const struct rescue_member *member);
bool rescue_host_gone(struct node *node, uint32_t number);
/* These two do nothing for other children. |how| is "exit 0" or the like. */
void rescue_output(struct node *node, uint64_t ticket, const uint8_t *bytes, size_t length);
void rescue_exited(struct node *node, uint64_t ticket, const char *how);
/* OWNER_TAG_DONE. */
service_handler rescue_done;
void rescues_fini(struct node *node);

#endif
