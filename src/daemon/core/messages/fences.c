/* SPDX-License-Identifier: BSD-3-Clause */
/* Delivers fences, and sends TM_FENCES and TM_CAUSE. */
#include "core/messages/fences.h"

#include "core/messages/contact.h"
#include "core/messages/route.h"
#include "wire/fences.h"

static bool follows_causes(const struct conn *conn)
{
    return conn->task && conn->protocol >= PROTOCOL_TASK_CAUSES;
}

static void tell_state(struct node *node, struct conn *conn, enum fence_state state)
{
    if (!follows_causes(conn) || conn->fence_state >= state)
        return;
    conn->fence_state = (uint8_t)state;
    const struct message message = {.type = TM_FENCES, .tm_fences = {conn->fence_state}};
    struct frame frame = {.kind = FRAME_CONTROL,
                          .source = node_daemon_tid(node),
                          .destination = conn->task->tid,
                          .body = node_encode(&message)};
    if (frame.body.buf)
        conn_send_quietly(node, conn, &frame);
    else
        node_fatal(node, "no memory");
    frame_drop(&frame);
}

static void tell_all(struct node *node, enum fence_state state)
{
    MAP_EACH(struct conn, conn, &node->conns)
        tell_state(node, conn, state);
}

void fences_deliver(struct node *node, const struct frame *fence)
{
    struct task *task = task_find(&node->tasks, fence->destination);
    struct conn *conn = task && task->state == TASK_CONNECTED ? task->conn : NULL;
    if (!node->has_fences)
        tell_all(node, FENCES_SEEN);
    node->has_fences = true;
    if (!conn || conn->protocol < PROTOCOL_TASK_FENCES) {
        if (!conn || fence->sequence != 0)
            route_deliver(node, fence, NULL);
        return;
    }
    contact_note(node, task, fence->source);
    if (conn->is_timed)
        conn->time = MAX_OF(conn->time, node->fence_time);
    if (fence->sequence == 0)
        conn_send_quietly(node, conn, fence);
    else
        conn_send(node, conn, fence, NULL);
    node->fence_time = MAX_OF(node->fence_time, conn->time);
}

static bool has_older_library(const struct node *node)
{
    MAP_EACH(const struct conn, conn, &node->conns) {
        if (conn->task && !follows_causes(conn))
            return true;
    }
    return false;
}

void fences_task_enrolled(struct node *node, struct conn *conn)
{
    conn->fence_state = FENCES_NONE;
    if (node->may_have_older_library || !follows_causes(conn))
        node->may_have_older_library = has_older_library(node);
    if (node->may_have_older_library)
        tell_all(node, FENCES_BLIND);
    else if (node->has_fences)
        tell_state(node, conn, FENCES_SEEN);
}

void cause_request(struct node *node, struct conn *conn, const struct message *message)
{
    const struct wire_bytes *cause = &message->tm_cause.cause;
    slice_drop(&conn->task->last_cause);
    conn->task->last_cause = slice_copy(cause->data, cause->length);
    if (cause->length > 0 && !conn->task->last_cause.buf)
        node_fatal(node, "no memory");
}

void fences_before_notice(struct node *node, const struct task *task, uint32_t watcher)
{
    const struct task *other = task->last_cause.length ? task_find(&node->tasks, watcher) : NULL;
    const struct message message = {
        .type = TM_CAUSE,
        .tm_cause = {task->tid, {task->last_cause.data, task->last_cause.length}}};
    if (other && other->state == TASK_CONNECTED && follows_causes(other->conn))
        node_answer(node, other->conn, &message);
}
