/* SPDX-License-Identifier: BSD-3-Clause */
/* Reassembles messages and delivers them in the order of sending (docs/decisions/0005). The exit
 * notice of a task waits for its last message (docs/decisions/0009). Nothing is delivered behind a
 * message that is lost. */
#include "client/seq.h"

#include "base/mem.h"
#include "client/bufs.h"
#include "client/debt.h"
#include "client/fence.h"
#include "client/halves.h"
#include "client/hold.h"
#include "client/match.h"
#include "client/pack.h"
#include "client/refuse.h"
#include "client/request.h"
#include "wire/tally.h"

/* How long to wait for the missing messages of an ended task. A congested network can hold them for
 * many seconds. */
#define SILENCE_NS UINT64_C(60000000000)
/* At most this much counts between two checks, because this task may have been stopped for an
 * outage in which nothing could arrive. */
#define LOOK_GAP_MAX_NS UINT64_C(5000000000)

NOINLINE struct peer *peer_lookup(struct client *client, int tid)
{
    struct peer *peer = peer_find(client, tid);
    if (!peer) {
        peer = map_make(&client->peers, (uint32_t)tid, sizeof(*peer));
        if (!peer)
            return NULL;
        peer->tid = tid;
        peer->next = 1;
        list_init(&peer->pending);
        list_init(&peer->notices);
        list_init(&peer->lacking);
        list_init(&peer->holds);
        list_init(&peer->held_link);
    }
    client->recent_tid = tid;
    client->recent = peer;
    return peer;
}

static void list_destroy(struct list *head)
{
    LIST_EACH_ENTRY(struct msg, msg, head, link)
        msg_destroy(msg);
}

static void peer_free(struct peer *peer)
{
    list_destroy(&peer->pending);
    list_destroy(&peer->notices);
    list_destroy(&peer->holds);
    list_remove(&peer->held_link);
    list_remove(&peer->lacking);
    fences_forget(peer);
    chain_forget(peer);
    mem_free(peer);
}

void peers_clear(struct client *client)
{
    MAP_EACH(struct peer, peer, &client->peers)
        peer_free(peer);
    client->recent = NULL;
    map_fini(&client->pending);
    map_fini(&client->peers);
    map_fini(&client->lost_hosts);
    fences_clear(client);
    debts_clear(client);
    client->chain = (struct chain){0};
}

static void pending_remove(struct client *client, struct msg *msg)
{
    list_remove(&msg->link);
    if (client->pending.count == 0)
        return;
    map_remove2(&client->pending, (uint32_t)msg->source, msg->sequence);
    if (client->pending.count == 0)
        map_fini(&client->pending);
}

void peer_ended(struct client *client, int tid)
{
    struct peer *peer = peer_find(client, tid);
    if (!peer)
        return;
    peer->sent = peer->told_version = peer->stamp_out = 0;
    peer->is_watched = false;
    peer->has_ended = true;
    peer->is_over = true;
    fences_forget(peer);
    holds_release(client, peer);
    if (client->config.routes.ended)
        client->config.routes.ended(client->config.routes.context, tid);
}

bool peer_is_over(const struct client *client, int tid)
{
    const struct peer *peer = peer_find(client, tid);
    return peer && peer->is_over;
}

/* May a receive wait for |tid|, which is no task? A matcher gives it a meaning of its own, and a
 * program may wait for nobody in order to run its handlers. */
static bool may_wait_for(const struct client *client, int tid)
{
    return tid == -1 || tid_is_daemon(tid) || client->matcher ||
           (!handlers_are_idle(&client->handlers) && !tid_is_index(tid));
}

int client_watch(struct client *client, int tid)
{
    if (!tid_is_task(tid))
        return may_wait_for(client, tid) ? 0 : refuse_tid(client, CLIENT_PvmNoTask, tid);
    if (tid == client->identity.tid || client->identity.tid == 0)
        return 0;
    struct peer *peer = peer_get(client, tid);
    if (!peer)
        return CLIENT_PvmNoMem;
    if (peer->is_watched || peer->has_ended)
        return 0;
    const uint32_t subject = (uint32_t)tid;
    struct message message = {.type = TM_NOTIFY,
                              .tm_notify = {.what = 1,
                                            .context = TID_CONTEXT_CONTROL,
                                            .tag = TAG_CONTROL_TASKEXIT,
                                            .count = 1,
                                            .tids = {.count = 1, .items = &subject}}};
    const int status = request_queue(client, &message);
    peer->is_watched = status == 0;
    return status;
}

