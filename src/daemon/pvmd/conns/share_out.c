/* SPDX-License-Identifier: BSD-3-Clause */
/* Writes to the pairs of tasks, and closes them. */
#include "pvmd/conns/share_out.h"

#include "base/mem.h"
#include "pvmd/conns/share_state.h"
#include "wire/tid.h"

#include <fcntl.h>
#include <string.h>

enum { WAITING_FIRST = 16 };

/* ---- unread messages in the pair ---- */

static void waiting_update(struct share *share)
{
    const uint64_t slots = shm_pair_waiting_slots(share->pair); /* includes control slots */
    while (share->waiting_count > slots) {
        share->waiting_bytes -= share->waiting[share->waiting_first];
        share->waiting_first = (share->waiting_first + 1) & (share->waiting_capacity - 1);
        share->waiting_count--;
    }
}

/* Makes room for one more entry. Returns 0, or -1 if out of memory. */
static int waiting_reserve(struct share *share)
{
    if (share->waiting_count < share->waiting_capacity)
        return 0;
    const size_t capacity = share->waiting_capacity ? share->waiting_capacity * 2 : WAITING_FIRST;
    uint32_t *costs = mem_calloc(capacity, sizeof(*costs));
    if (!costs)
        return -1;
    for (size_t i = 0; i < share->waiting_count; i++)
        costs[i] = share->waiting[(share->waiting_first + i) & (share->waiting_capacity - 1)];
    mem_free(share->waiting);
    share->waiting = costs;
    share->waiting_capacity = capacity;
    share->waiting_first = 0;
    return 0;
}

static bool has_room(struct share *share, size_t length)
{
    waiting_update(share);
    const size_t waiting = share->waiting_bytes + share->gathering_bytes;
    return length <= SHARE_GATHER_BYTES_MAX && waiting_reserve(share) == 0 &&
           (waiting == 0 || waiting + length <= SHARE_WAIT_BYTES);
}

/* ---- publishing ---- */

/* The task shares this open file and may have cleared O_NONBLOCK. We must not block on it. */
void share_wake(const struct share *share)
{
    if (!share->fds)
        return;
    const int doorbell = share->fds->items[2];
    fcntl(doorbell, F_SETFL, O_RDWR | O_NONBLOCK);
    doorbell_ring(doorbell);
}

/* Notifies the task that we published something. Rings its doorbell only if it sleeps. */
static void share_ring(const struct share *share)
{
    if (shm_doorbell_ring(share->peer.inbox, share->peer.header, SHM_INDEX_DAEMON))
        share_wake(share);
}

/* |last| is the last frame of the message. */
static bool publish(struct share *share, const struct message_head *head, const struct frame *last,
                    const struct slice *pieces, size_t piece_count)
{
    const struct msg_desc desc = {.tag = head->tag,
                                  .context = head->context,
                                  .encoding = head->encoding,
                                  .wait_id = head->wait_id,
                                  .other_tid = last->source,
                                  .sequence = last->sequence,
                                  .time = last->time,
                                  .pieces = pieces,
                                  .piece_count = piece_count,
                                  .length = (size_t)head->length};
    const enum shm_result result = shm_pair_send(share->pair, &desc);
    if (result == SHM_BAD)
        share_close_pair(share, "broke the rules of shared memory");
    if (result != SHM_OK)
        return false;
    const uint32_t cost = (uint32_t)desc.length + SHARE_SLOT_COST;
    const size_t place = share->waiting_first + share->waiting_count++;
    share->waiting[place & (share->waiting_capacity - 1)] = cost;
    share->waiting_bytes += cost;
    share_ring(share);
    return true;
}

/* ---- order among senders ---- */

void share_announce(struct conn *conn, uint64_t time)
{
    if (time <= conn->socket_time)
        return;
    conn->socket_time = time;
    if (conn->share)
        shm_inbox_announce(&conn->share->peer.inbox->queued_time, time);
}

