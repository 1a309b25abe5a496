/* SPDX-License-Identifier: BSD-3-Clause */
/* Sends messages (API-47 to API-49). Each gets the next sequence number for its receiver
 * (docs/decisions/0005) and takes the best route. Frames for the daemon reference the fragments
 * without a copy. A multicast is one message with a list of receivers and sequence numbers. */
#include "client/send.h"

#include "base/mem.h"
#include "client/bufs.h"
#include "client/direct.h"
#include "client/fence.h"
#include "client/opts.h"
#include "client/out.h"
#include "client/pack.h"
#include "client/refuse.h"
#include "client/relayed.h"
#include "client/seq.h"
#include "client/tid_set.h"
#include "wire/chain.h"
#include "wire/team.h"

#include <string.h>

enum { MCAST_ENTRIES_MAX = 5000 }; /* a list and a message head fit one frame */
_Static_assert(4 + MCAST_ENTRIES_MAX * MCAST_ENTRY_BYTES + MESSAGE_HEAD_BYTES <=
                   FRAME_BODY_BYTES_MAX,
               "the first frame of a multicast holds its whole list");

enum { OPTION_RESERVED_TIDS = 11 };

static struct message_head head_of(const struct client *client, const struct msg *msg, int tag)
{
    const bool in_place = msg->encoding == ENCODING_IN_PLACE;
    return (struct message_head){
        .encoding = in_place ? client->config.signature : msg->encoding,
        .tag = tag,
        .context = (uint32_t)client->thread->context,
        .wait_id = (uint32_t)msg->wait_id,
        .length = msg->length,
    };
}

/* True for many small pieces, or for in-place pieces that must be copied. */
static bool must_gather(const struct msg *msg, bool copies_in_place)
{
    size_t small = 0;
    for (size_t i = 0; i < msg->fragment_count; i++) {
        const struct fragment *fragment = &msg->fragments[i];
        if (fragment->kind == FRAGMENT_IN_PLACE && copies_in_place)
            return true;
        if (fragment->slice.length <= MSG_COPIED_BYTES)
            small++;
    }
    return small > 2;
}

/* Returns the same body with those pieces copied together; NULL without memory. */
static struct msg *gather_pieces(struct msg_pool *pool, const struct msg *msg, bool copies_in_place)
{
    struct msg *gathered = msg_create(pool, msg->encoding);
    if (gathered && msg_append_body(gathered, msg, MSG_COPIED_BYTES, !copies_in_place) < 0) {
        msg_destroy(gathered);
        return NULL;
    }
    return gathered;
}

/* Cuts |msg| into frames and returns their number; without |put| it only counts. A frame never
 * spans two fragments, so nothing is copied. */
static size_t cut_into_frames(struct client *client, const struct msg *msg,
                              struct frame_header *header, const struct message_head *head,
                              struct slice list, bool put)
{
    size_t frames = 0, left = msg->length, index = 0, offset = 0;
    size_t room = FRAME_BODY_BYTES_MAX - MESSAGE_HEAD_BYTES - list.length;
    do {
        struct slice data = {0};
        while (index < msg->fragment_count && offset == msg->fragments[index].slice.length) {
            index++;
            offset = 0;
        }
        if (index < msg->fragment_count) {
            const struct slice *piece = &msg->fragments[index].slice;
            const size_t length = MIN_OF(piece->length - offset, room);
            /* Send the list alone rather than split the first fragment. */
            if (frames == 0 && list.length && length < piece->length - offset)
                data = (struct slice){0};
            else if (put)
                data = slice_part(*piece, offset, length);
            else
                data.length = length;
            offset += data.length;
            left -= data.length;
        }
        if (put) {
            header->flags = (uint8_t)((frames == 0 ? FRAME_FIRST : 0) |
                                      (left == 0 ? FRAME_LAST : 0));
            const bool is_small = data.length > 0 && msg->first.kind == FRAGMENT_SMALL &&
                                  msg->fragments == &msg->first;
            out_put(&client->out, header, frames == 0 ? head : NULL,
                    frames == 0 ? list : (struct slice){0}, data, is_small);
        }
        frames++;
        room = FRAME_BODY_BYTES_MAX;
    } while (left > 0);
    return frames;
}

