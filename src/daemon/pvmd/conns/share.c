/* SPDX-License-Identifier: BSD-3-Clause */
/* Keeps the tasks' descriptors and the daemon's own segment, creates pairs and polls them. */
#include "pvmd/conns/share.h"

#include "base/mem.h"
#include "os/clock.h"
#include "os/limits.h"
#include "pvmd/conns/barrier.h"
#include "pvmd/conns/share_out.h"
#include "pvmd/conns/share_state.h"
#include "wire/status.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

_Static_assert((int)SHARE_FDS == (int)SHARE_FDS_COUNT && (int)SHARE_FDS == (int)FDS_MAX,
               "the same three everywhere");
_Static_assert((int)SHARE_INDEX_MAX == (int)SHM_INDEX_MAX, "the core gives indexes of inboxes");

#define TIDY_NS UINT64_C(1000000000) /* a sleeping task keeps returned loans this long */

bool share_is_possible(void)
{
    return share_limit_bytes() > 0;
}

/* ---- descriptors ---- */

static struct share *share_create(struct conn *conn)
{
    struct share *share = mem_calloc(1, sizeof(*share));
    if (!share)
        return NULL;
    share->conn = conn;
    share->peer.doorbell = -1;
    list_init(&share->lender);
    list_init(&share->gathers);
    return share;
}

static int duplicate_fds(const int fds[SHARE_FDS], int copies[SHARE_FDS])
{
    for (size_t i = 0; i < SHARE_FDS; i++) {
        copies[i] = fcntl(fds[i], F_DUPFD_CLOEXEC, 0);
        if (copies[i] < 0) {
            fds_close(copies, i);
            return -1;
        }
    }
    return 0;
}

/* share_peer_open() gets copies, because it closes them and other tasks still need |fds|. */
static int accept_fds(struct conn *conn, const int fds[SHARE_FDS])
{
    struct share_peer peer;
    int copies[SHARE_FDS];
    struct share *share = share_create(conn);
    if (!share || duplicate_fds(fds, copies) < 0 || share_peer_open(&peer, copies, false) < 0) {
        mem_free(share);
        fds_close(fds, SHARE_FDS);
        return -1;
    }
    struct fds *kept = fds_create(fds, SHARE_FDS);
    if (!kept) {
        share_peer_close(&peer, true);
        mem_free(share);
        return -1;
    }
    share_free(conn); /* the task may have left and enrolled again */
    kept->is_offer = true;
    share->fds = kept;
    share->peer = peer;
    share->owns_view = true;
    conn->share = share;
    shm_inbox_announce(&peer.inbox->queued_time, conn->socket_time);
    share_wrote(conn); /* we may have written while the descriptors were in transit */
    return 0;
}

uint32_t share_accept(struct conn *conn)
{
    int fds[FDS_MAX];
    if (conn->share && conn->share->fds)
        return 0; /* the stream closes any further descriptors */
    const size_t count = stream_take_fds(conn->stream, fds);
    if (count != SHARE_FDS || !limits_is_within(fds[SHARE_FDS - 1], LIMITS_MOST)) {
        fds_close(fds, count);
        return 0;
    }
    if (accept_fds(conn, fds) == 0)
        return SHARE_FDS;
    log_line(conn->daemon->log, LOG_LEVEL_WARN,
             "process %u: cannot map the memory that it offers (%s)", conn->pid,
             strerror(errno));
    return 0;
}

struct fds *share_fds(const struct conn *receiver, uint64_t fds_of)
{
    struct daemon *daemon = receiver->daemon;
    if (fds_of == EFFECT_FDS_DAEMON)
        return daemon->sharing ? daemon->sharing->own_fds : NULL;
    if (fds_of & EFFECT_FDS_SHM_BARRIER)
        return barrier_fds(receiver, fds_of & ~EFFECT_FDS_SHM_BARRIER);
    const struct conn *conn = fds_of ? map_get(&daemon->conns, fds_of) : NULL;
    return conn && conn->share ? conn->share->fds : NULL;
}

/* ---- pairs ---- */

const struct shm_header *share_header(const struct conn *conn)
{
    const struct share *share = conn->share;
    return share && (share->pair || share->owns_view) ? share->peer.header : NULL;
}

void share_free(struct conn *conn)
{
    struct share *share = conn->share;
    if (!share)
        return;
    gathers_drop(share);
    share_close_pair(share, NULL);
    share_peer_close(&share->peer, share->owns_view);
    fds_withdraw(share->fds);
    mem_free(share);
    conn->share = NULL;
}

/* ---- the daemon's own segment ---- */

static void doorbell_rings(void *context, int events)
{
    struct daemon *daemon = context;
    doorbell_clear(daemon->sharing->own.doorbell);
    shm_ready_awake(&daemon->sharing->ready);
}

static void sharing_free(struct sharing *sharing)
{
    loop_watch_close(sharing->watch);
    fds_drop(sharing->own_fds);
    share_own_close(&sharing->own);
    mem_free(sharing);
}

