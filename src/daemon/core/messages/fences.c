/* SPDX-License-Identifier: BSD-3-Clause */
/* Delivers fences, and sends TM_FENCES and TM_CAUSE. */
#include "core/messages/fences.h"

#include "core/messages/contact.h"
#include "core/messages/route.h"

static void tell_of_fences(struct node *node, struct conn *conn)
{
    if (!conn->task || conn->knows_of_fences)
        return;
    conn->knows_of_fences = true;
    const struct message message = {.type = TM_FENCES, .tm_fences = {true}};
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

void fences_deliver(struct node *node, const struct frame *fence)
{
    struct task *task = task_find(&node->tasks, fence->destination);
    struct conn *conn = task && task->state == TASK_CONNECTED ? task->conn : NULL;
    if (!node->has_fences) {
        MAP_EACH(struct conn, each, &node->conns)
            tell_of_fences(node, each);
    }
    node->has_fences = true;
    if (!conn) {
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

void fences_task_enrolled(struct node *node, struct conn *conn)
{
    conn->knows_of_fences = false;
    if (node->has_fences)
        tell_of_fences(node, conn);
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
    if (other && other->state == TASK_CONNECTED)
        node_answer(node, other->conn, &message);
}
