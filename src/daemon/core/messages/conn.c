/* SPDX-License-Identifier: BSD-3-Clause */
/* Accounts for frames sent to tasks, and pauses and closes their connections. */
#include "core/messages/conn.h"

#include "base/mem.h"
#include "core/state/download.h"
#include "core/messages/full.h"
#include "core/tasks/child.h"

enum {
    SENT_KEPT_MAX = 4096,      /* a longer conn.sent is freed when it is empty */
    SHARED_BODY_BYTES_MIN = 256 /* a copy of a shorter body costs less than a reference */
};

/* ---- credit ---- */

struct credit *credit_create(uint64_t peer, uint32_t source, uint32_t destination, uint64_t bytes)
{
    struct credit *credit = mem_alloc(sizeof(*credit));
    if (credit)
        *credit = (struct credit){peer, source, destination, bytes, 1, 0};
    return credit;
}

struct credit *credit_hold(struct credit *credit)
{
    if (credit)
        credit->references++;
    return credit;
}

void credit_drop(struct node *node, struct credit *credit)
{
    if (!credit || --credit->references > 0)
        return;
    if (node->effects && peer_find(node, credit->peer)) {
        struct effect *effect = node_effect(node, EFFECT_PEER_CONSUME);
        effect->origin = (struct origin){credit->peer, credit->source, credit->destination};
        effect->count = credit->bytes;
    }
    mem_free(credit);
}

void queued_add(struct node *node, struct credit *credit, size_t body_bytes)
{
    const bool is_first = !credit || credit->queued++ == 0;
    node->queued_bytes += FRAME_HEADER_BYTES + (is_first ? body_bytes : 0);
}

void queued_remove(struct node *node, struct credit *credit, size_t body_bytes)
{
    const bool is_last = !credit || --credit->queued == 0;
    node->queued_bytes -= FRAME_HEADER_BYTES + (is_last ? body_bytes : 0);
}

/* ---- backlogs ---- */

void queued_push(struct node *node, struct backlog *backlog, const struct backlog_item *item)
{
    struct backlog_item kept = *item;
    if (kept.credit && !kept.credit->peer && kept.frame.body.length < SHARED_BODY_BYTES_MIN) {
        credit_drop(node, kept.credit);
        kept.credit = NULL;
    }
    if (backlog_push(backlog, &kept) < 0) {
        credit_drop(node, kept.credit);
        node_fatal(node, "no memory for a frame to a task");
    } else if (!kept.frame.is_lent) {
        queued_add(node, kept.credit, kept.frame.body.length);
    }
}

static bool queued_pop(struct node *node, struct backlog *backlog, struct backlog_item *item)
{
    if (!backlog_pop(backlog, item))
        return false;
    if (!item->frame.is_lent)
        queued_remove(node, item->credit, item->frame.body.length);
    return true;
}

void queued_drop_all(struct node *node, struct backlog *backlog)
{
    for (struct backlog_item item; queued_pop(node, backlog, &item);) {
        credit_drop(node, item.credit);
        frame_drop(&item.frame);
    }
}

/* ---- sending ---- */

struct conn *conn_find(const struct node *node, uint64_t id)
{
    return map_get(&node->conns, id);
}

static int remember_sent(struct conn *conn, const struct sent_frame *frame)
{
    if (mem_grow_queue((void **)&conn->sent, &conn->sent_capacity, &conn->sent_first,
                       &conn->sent_count, sizeof(*conn->sent)) < 0)
        return -1;
    conn->sent[conn->sent_count++] = *frame;
    return 0;
}

static void pause_pair(struct node *node, struct conn *conn, bool pause)
{
    if (conn->pair_is_paused == pause)
        return;
    conn->pair_is_paused = pause;
    struct effect *effect = node_effect(node, EFFECT_SHARE_PAUSE);
    effect->conn = conn->id;
    effect->flag = pause;
}

/* Pauses the output of the children whose sink is this task, while it lags. */
static void update_slow(struct node *node, struct conn *conn)
{
    uint64_t limit = node->config.flow_window_bytes / (conn->is_slow ? 2 : 1);
    if (conn->is_slow == (conn->untaken_bytes + backlog_own_bytes(&conn->backlog) > limit))
        return;
    conn->is_slow = !conn->is_slow;
    if (conn->task)
        children_update_pause(node, conn->task->tid);
}