int client_end(struct client *client, int tid, bool again)
{
    struct peer *peer = peer_find(client, tid);
    if (!peer || !(again ? peer->was_told : peer->has_ended))
        return 0;
    peer->has_ended = false;
    peer->was_told = true;
    chain_learn(client, peer->cause);
    return map_get(&client->lost_hosts, (uint32_t)tid & TID_HOST) ? CLIENT_PvmHostFail
                                                                  : CLIENT_PvmNoTask;
}

static enum wire_input input_of(const struct peer *peer)
{
    if (!list_is_empty(&peer->pending) || !list_is_empty(&peer->holds))
        return WIRE_INPUT_PARTIAL;
    return peer->has_direct_input ? WIRE_INPUT_OPEN : WIRE_INPUT_NONE;
}

int client_tell_tallies(struct client *client, uint32_t question)
{
    struct wire_tally *tallies = mem_calloc(client->peers.count + 1, sizeof(*tallies));
    size_t count = 0;
    if (!tallies)
        return CLIENT_PvmNoMem;
    for (size_t i = 0; i < client->peers.count; i++) {
        const uint32_t tid = (uint32_t)client->peers.entries[i].key;
        const struct peer *peer = client->peers.entries[i].value;
        if (tid_is_task(tid) && !peer->is_over)
            tallies[count++] = (struct wire_tally){tid, peer->sent, peer->next - 1, input_of(peer)};
    }
    struct message message = {.type = TM_TALLIES, .tm_tallies = {question, {count, tallies}}};
    const int status = client_request(client, &message);
    mem_free(tallies);
    return status;
}

/* ---- order ---- */

/* The pending message |sequence|, or NULL. The first of a list need not be in the index, so
 * messages that come in order never are. */
static struct msg *pending_find(const struct client *client, const struct peer *peer,
                                uint64_t sequence)
{
    struct list *first = list_first(&peer->pending);
    if (!first)
        return NULL;
    struct msg *msg = LIST_ENTRY(first, struct msg, link);
    return msg->sequence == sequence ? msg
                                     : map_get2(&client->pending, (uint32_t)msg->source, sequence);
}

/* Call when |msg| has grown. Returns 0 or -1. */
static int prepare_join(const struct client *client, const struct peer *peer, struct msg *msg)
{
    if (half_is(msg, ENCODING_REST))
        return halves_reserve(pending_find(client, peer, msg->sequence - 1), msg);
    if (half_is(msg, ENCODING_FRONT))
        return halves_reserve(msg, pending_find(client, peer, msg->sequence + 1));
    return 0;
}

bool client_wants_front(const struct client *client, int tid, uint64_t sequence, size_t bytes)
{
    const struct peer *peer = peer_find(client, tid);
    return peer && !pending_find(client, peer, sequence) &&
           halves_front_bytes(pending_find(client, peer, sequence + 1)) <= bytes;
}

/* A front gives way to any copy through the daemons, since it may be too short or have no rest. */
static bool gives_way(const struct msg *pending)
{
    return !pending || (pending->is_complete && half_is(pending, ENCODING_FRONT));
}

/* Takes over |msg|, which replaces a pending one of its sequence. Returns 0 or PvmNoMem. */
static int pending_add(struct client *client, struct peer *peer, struct msg *msg)
{
    struct msg *replaced = pending_find(client, peer, msg->sequence);
    if (prepare_join(client, peer, msg) < 0 ||
        (!list_is_empty(&peer->pending) &&
         map_put2(&client->pending, (uint32_t)msg->source, msg->sequence, msg) < 0)) {
        msg_destroy(msg);
        return CLIENT_PvmNoMem;
    }
    list_push_back(&peer->pending, &msg->link);
    msg_destroy(replaced);
    return 0;
}

static void pending_drop(struct client *client, struct peer *peer)
{
    LIST_EACH_ENTRY(struct msg, msg, &peer->pending, link) {
        client->stats.messages_torn++;
        pending_remove(client, msg);
        msg_destroy(msg);
    }
}

/* Call when the next message of |peer| will never come. Its later messages are dropped too, so the
 * program gets a prefix of what was sent. */
static void peer_cut(struct client *client, struct peer *peer)
{
    pending_drop(client, peer);
    peer->next = SEQUENCE_CUT;
    holds_release(client, peer);
}

