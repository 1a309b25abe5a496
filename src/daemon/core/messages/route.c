/* SPDX-License-Identifier: BSD-3-Clause */
/* Checks and routes frames, and builds the daemon's own messages to tasks. */
#include "core/messages/route.h"

#include "core/messages/contact.h"
#include "core/messages/flow.h"
#include "core/messages/mcast.h"
#include "core/messages/service_msg.h"
#include "core/messages/unknown_host.h"
#include "wire/reserved.h"

enum { INT_BYTES = 4 };

/* ---- to a task of this host ---- */

/* Drops a frame whose task has ended, and resets its flow. */
static void drop_frame(struct node *node, const struct frame *frame, struct credit *credit)
{
    node->counters.frames_dropped++;
    retire_tid(node, frame->destination); /* its sender has counted this message */
    if (credit && credit->destination == frame->destination && peer_find(node, credit->peer)) {
        struct origin origin = {credit->peer, credit->source, credit->destination};
        credit_drop(node, credit);
        node_effect(node, EFFECT_PEER_RESET)->origin = origin;
        return;
    }
    credit_drop(node, credit);
}

void route_deliver(struct node *node, const struct frame *frame, struct credit *credit)
{
    struct task *task = task_find(&node->tasks, frame->destination);
    if (task)
        contact_note(node, task, frame->source);
    if (task && task->state == TASK_CONNECTED)
        conn_send(node, task->conn, frame, credit);
    else if (task && (task->state == TASK_STARTING || task->state == TASK_STARTED))
        queued_push(node, &task->pending, &(struct backlog_item){*frame, credit, 0});
    else
        drop_frame(node, frame, credit);
}

/* ---- from here to anywhere ---- */

void route_frame(struct node *node, const struct frame *frame)
{
    if (node_is_own_tid(node, frame->destination)) {
        route_deliver(node, frame, NULL);
        return;
    }
    const struct host *host = host_by_tid(&node->hosts, frame->destination);
    if (host && peer_find(node, host->info.epoch))
        flow_send(node, host->info.epoch, frame, NULL);
    else if (!unknown_host_hold(node, frame))
        node->counters.frames_dropped++;
}

/* Messages to ended tasks and removed hosts are dropped (API-47). So are those to an invalid tid,
 * which PvmResvTids lets through. The tid of a host stands for its daemon. */
static bool send_data(struct node *node, struct conn *conn, const struct frame *frame)
{
    bool is_daemon = (frame->destination & TID_DAEMON) || tid_is_host(frame->destination);
    if (!is_daemon && !tid_is_task(frame->destination)) {
        node->counters.frames_dropped++;
        return true;
    }
    contact_note(node, conn->task, frame->destination);
    switch (sender_note(conn->task->sender, frame)) {
    case SENDER_MALFORMED:
        return false;
    case SENDER_NO_MEMORY:
        node_fatal(node, "no memory for a message");
        return true;
    case SENDER_OK:
        break;
    }
    if (is_daemon)
        service_msg_frame(node, conn->task, frame);
    else
        route_frame(node, frame);
    return true;
}

const char *route_from_task(struct node *node, struct conn *conn, const struct frame *frame)
{
    struct task *task = conn->task;
    bool taken = false;
    if (!task || frame->source != task->tid)
        return "it sent a frame with a wrong source tid";
    if (frame->kind == FRAME_DATA)
        taken = send_data(node, conn, frame);
    else if (frame->kind == FRAME_MCAST)
        taken = mcast_from_task(node, task, frame);
    if (!taken) {
        node->counters.task_malformed++;
        return "it sent an invalid data frame";
    }
    if (!frame->is_lent && node->queued_bytes > node->config.queue_bytes_max)
        conn_wait_for_queue(node, conn, frame->by_pair);
    return NULL;
}

/* ---- from another host ---- */

/* A daemon may send only for its own host, except when it forwards a multicast. We cannot check
 * that the source chose it as forwarder (pvm-security(7)), only that the source is a remote
 * task. */
static bool may_send_for(const struct node *node, uint64_t peer, const struct frame *frame)
{
    const struct host *host = host_by_tid(&node->hosts, frame->source);
    bool is_passed_on = (frame->destination & TID_DAEMON) && host_by_epoch(&node->hosts, peer) &&
                        tid_is_task(frame->source) && !node_is_own_tid(node, frame->source);
    return host && (host->info.epoch == peer || is_passed_on);
}

void route_from_peer(struct node *node, const struct event *event)
{
    const struct frame *frame = &event->frame;
    uint64_t bytes = FRAME_HEADER_BYTES + frame->body.length;
    struct credit *credit =
        credit_create(event->peer, frame->source, frame->destination, bytes);
    if (!credit) {
        node_fatal(node, "no memory for a frame");
        return;
    }
    const bool is_valid = node_is_own_tid(node, frame->destination) &&
                          may_send_for(node, event->peer, frame);
    if (is_valid && (frame->destination & TID_DAEMON)) {
        mcast_from_peer(node, event->peer, frame, credit);
    } else if (is_valid && (frame->kind == FRAME_DATA || frame->kind == FRAME_ABORT)) {
        route_deliver(node, frame, credit);
    } else {
        node->counters.peer_malformed++;
        credit_drop(node, credit);
    }
}