/* ---- as frames ---- */

static NOINLINE int frames_send(struct client *client, const struct msg *msg, uint64_t sequence,
                                int tid, const struct message_head *head)
{
    struct msg *gathered = NULL;
    if (must_gather(msg, client->config.copy_in_place)) {
        gathered = gather_pieces(NULL, msg, client->config.copy_in_place);
        if (!gathered)
            return CLIENT_PvmNoMem;
        msg = gathered;
    }
    struct frame_header header = {.kind = FRAME_DATA,
                                  .source = (uint32_t)client->identity.tid,
                                  .destination = (uint32_t)tid,
                                  .sequence = sequence};
    const struct slice none = {0};
    int status = 0;
    if (out_reserve(&client->out, cut_into_frames(client, msg, &header, head, none, false)) < 0)
        status = CLIENT_PvmNoMem;
    else
        cut_into_frames(client, msg, &header, head, none, true);
    msg_destroy(gathered);
    return status;
}

/* ---- by a route ---- */

enum { PIECES_ON_STACK = 16 };

/* Points |desc| at the body of |msg| and sends it. Returns as client_send_f. */
static int desc_send(struct client_route *route, struct msg_desc *desc, const struct msg *msg)
{
    desc->length = msg->length;
    if (msg->fragment_count <= 1 && !msg->first.slice.buf) {
        desc->bytes = msg->fragment_count ? msg->first.slice.data : msg->small;
        return route->send(route, desc);
    }
    struct slice some[PIECES_ON_STACK], *pieces = some;
    if (msg->fragment_count > PIECES_ON_STACK &&
        !(pieces = mem_alloc(msg->fragment_count * sizeof(*pieces))))
        return CLIENT_PvmNoMem;
    for (size_t i = 0; i < msg->fragment_count; i++)
        pieces[i] = msg->fragments[i].slice;
    desc->pieces = pieces;
    desc->piece_count = msg->fragment_count;
    const int status = route->send(route, desc);
    if (pieces != some)
        mem_free(pieces);
    return status;
}

static struct msg_desc desc_of(const struct message_head *head, int other_tid, uint64_t sequence)
{
    return (struct msg_desc){.tag = head->tag,
                             .context = head->context,
                             .encoding = head->encoding,
                             .wait_id = head->wait_id,
                             .other_tid = (uint32_t)other_tid,
                             .sequence = sequence};
}

struct message_head head_of_desc(const struct msg_desc *desc)
{
    return (struct message_head){.encoding = desc->encoding,
                                 .tag = desc->tag,
                                 .context = desc->context,
                                 .wait_id = desc->wait_id,
                                 .length = desc->length};
}

/* Requests shared-memory routes with the second message to |tid|, or with a large first one. */
static NOINLINE void want_route(struct client *client, struct peer *peer, int tid, size_t length)
{
    enum { LARGE_BYTES = 16 * 1024 };
    const struct client_routes *routes = &client->config.routes;
    const struct client_identity *identity = &client->identity;
    const bool is_near = tid != identity->tid && is_on_this_host(client, tid);
    if (!routes->wanted || (peer->sent == 0 && length < LARGE_BYTES))
        return;
    if (!peer->route_wanted && is_near) {
        peer->route_wanted = true;
        routes->wanted(routes->context, tid);
    }
    client_want_daemon_route(client);
}

void client_want_daemon_route(struct client *client)
{
    const struct client_routes *routes = &client->config.routes;
    if (client->daemon_route_wanted || !routes->wanted)
        return;
    client->daemon_route_wanted = true;
    routes->wanted(routes->context, client->identity.daemon_tid);
}