/* Each task that attaches repeats the attempt, so a full file system is logged only once. */
static void warn_of_failure(const struct daemon *daemon, const char *step, int error)
{
    static bool has_told_full;
    if (error != ENOSPC)
        log_line(daemon->log, LOG_LEVEL_WARN, "no memory is shared with tasks: %s: %s", step,
                 strerror(error));
    else if (!has_told_full)
        log_line(daemon->log, LOG_LEVEL_WARN, SHARE_FULL_WARNING);
    has_told_full |= error == ENOSPC;
}

static int sharing_start(struct daemon *daemon)
{
    const char *step = "memory";
    struct sharing *sharing = mem_calloc(1, sizeof(*sharing));
    if (!sharing)
        return -1;
    list_init(&sharing->lenders);
    sharing->retry_ns = sharing->tidy_ns = UINT64_MAX;
    if (share_own_create(&sharing->own, share_limit_bytes(), &step) < 0) {
        warn_of_failure(daemon, step, errno);
        mem_free(sharing);
        return -1;
    }
    int copies[SHARE_FDS]; /* for queued frames, which may outlive the segment */
    if (duplicate_fds(sharing->own.fds, copies) == 0)
        sharing->own_fds = fds_create(copies, SHARE_FDS);
    sharing->watch = loop_watch_input(daemon->loop, sharing->own.doorbell, doorbell_rings, daemon);
    if (!sharing->watch || !sharing->own_fds) {
        log_line(daemon->log, LOG_LEVEL_WARN, "no memory is shared with tasks: no descriptors");
        sharing_free(sharing);
        return -1;
    }
    sharing->own_fds->is_offer = true;
    shm_ready_init(&sharing->ready, sharing->own.inbox, sharing->own.header);
    daemon->sharing = sharing;
    return 0;
}

/* Creates a pair with the task and describes our side in |ours|. Returns a status code. */
static int32_t create_pair(struct daemon *daemon, struct share *share, uint32_t index,
                           const struct share_offer *theirs, struct share_offer *ours)
{
    const struct shm_offer offer = {theirs->ring_offset, theirs->ring_slots, theirs->back_offset};
    if (!daemon->sharing && sharing_start(daemon) < 0)
        return STATUS_NO_MEM;
    /* Clear the bit that the previous owner of this index may have left. */
    shm_ready_remove(&daemon->sharing->ready, index);
    struct shm_pair *pair = shm_pair_create(daemon->sharing->own.heap);
    if (!pair)
        return STATUS_NO_MEM;
    if (shm_pair_join(pair, &share->peer.view, &offer) != SHM_OK) {
        shm_pair_close(pair);
        return STATUS_BAD_PARAM;
    }
    const struct shm_offer side = shm_pair_offer(pair);
    *ours = (struct share_offer){side.ring_offset, side.ring_slots, side.back_offset};
    share->pair = pair;
    share->owns_view = false;
    share->index = index;
    daemon->sharing->by_index[index] = share;
    return STATUS_OK;
}

void perform_share_attach(struct daemon *daemon, struct effect *effect)
{
    struct conn *conn = map_get(&daemon->conns, effect->conn);
    struct event event = {.kind = EVENT_SHARE_ATTACHED, .conn = effect->conn};
    if (!conn || !conn->share || !conn->share->owns_view || effect->count >= SHM_INDEX_MAX)
        event.status = STATUS_SYS_ERR;
    else
        event.status = create_pair(daemon, conn->share, (uint32_t)effect->count, &effect->offer,
                                   &event.offer);
    daemon_event(daemon, &event);
}

void perform_share_pause(struct daemon *daemon, struct effect *effect)
{
    struct conn *conn = map_get(&daemon->conns, effect->conn);
    if (!conn || !conn->share)
        return;
    conn->share->is_paused = effect->flag;
    if (!effect->flag)
        conn_make_ready(conn);
}

void perform_share_announce(struct daemon *daemon, struct effect *effect)
{
    struct conn *conn = map_get(&daemon->conns, effect->conn);
    if (conn)
        share_announce(conn, effect->count);
}

void perform_share_wake(struct daemon *daemon, struct effect *effect)
{
    const struct conn *conn = map_get(&daemon->conns, effect->conn);
    if (conn && conn->share)
        share_wake(conn->share);
}

/* The task's inbox stays mapped, to announce answers that are still written to its socket. */
void perform_share_end(struct daemon *daemon, struct effect *effect)
{
    const struct conn *conn = map_get(&daemon->conns, effect->conn);
    if (!conn || !conn->share)
        return;
    share_close_pair(conn->share, NULL);
    fds_withdraw(conn->share->fds);
    conn->share->fds = NULL;
}

void share_wrote(const struct conn *conn)
{
    if (conn->share)
        shm_doorbell_socket(conn->share->peer.inbox);
}

/* ---- listening and sleeping ---- */