/* ---- aborting ---- */

void route_abort_open(struct node *node, struct sender *sender)
{
    struct open_message open;
    while (sender_take_open(sender, &open)) {
        struct frame frame = {.kind = FRAME_ABORT, .source = sender->tid,
                              .destination = open.receiver, .sequence = open.sequence};
        route_frame(node, &frame);
    }
    mcasts_abort(node, sender);
}

void route_host_gone(struct node *node, uint32_t number)
{
    struct frame frame = {.kind = FRAME_ABORT, .source = tid_of_host(number)};
    contacts_host_gone(node, number);
    TASKS_EACH(task, &node->tasks) {
        frame.destination = task->tid;
        route_deliver(node, &frame, NULL);
    }
}

void route_node_gone(struct node *node, const struct task *task)
{
    struct frame frame = {.kind = FRAME_ABORT, .source = task->tid};
    for (size_t i = 0; i < task->contacts.count; i++) {
        frame.destination = (uint32_t)task->contacts.entries[i].key;
        route_frame(node, &frame);
    }
}

/* ---- messages of the daemon ---- */

/* One frame of a message of ours; the first begins with |head|. Returns how many bytes it took. */
static size_t send_own_frame(struct node *node, struct frame *frame,
                             const struct message_head *head, const uint8_t *bytes, size_t left)
{
    const size_t room = FRAME_BODY_BYTES_MAX - (head ? MESSAGE_HEAD_BYTES : 0);
    const size_t length = MIN_OF(left, room);
    struct wr wr = {0};
    if (head)
        message_head_write(&wr, head);
    wr_bytes(&wr, bytes, length);
    frame->body = node_take_bytes(&wr);
    frame->flags = (uint8_t)((head ? FRAME_FIRST : 0) | (length == left ? FRAME_LAST : 0));
    if (frame->body.buf)
        route_frame(node, frame);
    else
        node_fatal(node, "no memory for a message of the daemon");
    frame_drop(frame);
    return length;
}

static void send_own_frames(struct node *node, uint32_t tid, const struct message_head *head,
                            const void *bytes)
{
    struct frame frame = {.kind = FRAME_DATA, .source = node_daemon_tid(node), .destination = tid};
    const uint8_t *at = bytes;
    size_t left = head->length;
    frame.sequence = sender_last(node->own, tid) + 1;
    const bool may_exist = node_is_own_tid(node, tid)
                               ? task_find(&node->tasks, tid) != NULL
                               : host_by_tid(&node->hosts, tid) || unknown_host_may_join(node, tid);
    if (may_exist && sender_note_complete(node->own, tid, frame.sequence) < 0) {
        node_fatal(node, "no memory for a message of the daemon");
        return;
    }
    for (bool is_first = true; is_first || left; is_first = false) {
        const size_t sent = send_own_frame(node, &frame, is_first ? head : NULL, at, left);
        at += sent;
        left -= sent;
    }
}

int route_own_message(struct node *node, const struct wire_sink *to, uint32_t wait_id,
                      struct wr *body)
{
    const struct message_head head = {.encoding = ENCODING_XDR,
                                      .tag = to->tag,
                                      .context = to->context,
                                      .wait_id = wait_id,
                                      .length = body->length};
    const int status = body->bad ? -1 : 0;

    if (status == 0)
        send_own_frames(node, (uint32_t)to->tid, &head, body->bytes);
    wr_fini(body);
    return status;
}

void route_notice(struct node *node, uint32_t tid, uint32_t source, uint64_t after,
                  uint32_t context, int32_t tag, const int32_t *ints, size_t count)
{
    struct frame frame = {.kind = FRAME_NOTICE, .flags = FRAME_FIRST | FRAME_LAST,
                          .source = TID_DAEMON, .destination = tid};
    const struct message_head head = {
        .encoding = ENCODING_XDR, .tag = tag, .context = context, .length = count * INT_BYTES};
    struct task *task = task_find(&node->tasks, tid);

    if (task)
        contact_note(node, task, source);
    if (!host_by_tid(&node->hosts, source))
        contact_is_void(node, tid, source);
    struct wr wr = {0};
    wr_u32(&wr, source);
    wr_u64(&wr, after);
    message_head_write(&wr, &head);
    for (size_t i = 0; i < count; i++)
        wr_u32(&wr, (uint32_t)ints[i]);
    frame.body = node_take_bytes(&wr);
    if (frame.body.buf)
        route_deliver(node, &frame, NULL);
    else
        node_fatal(node, "no memory for a notice");
    frame_drop(&frame);
}
