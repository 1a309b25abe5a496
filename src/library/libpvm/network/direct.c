/* SPDX-License-Identifier: BSD-3-Clause */
/* Answers invitations and requests for direct routes, ends them, and defines their two rows.
 *
 * A task that wants a route sends its peer TM_INVITE through the daemons. The peer connects, or
 * answers TM_DECLINE; each side then sends READY and uses the route once it has the other's. If
 * both invite at once, the higher tid wins. The client layer reports wishes, invitations and ends
 * in the middle of its own work, so they are only noted then, and direct_flush() acts on them. */
#include "libpvm/network/direct.h"

#include "base/mem.h"
#include "base/str.h"
#include "libpvm/common/clock.h"
#include "libpvm/common/conn.h"
#include "libpvm/common/lock.h"
#include "libpvm/common/moment.h"
#include "libpvm/common/quota.h"
#include "libpvm/common/state.h"
#include "libpvm/memory/attach.h"
#include "libpvm/memory/pairs_out.h"
#include "libpvm/network/connect.h"
#include "libpvm/network/exchange.h"
#include "libpvm/network/fabric.h"
#include "libpvm/network/stall.h"
#include "libpvm/network/stream.h"
#include "wire/msgs.h"

#include "pvm3.h"

#include <string.h>

enum {
    AWAITED_BYTES_MAX = 2 * 1024 * 1024, /* a send waits for a full link to take so many */
    QUIET_NS = 200 * 1000 * 1000,
    NODE_QUIET_NS = 2000 * 1000 * 1000,
    PATIENCE_NS = 50 * 1000 * 1000 /* how long a send or an exit waits for a silent peer */
};

static void set_carrier(struct direct *route, const struct carrier *carrier)
{
    route->carrier = carrier;
    route->base.send = carrier->send;
}

static struct direct *route_create(int tid)
{
    struct direct *route = mem_calloc(1, sizeof(*route));
    if (!route || map_put(&directs.by_tid, (uint32_t)tid, route) < 0) {
        mem_free(route);
        return NULL;
    }
    route->tid = tid;
    set_carrier(route, tids_are_nodes(tid, task_tid()) ? &by_network : &by_stream);
    route->reading.fd = route->writing.fd = -1;
    list_init(&route->attempts);
    return route;
}

/* May |route| take two descriptors? A program that waits on the descriptors gets no routes for a
 * few messages, because their upkeep would wake it without a message. */
static bool has_room(const struct direct *route, enum direct_reason reason)
{
    if (!route->carrier->has_sockets || route->state != LIFE_NONE)
        return true;
    size_t count = 0;
    MAP_EACH(const struct direct, other, &directs.by_tid) {
        if (other->carrier->has_sockets && other->state != LIFE_NONE)
            count++;
    }
    if (reason == DIRECT_OFTEN)
        return quota_allows(QUOTA_LIGHT_ROUTES, count) && !directs.program_has_fds;
    return quota_allows(QUOTA_ROUTES, count);
}

/* ---- invitations ---- */

/* Copies the valid fields of an invitation. */
static void read_offer(struct invitation *invitation, const struct wire_tm_invite *invite)
{
    invitation->is_offer = true;
    invitation->id = invite->id;
    invitation->seen = invite->seen;
    invitation->is_back = invite->is_back;
    invitation->reason = invite->reason <= DIRECT_OFTEN ? invite->reason : DIRECT_OFTEN;
    invitation->seal = invite->seal <= SEAL_OFF ? (enum seal_mode)invite->seal : SEAL_ENCRYPT;
    memcpy(invitation->key, invite->key.bytes, sizeof(invitation->key));
    str_copy(invitation->cipher, sizeof(invitation->cipher), invite->cipher);
    for (size_t i = 0; i < invite->addresses.count && invitation->address_count < ADDRESSES_MAX;
         i++) {
        const struct wire_address *address = &invite->addresses.items[i];
        if (address->ip.length != sizeof(invitation->ips[0]))
            continue;
        uint8_t *ip = invitation->ips[invitation->address_count];
        memcpy(ip, address->ip.data, address->ip.length);
        invitation->addresses[invitation->address_count] = *address;
        invitation->addresses[invitation->address_count++].ip.data = ip;
    }
    str_copy(invitation->network, sizeof(invitation->network), invite->network);
    if (invite->name.length > 0 && invite->name.length <= sizeof(invitation->name)) {
        memcpy(invitation->name, invite->name.data, invite->name.length);
        invitation->name_length = invite->name.length;
    }
}

