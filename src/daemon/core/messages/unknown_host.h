/* SPDX-License-Identifier: BSD-3-Clause */
/* Frames to hosts that are not in this daemon's table yet. A task may learn a tid from a message
 * before the log announces its host, and dropping a frame to it would leave a gap in the sequence
 * (promise 1). Host numbers increase, so only a number above the last one assigned can be such a
 * host, unless they are about to come round. The frames count against queue_bytes_max. The daemon
 * catches up with the log, and then drops those whose host does not exist (API-47). */
#ifndef CORE_MESSAGES_UNKNOWN_HOST_H
#define CORE_MESSAGES_UNKNOWN_HOST_H

#include "core/state/state.h"

struct held_frame {
    struct list link;
    struct frame frame;
    bool is_asked; /* it was held before the open CMD_BARRIER */
};

/* True if the host of |tid| may still appear in the table. */
bool unknown_host_may_join(const struct node *node, uint32_t tid);
/* Sends CMD_BARRIER through the log and calls ask->finish when it is applied here. If the host of
 * |tid| exists, it is in the table by then. Returns as command_ask(). */
int unknown_host_ask(struct node *node, const struct command_ask *ask, uint32_t tid);
/* Keeps a reference to |frame| if its host may still appear; else returns false. */
bool unknown_host_hold(struct node *node, const struct frame *frame);
/* Sends or drops the frames whose host is decided. Call when the table changes. */
void unknown_host_release(struct node *node);
void unknown_host_fini(struct node *node);

#endif
