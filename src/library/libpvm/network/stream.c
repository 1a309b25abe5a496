/* SPDX-License-Identifier: BSD-3-Clause */
/* The TCP route: moves messages between the two sockets of a peer and the client layer. */
#include "libpvm/network/stream.h"

#include "base/check.h"
#include "libpvm/common/lock.h"
#include "libpvm/common/moment.h"
#include "libpvm/common/state.h"
#include "libpvm/memory/pairs.h"
#include "libpvm/network/exchange.h"
#include "libpvm/network/stall.h"
#include "libpvm/wait/wait.h"
#include "system/clock.h"
#include "wire/reserved.h"

#include "pvm3.h"

#include <unistd.h>

enum {
    UNACKED_BYTES_MAX = 256 * 1024 * 1024, /* beyond this, messages go through the daemons */
    UNACKED_LOOK_BYTES = 1024 * 1024, /* beyond this, a send polls for acknowledgements */
    UNACKED_LOOK_MESSAGES = 16384,    /* likewise: even an empty message is retained */
    UNSENT_BYTES = 128 * 1024,        /* see limit_unsent() */
    ACK_MESSAGES = 64, /* acknowledge after this many messages or bytes */
    ACK_BYTES = 256 * 1024,
    READ_BYTES_MAX = 8 * 1024 * 1024 /* from one peer in one poll */
};

/* ---- out ---- */

/* Leaves the handling to the next flush, because the client layer may be in the middle of a
 * send. */
static void mark_out_lost(struct direct *route)
{
    route->is_out_lost = true;
    route_set_busy(ROUTES_DIRECT, true);
}

/* A message that does not fit the socket may have to take the daemons, and the unsent bytes there
 * would then cross the link twice. So they stay few until the rest fits. */
static void limit_unsent(struct direct *route)
{
    const size_t left = direct_out_left(&route->out);
    const bool is_limited = left > UNSENT_BYTES && left > tcp_send_buffer_bytes(route->writing.fd);
    if (is_limited != route->progress.is_limited)
        tcp_limit_unsent(route->writing.fd, is_limited ? UNSENT_BYTES : 0);
    route->progress.is_limited = is_limited;
}

void stream_push(struct direct *route)
{
    const uint8_t *bytes;
    size_t length;
    while (!route->is_out_lost && (length = direct_out_bytes(&route->out, &bytes)) > 0) {
        const struct slice more = route->out.plain.data != bytes ? route->out.plain
                                                                 : (struct slice){0};
        limit_unsent(route);
        const ssize_t sent = tcp_write(route->writing.fd, bytes, length, more);
        if (sent < 0)
            mark_out_lost(route);
        if (sent <= 0)
            break;
        direct_out_sent(&route->out, (size_t)sent);
        directs.sent_bytes += (uint64_t)sent;
        route->progress.written_bytes += (uint64_t)sent;
    }
    if (route->out.is_broken)
        mark_out_lost(route);
    socket_want_write(&route->writing, !route->is_out_lost && direct_out_is_stuck(&route->out));
    direct_count_unsent(route, !direct_out_is_idle(&route->out));
}

static void writing_ready(struct socket *socket)
{
    struct direct *route = CONTAINER_OF(socket, struct direct, writing);
    if (tcp_is_readable(socket->fd))
        mark_out_lost(route);
    else
        stream_push(route);
}

static void acknowledge_messages(struct direct *route, bool at_once)
{
    direct_out_ack(&route->out, route->in.taken, at_once);
    route->ack_due_bytes = 0;
    if (at_once)
        stream_push(route);
}

static void send_clock(struct direct *route)
{
    direct_out_clock(&route->out, clock_read_ns(CLOCK_REALTIME));
}