/* Runs inside the client layer, so it only queues the invitation for direct_flush(). */
void direct_message(struct client *client, int source)
{
    int length, bytes;
    struct arena arena = {0};
    struct message message;
    if (client_bufinfo(client, client_getrbuf(client), &bytes, NULL, NULL) < 0 ||
        client_unpack(client, CLIENT_INT, &length, 1, 1) < 0 || length < 1 || length > bytes)
        return;
    uint8_t *body = mem_alloc((size_t)length);
    struct invitation *invitation = mem_calloc(1, sizeof(*invitation));
    if (body && invitation && client_unpack(client, CLIENT_BYTE, body, length, 1) >= 0 &&
        message_decode(body, (size_t)length, &arena, &message) == 0 &&
        (message.type == TM_INVITE || message.type == TM_DECLINE)) {
        invitation->tid = source;
        if (message.type == TM_INVITE) {
            read_offer(invitation, &message.tm_invite);
        } else {
            invitation->id = message.tm_decline.id;
            invitation->again = message.tm_decline.again;
        }
        list_push_back(&directs.invitations, &invitation->link);
        route_set_busy(ROUTES_DIRECT, true);
        invitation = NULL;
    }
    arena_fini(&arena);
    mem_free(invitation);
    mem_free(body);
}

/* ---- how others reach this task ---- */

/* Asks the daemon once for this host's addresses. Returns true when they are known. */
static bool is_home_known(void)
{
    if (directs.is_reach_known)
        return true;
    if (!directs.reach_wait) {
        struct message request = {.type = TM_REACH};
        directs.reach_wait = MAX_OF(client_request(routes.client, &request), 0);
        return false;
    }
    struct arena arena = {0};
    struct message answer;
    const int status = client_answer(routes.client, directs.reach_wait, &arena, &answer);
    if (status != 0)
        directs.reach_wait = 0;
    if (status > 0 && answer.type == TM_REACHED) {
        const struct wire_tm_invite invite = {.seal = answer.tm_reached.seal,
                                              .cipher = "",
                                              .addresses = answer.tm_reached.addresses,
                                              .network = ""};
        directs.home = (struct invitation){0};
        read_offer(&directs.home, &invite);
        directs.ports = (struct ports){answer.tm_reached.first_port, answer.tm_reached.last_port};
        directs.is_reach_known = true;
    }
    arena_fini(&arena);
    return directs.is_reach_known;
}

/* ---- work ---- */

/* True if the peer invited us before it read our invitation, and ours wins: because our tid is
 * higher, or because ours has already been answered. */
static bool is_crossed(const struct direct *route, const struct invitation *invitation)
{
    const bool has_invited = route->side == DIRECT_CALLED && route->state != LIFE_NONE;
    const bool is_higher = task_tid() > invitation->tid;
    return has_invited && !invitation->is_back && invitation->seen != route->secret.id &&
           (is_higher || route->state != LIFE_INVITING);
}

/* Two tasks on nodes use TCP for good, once either lacks the fabric of the other. */
static void leave_fabric(struct direct *route)
{
    if (route->carrier != &by_network)
        return;
    direct_shut(route, false);
    route->state = LIFE_NONE;
    set_carrier(route, &by_stream);
}

/* Returns false if it has declined an invitation to the fabric, and offered TCP instead. */
static bool agree_on_carrier(struct direct *route, const struct invitation *invitation)
{
    if (!tids_are_nodes(route->tid, task_tid()))
        return true;
    const bool offers_tcp = invitation->address_count > 0;
    if (offers_tcp || !by_network.can_answer(invitation))
        leave_fabric(route);
    if (offers_tcp || route->carrier == &by_network)
        return true;
    direct_decline(route->tid, invitation->id, false);
    route->reason = invitation->reason;
    if (has_room(route, route->reason) && client_may_direct(routes.client))
        direct_on_event(route, LIFE_WANTED, NULL);
    return false;
}