static bool ends_timed_message(const struct effect *effect)
{
    return effect->kind == EFFECT_CONN_SEND && effect->frame.time &&
           (effect->frame.flags & FRAME_LAST);
}

/* The first receiver of a multicast may answer before the last has its copy. So the receivers of
 * the effects behind |first| get a promise, once in each step of the core. */
static void promise_to_later_receivers(struct daemon *daemon, const struct effect *first)
{
    const struct effect *end = daemon->effects.items + daemon->effects.count;
    if (daemon->sharing->promised_step == daemon->steps)
        return;
    daemon->sharing->promised_step = daemon->steps;
    for (const struct effect *effect = first + 1; effect < end; effect++) {
        const struct conn *conn =
            ends_timed_message(effect) ? map_get(&daemon->conns, effect->conn) : NULL;
        if (conn && conn->share)
            shm_inbox_announce(&conn->share->peer.inbox->promised_time, effect->frame.time);
    }
}

/* ---- assemblies ---- */

static void assembly_drop(struct sharing *sharing, struct assembly *body)
{
    if (--body->references > 0)
        return;
    if (sharing->newest == body)
        sharing->newest = NULL;
    for (size_t i = 0; i < body->block_count; i++)
        slice_drop(&body->blocks[i]);
    slice_drop(&body->fragment);
    mem_free(body);
}

static struct assembly *assembly_create(struct sharing *sharing, size_t length)
{
    const size_t most = length / SHM_BLOCK_BYTES_MAX + 1;
    struct assembly *body = mem_calloc(1, sizeof(*body) + most * sizeof(*body->blocks));
    if (!body)
        return NULL;
    body->references = 1;
    while (body->room < length) {
        struct buf *buf = shm_heap_get(sharing->own.heap, length - body->room);
        if (!buf) {
            assembly_drop(sharing, body);
            return NULL;
        }
        const size_t part = MIN_OF(length - body->room, buf->capacity);
        body->blocks[body->block_count++] = slice_of(buf, 0, part);
        buf_drop(buf);
        body->room += part;
    }
    return body;
}

/* The core hands the same slice to all receivers of a multicast, one after the other. */
static bool has_just_copied(const struct assembly *body, size_t at, struct slice fragment)
{
    return body->fragment.buf && body->fragment.data == fragment.data &&
           body->fragment.length == fragment.length && body->fragment_at == at;
}

/* Returns an assembly for the message that begins with |fragment|, or NULL without memory. */
static struct assembly *assembly_get(struct sharing *sharing, struct slice fragment, size_t length)
{
    struct assembly *newest = sharing->newest;
    if (newest && newest->room == length && has_just_copied(newest, 0, fragment))
        newest->references++;
    else
        sharing->newest = assembly_create(sharing, length);
    return sharing->newest;
}

/* Makes |fragment|, from its byte |skipped| on, the bytes at |at|. Returns false if they do not
 * fit, or if another receiver has put different ones there. */
static bool assembly_add(struct assembly *body, size_t at, struct slice fragment, size_t skipped)
{
    const size_t end = at + fragment.length - skipped;
    if (has_just_copied(body, at, fragment))
        return true;
    if (end > body->room)
        return false;
    const bool is_new = at == body->filled;
    if (!is_new && end > body->filled)
        return false;
    for (size_t i = 0, start = 0; start < end; start += body->blocks[i++].length) {
        const size_t from = MAX_OF(at, start), to = MIN_OF(end, start + body->blocks[i].length);
        if (from >= to)
            continue;
        uint8_t *place = body->blocks[i].buf->data + (from - start);
        const uint8_t *bytes = fragment.data + skipped + (from - at);
        if (is_new)
            memcpy(place, bytes, to - from);
        else if (memcmp(place, bytes, to - from) != 0)
            return false;
    }
    if (is_new) {
        slice_drop(&body->fragment);
        body->fragment = slice_hold(fragment);
        body->fragment_at = at;
        body->filled = end;
    }
    return true;
}