static void give_cause(struct msg *msg, const struct peer *peer)
{
    if (UNLIKELY(peer->cause != NULL)) {
        msg->cause = peer->cause;
        msg->cause->references++;
    }
}

/* Sorting by time must keep the order of a sender, whose messages took routes with other delays. */
static void deliver_in_turn(struct client *client, struct peer *peer, struct msg *msg)
{
    if (fence_is(msg)) {
        fence_deliver(client, peer, msg);
        return;
    }
    if (chain_is_note(msg)) {
        chain_take_note(client, peer, msg);
        return;
    }
    if (half_is(msg, ENCODING_REST)) {
        msg_destroy(msg);
        return;
    }
    give_cause(msg, peer);
    queue_date(&client->queue, msg);
    msg->own_time = msg->time;
    peer->time = msg->time = MAX_OF(peer->time, msg->time);
    match_deliver(client, msg);
}

/* Likewise a notice stays behind the messages of its subject, also if the record of that peer is
 * gone, and behind earlier notices. */
static void deliver_notice(struct client *client, struct peer *subject, struct msg *notice)
{
    chain_take_end(client, subject);
    give_cause(notice, subject);
    queue_date(&client->queue, notice);
    notice->time = MAX_OF(notice->time, MAX_OF(subject->time, client->notice_time));
    client->notice_time = notice->time;
    match_deliver(client, notice);
}

static void deliver_one(struct client *client, struct peer *peer, struct msg *msg)
{
    pending_remove(client, msg);
    if (msg->is_torn) {
        client->stats.messages_torn++;
        msg_destroy(msg);
    } else {
        deliver_in_turn(client, peer, msg);
    }
}

/* Delivers the complete messages that are next in order. */
static void deliver_messages(struct client *client, struct peer *peer)
{
    for (struct msg *msg; (msg = pending_find(client, peer, peer->next));) {
        if (msg->is_aborted && !peer->has_direct_input) { /* else it may still come by that route */
            peer_cut(client, peer);
            return;
        }
        if (!msg->is_complete)
            return;
        if (half_is(msg, ENCODING_FRONT) &&
            !halves_join(client, msg, pending_find(client, peer, peer->next + 1)))
            return;
        peer->next++;
        deliver_one(client, peer, msg);
        if (holds_exist(client))
            holds_release(client, peer);
    }
}

/* Tracks the peers whose notice waits for messages that a broken direct route may have lost. */
static void mark_lacking(struct client *client, struct peer *peer)
{
    const bool is_lacking = peer->may_lack && !peer->has_direct_input &&
                            !list_is_empty(&peer->notices);
    if (is_lacking == !list_is_empty(&peer->lacking))
        return;
    list_remove(&peer->lacking);
    peer->looked_ns = 0;
    if (is_lacking)
        list_push_back(&client->lacking, &peer->lacking);
}

/* Delivers the messages that are due, then the notices that waited for them. */
static void peer_advance(struct client *client, struct peer *peer)
{
    deliver_messages(client, peer);
    if (list_is_empty(&peer->pending) && list_is_empty(&peer->holds))
        peer->awaited.count = 0;
    while (!list_is_empty(&peer->notices) && !peer->has_direct_input) {
        struct msg *notice = LIST_ENTRY(list_first(&peer->notices), struct msg, link);
        if (notice->sequence >= peer->next)
            break;
        list_remove(&notice->link);
        deliver_notice(client, peer, notice);
    }
    mark_lacking(client, peer);
}

/* Follows the last fragment of the pending |msg|. */
static void pending_complete(struct client *client, struct peer *peer, struct msg *msg)
{
    const bool is_rest = half_is(msg, ENCODING_REST);
    if (msg->sequence == 0)
        deliver_one(client, peer, msg);
    else if (msg->sequence != peer->next && msg->tag >= 0)
        labels_add(&peer->awaited, label_of(msg->context, msg->tag));
    peer_advance(client, peer);
    if (is_rest && client->config.routes.read_direct) /* for its front */
        client->config.routes.read_direct(peer->tid);
}

bool client_is_lacking(const struct client *client)
{
    return !list_is_empty(&client->lacking);
}

/* Within a host there is no need to wait: the daemon sends the notice after all messages it has. */
static uint64_t silence_ns(const struct client *client, const struct peer *peer)
{
    const struct msg *any = LIST_ENTRY(list_first(&peer->pending), struct msg, link);
    const bool is_near = ((any->source ^ client->identity.tid) & (int)TID_HOST) == 0;
    return is_near ? 0 : SILENCE_NS;
}