static void handle_invitation(const struct invitation *invitation)
{
    struct direct *route = direct_find(invitation->tid);
    if (!invitation->is_offer) {
        if (route && route->secret.id == invitation->id)
            direct_on_event(route, LIFE_DECLINED, invitation);
        return;
    }
    if (!route && !(route = route_create(invitation->tid)))
        return;
    route->seen = invitation->id;
    if (!agree_on_carrier(route, invitation))
        return;
    if (!has_room(route, invitation->reason)) {
        direct_decline(route->tid, invitation->id, true);
        return;
    }
    enum life_event event = LIFE_REFUSES;
    if (route->carrier->can_answer(invitation))
        event = is_crossed(route, invitation) ? LIFE_CROSSED : LIFE_INVITED;
    direct_on_event(route, event, invitation);
}

static void handle_invitations(void)
{
    LIST_EACH_ENTRY(struct invitation, invitation, &directs.invitations, link) {
        list_remove(&invitation->link);
        handle_invitation(invitation);
        mem_free(invitation);
    }
}

/* Returns false if the client should ask again later: sharing may fail, or a route may close. */
static bool take_want(int tid)
{
    struct direct *route = direct_find(tid);
    if (pairs_may_share(tid) || (!route && !(route = route_create(tid))))
        return false;
    if (route->carrier == &by_network && network_is_missing(tid)) {
        if (!client_may_direct(routes.client))
            return false;
        leave_fabric(route);
    }
    route->reason = client_direct_reason(routes.client, tid);
    if (!has_room(route, route->reason))
        return false;
    direct_on_event(route, LIFE_WANTED, NULL);
    return true;
}

static void take_wants(void)
{
    for (size_t i = 0; i < directs.want_count; i++)
        if (!take_want(directs.wants[i]))
            client_set_direct(routes.client, directs.wants[i], NULL);
    directs.want_count = 0;
}

/* A task that ended before it read the invitation will never connect. */
static void take_ended(void)
{
    for (size_t i = 0; i < directs.ended_count; i++) {
        struct direct *route = direct_find(directs.ended[i]);
        if (route && route->state == LIFE_INVITING)
            direct_on_event(route, LIFE_OUT_LOST, NULL);
        if (route && route->is_forgotten) {
            direct_shut(route, false);
            route->state = LIFE_NONE;
        }
        if (route && route->state == LIFE_NONE)
            direct_retire(route);
    }
    if (directs.ended_count > 0)
        connect_update_listener();
    directs.ended_count = 0;
}

static void take_lost(void)
{
    MAP_EACH_BACKWARDS(struct direct, route, &directs.by_tid) {
        if (route->is_out_lost)
            direct_on_event(route, LIFE_OUT_LOST, NULL);
    }
}

/* The fabric has no end of stream, and an ended task's last messages may still be in flight. So its
 * route stays open until its BYE or for QUIET_NS. A lost node closes no TCP connection, so the
 * route of its task ends after NODE_QUIET_NS without a byte. */
static bool is_quiet(struct direct *route)
{
    if (!route->carrier->has_sockets)
        return route->got_bye || task_now_ns() >= route->quiet_at_ns;
    exchange_drop_peeked(route);
    if (route->has_read || (route->reading.fd >= 0 && tcp_is_readable(route->reading.fd)))
        route->quiet_at_ns = task_now_ns() + NODE_QUIET_NS;
    route->has_read = false;
    return task_now_ns() >= route->quiet_at_ns;
}

static void take_quiet(void)
{
    MAP_EACH_BACKWARDS(struct direct, route, &directs.by_tid) {
        if (route->quiet_at_ns == 0)
            continue;
        if (is_quiet(route))
            direct_on_event(route, LIFE_IN_LOST, NULL);
        else
            route_set_busy(ROUTES_DIRECT, true);
    }
}

static int direct_flush(void)
{
    if (task_tid() == 0)
        return 0;
    route_set_busy(ROUTES_DIRECT, false);
    take_lost();
    take_quiet();
    take_ended();
    const bool has_more = directs.want_count > 0 || !list_is_empty(&directs.invitations);
    if (has_more && is_home_known()) {
        handle_invitations();
        take_wants();
    } else if (has_more) {
        route_set_busy(ROUTES_DIRECT, true); /* again when the daemon has answered */
    }
    direct_free_dead();
    return pairs_flush();
}