/* ---- gathering ---- */

static struct gather *gather_find(const struct share *share, uint32_t source, uint64_t sequence)
{
    LIST_EACH_ENTRY(struct gather, gather, &share->gathers, link) {
        if (gather->source == source && gather->sequence == sequence)
            return gather;
    }
    return NULL;
}

static void gather_free(struct share *share, struct gather *gather)
{
    list_remove(&gather->link);
    share->gathering_bytes -= gather->body->room;
    assembly_drop(share->conn->daemon->sharing, gather->body);
    mem_free(gather);
}

static struct gather *gather_begin(struct share *share, const struct frame *frame,
                                   const struct message_head *head)
{
    struct gather *gather = mem_calloc(1, sizeof(*gather));
    if (gather)
        gather->body = assembly_get(share->conn->daemon->sharing, frame->body,
                                    (size_t)head->length);
    if (!gather || !gather->body) {
        mem_free(gather);
        return NULL;
    }
    gather->source = frame->source;
    gather->sequence = frame->sequence;
    gather->head = *head;
    share->gathering_bytes += gather->body->room;
    list_push_back(&share->gathers, &gather->link);
    return gather;
}

/* Adds |fragment| from its byte |skipped| on. Returns false if the message is longer than its head
 * declared, or cannot share its assembly. */
static bool gather_add(struct gather *gather, struct slice fragment, size_t skipped)
{
    if (!assembly_add(gather->body, gather->filled, fragment, skipped))
        return false;
    gather->filled += fragment.length - skipped;
    return true;
}

/* ---- back to the socket ---- */

static void send_frame(struct share *share, const struct gather *gather, uint8_t flags,
                       struct slice body)
{
    struct conn *conn = share->conn;
    const struct frame frame = {.kind = FRAME_DATA,
                                .flags = flags,
                                .source = gather->source,
                                .destination = node_conn_tid(conn->daemon->node, conn->number),
                                .sequence = gather->sequence,
                                .time = flags & FRAME_LAST ? gather->time : 0,
                                .body = body};
    uint8_t header[FRAME_HEADER_BYTES + FRAME_TIME_BYTES];
    const size_t header_bytes = frame_timed_header_encode(&frame, header);
    share_announce(conn, frame.time);
    if (stream_send(conn->stream, header, header_bytes, body, CONN_MARK_UNCOUNTED) < 0)
        conn_lost(conn, "no memory to queue a message for it");
    conn_make_ready(conn);
}

static void send_head(struct share *share, const struct gather *gather, bool is_whole)
{
    uint8_t bytes[MESSAGE_HEAD_BYTES];
    struct wr wr;
    wr_init_fixed(&wr, bytes, sizeof(bytes));
    message_head_write(&wr, &gather->head);
    struct slice body = slice_copy(bytes, sizeof(bytes));
    if (body.buf)
        send_frame(share, gather, FRAME_FIRST | (is_whole && !gather->filled ? FRAME_LAST : 0),
                   body);
    else
        conn_lost(share->conn, "no memory to queue a message for it");
    slice_drop(&body);
}

/* Sends the bytes gathered so far as frames. |is_whole|: they complete the message. */
static void gather_to_socket(struct share *share, struct gather *gather, bool is_whole)
{
    send_head(share, gather, is_whole);
    size_t left = gather->filled;
    for (size_t i = 0; i < gather->body->block_count && left > 0; i++) {
        const struct slice *block = &gather->body->blocks[i];
        const size_t used = MIN_OF(left, block->length);
        for (size_t at = 0; at < used;) {
            const size_t part = MIN_OF(used - at, FRAME_BODY_BYTES_MAX);
            struct slice body = slice_part(*block, at, part);
            at += part;
            left -= part;
            send_frame(share, gather, is_whole && left == 0 ? FRAME_LAST : 0, body);
            slice_drop(&body);
        }
    }
    gather_free(share, gather);
}