bool client_give_up_missing(struct client *client, uint64_t now_ns)
{
    bool has_given_up = false;
    LIST_EACH_ENTRY(struct peer, peer, &client->lacking, lacking) {
        const uint64_t gap_ns = MIN_OF(now_ns - peer->looked_ns, LOOK_GAP_MAX_NS);
        peer->silent_ns = peer->looked_ns ? peer->silent_ns + gap_ns : 0;
        peer->looked_ns = now_ns;
        if (list_is_empty(&peer->pending) || peer->silent_ns < silence_ns(client, peer))
            continue;
        peer_cut(client, peer);
        peer_advance(client, peer);
        has_given_up = true;
    }
    return has_given_up;
}

/* ---- fragments ---- */

/* Copies a small body, which would otherwise pin a large buffer. */
static int body_append(struct msg *msg, struct slice body)
{
    if (body.length == 0)
        return 0;
    if (body.length <= MSG_COPIED_BYTES && body.buf && body.buf->capacity / 4 > body.length)
        return msg_append(msg, body.data, body.length);
    return msg_append_slice(msg, body);
}

/* Reserves a mid for a control message now: the hook needs one, and a delivery cannot fail. */
static struct msg *msg_arriving(struct client *client, int source, uint32_t encoding,
                                uint32_t context)
{
    if (context == TID_CONTEXT_CONTROL && !bufs_reserve_mid(client))
        return NULL;
    /* In place is invalid on the wire: the body would be treated as the program's own memory. */
    struct msg *msg = msg_create(&client->pool, pack_sent_encoding(client, encoding));
    if (!msg)
        return NULL;
    msg->context = (int)context;
    msg->source = source;
    msg->destination = client->identity.tid;
    return msg;
}

static struct msg *msg_from_head(struct client *client, const struct message_head *head, int source)
{
    struct msg *msg = msg_arriving(client, source, head->encoding, head->context);
    if (!msg)
        return NULL;
    msg->tag = head->tag;
    msg->wait_id = (int)head->wait_id;
    msg->length_due = (uint32_t)head->length;
    return msg;
}

static int frame_bad(struct client *client)
{
    client->stats.frames_bad++;
    return 0;
}

static void msg_tear(struct msg *msg)
{
    msg_clear(msg);
    msg->is_torn = true;
}

static void frame_appended(struct client *client, struct peer *peer, struct msg *msg,
                           const struct frame *frame)
{
    const bool is_last = frame->flags & FRAME_LAST;
    if (msg->length > msg->length_due || (is_last && msg->length != msg->length_due))
        msg_tear(msg);
    if (!is_last)
        return;
    msg->is_complete = true;
    msg->time = frame->time;
    pending_complete(client, peer, msg);
}

static int first_frame(struct client *client, struct peer *peer, const struct frame *frame)
{
    struct rd rd = rd_init(frame->body.data, frame->body.length);
    struct message_head head;
    if (message_head_read(&rd, &head) < 0 ||
        !gives_way(pending_find(client, peer, frame->sequence)))
        return frame_bad(client);
    struct msg *msg = msg_from_head(client, &head, (int)frame->source);
    if (!msg)
        return CLIENT_PvmNoMem;
    msg->sequence = frame->sequence;
    struct slice rest = slice_part(frame->body, MESSAGE_HEAD_BYTES,
                                   frame->body.length - MESSAGE_HEAD_BYTES);
    const int status = body_append(msg, rest);
    slice_drop(&rest);
    if (status < 0) {
        msg_destroy(msg);
        return CLIENT_PvmNoMem;
    }
    if (pending_add(client, peer, msg) < 0)
        return CLIENT_PvmNoMem;
    frame_appended(client, peer, msg, frame);
    return 0;
}

static int later_frame(struct client *client, struct peer *peer, const struct frame *frame)
{
    struct msg *msg = pending_find(client, peer, frame->sequence);
    if (!msg || msg->is_complete || msg->is_aborted)
        return frame_bad(client);
    const struct msg_mark mark = msg_mark(msg);
    if (!msg->is_torn &&
        (body_append(msg, frame->body) < 0 || prepare_join(client, peer, msg) < 0)) {
        msg_rollback(msg, mark);
        return CLIENT_PvmNoMem;
    }
    frame_appended(client, peer, msg, frame);
    return 0;
}