bool direct_is_likely(int tid)
{
    return tid > 0 && routes.open & ROUTE_TCP && stream_is_likely(tid);
}

bool direct_is_opening(int tid)
{
    for (size_t i = 0; i < directs.want_count; i++)
        if (directs.wants[i] == tid)
            return true;
    const struct direct *route = direct_find(tid);
    return route && route->state != LIFE_NONE && route->state < LIFE_OPEN;
}

/* The times of these messages are no finer than the step, so a look for each would gain nothing. */
bool direct_look_until(uint64_t time)
{
    if (!(routes.open & ROUTE_TCP) || time <= directs.looked_until)
        return false;
    directs.looked_until = moment_before(-DIRECT_CLOCK_STEP_NS);
    exchange_settle();
    sockets_look_at_all();
    return true;
}

bool direct_is_alike(int tid)
{
    const struct direct *route = direct_find(tid);
    return route && route->is_used && (route->is_alike || route->in.is_alike);
}

/* ---- memory of the program ---- */

/* A transfer still in progress belongs to a call that the program left by longjmp(). */
void direct_post_buffer(const struct want *want)
{
    network_drop_target();
    stream_drop_target();
    routes.posted = want;
}

void direct_reclaim(void)
{
    routes.posted = NULL;
    network_reclaim();
    stream_reclaim();
}

void direct_end_loans(void)
{
    MAP_EACH(struct direct, route, &directs.by_tid) {
        if (!route->out.bytes)
            continue;
        direct_out_end_loans(&route->out);
        direct_count_unsent(route, !direct_out_is_idle(&route->out));
    }
}

/* ---- the client layer's callbacks ---- */

static void note_tid(int **tids, size_t *count, size_t *capacity, int tid)
{
    if (MEM_GROW(tids, capacity, *count + 1) < 0)
        return;
    (*tids)[(*count)++] = tid;
    route_set_busy(ROUTES_DIRECT, true);
}

static void want_route(void *context, int tid)
{
    note_tid(&directs.wants, &directs.want_count, &directs.want_capacity, tid);
}

/* Makes the flush of the current send poll, so that the task sees a route that has opened. */
static void poll_bypassed_route(void *context, int tid)
{
    const struct direct *route = direct_find(tid);
    if (route && route->state != LIFE_NONE)
        route_set_busy(ROUTES_DIRECT, true);
}

static uint64_t measure_rate(void *context, int tid)
{
    const struct direct *route = direct_find(tid);
    return route && route->has_sent_long ? tcp_bytes_per_s(route->writing.fd) : 0;
}

static void read_socket(int tid)
{
    struct direct *route = direct_find(tid);
    if (route)
        stream_read_last(route);
}

static void note_ended(void *context, int tid)
{
    note_tid(&directs.ended, &directs.ended_count, &directs.ended_capacity, tid);
}

static bool forget_route(void *context, int tid)
{
    struct direct *route = direct_find(tid);
    if (!route)
        return true;
    route->is_forgotten = true;
    note_ended(context, tid);
    return false;
}

static void close_when_quiet(struct direct *route, int64_t quiet_ns)
{
    if (route->quiet_at_ns)
        return;
    route->quiet_at_ns = task_now_ns() + quiet_ns;
    route_set_busy(ROUTES_DIRECT, true);
}

/* A TCP route is read to its end: the kernel of a killed task still sends after an outage. */
static void note_ending(void *context, int tid)
{
    struct direct *route = direct_find(tid);
    if (!route)
        return;
    route->has_peer_ended = true;
    if (!route->carrier->has_sockets)
        close_when_quiet(route, QUIET_NS);
}

/* The fabric can send long fragments from ordinary memory too. */
static struct buf *get_room(void *context, size_t wanted)
{
    return routes.open & ROUTE_FABRIC ? direct_room(wanted) : pairs_room(wanted);
}