int client_set_route(struct client *client, int tid, struct client_route *route)
{
    if (tid == client->identity.daemon_tid) {
        client->daemon_route = route;
        return 0;
    }
    struct peer *peer = peer_get(client, tid);
    if (!peer)
        return CLIENT_PvmNoMem;
    struct client_route *direct = *peer_direct(peer);
    peer->route = route;
    peer->is_near = route != NULL;
    *peer_direct(peer) = direct;
    return 0;
}

/* ---- one message to one task ---- */

void client_move_counters(struct client *client, struct sent_counters *place)
{
    if (place)
        *place = client->own_sent;
    memset(&client->own_sent, 0, sizeof(client->own_sent));
    client->sent = place ? place : &client->own_sent;
}

static NOINLINE void note_for_receipt(struct client *client, struct peer *peer, int tid)
{
    const int context = client->thread->context;
    peer->receipt.is_due =
        tid_is_task(tid) && context != TID_CONTEXT_GROUPS && context != TID_CONTEXT_CONTROL;
    if (peer->receipt.is_due)
        client->receipts.due++;
}

static void count_sent(struct client *client, struct peer *peer, int tid, size_t length)
{
    struct sent_counter *counter = &client->sent->to[tid_host_number((uint32_t)tid) % SENT_HOSTS];
    counter->messages++;
    counter->bytes += length;
    peer->sent++;
    if (((tid ^ client->identity.tid) & (int)TID_HOST) && !peer->receipt.is_due)
        note_for_receipt(client, peer, tid);
}

static void peer_sent(struct client *client, struct peer *peer, int tid, size_t length)
{
    count_sent(client, peer, tid, length);
    peer->has_ended = peer->was_told = false; /* the tid may belong to a new task by now */
}

/* Offers the next message of |peer| to |route|, which may be NULL. Returns as client_send_f. */
static inline int offer_to_route(struct client_route *route, const struct peer *peer,
                                 const struct msg *msg, int other_tid,
                                 const struct message_head *head)
{
    if (!route)
        return 0;
    struct msg_desc desc = desc_of(head, other_tid, peer->sent + 1);
    return desc_send(route, &desc, msg);
}

/* Sends by shared memory to the daemon, else by its socket. Returns an error, or 0 or 1. */
static NOINLINE int send_to_daemon(struct client *client, const struct peer *peer,
                                   const struct msg *msg, int tid, const struct message_head *head,
                                   bool is_ordered)
{
    /* A daemon handles its own messages as they come, so these all take the socket. */
    struct client_route *way = tid_is_task(tid) ? client->daemon_route : NULL;
    int status = offer_to_route(way, peer, msg, tid, head);
    if (status == 0) {
        way = NULL;
        status = frames_send(client, msg, peer->sent + 1, tid, head);
    }
    if (status >= 0 && is_ordered)
        relayed_note(client, tid, way);
    return status;
}

static bool is_under_view(const struct client *client, int tag)
{
    return tag >= TAG_VIEW_FIRST && tag < TAG_VIEW_END &&
           client->thread->context == TID_CONTEXT_GROUPS;
}

/* The library's own messages, and those of the calls that PVM 3.4 lacks, need no fences. */
static NOINLINE int fence_off(struct client *client, const uint32_t *tids, size_t count, int tag)
{
    const int context = client->thread->context;
    if (context == TID_CONTEXT_CONTROL || team_context_is_own(context) ||
        is_under_view(client, tag) || client->thread->skips_fences || client->config.skips_fences ||
        direct_is_asked(client))
        return 0;
    return fences_send(client, tids, count, tag);
}

/* Picks the route: the peer's own, else the daemon. */
static int send_to(struct client *client, struct peer *peer, const struct msg *msg, int tid,
                   const struct message_head *head)
{
    if (!peer->is_near && tid_is_task(tid) &&
        fence_off(client, &(uint32_t){(uint32_t)tid}, 1, head->tag) < 0)
        return CLIENT_PvmNoMem;
    int status = offer_to_route(peer->route, peer, msg, 0, head);
    if (status == 0 && !peer->is_near && tid_is_task(tid)) {
        direct_count_sent(client, peer, tid, msg->length);
        want_route(client, peer, tid, msg->length);
    }
    if (status == 0)
        status = send_to_daemon(client, peer, msg, tid, head, true);
    if (status < 0)
        return status;
    peer_sent(client, peer, tid, msg->length);
    return 0;
}

