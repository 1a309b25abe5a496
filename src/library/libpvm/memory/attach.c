/* SPDX-License-Identifier: BSD-3-Clause */
/* Sets pairs up and ends them: sends TM_ATTACH, receives TM_PEER and TM_GONE.
 *
 * The task that wants a pair sends its side to the daemon, which passes it to the peer as TM_PEER.
 * The peer answers with its own side in the same way (docs/dev/datapath.md, "Shared memory").
 *
 * A task may fail to map its peer for lack of descriptors or address space. So a task that has
 * joined sets its bit in the peer's inbox, and the peer uses the pair only after it has seen that
 * bit. The daemon joins before it sends TM_PEER.
 *
 * Indexes are used again, so no bit may outlive the task that set it. Clearing too many is safe:
 * the peer sets its bit again with its first message in the pair. */
#include "libpvm/memory/attach.h"

#include "libpvm/common/conn.h"
#include "libpvm/common/quota.h"
#include "libpvm/common/state.h"
#include "libpvm/memory/fd_broker.h"
#include "libpvm/memory/pairs_in.h"
#include "libpvm/memory/pairs_out.h"

#include "pvm3.h"

#include <unistd.h>

static void fds_close(int *fds)
{
    for (size_t i = 0; i < SHARE_FDS; i++)
        close(fds[i]);
}

/* ---- out ---- */

/* On a remote compute node, gives the descriptors to the broker and sends its path to the daemon.
 * Returns 0 or PvmNoMem. */
static int leave_fds_with_broker(void)
{
    const uint32_t tid = (uint32_t)task_tid();
    struct message broker = {.type = TM_BROKER, .tm_broker = {.tid = tid, .path = broker_path()}};
    if (pairs.fds_sent || pairs.has_socket_flag || broker_put(tid, pairs.own.fds) < 0)
        return 0;
    const int status = client_request(routes.client, &broker);
    pairs.fds_sent = status == 0;
    return status;
}

/* Queues TM_ATTACH; the first one has the descriptors with it. 0 or PvmNoMem. */
static int request_attach(struct pair *pair, struct xport *xport)
{
    const struct shm_offer offer = shm_pair_offer(pair->shm);
    const bool sends_fds = !pairs.fds_sent && pairs.has_socket_flag;
    struct message message = {.type = TM_ATTACH,
                              .tm_attach = {.tid = (uint32_t)pair->tid,
                                            .ring_offset = offer.ring_offset,
                                            .ring_slots = offer.ring_slots,
                                            .back_offset = offer.back_offset,
                                            .fds = sends_fds ? SHARE_FDS : 0}};
    int status = leave_fds_with_broker();
    if (status == 0)
        status = client_request(routes.client, &message);
    if (status < 0)
        return status;
    if (sends_fds)
        xport_give(xport, pairs.own.fds, SHARE_FDS);
    pairs.fds_sent |= sends_fds;
    return 0;
}

/* Creates the requested pairs. If that fails, messages keep going through the daemon. */
static void take_wants(void)
{
    for (size_t i = 0; i < pairs.want_count; i++) {
        if (pair_of_tid(pairs.wants[i]) || pair_is_abandoned(pairs.wants[i]) ||
            pairs_open_segment() < 0)
            continue;
        struct pair *pair = pair_create(pairs.wants[i], pair_sender_for(pairs.wants[i]));
        if (!pair)
            continue;
        pair->must_attach = true;
        pair_set_due(pair);
    }
    pairs.want_count = 0;
}

static void request_wake(struct pair *pair)
{
    struct message message = {.type = TM_WAKE, .tm_wake = {.tid = (uint32_t)pair->tid}};
    pair->must_wake = client_request(routes.client, &message) < 0;
}

/* Returns true if a request is left for lack of memory. */
static bool serve_due(struct xport *xport)
{
    LIST_EACH_ENTRY(struct pair, pair, &pairs.due, due_link) {
        if (pair->is_bad) {
            if (!task_conn.is_leaving)
                note("t%x wrote invalid data to shared memory: sending through the daemon",
                     (unsigned)pair->tid);
            pair_abandon(pair);
            continue;
        }
        if (pair->must_attach)
            pair->must_attach = request_attach(pair, xport) < 0;
        if (pair->must_wake)
            request_wake(pair);
        if (!pair->must_attach && !pair->must_wake)
            list_remove(&pair->due_link);
    }
    return !list_is_empty(&pairs.due);
}

/* The outbox must be empty, because descriptors travel with the next byte. */
static NOINLINE void set_up_pairs(void)
{
    if (pairs.watchers)
        return;
    take_wants();
    route_set_busy(ROUTE_SHM, pairs.own.heap && serve_due(task_conn.xport));
}

int pairs_flush(void)
{
    for (;;) {
        const int status = conn_write();
        if (status < 0 || !(routes.busy & ROUTE_SHM) || !client_out_is_empty(routes.client))
            return status;
        set_up_pairs();
        if (client_out_is_empty(routes.client))
            return 0;
    }
}

/* ---- in ---- */

static bool may_keep_doorbell(void)
{
    return quota_allows(QUOTA_DOORBELLS, pairs.doorbells);
}

/* Maps the peer and joins |pair|. A task on a remote compute node must keep the peer's doorbell,
 * because its daemon cannot ring it. */