int stream_send(struct client_route *base, const struct msg_desc *desc)
{
    struct direct *route = CONTAINER_OF(base, struct direct, base);
    if (route->is_out_lost || direct_out_is_stuck(&route->out) ||
        route->out.unacked_bytes > UNACKED_BYTES_MAX || stall_lasts(route)) {
        if (route->progress.since_ns)
            stall_watch(route);
        return 0;
    }
    acknowledge_messages(route, false);
    send_clock(route);
    if (direct_out_put(&route->out, desc) < 0)
        return PvmNoMem;
    /* These share the packet of the message that follows. */
    if (desc->tag == TAG_CONTROL_FENCE ||
        (routes.is_followed && desc->length <= DIRECT_SHORT_BYTES)) {
        direct_count_unsent(route, true);
        return 1;
    }
    /* Only a plan ends its loans, as pvmi_group_flush() says. */
    if (desc->context == TID_CONTEXT_GROUPS && desc->tag >= TAG_VIEW_FIRST &&
        desc->tag < TAG_VIEW_END)
        direct_out_lend(&route->out);
    route->has_sent_long |= desc->length > RECORD_PAYLOAD_MAX;
    stream_push(route);
    exchange_settle();
    stall_watch(route);
    if (route->out.unacked_bytes > UNACKED_LOOK_BYTES ||
        route->out.begun - route->out.taken > UNACKED_LOOK_MESSAGES)
        route_set_busy(ROUTES_DIRECT, true);
    return 1;
}

static bool send_rest(void *route, const struct msg_desc *desc, size_t from)
{
    return client_send_rest(routes.client, ((const struct direct *)route)->tid, desc, from);
}

static size_t stranded_bytes(int fd)
{
    const size_t unacked = tcp_unacked_bytes(fd), window = tcp_window_bytes(fd);
    return unacked - MIN_OF(unacked, window);
}

int stream_resend(struct direct *route, bool all)
{
    if (!route->out.bytes)
        return 0;
    if (!all)
        direct_out_split(&route->out, stranded_bytes(route->writing.fd), send_rest, route);
    const int status = direct_out_divert(&route->out, all, direct_send_again, route);
    direct_count_unsent(route, !direct_out_is_idle(&route->out));
    return status;
}

int stream_open_out(struct direct *route, int fd)
{
    route->writing = (struct socket){.fd = fd, .ready = writing_ready};
    if (stall_open(route) == 0 &&
        direct_out_init(&route->out, &route->secret, route->side, direct_room) == 0)
        return socket_add(&route->writing);
    close(fd);
    route->writing.fd = -1;
    return -1;
}

void stream_close_out(struct direct *route)
{
    socket_close(&route->writing);
    stall_close(route);
    if (route->out.bytes)
        direct_count_unsent(route, false);
    direct_out_fini(&route->out);
    route->is_out_lost = false;
}

/* ---- in ---- */

/* 0 or PvmNoMem. */
static int take_message(struct direct *route)
{
    const int64_t age_ns = clock_read_ns(CLOCK_REALTIME) - direct_in_arrival(&route->in);
    route->in.desc.time = moment_before(MAX_OF(age_ns, 0));
    const int status = client_input_desc(routes.client, route->tid, &route->in.desc);
    if (status < 0)
        return status;
    route->has_landed = route->in.target != NULL;
    directs.taken++;
    route->ack_due_bytes += route->in.desc.length;
    direct_in_consume(&route->in);
    if (route->out.bytes &&
        (route->in.taken - route->out.came >= ACK_MESSAGES || route->ack_due_bytes >= ACK_BYTES))
        acknowledge_messages(route, true);
    return 0;
}

static void aim_at_posted_buffer(struct direct *route)
{
    const size_t head_bytes = routes.posted->head_bytes;
    if (!direct_in_can_land(&route->in, head_bytes) || !direct_target(route, &route->in.desc))
        return;
    direct_in_set_target(&route->in, routes.posted->memory, head_bytes);
    directs.landing = route;
}

/* Returns 0, 1 if the connection must be closed, or PvmNoMem. */
static int take_record(struct direct *route, enum direct_in_result result)
{
    int status = 0;
    switch (result) {
    case DIRECT_IN_MESSAGE:
        status = take_message(route);
        break;
    case DIRECT_IN_READY:
        direct_on_event(route, LIFE_READY, NULL);
        return 0;
    case DIRECT_IN_BYE:
        route->got_bye = true;
        if (route->out.bytes)
            acknowledge_messages(route, true);
        break;
    case DIRECT_IN_ACK:
        if (routes.posted)
            aim_at_posted_buffer(route);
        break;
    case DIRECT_IN_NO_MEMORY:
        return PvmNoMem;
    case DIRECT_IN_NONE:
    case DIRECT_IN_WELCOME:
    case DIRECT_IN_BAD:
        return 1;
    }
    if (status == 0 && route->out.bytes && direct_out_acked(&route->out, route->in.told) < 0)
        status = 1;
    return status;
}

