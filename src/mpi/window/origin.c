/* SPDX-License-Identifier: BSD-3-Clause */
/* Cuts an access into pieces. Each has the strips of its part of the target's datatype, so the
 * target needs no datatype, and a regular access takes a few bytes to describe. */
#include "window/origin.h"

#include "base/bulk_copy.h"
#include "base/check.h"
#include "base/each.h"
#include "base/hints.h"
#include "base/mem.h"
#include "datatype/strips.h"
#include "runtime/progress.h"
#include "runtime/service.h"
#include "runtime/world.h"

#include <string.h>

enum {
    PIECE_BYTES = 256 * 1024,
    AHEAD_BYTES_MAX = 8 << 20, /* of the requests that a target has not served */
    REQUEST_WEIGHT_BYTES = 512,
    FETCHED_BYTES_MAX = 64, /* of an accumulating call with results that is done in place */
    POLLS_BEFORE_NAP = 4096
};

/* A reply that is to come. */
struct awaited {
    struct list link;
    void *items;
    struct datatype *type; /* NULL if it has no bytes */
    size_t offset;
    struct request *request; /* that it completes, or NULL */
};

/* Has the request that is being made, with its strips. Nothing waits while it is in use. */
static struct scratch outgoing;

/* ---- requests and replies ---- */

static void send_request(struct win *win, int rank, struct win_request *request, size_t length)
{
    request->context = win->comm->contexts[rank];
    request->rank = win->comm->group->rank;
    service_send(win->comm->group->members[rank], SERVICE_WINDOWS, request, length);
}

static struct awaited *expect_reply(struct part *part)
{
    struct awaited *awaited = world_calloc(1, sizeof(*awaited));
    list_push_back(&part->awaited, &awaited->link);
    part->asked++;
    part->is_unconfirmed = false;
    return awaited;
}

static NOINLINE void ask(struct win *win, int rank, enum win_verb verb, bool is_exclusive)
{
    struct win_request request = {.verb = verb, .wants_reply = true, .is_exclusive = is_exclusive};
    expect_reply(&win->parts[rank]);
    send_request(win, rank, &request, sizeof(request));
}

static void take_results(const struct awaited *awaited, struct packet *packet)
{
    for (size_t offset = awaited->offset, length; packet->left > 0; offset += length) {
        const void *bytes = port_peek(packet, &length);
        datatype_unpack(awaited->type, awaited->items, offset, bytes, length);
        port_skip(packet, length);
    }
}

static void take_reply(struct packet *packet)
{
    struct win_reply reply;
    port_read(packet, &reply, sizeof(reply));
    struct win *win = map_get(&wins, (uint64_t)reply.context);
    CHECK(win);
    if (reply.reports_miss) {
        win->missed_rank = reply.rank;
        return;
    }
    struct part *part = &win->parts[reply.rank];
    struct awaited *awaited = LIST_ENTRY(part->awaited.next, struct awaited, link);
    take_results(awaited, packet);
    part->answered++;
    if (awaited->request)
        request_complete(awaited->request);
    datatype_release(awaited->type);
    list_remove(&awaited->link);
    mem_free(awaited);
}

/* If one part is far from this rank, then its own is far from another. */
int origin_open(struct win *win)
{
    bool are_all_near = true;
    ARRAY_EACH(part, win->parts, win_size(win))
        are_all_near = are_all_near && part->control;
    if (are_all_near)
        return 0;
    messages_on_reply(take_reply);
    const int error = service_hold(SERVICE_WINDOWS, target_serve);
    win->is_served = !error;
    return error;
}

void origin_begin_flush(struct win *win, int rank)
{
    struct part *part = &win->parts[rank];
    if (part->unflushed > 0)
        part->flushes_each = part->unflushed == 1;
    part->unflushed = 0;
    if (part->is_unconfirmed)
        ask(win, rank, VERB_FLUSH, false);
}

static NOINLINE void await_replies(struct win *win, int rank)
{
    const struct part *part = &win->parts[rank];
    const struct envelope reply = {CONTEXT_COLLECTIVE, win->comm->group->members[rank], MATCH_ANY};
    for (const uint64_t last = part->asked; part->answered < last;)
        progress_wait(&reply);
}

void origin_await(struct win *win, int rank)
{
    if (win->parts[rank].answered < win->parts[rank].asked)
        await_replies(win, rank);
}

void origin_flush_all(struct win *win)
{
    for (int rank = 0; rank < win_size(win); rank++)
        origin_begin_flush(win, rank);
    for (int rank = 0; rank < win_size(win); rank++)
        origin_await(win, rank);
    atomic_thread_fence(memory_order_seq_cst);
}

/* ---- accesses ---- */

static struct win_request *outgoing_request(void)
{
    return (void *)outgoing.bytes;
}

static struct strip *outgoing_strips(void)
{
    return (void *)(outgoing_request() + 1);
}

static size_t head_bytes(size_t strip_count)
{
    return sizeof(struct win_request) + strip_count * sizeof(struct strip);
}

