/* SPDX-License-Identifier: BSD-3-Clause */
/* Holds frames until their host appears in the table. */
#include "core/messages/unknown_host.h"

#include "base/mem.h"
#include "core/messages/contact.h"
#include "core/messages/flow.h"
#include "core/messages/route.h"

enum { ADDED_UNSEEN_MAX = 1024 }; /* hosts that the log may have added ahead of this daemon */

bool unknown_host_may_join(const struct node *node, uint32_t tid)
{
    const struct host_table *hosts = &node->hosts;
    const bool may_come_round =
        hosts->last_number + hosts->count + ADDED_UNSEEN_MAX > HOST_NUMBER_MAX;
    return (tid_host_number(tid) > hosts->last_number || may_come_round) && (tid & TID_HOST) &&
           !host_by_tid(hosts, tid);
}

int unknown_host_ask(struct node *node, const struct command_ask *ask, uint32_t tid)
{
    struct message barrier = {.type = CMD_BARRIER, .cmd_barrier = {.subject = tid}};
    return command_ask(node, ask, &barrier);
}

static uint64_t cost_of(const struct frame *frame)
{
    return FLOW_FRAME_COST + (frame->is_lent ? 0 : frame->body.length);
}

static void held_unlink(struct node *node, struct held_frame *held)
{
    list_remove(&held->link);
    node->unknown_host_bytes -= FRAME_HEADER_BYTES + held->frame.body.length;
    node->queued_bytes -= cost_of(&held->frame);
}

static void held_destroy(struct held_frame *held)
{
    frame_drop(&held->frame);
    mem_free(held);
}

static void ask_for_frames(struct node *node);

/* The log has caught up, so the hosts of the frames that were held before do not exist. */
static void drop_asked(struct node *node, struct command *command, struct message *answer)
{
    uint32_t tid = node->unknown_host_logged;
    LIST_EACH_ENTRY(struct held_frame, held, &node->unknown_host_frames, link) {
        if (!held->is_asked)
            break;
        if (!unknown_host_may_join(node, held->frame.destination))
            continue;
        tid = held->frame.destination;
        contact_is_void(node, held->frame.source, tid);
        if (held->frame.source == node_daemon_tid(node))
            sender_forget(node->own, tid);
        node->counters.frames_dropped++;
        held_unlink(node, held);
        held_destroy(held);
    }
    if (tid != node->unknown_host_logged)
        node_log(node, LOG_LEVEL_WARN,
                 "messages to t%x are dropped: its host does not exist; check the sender's tids",
                 tid);
    node->unknown_host_logged = tid;
    node->unknown_host_is_asked = false;
    ask_for_frames(node);
    conns_queue_shrank(node);
}

static void ask_for_frames(struct node *node)
{
    const struct command_ask ask = {.lane = COMMAND_SHORT, .finish = drop_asked};
    if (node->unknown_host_is_asked || list_is_empty(&node->unknown_host_frames) ||
        unknown_host_ask(node, &ask, 0) < 0)
        return;
    node->unknown_host_is_asked = true;
    LIST_EACH_ENTRY(struct held_frame, held, &node->unknown_host_frames, link)
        held->is_asked = true;
}

bool unknown_host_hold(struct node *node, const struct frame *frame)
{
    if (!unknown_host_may_join(node, frame->destination))
        return false;
    struct held_frame *held = mem_calloc(1, sizeof(*held));
    if (!held) {
        node_fatal(node, "no memory for a frame to an unknown host");
        return true;
    }
    held->frame = frame_hold(frame);
    list_push_back(&node->unknown_host_frames, &held->link);
    node->unknown_host_bytes += FRAME_HEADER_BYTES + frame->body.length;
    node->queued_bytes += cost_of(frame);
    ask_for_frames(node);
    return true;
}

void unknown_host_release(struct node *node)
{
    LIST_EACH_ENTRY(struct held_frame, held, &node->unknown_host_frames, link) {
        if (unknown_host_may_join(node, held->frame.destination))
            continue;
        held_unlink(node, held);
        route_frame(node, &held->frame);
        held_destroy(held);
    }
    conns_queue_shrank(node);
}

void unknown_host_fini(struct node *node)
{
    LIST_EACH_ENTRY(struct held_frame, held, &node->unknown_host_frames, link) {
        held_unlink(node, held);
        held_destroy(held);
    }
}