/* Hands the client what has come of an incomplete message. Returns as take_record(). */
static int give_front(struct direct *route)
{
    struct msg_desc front;
    if (direct_in_front(&route->in, &front) < 0)
        return 1;
    directs.taken++;
    return client_input_desc(routes.client, route->tid, &front);
}

/* Takes all whole records. Returns as take_record(). */
static int take_records(struct direct *route)
{
    int status = 0;
    enum direct_in_result result;
    while (status == 0 && (result = direct_in_next(&route->in)) != DIRECT_IN_NONE)
        status = take_record(route, result);
    const struct direct_in *in = &route->in;
    if (status == 0 && in->is_open &&
        client_wants_front(routes.client, route->tid, in->desc.sequence, in->body_filled))
        return give_front(route);
    return status;
}

/* Reads the socket once, which saves a call of epoll. Returns true if the next poll has work. */
static bool try_read(struct direct *route)
{
    size_t room;
    uint8_t *bytes = route->in.has_desc ? NULL : direct_in_room(&route->in, &room);
    const ssize_t got = bytes ? exchange_read(route, bytes, &room, false) : -1;
    if (got >= 0)
        direct_in_filled(&route->in, (size_t)got);
    if (got == 0)
        return false;
    route->was_read = got > 0;
    socket_again(&route->reading);
    return true;
}

/* ---- memory of the program ---- */

static bool is_landing(void)
{
    return directs.landing && directs.landing->in.target;
}

/* The program may have changed the partial body. Close the route, so that the peer resends it
 * through the daemon. */
void stream_drop_target(void)
{
    if (is_landing())
        direct_on_event(directs.landing, LIFE_IN_LOST, NULL);
    directs.landing = NULL;
}

void stream_reclaim(void)
{
    if (is_landing() && direct_in_reclaim(&directs.landing->in) < 0)
        direct_on_event(directs.landing, LIFE_IN_LOST, NULL);
    directs.landing = NULL;
}

/* ---- reading ---- */

/* With |was_read| the spin has just read the socket, and epoll reports any further input. Unless
 * |reads_all|, it stops behind a message that has landed, so that the next one can land too. */
static void stream_read(struct direct *route, bool was_read, bool reads_all)
{
    if (route->in.target && !routes.posted) {
        stream_drop_target();
        return;
    }
    size_t total = 0;
    route->has_landed = false;
    route->has_read |= was_read;
    int status = take_records(route);
    if (status == 0 && was_read)
        return;
    while (status == 0) {
        if (!reads_all && route->has_landed)
            return;
        size_t room;
        uint8_t *bytes = direct_in_room(&route->in, &room);
        if (!bytes) {
            status = PvmNoMem;
            break;
        }
        const ssize_t got = exchange_read(route, bytes, &room, true);
        if (got == TCP_BROKEN && route->has_peer_ended && !route->got_bye && !route->quiet_at_ns)
            note("t%x has ended, and its direct route broke, so its last messages may be lost; "
                 "check the network between the two computers", (unsigned)route->tid);
        if (got < 0) { /* the sender may have ended with its rest still on the way */
            status = route->in.is_open ? give_front(route) : 0;
            break;
        }
        direct_in_filled(&route->in, (size_t)got);
        if (got == 0)
            return;
        route->has_read = true;
        status = take_records(route);
        total += (size_t)got;
        if (status == 0 && ((size_t)got < room || total > READ_BYTES_MAX))
            return; /* epoll reports the rest */
    }
    if (status < 0) {
        directs.status = status;
        socket_again(&route->reading);
        return;
    }
    direct_on_event(route, LIFE_IN_LOST, NULL);
}

static void reading_ready(struct socket *socket)
{
    struct direct *route = CONTAINER_OF(socket, struct direct, reading);
    const bool was_read = route->was_read;
    route->was_read = false;
    stream_read(route, was_read, false);
}