/* A daemon that sends no TM_FORGET has given the tid to a new task, so the sequence restarts. */
static void peer_begin(struct client *client, struct peer *peer)
{
    pending_drop(client, peer);
    peer->next = 1;
    peer->stamp_in = 0;
    chain_forget(peer);
    peer->is_over = peer->has_ended = peer->was_told = peer->may_lack = false;
}

/* Returns the record of a sender. Its message shows that its host is alive. |is_start| is true for
 * the beginning of sequence 1. A later fragment may be that of a multicast, which the notice of
 * its killed sender has overtaken. */
static struct peer *sender_get(struct client *client, int tid, bool is_start)
{
    struct peer *peer = peer_get(client, tid);
    if (!peer)
        return NULL;
    peer->looked_ns = 0;
    if (peer->is_over && is_start)
        peer_begin(client, peer);
    if (client->lost_hosts.count > 0)
        map_remove(&client->lost_hosts, (uint32_t)tid & TID_HOST);
    return peer;
}

/* A message from the daemon may be the copy of one that has long been in the socket of a direct
 * route. That one must count, since it has the earlier time. */
static void read_direct_first(struct client *client, const struct peer *peer, int tid,
                              uint64_t sequence)
{
    if (peer->has_direct_input && sequence >= peer->next && client->config.routes.read_direct)
        client->config.routes.read_direct(tid);
}

static int input_data(struct client *client, const struct frame *frame)
{
    const bool is_start = frame->sequence == 1 && (frame->flags & FRAME_FIRST);
    struct peer *peer = sender_get(client, (int)frame->source, is_start);
    if (!peer)
        return CLIENT_PvmNoMem;
    if (frame->flags & FRAME_FIRST)
        read_direct_first(client, peer, (int)frame->source, frame->sequence);
    if (frame->sequence != 0 && frame->sequence < peer->next) {
        if ((frame->flags & FRAME_FIRST) && peer->next != SEQUENCE_CUT)
            client->stats.duplicates++;
        return 0;
    }
    return frame->flags & FRAME_FIRST ? first_frame(client, peer, frame)
                                      : later_frame(client, peer, frame);
}

/* ---- whole messages ---- */

struct msg *msg_from_desc(struct client *client, int source, const struct msg_desc *desc)
{
    struct msg *msg = msg_arriving(client, source, desc->encoding, desc->context);
    if (!msg)
        return NULL;
    msg->tag = desc->tag;
    msg->wait_id = (int)desc->wait_id;
    msg->sequence = desc->sequence;
    msg->time = desc->time;
    msg->is_complete = true;
    int status = 0;
    if (desc->bytes)
        status = msg_append(msg, desc->bytes, desc->length);
    for (size_t i = 0; i < desc->piece_count && status == 0; i++)
        if (desc->pieces[i].length > 0)
            status = msg_append_slice(msg, desc->pieces[i]);
    if (status == 0)
        return msg;
    msg_destroy(msg);
    return NULL;
}

/* A whole message replaces an incomplete copy from another route, which may yet be aborted. The
 * front that a direct route has made replaces nothing. */
static bool replaces(const struct msg_desc *desc, const struct msg *pending)
{
    if (desc->encoding == ENCODING_FRONT && !desc->other_tid)
        return false;
    return !pending->is_complete || gives_way(pending);
}

int client_input_desc(struct client *client, int source, const struct msg_desc *desc)
{
    struct peer *peer = sender_get(client, source, desc->sequence == 1);
    if (!peer)
        return CLIENT_PvmNoMem;
    if (desc->length > MSG_BODY_BYTES_MAX || (desc->encoding == ENCODING_REST && !desc->other_tid))
        return frame_bad(client);
    if (desc->other_tid && desc->context != TID_CONTEXT_CONTROL)
        read_direct_first(client, peer, source, desc->sequence);
    const struct msg *other = pending_find(client, peer, desc->sequence);
    if (desc->sequence != 0 && (desc->sequence < peer->next || (other && !replaces(desc, other)))) {
        if (peer->next != SEQUENCE_CUT)
            client->stats.duplicates++;
        return 0;
    }
    struct msg *msg = msg_from_desc(client, source, desc);
    if (!msg)
        return CLIENT_PvmNoMem;
    if (desc->sequence == peer->next && list_is_empty(&peer->pending) &&
        list_is_empty(&peer->notices) && !holds_exist(client) && !half_is(msg, ENCODING_FRONT)) {
        peer->next++;
        deliver_in_turn(client, peer, msg);
        return 0;
    }
    if (pending_add(client, peer, msg) < 0)
        return CLIENT_PvmNoMem;
    pending_complete(client, peer, msg);
    return 0;
}