/* Gives the frame to the shell. */
static void write_frame(struct node *node, struct conn *conn, const struct frame *frame,
                        struct credit *credit, uint64_t fds_of, bool has_waited)
{
    const uint64_t time_bytes = frame->time ? FRAME_TIME_BYTES : 0;
    const uint64_t bytes = FRAME_HEADER_BYTES + time_bytes + frame->body.length;
    const struct sent_frame sent = {bytes, credit, frame->body.length, frame->is_lent};
    if (remember_sent(conn, &sent) < 0) {
        credit_drop(node, credit);
        node_fatal(node, "no memory for a frame to a task");
        return;
    }
    if (!frame->is_lent) {
        conn->untaken_bytes += bytes;
        queued_add(node, credit, sent.body_bytes);
    }
    struct effect *effect = node_effect(node, EFFECT_CONN_SEND);
    effect->conn = conn->id;
    effect->frame = frame_hold(frame);
    effect->ticket = conn->sent_ticket + (conn->sent_count - 1 - conn->sent_first);
    effect->fds_of = fds_of;
    effect->flag = has_waited || (conn->is_tracer && frame->kind == FRAME_DATA);
    if (credit)
        effect->origin = (struct origin){credit->peer, credit->source, credit->destination};
}

static bool has_room(const struct node *node, const struct conn *conn)
{
    return conn->untaken_bytes < node->config.flow_window_bytes;
}

static void send_waiting(struct node *node, struct conn *conn)
{
    struct backlog_item item;
    while (has_room(node, conn) && queued_pop(node, &conn->backlog, &item)) {
        write_frame(node, conn, &item.frame, item.credit, item.fds_of, true);
        frame_drop(&item.frame);
    }
}

/* Writes the frame, or queues it behind a backlog. Without room, a backlog begins only with a frame
 * that it would copy, because only a copy saves memory. A frame from another host begins none: its
 * credit must be kept anyway, and limits the number of such frames. */
static void send_frame(struct node *node, struct conn *conn, const struct frame *frame,
                       struct credit *credit, uint64_t fds_of)
{
    const bool has_quiet = !backlog_is_empty(&conn->quiet);
    backlog_append(&conn->backlog, &conn->quiet);
    if (!backlog_is_empty(&conn->backlog) ||
        (!has_room(node, conn) && backlog_copies(frame) && !(credit && credit->peer))) {
        queued_push(node, &conn->backlog, &(struct backlog_item){*frame, credit, fds_of});
        conn->backlog_time = MAX_OF(conn->backlog_time, frame->time);
    } else {
        write_frame(node, conn, frame, credit, fds_of, false);
    }
    if (has_quiet)
        send_waiting(node, conn);
}

static struct frame with_time(const struct node *node, struct conn *conn, const struct frame *frame)
{
    struct frame timed = *frame;
    if (conn->is_timed)
        timed.time = conn->time = MAX_OF(conn->time + 1, node->monotonic_ns);
    return timed;
}

void conn_send(struct node *node, struct conn *conn, const struct frame *frame,
               struct credit *credit)
{
    const struct frame timed = frame->kind == FRAME_CONTROL ? *frame : with_time(node, conn, frame);
    send_frame(node, conn, &timed, credit, 0);
    update_slow(node, conn);
}

void conn_send_quietly(struct node *node, struct conn *conn, const struct frame *frame)
{
    if (conn->is_far) { /* it sees no announcement */
        conn_send(node, conn, frame, NULL);
        return;
    }
    struct backlog *place = backlog_is_empty(&conn->backlog) ? &conn->quiet : &conn->backlog;
    queued_push(node, place, &(struct backlog_item){.frame = with_time(node, conn, frame)});
    struct effect *effect = node_effect(node, EFFECT_SHARE_ANNOUNCE);
    effect->conn = conn->id;
    effect->count = conn->time;
    if (conn->quiet.bytes > FRAME_BODY_BYTES_MAX) { /* the task may never get another frame */
        backlog_append(&conn->backlog, &conn->quiet);
        send_waiting(node, conn);
    }
}

void conn_send_fds(struct node *node, struct conn *conn, const struct message *message,
                   uint64_t fds_of)
{
    struct frame frame = {.kind = FRAME_CONTROL,
                          .source = node_daemon_tid(node),
                          .destination = conn->task->tid,
                          .body = node_encode(message)};

    if (!frame.body.buf)
        node_fatal(node, "no memory");
    else
        send_frame(node, conn, &frame, NULL, fds_of);
    frame_drop(&frame);
}