int stream_adopt_in(struct direct *route, int fd, struct direct_in *in)
{
    route->in = *in;
    route->in.earliest_ns = clock_read_ns(CLOCK_REALTIME);
    *in = (struct direct_in){0};
    route->reading = (struct socket){.fd = fd, .ready = reading_ready};
    if (tid_is_node(route->tid))
        tcp_outlast_outages(fd);
    return socket_add(&route->reading);
}

int stream_open_in(struct direct *route, int fd)
{
    const enum direct_side side = route->side == DIRECT_CALLER ? DIRECT_CALLED : DIRECT_CALLER;
    struct direct_in in;
    if (direct_in_init(&in, &route->secret, side, direct_room) == 0)
        return stream_adopt_in(route, fd, &in);
    close(fd);
    return -1;
}

/* ---- the carrier ---- */

/* Creates the segment for long bodies even if no memory is shared: malloc() would return their
 * pages to the system and fault in new ones for each message. The daemon must map it too, or each
 * receive would have to read the daemon's socket. */
void stream_send_ready(struct direct *route)
{
    pairs_open_segment();
    client_want_daemon_route(routes.client);
    direct_out_control(&route->out, RECORD_READY);
    route->out.clock_flag = route->is_alike ? RECORD_CLOCK_ALIKE : 0;
    send_clock(route);
    stream_push(route);
    socket_again(&route->reading);
}

void stream_read_last(struct direct *route)
{
    if (route->reading.fd >= 0)
        stream_read(route, false, true);
}

void stream_finish_send(struct direct *route)
{
    if (route->writing.fd < 0 || direct_out_is_stuck(&route->out))
        return;
    stream_push(route);
    while (direct_out_copy_some(&route->out)) {
        stream_read_last(route);
        lock_wake_all();
    }
    direct_count_unsent(route, route->out.bytes && !direct_out_is_idle(&route->out));
}

bool stream_has_input_side(const struct direct *route, bool *is_torn)
{
    const bool is_open = route->reading.fd >= 0;
    *is_torn = is_open && direct_in_is_torn(&route->in);
    return is_open;
}

void stream_close(struct direct *route)
{
    stream_close_out(route);
    exchange_close(route);
    socket_close(&route->reading);
    direct_in_fini(&route->in);
    if (directs.landing == route)
        directs.landing = NULL;
}

bool stream_owes_ack(const struct direct *route)
{
    return route->out.bytes && route->in.bytes && route->in.taken != route->out.came;
}

void stream_ack(struct direct *route)
{
    acknowledge_messages(route, true);
}

bool stream_send_bye(struct direct *route)
{
    if (list_is_empty(&route->out.unacked))
        return false;
    if (!route->sent_bye) {
        direct_out_control(&route->out, RECORD_BYE);
        stream_push(route);
    }
    route->sent_bye = true;
    return true;
}

int stream_poll(bool will_sleep)
{
    if (!wait_has_signals()) { /* else the spin may just have read, and the reply goes first */
        exchange_settle();
        if (!will_sleep)
            wait_look();
    }
    return direct_poll(sockets_serve);
}

bool stream_is_likely(int tid)
{
    const int own = client_identity(routes.client)->tid;
    if (!tids_are_nodes(tid, own))
        return ((tid ^ own) & (int)TID_HOST) != 0;
    const struct direct *route = direct_find(tid);
    return route && route->reading.fd >= 0;
}

static bool look_at_sockets(void)
{
    exchange_settle();
    wait_look();
    return wait_has_signals();
}

/* Costs a system call, so it is tried only where input is likely. It takes the lock, so that a
 * signal handler cannot enter the library meanwhile. */
bool stream_has_input(int tid)
{
    if (tid > 0 && !stream_is_likely(tid))
        return false;
    if (wait_has_signals())
        return true;
    lock_enter();
    struct direct *route = tid > 0 ? direct_find(tid) : NULL;
    const bool came = route && route->is_used && !(route->in.target && route->in.plain_left)
                          ? try_read(route)
                          : look_at_sockets();
    lock_leave();
    return came;
}
