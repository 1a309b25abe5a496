/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads the pairs of tasks. */
#include "pvmd/conns/share_in.h"

#include "os/clock.h"
#include "pvmd/conns/share_out.h"
#include "pvmd/conns/share_state.h"

#define RETRY_NS UINT64_C(10000000)

/* ---- one frame ---- */

static void emit_frame(struct share *share, struct slice body, uint8_t flags, bool is_lent)
{
    struct conn *conn = share->conn;
    const struct msg_desc *desc = &share->inbound.desc;
    struct event event = {.kind = EVENT_CONN_FRAME, .conn = conn->number};
    event.frame = (struct frame){
        .kind = desc->is_mcast ? FRAME_MCAST : FRAME_DATA,
        .flags = flags,
        .source = node_conn_tid(conn->daemon->node, conn->number),
        .destination = desc->is_mcast ? 0 : desc->other_tid,
        .sequence = desc->sequence,
        .body = body,
        .by_pair = true,
        .is_lent = is_lent,
    };
    if (is_lent && list_is_empty(&share->lender))
        list_push_back(&conn->daemon->sharing->lenders, &share->lender);
    if (event.frame.source) /* the task may have left already */
        daemon_event(conn->daemon, &event);
    frame_drop(&event.frame);
}

static void advance(struct inbound *inbound, size_t bytes)
{
    inbound->left -= bytes;
    inbound->offset += bytes;
    if (inbound->offset == inbound->desc.pieces[inbound->piece].length) {
        inbound->piece++;
        inbound->offset = 0;
    }
}

/* Returns how many bytes to copy into one frame: all up to the next large piece. */
static size_t small_length(const struct inbound *inbound)
{
    const struct msg_desc *desc = &inbound->desc;
    size_t total = 0;
    size_t offset = inbound->offset;
    for (size_t i = inbound->piece; i < desc->piece_count && total < FRAME_BODY_BYTES_MAX; i++) {
        const size_t rest = desc->pieces[i].length - offset;
        if (rest > SHARE_COPY_BYTES_MAX)
            break;
        total += rest;
        offset = 0;
    }
    return MIN_OF(total, FRAME_BODY_BYTES_MAX);
}

static void copy_pieces(struct inbound *inbound, struct wr *wr, size_t length)
{
    while (length > 0) {
        const struct slice *piece = &inbound->desc.pieces[inbound->piece];
        const size_t part = MIN_OF(piece->length - inbound->offset, length);
        wr_bytes(wr, piece->data + inbound->offset, part);
        length -= part;
        advance(inbound, part);
    }
}

/* Emits a multicast's list, the head and a small body. Returns 0, or -1 if out of memory. */
static int emit_first(struct share *share)
{
    struct inbound *inbound = &share->inbound;
    const struct msg_desc *desc = &inbound->desc;
    const struct slice *list = desc->is_mcast ? &desc->pieces[0] : NULL;
    const size_t before = (list ? list->length : 0) + MESSAGE_HEAD_BYTES;
    const bool is_small =
        inbound->left <= SHARE_COPY_BYTES_MAX && before + inbound->left <= FRAME_BODY_BYTES_MAX;
    const struct message_head head = {.encoding = desc->encoding,
                                      .tag = desc->tag,
                                      .context = desc->context,
                                      .wait_id = desc->wait_id,
                                      .length = inbound->left};
    struct buf *buf = buf_create(before + (is_small ? inbound->left : 0));
    if (!buf)
        return -1;
    struct wr wr;
    wr_init_fixed(&wr, buf->data, buf->capacity);
    if (list)
        wr_bytes(&wr, list->data, list->length);
    message_head_write(&wr, &head);
    if (desc->bytes) {
        wr_bytes(&wr, desc->bytes, inbound->left);
        inbound->left = 0;
    } else if (is_small) {
        copy_pieces(inbound, &wr, inbound->left);
    }
    CHECK(!wr.bad && wr.length == buf->capacity);
    const struct slice body = slice_of(buf, 0, buf->capacity);
    buf_drop(buf);
    inbound->is_begun = true;
    emit_frame(share, body, FRAME_FIRST | (inbound->left ? 0 : FRAME_LAST), false);
    return 0;
}