static int join_peer(struct pair *pair, const struct wire_tm_peer *peer, int *fds)
{
    if (!pairs.has_socket_flag && !may_keep_doorbell()) {
        fds_close(fds);
        return -1;
    }
    if (share_peer_open(&pair->peer, fds, may_keep_doorbell()) < 0)
        return -1;
    const struct shm_offer offer = {peer->ring_offset, peer->ring_slots, peer->back_offset};
    /* Enter the table first: once joined, the peer is unmapped only by closing the pair. */
    if (pair_enter(pair, peer->index) < 0) {
        share_peer_close(&pair->peer, true);
        return -1;
    }
    if (shm_pair_join(pair->shm, &pair->peer.view, &offer) != SHM_OK) {
        pair->peer.view.gone(pair->peer.view.context);
        pair_fail(pair);
        return -1;
    }
    if (pair->peer.header->is_extended)
        shm_pair_extend(pair->shm);
    return 0;
}

static bool is_index_free(uint32_t index)
{
    return index < SHM_INDEX_MAX && index != pairs.index && !pair_of_index((int)index);
}

/* Takes over |fds|. */
static void accept_peer(const struct wire_tm_peer *peer, int *fds)
{
    struct pair *pair = pair_of_tid((int)peer->tid);
    const bool is_ours = !pair;
    const bool is_daemon = (int)peer->tid == client_identity(routes.client)->daemon_tid;
    if ((pair && pair->is_joined) || !is_index_free(peer->index) ||
        is_daemon != (peer->index == SHM_INDEX_DAEMON) || pairs.watchers || pairs.is_refused ||
        (task_conn.is_leaving && !is_daemon) || pairs_open_segment() < 0 ||
        (!pair && !(pair = pair_create((int)peer->tid, pair_sender_for((int)peer->tid))))) {
        fds_close(fds);
        return;
    }
    if (join_peer(pair, peer, fds) < 0)
        return;
    pair->must_attach |= is_ours;
    if (pair->must_attach) {
        shm_ready_remove(&pairs.ready, peer->index); /* the peer cannot have joined yet */
        pair_set_due(pair);
    }
    pair_set_bit(pair);
    if (is_daemon) {
        pair_use(pair); /* on failure, pairs_receive() tries again */
        shm_ready_add(&pairs.ready, peer->index);
    }
}

/* Clears the inbox bits that belong to no pair. A task that has gone or was declined may have set
 * its bit, and its index is not known here. */
static void drop_unknown_bits(void)
{
    if (!pairs_are_open() || !shm_ready_collect(&pairs.ready))
        return;
    READY_EACH(i)
        if (!pair_of_index(i))
            shm_ready_remove(&pairs.ready, (uint32_t)i);
}

/* The daemon lacks our descriptors, so no pair will form and it cannot flag its writes. */
static void stop_sharing(void)
{
    pairs.is_refused = true;
    pairs.has_socket_flag = false;
}

/* Notifies the peer that this task will not join. */
static void decline_peer(uint32_t tid)
{
    struct message message = {.type = TM_BROKER, .tm_broker = {.tid = tid, .path = ""}};
    client_request(routes.client, &message);
}

static void take_peer_message(const struct wire_tm_peer *peer, struct xport *xport)
{
    int fds[SHARE_FDS];
    const bool is_offer = peer->status >= 0, is_far = is_offer && !peer->fds;
    const bool has_fds = is_far ? broker_get(peer->tid, fds) == 0
                                : peer->fds == SHARE_FDS &&
                                      xport_take(xport, fds, SHARE_FDS) == 0;
    if (is_offer && has_fds)
        accept_peer(peer, fds);
    else if (has_fds)
        fds_close(fds);
    struct pair *pair = pair_of_tid((int)peer->tid);
    const bool is_declined = is_far && !(pair && pair->is_joined);
    if (is_declined) {
        decline_peer(peer->tid);
        drop_unknown_bits();
    }
    if (peer->status == PvmSysErr && pairs.has_socket_flag)
        stop_sharing();
    if (!pair || pair->has_route)
        return;
    if (is_declined || !is_offer)
        pair_close(pair);
    else if (!pair->is_joined)
        pair_abandon(pair);
}

/* Receives the peer's last messages, then closes the pair. */
static int close_gone_peer(int tid)
{
    struct pair *pair = pair_of_tid(tid);
    if (pair ? !pair->is_joined : pair_is_abandoned(tid))
        drop_unknown_bits();
    pairs_free_abandoned(tid);
    if (!pair)
        return 0;
    int taken = pair->is_joined && !pair->is_bad ? 1 : 0;
    while (taken > 0 && !pair->is_bad)
        taken = pair_take(pair, INT32_MAX);
    if (taken < 0)
        return taken;
    pair_close(pair);
    return 0;
}

int pairs_control(const struct message *message, struct xport *xport)
{
    if (message->type != TM_PEER && message->type != TM_GONE && message->type != TM_BROKER)
        return 0;
    if (!pairs.index)
        return 1;
    if (message->type == TM_BROKER) {
        broker_set_peer(message->tm_broker.path);
        return 1;
    }
    if (message->type == TM_PEER) {
        take_peer_message(&message->tm_peer, xport);
        return 1;
    }
    const int status = close_gone_peer((int)message->tm_gone.tid);
    return status < 0 ? status : 1;
}