void peer_discard(struct client *client, int tid)
{
    struct peer *peer = peer_find(client, tid);
    peer->has_direct_input = false;
    peer_cut(client, peer);
    peer_advance(client, peer);
    client->notice_time = MAX_OF(client->notice_time, peer->time);
    receipt_drop(&client->receipts, &peer->receipt);
    peer_free(map_remove(&client->peers, (uint32_t)tid));
    client->recent = NULL;
}

/* Drops the peers of a lost host, because a new host may reuse their tids. */
static void host_end(struct client *client, uint32_t host)
{
    /* If this fails, receives report PvmNoTask instead of PvmHostFail. */
    map_put(&client->lost_hosts, host, client);
    for (size_t i = client->peers.count; i > 0; i--) {
        const uint32_t tid = (uint32_t)client->peers.entries[i - 1].key;
        if ((tid & TID_HOST) == host)
            peer_discard(client, (int)tid);
    }
}

static int input_abort(struct client *client, const struct frame *frame)
{
    if (!(frame->source & (TID_LOCAL | TID_GROUP)) && frame->sequence == 0) {
        host_end(client, frame->source & TID_HOST);
        if (client->lost)
            client->lost(client->lost_argument, (int)(frame->source & TID_HOST));
        return 0;
    }
    struct peer *peer = peer_get(client, (int)frame->source);
    if (!peer)
        return CLIENT_PvmNoMem;
    if (frame->sequence < peer->next)
        return 0;
    struct msg *msg = pending_find(client, peer, frame->sequence);
    if (!gives_way(msg) && msg->is_complete) /* it came by a direct route */
        return 0;
    if (!msg) {
        msg = msg_create(&client->pool, 0);
        if (!msg)
            return CLIENT_PvmNoMem;
        msg->source = (int)frame->source;
        msg->sequence = frame->sequence;
        if (pending_add(client, peer, msg) < 0)
            return CLIENT_PvmNoMem;
    }
    msg_clear(msg);
    msg->is_complete = false;
    msg->is_aborted = true;
    peer_advance(client, peer);
    return 0;
}

static int input_notice(struct client *client, const struct frame *frame)
{
    struct rd rd = rd_init(frame->body.data, frame->body.length);
    const int subject = (int)rd_u32(&rd);
    const uint64_t after = rd_u64(&rd);
    struct message_head head;
    if (!rd_ok(&rd) || message_head_read(&rd, &head) < 0 || head.length != rd_left(&rd))
        return frame_bad(client);
    struct peer *peer = peer_get(client, subject);
    struct msg *notice = peer ? msg_from_head(client, &head, (int)TID_DAEMON) : NULL;
    if (!notice || msg_append(notice, rd.at, rd_left(&rd)) < 0) {
        msg_destroy(notice);
        return CLIENT_PvmNoMem;
    }
    notice->sequence = after;
    notice->time = frame->time;
    if (after >= peer->next || peer->has_direct_input) {
        client->stats.notices_held++;
        list_push_back(&peer->notices, &notice->link);
        if (peer->has_direct_input && client->config.routes.ending)
            client->config.routes.ending(client->config.routes.context, subject);
        peer_advance(client, peer);
        return 0;
    }
    deliver_notice(client, peer, notice);
    return 0;
}

int client_direct_opened(struct client *client, int tid)
{
    struct peer *peer = peer_get(client, tid);
    if (!peer)
        return CLIENT_PvmNoMem;
    peer->has_direct_input = true;
    if (!peer->opened_time)
        peer->opened_time = chain_now(client);
    return 0;
}

void client_direct_closed(struct client *client, int tid, bool is_torn)
{
    struct peer *peer = peer_find(client, tid);
    if (!peer)
        return;
    peer->has_direct_input = false;
    peer->may_lack |= is_torn;
    peer_advance(client, peer);
}

int client_input(struct client *client, const struct frame *frame)
{
    switch (frame->kind) {
    case FRAME_CONTROL:
        return request_answered(client, &frame->body);
    case FRAME_DATA:
        return input_data(client, frame);
    case FRAME_NOTICE:
        return input_notice(client, frame);
    case FRAME_ABORT:
        return input_abort(client, frame);
    case FRAME_MCAST:
        break; /* daemons deliver multicasts as FRAME_DATA */
    }
    return frame_bad(client);
}
