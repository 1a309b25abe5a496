/* SPDX-License-Identifier: BSD-3-Clause */
/* Counts the unacknowledged bytes of each flow (source, destination) to another host, so that the
 * daemon's memory stays bounded. When a flow exceeds flow_window_bytes, the daemon stops reading
 * from the sending task, or from the children whose output uses the flow.
 *
 * A task that can use shared memory is not paused by that window. The bodies that it has lent stay
 * in its own memory. The frames that the daemon has copied from it count against queue_bytes_max,
 * as do the daemon's own frames.
 *
 * The link may send only about one window of any flow. Further frames wait in the flow's backlog,
 * which packs short frames together and so needs less memory for them than the link would.
 *
 * Acknowledgements also measure the way to each peer. The round trip is the shortest time until a
 * new flow's first acknowledgement. The rate is that of the last long run of bytes, multiplied by
 * the number of flows that shared our link.
 *
 * Output for the master's log travels as control messages, and counts as the flow (0, 0). */
#ifndef CORE_MESSAGES_FLOW_H
#define CORE_MESSAGES_FLOW_H

#include "core/state/state.h"

enum flow_kind {
    FLOW_READ,  /* from the daemon, or from a task without shared memory */
    FLOW_SMALL, /* copied from a task with shared memory */
    FLOW_LENT,  /* lies in the memory of the sender */
    FLOW_KINDS
};

enum {
    FLOW_FRAME_COST = 384, /* bytes of bookkeeping for a frame, unless a backlog has packed it */
    /* Output for the master's log gets this fraction of a window. Other control messages wait
     * behind that output. */
    FLOW_LOG_PARTS = 4
};

/* Frames of one kind that were sent one after the other. */
struct flow_run {
    uint64_t bytes;
    uint64_t cost;         /* its share of node->queued_bytes */
    enum flow_kind kind;
    struct credit *shared; /* if set, the run is one frame, counted by queued_add() */
    size_t body_bytes;     /* of that frame */
};

/* A run of bytes whose rate is being measured. */
struct flow_sample {
    uint64_t began_ns;
    uint64_t bytes;
    size_t flows; /* the most that this host had meanwhile */
};

struct flow {
    uint64_t peer;
    uint32_t source;
    uint32_t destination;
    uint64_t unacked[FLOW_KINDS]; /* bytes */
    uint64_t cost;                /* its share of node->queued_bytes */
    uint32_t extra_bytes;         /* by how much the link has widened its window */
    struct flow_run *runs;        /* [first_run, run_count) are unacknowledged */
    size_t first_run;
    size_t run_count;
    size_t run_capacity;
    struct backlog backlog;       /* the newest frames, which the link does not have yet */
    bool is_over;                 /* set when FLOW_READ exceeds the window, cleared at half of it */
    bool is_awaited;              /* by child_flush() */
    uint64_t acked_bytes;         /* since it was last empty */
    uint64_t acked_ns;
    struct flow_sample sample;
};

/* NULL if nothing is unacknowledged. */
struct flow *flow_find(const struct node *node, uint64_t peer, uint32_t source,
                       uint32_t destination);
uint64_t flow_unacked(const struct flow *flow);
/* Sends |frame| to |peer| and takes its own references. |shared| is the credit of all frames with
 * the same body, or NULL. */
void flow_send(struct node *node, uint64_t peer, const struct frame *frame, struct credit *shared);
/* Sends a DM_OUTPUT to the master |peer|. */
void flow_send_output(struct node *node, uint64_t peer, const struct message *output);
/* True if that flow has exceeded its window. */
bool flow_is_over(const struct node *node, uint64_t peer, uint32_t source, uint32_t destination);
/* True if a host has not acknowledged a fence of the task |source|. */
bool flows_have_fences(const struct node *node, uint32_t source);
/* Drops all flows to |peer| and resumes their senders. */
void flows_forget_peer(struct node *node, uint64_t peer);
void flows_fini(struct node *node);

/* Events. */
event_handler flow_acked;
event_handler flow_reset;

#endif