/* Schedules the task's connection and returns true if its pair has input. */
static bool poll_pair(struct sharing *sharing, uint32_t index)
{
    struct share *share = sharing->by_index[index];
    if (!share) {
        shm_ready_remove(&sharing->ready, index); /* a stale bit */
        return false;
    }
    share->is_heard = true; /* a task can set the bit only after mapping our memory */
    if (share->is_paused || share->is_stalled || share->conn->is_cut)
        return false;
    if (!shm_pair_has_input(share->pair)) {
        if (++share->quiet < SHARE_QUIET_MAX)
            return false;
        share->quiet = 0;
        shm_ready_remove(&sharing->ready, index);
        if (!shm_pair_has_input(share->pair))
            return false;
        shm_ready_add(&sharing->ready, index);
    }
    conn_make_ready(share->conn);
    return true;
}

static bool poll_ready_set(struct sharing *sharing)
{
    bool is_found = false;
    if (!shm_ready_collect(&sharing->ready))
        return false;
    for (int at = shm_ready_next(&sharing->ready, 0); at >= 0;
         at = shm_ready_next(&sharing->ready, at + 1))
        is_found |= poll_pair(sharing, (uint32_t)at);
    return is_found;
}

void share_look(struct daemon *daemon, uint64_t ticket)
{
    struct conn *conn = map_get(&daemon->conns, node_child_conn(daemon->node, ticket));
    if (conn && conn->share)
        conn_make_ready(conn);
}

static void retry_stalled(struct daemon *daemon)
{
    MAP_EACH(struct conn, conn, &daemon->conns) {
        if (!conn->share || !conn->share->is_stalled)
            continue;
        conn->share->is_stalled = false;
        conn_make_ready(conn);
    }
}

void shares_listen(struct daemon *daemon)
{
    struct sharing *sharing = daemon->sharing;
    if (!sharing)
        return;
    shm_ready_awake(&sharing->ready);
    if (sharing->retry_ns <= clock_now_ns()) {
        sharing->retry_ns = UINT64_MAX;
        retry_stalled(daemon);
    }
    poll_ready_set(sharing);
}

/* Returns the loans whose frames are all done. That does not justify waking a task at once, but we
 * wake it after TIDY_NS, so that it frees the memory of its last burst. */
static void release_loans(struct sharing *sharing)
{
    LIST_EACH_ENTRY(struct share, share, &sharing->lenders, lender) {
        shm_pair_release(share->pair);
        const uint64_t untaken = shm_pair_waiting_slots(share->pair);
        const bool is_new = untaken != share->seen_untaken;
        share->seen_untaken = untaken;
        const bool sleeps =
            shm_doorbell_ring(share->peer.inbox, share->peer.header, SHM_INDEX_DAEMON);
        share->owes_ring = untaken > 0 && (share->owes_ring || (is_new && sleeps));
        if (share->owes_ring && sharing->tidy_ns == UINT64_MAX)
            sharing->tidy_ns = clock_now_ns() + TIDY_NS;
        if (!share->owes_ring && shm_pair_is_settled(share->pair)) {
            share->seen_untaken = 0;
            list_remove(&share->lender);
        }
    }
}

static void wake_lenders(struct sharing *sharing)
{
    if (sharing->tidy_ns == UINT64_MAX || clock_now_ns() < sharing->tidy_ns)
        return;
    sharing->tidy_ns = UINT64_MAX;
    LIST_EACH_ENTRY(struct share, share, &sharing->lenders, lender) {
        if (share->owes_ring && shm_pair_waiting_slots(share->pair) > 0)
            share_wake(share);
        share->owes_ring = false;
    }
}

/* Returns the memory of a burst to the system once it has been unused for a while. */
static void trim_heap(struct sharing *sharing)
{
    const struct shm_heap_stats stats = shm_heap_stats(sharing->own.heap);
    const uint64_t now_ns = clock_now_ns();
    sharing->wants_trim = stats.populated_bytes > stats.used_bytes + 2 * SHM_TRIM_KEEP_BYTES;
    if (!sharing->wants_trim || now_ns < sharing->trim_ns)
        return;
    sharing->wants_trim = shm_heap_trim(sharing->own.heap);
    sharing->trim_ns = now_ns + SHM_TRIM_INTERVAL_NS;
}

bool shares_sleep(struct daemon *daemon)
{
    struct sharing *sharing = daemon->sharing;
    if (!sharing || daemon->stopping)
        return true;
    release_loans(sharing);
    wake_lenders(sharing);
    trim_heap(sharing);
    shm_ready_sleep(&sharing->ready);
    if (!poll_ready_set(sharing))
        return true;
    shm_ready_awake(&sharing->ready);
    return false;
}

uint64_t shares_deadline(const struct daemon *daemon)
{
    const struct sharing *sharing = daemon->sharing;
    if (!sharing)
        return UINT64_MAX;
    const uint64_t at_ns = MIN_OF(sharing->retry_ns, sharing->tidy_ns);
    return MIN_OF(at_ns, sharing->wants_trim ? sharing->trim_ns : UINT64_MAX);
}

void shares_destroy(struct daemon *daemon)
{
    if (daemon->sharing)
        sharing_free(daemon->sharing);
    daemon->sharing = NULL;
}