int client_send_again(struct client *client, int tid, const struct msg_desc *desc)
{
    struct msg_desc again = *desc;
    again.other_tid = (uint32_t)tid;
    int status = 0;
    if (client->daemon_route)
        status = client->daemon_route->send(client->daemon_route, &again);
    if (status > 0)
        return 0;
    struct msg *msg = msg_create(NULL, desc->encoding);
    status = msg ? 0 : CLIENT_PvmNoMem;
    if (status == 0 && desc->bytes)
        status = msg_append(msg, desc->bytes, desc->length);
    for (size_t i = 0; i < desc->piece_count && status == 0; i++)
        status = msg_append_slice(msg, desc->pieces[i]);
    const struct message_head head = head_of_desc(desc);
    if (status == 0)
        status = frames_send(client, msg, desc->sequence, tid, &head);
    msg_destroy(msg);
    return status < 0 ? CLIENT_PvmNoMem : 0;
}

int send_msg(struct client *client, struct msg *msg, int tid, int tag)
{
    struct peer *peer = peer_get(client, tid);
    if (!peer)
        return CLIENT_PvmNoMem;
    const struct message_head head = head_of(client, msg, tag);
    const int status = send_to(client, peer, msg, tid, &head);
    if (status == 0) {
        msg->tag = tag;
        msg->context = client->thread->context;
        msg->destination = tid;
        queue_changed(&client->queue, msg);
    }
    return status;
}

int send_control(struct client *client, struct msg *msg, int tid, int tag)
{
    const int context = client_setcontext(client, TID_CONTEXT_CONTROL);
    const int status = send_msg(client, msg, tid, tag);
    client_setcontext(client, context);
    return status;
}

int send_by_daemon(struct client *client, const struct msg *msg, int tid, int tag)
{
    struct peer *peer = peer_get(client, tid);
    if (!peer)
        return CLIENT_PvmNoMem;
    const struct message_head head = head_of(client, msg, tag);
    if (peer->sent > 0)
        client_want_daemon_route(client);
    /* No program waits for the message itself, but later ones in the pair do. */
    const int status = send_to_daemon(client, peer, msg, tid, &head, peer->is_near);
    if (status >= 0)
        peer_sent(client, peer, tid, msg->length);
    return MIN_OF(status, 0);
}

size_t client_send_length(const struct client *client)
{
    const struct msg *msg = bufs_find(client, client->thread->send_mid);
    return msg ? msg->length : 0;
}

int client_send(struct client *client, int tid, int tag)
{
    if ((!tid_is_task(tid) || tag < 0) && !opts_value(client, OPTION_RESERVED_TIDS) &&
        !is_under_view(client, tag))
        return refuse_address(client, tid, tag);
    struct msg *msg = bufs_find(client, client->thread->send_mid);
    if (!msg)
        return CLIENT_PvmNoBuf;
    if (client->identity.tid == 0)
        return CLIENT_PvmSysErr;
    return send_msg(client, msg, tid, tag);
}

/* ---- multicast ---- */

/* Builds the list of one batch. It uses up no sequence number, so it may fail. */
static int mcast_prepare(struct client *client, const uint32_t *set, size_t count,
                         struct slice *list)
{
    for (size_t i = 0; i < count; i++)
        if (!peer_get(client, (int)set[i]))
            return CLIENT_PvmNoMem;
    struct buf *buf = buf_create(4 + count * MCAST_ENTRY_BYTES);
    if (!buf)
        return CLIENT_PvmNoMem;
    *list = (struct slice){.buf = buf, .data = buf->data, .length = buf->capacity};
    struct wr wr;
    wr_init_fixed(&wr, buf->data, list->length);
    wr_u32(&wr, (uint32_t)count);
    for (size_t i = 0; i < count; i++) {
        wr_u32(&wr, set[i]);
        wr_u64(&wr, peer_get(client, (int)set[i])->sent + 1);
    }
    CHECK(!wr.bad);
    return 0;
}