static void add_strip(struct strip strip, ptrdiff_t base)
{
    const size_t count = outgoing_request()->strip_count;
    strip.at += base;
    if (count > 0 && strip_extend(&outgoing_strips()[count - 1], &strip))
        return;
    scratch_reserve(&outgoing, head_bytes(count + 1));
    outgoing_strips()[outgoing_request()->strip_count++] = strip;
}

static void add_pattern(void *context, const struct pattern *pattern)
{
    const ptrdiff_t base = *(const ptrdiff_t *)context + pattern->base;
    for (size_t repeat = 0; repeat < pattern->repeats; repeat++)
        for (size_t i = 0; i < pattern->count; i++)
            add_strip(pattern->strips[i], base + (ptrdiff_t)repeat * pattern->step);
}

/* The bytes [offset, offset + bytes) of an access. */
struct piece {
    size_t offset, bytes;
    size_t operand_bytes;
};

/* Elements beyond the operands are only fetched. */
static struct piece next_piece(const struct access *access, size_t offset)
{
    if (access->verb == VERB_SWAP)
        return (struct piece){.bytes = access->bytes, .operand_bytes = access->operand_bytes};
    const bool has_operands = offset < access->operand_bytes;
    const size_t end = has_operands ? access->operand_bytes : access->bytes;
    const size_t bytes = MIN_OF(end - offset, PIECE_BYTES - PIECE_BYTES % access->element->size);
    return (struct piece){offset, bytes, has_operands ? bytes : 0};
}

/* Writes the request with its strips, and returns its length. |room_bytes| follow it. */
static size_t describe(const struct access *access, struct piece piece, size_t room_bytes)
{
    const bool combines = access->op && piece.operand_bytes > 0;
    ptrdiff_t at = access->at;
    scratch_reserve(&outgoing, head_bytes(1));
    *outgoing_request() = (struct win_request){
        .verb = access->verb,
        .op = combines ? (enum op_index)(access->op - op_predefined) : OP_NO_OP,
        .element = (enum datatype_index)(access->element - datatype_predefined),
        .wants_reply = access->result_type != nullptr,
        .bytes = piece.bytes};
    strips_walk(access->target_type, piece.offset, piece.bytes, add_pattern, &at);
    const size_t length = head_bytes(outgoing_request()->strip_count);
    scratch_reserve(&outgoing, length + room_bytes);
    return length;
}

static char *stream_of(const struct datatype *type, const void *items, size_t offset)
{
    return address_at(items, type->true_lb + (ptrdiff_t)offset);
}

/* Only puts and gets use the program's items in place, since the operands and the results of the
 * other calls may be the same variable. */
static void access_near(struct win *win, const struct access *access, struct piece piece)
{
    const size_t length = describe(access, piece, piece.operand_bytes + piece.bytes);
    char *operands = outgoing.bytes + length, *room = operands + piece.operand_bytes;
    char *results = access->result_type ? room : nullptr;
    if (access->verb == VERB_PUT && access->operand_type->is_dense)
        operands = stream_of(access->operand_type, access->operands, piece.offset);
    else if (piece.operand_bytes > 0)
        datatype_pack(access->operand_type, access->operands, piece.offset, operands,
                      piece.operand_bytes);
    if (results && access->verb == VERB_GET && access->result_type->is_dense)
        results = stream_of(access->result_type, access->results, piece.offset);
    if (!target_access(win, &win->parts[access->rank], outgoing_request(), outgoing_strips(),
                       operands, results))
        win->missed_rank = access->rank;
    else if (results == room)
        datatype_unpack(access->result_type, access->results, piece.offset, room, piece.bytes);
}

/* Returns the reply that will have the results, or NULL. If the last flush has followed a single
 * request, the first after it asks to be confirmed, which spares the next flush its packet. */
static struct awaited *access_far(struct win *win, const struct access *access, struct piece piece)
{
    struct part *part = &win->parts[access->rank];
    if (part->ahead_bytes > AHEAD_BYTES_MAX) {
        part->ahead_bytes = 0;
        origin_begin_flush(win, access->rank);
        origin_await(win, access->rank);
    }
    const size_t length = describe(access, piece, piece.operand_bytes);
    if (piece.operand_bytes > 0)
        datatype_pack(access->operand_type, access->operands, piece.offset, outgoing.bytes + length,
                      piece.operand_bytes);
    const bool wants_confirmation = !access->result_type && part->flushes_each && !part->unflushed;
    outgoing_request()->wants_confirmation = wants_confirmation;
    send_request(win, access->rank, outgoing_request(), length + piece.operand_bytes);
    part->unflushed++;
    part->ahead_bytes += REQUEST_WEIGHT_BYTES + length + piece.bytes;
    part->is_unconfirmed = true;
    if (wants_confirmation)
        expect_reply(part);
    if (!access->result_type)
        return nullptr;
    struct awaited *awaited = expect_reply(part);
    awaited->items = access->results;
    awaited->type = access->result_type;
    awaited->offset = piece.offset;
    object_hold(&awaited->type->object);
    return awaited;
}

/* Returns as access_far() for the last piece. A copy of |access| lets the callers keep theirs in
 * registers. */