void direct_callbacks(struct client_routes *callbacks)
{
    callbacks->room = get_room;
    callbacks->ending = note_ending;
    callbacks->want_direct = want_route;
    callbacks->bypassed = poll_bypassed_route;
    callbacks->bytes_per_s = measure_rate;
    callbacks->read_direct = read_socket;
    callbacks->ended = note_ended;
    callbacks->forget = forget_route;
}

/* ---- ends ---- */

void direct_host_gone(int host)
{
    MAP_EACH_BACKWARDS(struct direct, route, &directs.by_tid) {
        if (((route->tid ^ host) & (int)TID_HOST) != 0)
            continue;
        route->carrier->read(route);
        direct_shut(route, false);
        route->state = LIFE_NONE;
        direct_retire(route);
    }
    connect_update_listener();
}

void direct_node_gone(int tid)
{
    struct direct *route = direct_find(tid);
    if (route && route->reading.fd >= 0)
        close_when_quiet(route, NODE_QUIET_NS);
}

/* The peer holds back this task's exit notice until the route has ended. The TCP close may get
 * lost, so also send TM_DECLINE through the daemons, after all messages. */
static void hand_over_to_daemons(struct direct *route)
{
    direct_resend(route);
    if (!route->carrier->has_sockets || route->state < LIFE_CONNECTED)
        return;
    client_set_direct(routes.client, route->tid, NULL);
    direct_decline(route->tid, route->secret.id, true);
}

static void empty_table(void)
{
    directs = (struct direct_table){0};
    list_init(&directs.dead);
    list_init(&directs.invitations);
}

static void close_all(bool must_resend)
{
    while (directs.by_tid.count > 0) {
        struct direct *route = directs.by_tid.entries[directs.by_tid.count - 1].value;
        if (must_resend)
            hand_over_to_daemons(route);
        client_set_direct(routes.client, route->tid, NULL);
        route->carrier->close(route);
        direct_retire(route);
    }
    direct_free_dead();
    connect_leave();
    network_leave();
    LIST_EACH_ENTRY(struct invitation, invitation, &directs.invitations, link)
        mem_free(invitation);
    map_fini(&directs.by_tid);
    mem_free(directs.wants);
    mem_free(directs.ended);
    empty_table();
    route_set_busy(ROUTES_DIRECT, false);
    routes.posted = NULL;
}

static void direct_close(void)
{
    close_all(false);
}

static void direct_forked(void)
{
    sockets_forked();
    connect_forked();
    empty_table();
}

int direct_descriptors(int *fds, int max)
{
    int count = 0;
    directs.program_has_fds = true;
    MAP_EACH(struct direct, route, &directs.by_tid) {
        exchange_drop_peeked(route);
        if (route->is_used && route->reading.fd >= 0 && count < max)
            fds[count++] = route->reading.fd;
    }
    return count;
}

/* ---- idle, and the end ---- */

static int64_t direct_arm(void)
{
    exchange_settle();
    MAP_EACH(const struct direct, route, &directs.by_tid) {
        if (route->quiet_at_ns || route->carrier->owes_ack(route))
            return ROUTE_IDLE_NS;
    }
    return INT64_MAX;
}

static void direct_idle(void)
{
    MAP_EACH(struct direct, route, &directs.by_tid) {
        if (route->carrier->owes_ack(route))
            route->carrier->ack(route);
    }
}

/* Asks all peers to acknowledge. Returns true while an answer is outstanding. */
static bool say_bye(void)
{
    bool is_due = false;
    MAP_EACH(struct direct, route, &directs.by_tid) {
        is_due |= route->is_used && !route->is_out_lost && route->carrier->send_bye(route);
    }
    return is_due;
}

/* Sends through the daemon what peers do not read. A full link is no faster that way, and a record
 * goes twice, so there it pays only to free the program from a long wait. */
static int divert_unsent(void)
{
    MAP_EACH(struct direct, route, &directs.by_tid) {
        if (!route->is_unsent ||
            (direct_out_left(&route->out) <= AWAITED_BYTES_MAX && stall_waits_for_link(route)))
            continue;
        const int status = route->carrier->resend(route, false);
        if (status != 0)
            return status;
    }
    return 0;
}