/* Offers the batch to the daemon's pair, with the list as first piece. Returns as client_send_f. */
static int mcast_desc(struct client *client, const struct msg *msg, struct slice list,
                      const struct message_head *head)
{
    if (!client->daemon_route)
        return 0;
    struct msg *whole = msg_create(NULL, msg->encoding);
    int status = CLIENT_PvmNoMem;
    if (whole && msg_append_slice(whole, list) == 0 && msg_append_body(whole, msg, 0, true) == 0) {
        struct msg_desc desc = desc_of(head, 0, client->multicasts + 1);
        desc.is_mcast = true;
        status = desc_send(client->daemon_route, &desc, whole);
    }
    msg_destroy(whole);
    return status;
}

static int mcast_frames(struct client *client, const struct msg *msg, struct slice *list,
                        const struct message_head *head)
{
    struct frame_header header = {.kind = FRAME_MCAST,
                                  .source = (uint32_t)client->identity.tid,
                                  .sequence = client->multicasts + 1};
    if (out_reserve(&client->out, cut_into_frames(client, msg, &header, head, *list, false)) < 0)
        return CLIENT_PvmNoMem;
    cut_into_frames(client, msg, &header, head, *list, true);
    *list = (struct slice){0};
    return 1;
}

static int mcast_batch(struct client *client, const struct msg *msg, const uint32_t *set,
                       size_t count, const struct message_head *head)
{
    struct slice list;
    int status = mcast_prepare(client, set, count, &list);
    if (status < 0)
        return status;
    status = mcast_desc(client, msg, list, head);
    const struct client_route *way = status == 0 ? NULL : client->daemon_route;
    if (status == 0)
        status = mcast_frames(client, msg, &list, head);
    slice_drop(&list);
    if (status < 0)
        return status;
    client->multicasts++;
    for (size_t i = 0; i < count; i++) {
        count_sent(client, peer_get(client, (int)set[i]), (int)set[i], msg->length);
        relayed_note(client, (int)set[i], way);
    }
    return 0;
}

struct msg_desc desc_quiet(int tag, uint32_t encoding, uint32_t wait_id, const struct wr *body)
{
    return (struct msg_desc){.tag = tag,
                             .context = TID_CONTEXT_CONTROL,
                             .encoding = encoding,
                             .wait_id = wait_id,
                             .is_quiet = true,
                             .bytes = body ? body->bytes : NULL,
                             .length = body ? body->length : 0};
}

/* These all take the socket, where none overtakes another. Takes over |list|. */
static int send_fence(struct client *client, struct slice list, const struct msg_desc *desc)
{
    const struct message_head head = head_of_desc(desc);
    struct msg msg = {.fragments = &msg.first};
    if (desc->bytes)
        msg_append(&msg, desc->bytes, desc->length); /* it is small, so this cannot fail */
    if (!list.buf || mcast_frames(client, &msg, &list, &head) < 0) {
        slice_drop(&list);
        return CLIENT_PvmNoMem;
    }
    client->multicasts++;
    return 0;
}

int send_closing(struct client *client, uint32_t tid, struct msg_desc desc)
{
    uint8_t bytes[4 + MCAST_ENTRY_BYTES];
    struct wr wr;
    wr_init_fixed(&wr, bytes, sizeof(bytes));
    wr_u32(&wr, 1);
    wr_u32(&wr, tid);
    wr_u64(&wr, 0);
    return send_fence(client, slice_copy(bytes, sizeof(bytes)), &desc);
}