static NOINLINE struct awaited *access_in_pieces(struct win *win, struct access access)
{
    struct awaited *last = nullptr;
    for (size_t offset = 0; offset < access.bytes;) {
        const struct piece piece = next_piece(&access, offset);
        if (win->parts[access.rank].control)
            access_near(win, &access, piece);
        else
            last = access_far(win, &access, piece);
        offset += piece.bytes;
    }
    return last;
}

/* ---- accesses in place: contiguous items on a near part need no request ---- */

static bool is_dense_or_absent(const struct datatype *type)
{
    return !type || type->is_dense;
}

static bool can_access_in_place(const struct win *win, const struct access *access)
{
    if (access->bytes == 0 || !win->parts[access->rank].control ||
        win->flavor == MPI_WIN_FLAVOR_DYNAMIC || !access->target_type->is_dense ||
        !is_dense_or_absent(access->operand_type) || !is_dense_or_absent(access->result_type))
        return false;
    if (access->verb == VERB_PUT || access->verb == VERB_GET)
        return true;
    return access->element->is_dense &&
           (!access->result_type || access->bytes <= FETCHED_BYTES_MAX);
}

/* Most accesses have one number, and a copy of a known length needs no call. */
static void copy_bytes(void *to, const void *from, size_t bytes)
{
    if (bytes == sizeof(uint64_t))
        memmove(to, from, sizeof(uint64_t));
    else
        bulk_copy(to, from, bytes);
}

static void combine(const struct access *access, char *target)
{
    const char *operands = stream_of(access->operand_type, access->operands, 0);
    if (access->verb == VERB_SWAP) {
        if (memcmp(target, operands + access->bytes, access->bytes) == 0)
            copy_bytes(target, operands, access->bytes);
    } else if (access->op == &op_predefined[OP_REPLACE]) {
        copy_bytes(target, operands, access->operand_bytes);
    } else {
        op_apply_to_array(access->op, operands, target,
                          access->operand_bytes / access->element->size, access->element);
    }
}

/* The results are stored last, since they may be the same variable as the operands. */
static void update_in_place(struct control *control, const struct access *access, char *target)
{
    char former[FETCHED_BYTES_MAX];
    pthread_mutex_lock(&control->atomics);
    if (access->result_type)
        copy_bytes(former, target, access->bytes);
    if (access->operand_bytes > 0)
        combine(access, target);
    pthread_mutex_unlock(&control->atomics);
    if (access->result_type)
        copy_bytes(stream_of(access->result_type, access->results, 0), former, access->bytes);
}

static void access_in_place(const struct part *part, const struct access *access)
{
    char *target = stream_of(access->target_type, address_at(part->base, access->at), 0);
    if (access->verb == VERB_PUT)
        copy_bytes(target, stream_of(access->operand_type, access->operands, 0), access->bytes);
    else if (access->verb == VERB_GET)
        copy_bytes(stream_of(access->result_type, access->results, 0), target, access->bytes);
    else
        update_in_place(part->control, access, target);
}

void origin_access(struct win *win, const struct access *access, struct request *request)
{
    struct awaited *last = nullptr;
    if (can_access_in_place(win, access))
        access_in_place(&win->parts[access->rank], access);
    else
        last = access_in_pieces(win, *access);
    if (last)
        last->request = request;
    else if (request)
        request_complete(request);
}

/* ---- locks ---- */

/* The holder may be waiting for a message of this rank, so the wait makes progress. */
static void lock_near(struct control *control, bool is_exclusive)
{
    const uint64_t ticket = control_draw(control, is_exclusive);
    for (uint64_t polls = 0; !control_is_turn(control, ticket, is_exclusive); polls++) {
        progress_poll();
        if (polls < POLLS_BEFORE_NAP)
            progress_relax();
        else
            progress_nap();
    }
}

void origin_lock(struct win *win, int rank, enum hold hold)
{
    struct part *part = &win->parts[rank];
    if (hold != HOLD_UNCHECKED && part->control) {
        lock_near(part->control, hold == HOLD_EXCLUSIVE);
    } else if (hold != HOLD_UNCHECKED) {
        ask(win, rank, VERB_LOCK, hold == HOLD_EXCLUSIVE);
        origin_await(win, rank);
    }
    part->hold = hold;
    atomic_thread_fence(memory_order_seq_cst);
}

void origin_begin_unlock(struct win *win, int rank)
{
    struct part *part = &win->parts[rank];
    const enum hold hold = part->hold;
    part->hold = HOLD_NONE;
    if (hold != HOLD_UNCHECKED && part->unflushed > 0) { /* the unlock confirms them */
        part->flushes_each = false;
        part->unflushed = 0;
    }
    atomic_thread_fence(memory_order_seq_cst);
    if (hold == HOLD_UNCHECKED)
        origin_begin_flush(win, rank);
    else if (!part->control)
        ask(win, rank, VERB_UNLOCK, hold == HOLD_EXCLUSIVE);
    else if (control_release(part->control, hold == HOLD_EXCLUSIVE))
        send_request(win, rank, &(struct win_request){.verb = VERB_RETRY},
                     sizeof(struct win_request));
}