/* Emits part of a large piece in place, or small pieces copied. Returns as emit_first(). */
static int emit_next(struct share *share)
{
    struct inbound *inbound = &share->inbound;
    const struct slice *piece = &inbound->desc.pieces[inbound->piece];
    const size_t small = small_length(inbound);
    struct slice body;
    if (small) {
        struct buf *buf = buf_create(small);
        if (!buf)
            return -1;
        struct wr wr;
        wr_init_fixed(&wr, buf->data, small);
        copy_pieces(inbound, &wr, small);
        body = slice_of(buf, 0, small);
        buf_drop(buf);
    } else {
        const size_t part = MIN_OF(piece->length - inbound->offset, FRAME_BODY_BYTES_MAX);
        body = slice_part(*piece, inbound->offset, part);
        advance(inbound, part);
    }
    emit_frame(share, body, inbound->left ? 0 : FRAME_LAST, !small);
    return 0;
}

/* ---- messages ---- */

/* Returns why |desc| is invalid, or NULL. */
static const char *validate(const struct msg_desc *desc)
{
    const bool has_list = desc->is_mcast && !desc->bytes && desc->piece_count > 0;
    const size_t list = has_list ? desc->pieces[0].length : 0;
    if (desc->is_mcast && (list == 0 || list > FRAME_BODY_BYTES_MAX - MESSAGE_HEAD_BYTES))
        return "a multicast with an invalid list of receivers";
    if (desc->length - list > INT32_MAX)
        return "a message of 2 GiB or more";
    return NULL;
}

static bool begin(struct share *share)
{
    struct inbound *inbound = &share->inbound;
    const char *why = validate(&inbound->desc);
    share->quiet = 0;
    if (why) {
        share_close_pair(share, why);
        return false;
    }
    const bool is_mcast = inbound->desc.is_mcast;
    inbound->is_active = true;
    inbound->is_begun = false;
    inbound->piece = is_mcast ? 1 : 0;
    inbound->offset = 0;
    inbound->left = inbound->desc.length - (is_mcast ? inbound->desc.pieces[0].length : 0);
    return true;
}

/* Schedules a retry after memory ran out. */
static void stall(struct share *share)
{
    struct sharing *sharing = share->conn->daemon->sharing;
    share->is_stalled = true;
    sharing->retry_ns = MIN_OF(sharing->retry_ns, clock_now_ns() + RETRY_NS);
}

enum step { STEP_FRAME, STEP_EMPTY, STEP_STALLED };

static enum step step(struct share *share)
{
    struct inbound *inbound = &share->inbound;
    if (!inbound->is_active) {
        switch (shm_pair_receive(share->pair, &inbound->desc)) {
        case SHM_OK:
            break;
        case SHM_NONE:
            return STEP_EMPTY;
        case SHM_NO_MEMORY:
            return STEP_STALLED;
        case SHM_GOT_PART: /* the daemon accepts none */
        case SHM_BAD:
            share_close_pair(share, "broke the rules of shared memory");
            return STEP_EMPTY;
        }
        if (!begin(share))
            return STEP_EMPTY;
    }
    if ((inbound->is_begun ? emit_next(share) : emit_first(share)) < 0)
        return STEP_STALLED;
    if (share->pair && inbound->is_active && inbound->left == 0) {
        inbound->is_active = false;
        shm_pair_taken(share->pair);
    }
    return STEP_FRAME;
}

static bool may_read(const struct share *share)
{
    return share && share->pair && !share->is_paused && !share->conn->is_cut &&
           !share->conn->daemon->stopping;
}

bool share_turn(struct conn *conn)
{
    struct share *share = conn->share;
    for (int i = 0; i < SHARE_TURN_FRAMES && may_read(share); i++) {
        switch (step(share)) {
        case STEP_FRAME:
            break;
        case STEP_EMPTY:
            return false;
        case STEP_STALLED:
            stall(share);
            return false;
        }
    }
    return may_read(share) && (share->inbound.is_active || shm_pair_has_input(share->pair));
}

bool share_is_read(const struct conn *conn)
{
    const struct share *share = conn->share;
    if (!share || !share->pair || conn->is_cut || conn->daemon->stopping)
        return true;
    return !share->inbound.is_active && !shm_pair_has_input(share->pair);
}

bool share_is_paused(const struct conn *conn)
{
    return conn->share && conn->share->is_paused;
}