int send_opening(struct client *client, const uint32_t *tids, size_t count, struct msg_desc desc)
{
    struct slice list;
    if (mcast_prepare(client, tids, count, &list) < 0 || send_fence(client, list, &desc) < 0)
        return CLIENT_PvmNoMem;
    for (size_t i = 0; i < count; i++)
        peer_get(client, (int)tids[i])->sent++;
    return 0;
}

int send_ahead(struct client *client, struct peer *peer, struct msg_desc desc)
{
    desc.sequence = peer->sent + 1;
    const bool took_pair = peer->is_near && peer->route->send(peer->route, &desc) == 1;
    desc.is_quiet = false; /* the message may take another way than by the daemon's pair */
    if (!took_pair && client_send_again(client, peer->tid, &desc) < 0)
        return CLIENT_PvmNoMem;
    peer->sent++;
    return 0;
}

/* True if no direct route to |tids| has carried more than about 1 Gbit/s, and two are measured. */
static NOINLINE bool are_links_slow(const struct client *client, const uint32_t *tids, size_t count)
{
    const struct client_routes *routes = &client->config.routes;
    size_t measured = 0;
    for (size_t i = 0; routes->bytes_per_s && i < count; i++) {
        const uint64_t bytes_per_s = routes->bytes_per_s(routes->context, (int)tids[i]);
        if (bytes_per_s > CHAIN_BYTES_PER_S_MAX)
            return false;
        if (bytes_per_s > 0)
            measured++;
    }
    return measured >= 2;
}

/* True if the receivers on other hosts get |msg| by direct routes, which have one hop for the
 * daemons' three and cost less than half as much for each byte. The daemons stay in charge where
 * they save copies on the network: with several receivers on one host, so many hosts that
 * forwarders help, or links so slow that a chain does (core/messages/mcast_chain.h). For a short
 * message forwarders must first make up for their own hop. A receiver on this host also leaves all
 * to the daemon: mcast_near(). */
static bool mcast_is_direct(const struct client *client, const struct msg *msg,
                            const uint32_t *sorted, size_t count)
{
    enum { LONG_BYTES = 64 * 1024, LONG_HOSTS_MAX = 8, SHORT_HOSTS_MAX = 16 };
    if (count == 0 || !client->config.routes.want_direct)
        return false;
    for (size_t i = 0; i < count; i++) {
        if (is_on_this_host(client, (int)sorted[i]) ||
            (i > 0 && ((sorted[i] ^ sorted[i - 1]) & TID_HOST) == 0))
            return false;
    }
    return count <= (msg->length < LONG_BYTES ? SHORT_HOSTS_MAX : LONG_HOSTS_MAX) &&
           client_may_direct(client) &&
           !(msg->length >= CHAIN_BYTES_MIN && are_links_slow(client, sorted, count));
}

/* The record of |tid| if that has a shared-memory route, else NULL. */
static struct peer *near_peer(struct client *client, uint32_t tid)
{
    struct peer *peer = is_on_this_host(client, (int)tid) ? peer_get(client, (int)tid) : NULL;
    return peer && peer->is_near ? peer : NULL;
}

/* Gives the same body to those of |set| that have a pair, and moves the others to the front.
 * Returns their number. With a |time| it wakes nobody. */
static size_t deal_out(struct client *client, const struct msg *msg, uint32_t *set, size_t count,
                       const struct message_head *head, uint64_t time)
{
    size_t left = 0;
    for (size_t i = 0; i < count; i++) {
        const uint32_t tid = set[i];
        struct peer *peer = near_peer(client, tid);
        struct msg_desc desc = desc_of(head, 0, peer ? peer->sent + 1 : 0);
        desc.time = time;
        desc.is_quiet = time != 0;
        if (peer && desc_send(peer->route, &desc, msg) == 1) {
            count_sent(client, peer, (int)tid, msg->length);
            continue;
        }
        set[i] = set[left];
        set[left++] = tid;
    }
    return left;
}

/* Sends through shared memory, and returns as deal_out(). The first receiver could answer before
 * the last has its slot, so all get the message at one moment. If a receiver is on another host or
 * has no pair, all are left to the daemon, since an answer could overtake the daemon's
 * copy. */