/* A full socket takes a round trip to accept more, however promptly the peer reads. */
static int64_t send_patience_ns(void)
{
    int64_t longest_ns = 0;
    MAP_EACH(const struct direct, route, &directs.by_tid) {
        if (route->is_unsent && route->writing.fd >= 0) {
            const int64_t trip_ns = tcp_round_trip_ns(route->writing.fd);
            longest_ns = MAX_OF(longest_ns, trip_ns);
        }
    }
    return PATIENCE_NS + 2 * longest_ns;
}

static int wait_until(int64_t deadline_ns)
{
    const int status = task_calls.wait_for(&want_anything, deadline_ns);
    want_end();
    return status;
}

/* The send returns before all is written, and the program may then change its memory. */
static void copy_unsent(void)
{
    MAP_EACH(struct direct, route, &directs.by_tid) {
        if (route->out.bytes)
            direct_out_copy(&route->out);
    }
}

static void finish_sends(void)
{
    MAP_EACH(struct direct, route, &directs.by_tid) {
        if (route->is_unsent)
            stream_finish_send(route);
    }
}

/* Waits as long as the peers keep reading. */
static int wait_until_sent(void)
{
    int status = 0;
    finish_sends();
    const int64_t patience_ns = send_patience_ns();
    int64_t deadline_ns = task_now_ns() + patience_ns;
    uint64_t sent_bytes = directs.sent_bytes;
    if (routes.busy && task_conn.xport)
        direct_flush();
    while (status >= 0 && task_conn.xport && routes.unsent > 0) {
        status = wait_until(deadline_ns);
        finish_sends();
        const bool is_late = task_now_ns() >= deadline_ns && directs.sent_bytes == sent_bytes;
        if (status >= 0 && is_late)
            status = divert_unsent();
        if (is_late || directs.sent_bytes != sent_bytes)
            deadline_ns = task_now_ns() + patience_ns;
        sent_bytes = directs.sent_bytes;
    }
    if (status < 0)
        copy_unsent();
    return MIN_OF(status, 0);
}

/* Polls write the rest. A route that stalls hands it to the daemons (libpvm/network/stall.h). */
static int leave_unsent(void)
{
    finish_sends();
    copy_unsent();
    return 0;
}

static bool waits_for_a_link(void)
{
    MAP_EACH(const struct direct, route, &directs.by_tid) {
        if (route->out.unacked_bytes > RECORD_PAYLOAD_MAX && stall_waits_for_link(route))
            return true;
    }
    return false;
}

/* The patience with a peer begins when the link has carried its long messages. */
static void wait_until_acknowledged(void)
{
    int status = 0;
    for (bool goes_on = true; goes_on && status == 0;) {
        const int64_t deadline_ns = task_now_ns() + PATIENCE_NS;
        goes_on = waits_for_a_link() && !client_routes_only_bulk(routes.client);
        do {
            if (!say_bye())
                return;
        } while ((status = wait_until(deadline_ns)) > 0);
    }
}

/* A task that leaves also sends its unacknowledged messages through the daemon, because the kernel
 * keeps the connections of an ended process for only a few minutes. */
static int direct_drain(bool is_leaving)
{
    if (!is_leaving)
        return client_routes_only_bulk(routes.client) ? leave_unsent() : wait_until_sent();
    wait_until_acknowledged();
    direct_idle(); /* or peers would send their last messages again, through the daemons */
    close_all(true);
    return 0;
}

/* ---- the rows; the slots that both have serve the peers of both ---- */

static int64_t fabric_arm(void)
{
    const int64_t sleep_ns = network_arm();
    return sleep_ns == INT64_MAX ? direct_arm() : sleep_ns;
}

const struct route_ops tcp_route = {.send = stream_send,
                                    .poll = stream_poll,
                                    .has_input = stream_has_input,
                                    .flush = direct_flush,
                                    .drain = direct_drain,
                                    .arm = direct_arm,
                                    .idle = direct_idle,
                                    .close = direct_close,
                                    .forked = direct_forked};

const struct route_ops fabric_route = {.send = network_send,
                                       .poll = network_poll,
                                       .has_input = network_has_input,
                                       .wants_poll = network_wants_poll,
                                       .flush = direct_flush,
                                       .drain = direct_drain,
                                       .arm = fabric_arm,
                                       .idle = direct_idle,
                                       .close = direct_close,
                                       .forked = network_forked};