void share_close_pair(struct share *share, const char *why)
{
    struct daemon *daemon = share->conn->daemon;
    struct shm_pair *pair = share->pair;
    if (!pair)
        return;
    if (why)
        log_line(daemon->log, LOG_LEVEL_WARN, "process %u: %s; using its socket", share->conn->pid,
                 why);
    share->pair = NULL;
    share->inbound = (struct inbound){0};
    LIST_EACH_ENTRY(struct gather, gather, &share->gathers, link)
        gather_to_socket(share, gather, false);
    daemon->sharing->by_index[share->index] = NULL;
    list_remove(&share->lender);
    shm_pair_close(pair);
    mem_free(share->waiting);
    share->waiting = NULL;
    share->waiting_count = share->waiting_capacity = share->waiting_bytes = 0;
}

void gathers_drop(struct share *share)
{
    LIST_EACH_ENTRY(struct gather, gather, &share->gathers, link)
        gather_free(share, gather);
}

/* ---- frames ---- */

static bool write_whole(struct share *share, const struct frame *frame,
                        const struct message_head *head, size_t body_offset)
{
    struct slice piece = frame->body;
    piece.data += body_offset;
    piece.length -= body_offset;
    return piece.length == head->length && has_room(share, piece.length) &&
           publish(share, head, frame, &piece, piece.length ? 1 : 0);
}

static bool write_first(struct share *share, const struct frame *frame)
{
    struct message_head head;
    struct rd rd = rd_init(frame->body.data, frame->body.length);
    if (message_head_read(&rd, &head) < 0)
        return false;
    const size_t offset = frame->body.length - rd_left(&rd);
    if (frame->flags & FRAME_LAST)
        return write_whole(share, frame, &head, offset);
    if (head.length <= rd_left(&rd) || gather_find(share, frame->source, frame->sequence) ||
        !has_room(share, (size_t)head.length))
        return false;
    struct gather *gather = gather_begin(share, frame, &head);
    return gather && gather_add(gather, frame->body, offset);
}

static bool write_next(struct share *share, const struct frame *frame, bool needs_socket)
{
    struct gather *gather = gather_find(share, frame->source, frame->sequence);
    if (!gather)
        return false;
    if (needs_socket || !gather_add(gather, frame->body, 0)) {
        gather_to_socket(share, gather, false);
        return false;
    }
    if (!(frame->flags & FRAME_LAST))
        return true;
    gather->time = frame->time;
    if (gather->filled == gather->body->room && waiting_reserve(share) == 0 &&
        publish(share, &gather->head, frame, gather->body->blocks, gather->body->block_count)) {
        gather_free(share, gather);
        return true;
    }
    /* If the pair was closed, that already sent the gathered bytes, without FRAME_LAST. */
    if (share->pair)
        gather_to_socket(share, gather, true);
    return share->pair;
}

/* Drops the partial messages that |frame| aborts. The frame itself goes through the socket. */
static void abort_gathers(struct share *share, const struct frame *frame)
{
    const bool is_host = frame->sequence == 0;
    LIST_EACH_ENTRY(struct gather, gather, &share->gathers, link) {
        const bool is_meant =
            is_host ? tid_host_number(gather->source) == tid_host_number(frame->source)
                    : gather->source == frame->source && gather->sequence == frame->sequence;
        if (is_meant)
            gather_free(share, gather);
    }
}

bool share_write(struct conn *conn, const struct effect *effect)
{
    struct share *share = conn->share;
    const struct frame *frame = &effect->frame;
    if (!share || !share->pair || conn->is_cut)
        return false;
    if (frame->kind == FRAME_ABORT)
        abort_gathers(share, frame);
    if (frame->kind != FRAME_DATA || !share->is_heard)
        return false;
    promise_to_later_receivers(conn->daemon, effect);
    if (frame->flags & FRAME_FIRST)
        return !effect->flag && write_first(share, frame);
    return write_next(share, frame, effect->flag);
}
