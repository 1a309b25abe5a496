/* SPDX-License-Identifier: BSD-3-Clause */
/* Holds frames until their host appears in the table. */
#include "core/messages/unknown_host.h"

#include "base/mem.h"
#include "core/messages/route.h"

struct held_frame {
    struct list link;
    struct frame frame;
};

bool unknown_host_may_join(const struct node *node, uint32_t tid)
{
    return tid_host_number(tid) > node->hosts.last_number;
}

int unknown_host_ask(struct node *node, const struct command_ask *ask, uint32_t tid)
{
    struct message barrier = {.type = CMD_BARRIER, .cmd_barrier = {.subject = tid}};
    return command_ask(node, ask, &barrier);
}

bool unknown_host_hold(struct node *node, const struct frame *frame)
{
    const uint64_t bytes = FRAME_HEADER_BYTES + frame->body.length;
    if (!unknown_host_may_join(node, frame->destination) ||
        node->unknown_host_bytes + bytes > UNKNOWN_HOST_BYTES_MAX)
        return false;
    struct held_frame *held = mem_calloc(1, sizeof(*held));
    if (!held) {
        node_fatal(node, "no memory for a frame to an unknown host");
        return true;
    }
    held->frame = frame_hold(frame);
    list_push_back(&node->unknown_host_frames, &held->link);
    node->unknown_host_bytes += bytes;
    return true;
}

static void held_unlink(struct node *node, struct held_frame *held)
{
    list_remove(&held->link);
    node->unknown_host_bytes -= FRAME_HEADER_BYTES + held->frame.body.length;
}

static void held_destroy(struct held_frame *held)
{
    frame_drop(&held->frame);
    mem_free(held);
}

void unknown_host_release(struct node *node)
{
    LIST_EACH(pos, following, &node->unknown_host_frames)
    {
        struct held_frame *held = LIST_ENTRY(pos, struct held_frame, link);
        if (unknown_host_may_join(node, held->frame.destination))
            continue;
        held_unlink(node, held);
        route_frame(node, &held->frame);
        held_destroy(held);
    }
}

void unknown_host_fini(struct node *node)
{
    LIST_EACH(pos, following, &node->unknown_host_frames)
    {
        struct held_frame *held = LIST_ENTRY(pos, struct held_frame, link);
        held_unlink(node, held);
        held_destroy(held);
    }
}