static size_t mcast_near(struct client *client, const struct msg *msg, uint32_t *set, size_t count,
                         const struct message_head *head)
{
    const struct client_routes *routes = &client->config.routes;
    size_t paired = 0;
    for (size_t i = 0; i < count; i++) {
        const struct peer *peer = near_peer(client, set[i]);
        if (!is_on_this_host(client, (int)set[i]) ||
            (is_local_task(client, (int)set[i]) && !peer))
            return count;
        if (peer)
            paired++;
    }
    if (paired < 2 || !routes->deal)
        return deal_out(client, msg, set, count, head, 0);
    const uint64_t time = routes->next_time();
    routes->deal(time);
    const size_t left = deal_out(client, msg, set, count, head, time);
    routes->deal(0);
    for (size_t i = left; i < count; i++)
        routes->ring(near_peer(client, set[i])->route);
    return left;
}

/* The same on the direct routes. It also requests the routes that are missing. */
static size_t mcast_far(struct client *client, const struct msg *msg, uint32_t *set, size_t count,
                        const struct message_head *head, bool is_direct)
{
    size_t left = 0;
    for (size_t i = 0; i < count; i++) {
        const int tid = (int)set[i];
        struct peer *peer = peer_get(client, tid);
        const bool is_far = peer && !peer->is_near;
        const bool is_routed = is_far && (is_direct || tids_are_nodes(tid, client->identity.tid));
        if (is_far)
            want_route(client, peer, tid, msg->length);
        if (is_routed && !peer->route)
            direct_count_sent(client, peer, tid, msg->length);
        if (is_routed && offer_to_route(peer->route, peer, msg, 0, head) == 1)
            count_sent(client, peer, tid, msg->length);
        else
            set[left++] = set[i];
    }
    return left;
}

static int mcast_send(struct client *client, const struct msg *msg, uint32_t *set, size_t count,
                      int tag)
{
    const struct message_head head = head_of(client, msg, tag);
    if (fence_off(client, set, count, tag) < 0)
        return CLIENT_PvmNoMem;
    struct msg *gathered = NULL;
    const bool is_direct = mcast_is_direct(client, msg, set, count);
    /* Routes retain the body: one copy of the program's memory serves them all. */
    const bool is_retained = is_direct || (count > 1 && client->daemon_route);
    const bool copies_in_place = client->config.copy_in_place || is_retained;
    if (must_gather(msg, copies_in_place)) {
        gathered = gather_pieces(is_retained ? &client->pool : NULL, msg, copies_in_place);
        if (!gathered)
            return CLIENT_PvmNoMem;
        msg = gathered;
    }
    int status = 0;
    count = mcast_near(client, msg, set, count, &head);
    count = mcast_far(client, msg, set, count, &head, is_direct);
    for (size_t done = 0; done < count && status == 0; done += MCAST_ENTRIES_MAX)
        status = mcast_batch(client, msg, set + done,
                             MIN_OF(count - done, (size_t)MCAST_ENTRIES_MAX), &head);
    msg_destroy(gathered);
    return status;
}

int client_mcast(struct client *client, const int *tids, int count, int tag)
{
    struct msg *msg = bufs_find(client, client->thread->send_mid);
    if (!msg)
        return CLIENT_PvmNoBuf;
    if (count < 0)
        return refuse_count(client, count);
    if (tag < 0 && !opts_value(client, OPTION_RESERVED_TIDS))
        return refuse_tag(client, tag);
    for (int i = 0; i < count; i++)
        if (!tid_is_task(tids[i]))
            return refuse_tid(client, CLIENT_PvmBadParam, tids[i]);
    if (count == 0)
        return 0;
    if (client->identity.tid == 0)
        return CLIENT_PvmSysErr;
    uint32_t few[64];
    uint32_t *set = (size_t)count > ARRAY_LEN(few) ? mem_calloc((size_t)count, sizeof(*set)) : few;
    if (!set)
        return CLIENT_PvmNoMem;
    const size_t set_count = tid_set_fill(set, tids, (size_t)count, client->identity.tid);
    const int status = mcast_send(client, msg, set, set_count, tag);
    if (set != few)
        mem_free(set);
    if (status < 0)
        return status;
    msg->context = client->thread->context;
    if (set_count > 0) {
        msg->tag = tag;
        msg->destination = client->identity.tid | (int)TID_GROUP;
    }
    queue_changed(&client->queue, msg);
    return 0;
}