void conn_send_backlog(struct node *node, struct conn *conn, struct backlog *backlog)
{
    backlog_append(&conn->backlog, backlog);
    send_waiting(node, conn);
    update_slow(node, conn);
}

void conns_queue_shrank(struct node *node)
{
    if (!node->has_waiting_conns || node->queued_bytes > node->config.queue_bytes_max / 4 * 3)
        return;
    node->has_waiting_conns = false;
    MAP_EACH(struct conn, conn, &node->conns) {
        conn->waits_for_queue = false;
        conn_update_pause(node, conn);
        pause_pair(node, conn, false);
    }
}

static void mark_taken(struct node *node, struct conn *conn, struct sent_frame *frame,
                       uint64_t bytes)
{
    frame->bytes -= bytes;
    if (!frame->is_lent)
        conn->untaken_bytes -= bytes;
    if (frame->bytes > 0 || bytes == 0)
        return;
    if (!frame->is_lent)
        queued_remove(node, frame->credit, frame->body_bytes);
    credit_drop(node, frame->credit);
    frame->credit = NULL;
}

static struct sent_frame *oldest_sent(struct conn *conn)
{
    while (conn->sent_first < conn->sent_count && conn->sent[conn->sent_first].bytes == 0) {
        conn->sent_first++;
        conn->sent_ticket++;
    }
    if (conn->sent_first < conn->sent_count)
        return &conn->sent[conn->sent_first];
    conn->sent_first = conn->sent_count = 0;
    if (conn->sent_capacity > SENT_KEPT_MAX) {
        mem_free(conn->sent);
        conn->sent = NULL;
        conn->sent_capacity = 0;
    }
    return NULL;
}

static void take_bytes(struct node *node, struct conn *conn, uint64_t count)
{
    struct sent_frame *oldest;
    while (count && (oldest = oldest_sent(conn))) {
        const uint64_t part = MIN_OF(count, oldest->bytes);
        mark_taken(node, conn, oldest, part);
        count -= part;
    }
}

void conn_taken(struct node *node, const struct event *event)
{
    struct conn *conn = conn_find(node, event->conn);
    if (!conn)
        return;
    const uint64_t place = event->ticket - conn->sent_ticket + conn->sent_first;
    if (!event->ticket)
        take_bytes(node, conn, event->count);
    else if (event->ticket >= conn->sent_ticket && place < conn->sent_count)
        mark_taken(node, conn, &conn->sent[place], conn->sent[place].bytes);
    oldest_sent(conn);
    send_waiting(node, conn);
    update_slow(node, conn);
    conns_queue_shrank(node);
}

/* ---- pausing ---- */

void conn_wait_for_queue(struct node *node, struct conn *conn, bool pair)
{
    if (pair ? conn->pair_is_paused : conn->waits_for_queue)
        return;
    node->has_waiting_conns = true;
    full_log(node);
    if (pair) {
        pause_pair(node, conn, true);
        return;
    }
    conn->waits_for_queue = true;
    conn_update_pause(node, conn);
}

void conn_update_pause(struct node *node, struct conn *conn)
{
    bool pause = conn->waits_for_queue || (conn->task && conn->task->sender->flows_over > 0);
    if (pause == conn->is_paused)
        return;
    conn->is_paused = pause;
    struct effect *effect = node_effect(node, EFFECT_CONN_PAUSE);
    effect->conn = conn->id;
    effect->flag = pause;
}

/* ---- opening and freeing ---- */

void conn_opened(struct node *node, const struct event *event)
{
    struct conn *conn = map_make(&node->conns, event->conn, sizeof(*conn));

    if (!conn) {
        node_log(node, LOG_LEVEL_ERROR, "connection of pid %u: refused, no memory", event->pid);
        node_effect(node, EFFECT_CONN_CLOSE)->conn = event->conn;
        return;
    }
    conn->id = event->conn;
    conn->pid = event->pid;
    conn->is_far = event->is_far;
    conn->is_socket_only = event->is_socket_only;
    conn->sent_ticket = 1;
    list_init(&conn->group_calls);
}

void conn_destroy(struct node *node, struct conn *conn)
{
    map_remove(&node->conns, conn->id);
    take_bytes(node, conn, UINT64_MAX);
    queued_drop_all(node, &conn->backlog);
    queued_drop_all(node, &conn->quiet);
    downloads_fini(conn);
    map_free_values(&conn->routed);
    mem_free(conn->sent);
    mem_free(conn);
}