/* Sends the body of |desc| through shared memory without building a message. Returns as
 * client_send_f. */
static inline int send_raw(struct client *client, struct peer *peer, struct client_route *route,
                           int tag, int context, struct msg_desc *desc)
{
    desc->tag = tag;
    desc->context = (uint32_t)context;
    desc->encoding = client->config.signature;
    desc->sequence = peer->sent + 1;
    const int status = route->send(route, desc);
    if (status == 1)
        peer_sent(client, peer, client->identity.tid, desc->length); /* the same host */
    return status;
}

bool client_is_near(struct client *client, int tid)
{
    const struct peer *peer = peer_get(client, tid);
    return peer && peer->is_near;
}

int client_send_near(struct client *client, int tid, int tag, int context, uint32_t stamp,
                     const void *bytes, size_t length)
{
    struct msg_desc desc = {.bytes = bytes, .length = length};
    struct peer *peer = peer_get(client, tid);
    if (!peer || !peer->is_near || client->parts.is_broken)
        return 0;
    desc.wait_id = stamp == peer->stamp_out ? 0 : stamp;
    const int status = send_raw(client, peer, peer->route, tag, context, &desc);
    if (status == 1 && desc.wait_id)
        peer->stamp_out = stamp;
    return status;
}

/* Sends long data in place. The shell flushes before it returns to the program. */
int client_psend_marked(struct client *client, int tid, int tag, const void *items, size_t length,
                        uint32_t wait_id)
{
    if ((!tid_is_task(tid) || tag < 0) && !opts_value(client, OPTION_RESERVED_TIDS))
        return refuse_address(client, tid, tag);
    if (client->identity.tid == 0)
        return CLIENT_PvmSysErr;
    if (length > MSG_BODY_BYTES_MAX)
        return CLIENT_PvmOverflow;
    struct peer *peer = peer_get(client, tid);
    if (!peer)
        return CLIENT_PvmNoMem;
    if (peer->is_near) {
        struct msg_desc desc = {
            .bytes = items ? items : (const uint8_t *)"", .length = length, .wait_id = wait_id};
        const int status = send_raw(client, peer, peer->route, tag, client->thread->context, &desc);
        if (status != 0)
            return MIN_OF(status, 0);
    }
    struct msg *msg = msg_create(&client->pool, client->config.signature);
    if (!msg)
        return CLIENT_PvmNoMem;
    msg->wait_id = (int)wait_id;
    const struct slice body = {.data = items, .length = length};
    int status = length <= MSG_SMALL_BYTES ? msg_append(msg, items, length)
                                           : msg_append_slice(msg, body);
    status = status < 0 ? CLIENT_PvmNoMem : 0;
    if (status == 0) {
        const struct message_head head = head_of(client, msg, tag);
        status = send_to(client, peer, msg, tid, &head);
    }
    msg_destroy(msg);
    return status;
}

int client_psend(struct client *client, int tid, int tag, const void *items, int count, int type)
{
    const int item_type = pack_type_of(type);
    if (item_type == CLIENT_TYPES)
        return CLIENT_PvmNotImpl;
    if (item_type < 0)
        return refuse_type(client, type);
    if (count < 0)
        return refuse_count(client, count);
    const uint64_t length = (uint64_t)count * pack_native_size((enum client_type)item_type);
    return client_psend_marked(client, tid, tag, items, (size_t)MIN_OF(length, SIZE_MAX), 0);
}
