/* SPDX-License-Identifier: BSD-3-Clause */
/* Creates, opens and closes the shared-memory barriers of this host. */
#include "pvmd/conns/barrier.h"

#include "base/mem.h"
#include "os/fds.h"
#include "os/limits.h"
#include "pvmd/conns/share_out.h"
#include "share/barrier.h"

#include <errno.h>
#include <string.h>

_Static_assert((int)SHARE_BARRIER_FDS == (int)SHM_BARRIER_FDS_COUNT, "core and shell agree");
_Static_assert((int)SHM_BARRIER_PARTICIPANTS_MAX == (int)SHM_BARRIER_SEATS_MAX + 1,
               "all seats, and the daemon");

struct barrier_here {
    struct share_barrier shared;
    struct shm_participant participant; /* this daemon, on behalf of remote members */
    struct fds *fds;                    /* copies for the participants */
    /* Where only the daemon hears the doorbell (share/barrier.h): */
    struct daemon *daemon;
    struct loop_watch *watch;
    struct map listeners; /* the numbers of the participants' connections */
};

static void pass_ring_on(void *context, int events)
{
    struct barrier_here *barrier = context;
    doorbell_clear(barrier->shared.other_end);
    for (size_t i = 0; i < barrier->listeners.count; i++) {
        const struct conn *conn =
            map_get(&barrier->daemon->conns, barrier->listeners.entries[i].key);
        if (conn && conn->share)
            share_wake(conn->share);
    }
}

static bool listen_for_all(struct daemon *daemon, struct barrier_here *barrier)
{
    if (barrier->shared.other_end < 0)
        return true;
    barrier->daemon = daemon;
    barrier->watch = loop_watch_input(daemon->loop, barrier->shared.other_end, pass_ring_on,
                                      barrier);
    return barrier->watch;
}

/* Closing the other end of the doorbell wakes all participants too. */
static void barrier_destroy(struct barrier_here *barrier)
{
    loop_watch_close(barrier->watch);
    map_fini(&barrier->listeners);
    shm_barrier_close(barrier->shared.memory);
    doorbell_ring(barrier->shared.doorbell);
    share_barrier_close(&barrier->shared);
    fds_drop(barrier->fds);
    mem_free(barrier);
}

/* On failure the members get no descriptors and keep using the daemon for their barriers. */
void perform_shm_barrier_make(struct daemon *daemon, struct effect *effect)
{
    struct barrier_here *barrier = mem_calloc(1, sizeof(*barrier));
    int fds[SHARE_BARRIER_FDS];
    if (!barrier || share_barrier_create(&barrier->shared, fds) < 0) {
        log_line(daemon->log, LOG_LEVEL_INFO, "a group cannot meet in memory: %s",
                 barrier ? strerror(errno) : "no memory");
        mem_free(barrier);
        return;
    }
    barrier->participant = (struct shm_participant){.barrier = barrier->shared.memory,
                                                    .participants = (uint32_t)effect->count + 1};
    barrier->fds = fds_create(fds, SHARE_BARRIER_FDS);
    if (!barrier->fds || !limits_is_within(barrier->shared.doorbell, LIMITS_MOST) ||
        !listen_for_all(daemon, barrier) ||
        map_put(&daemon->barriers, effect->ticket, barrier) < 0)
        barrier_destroy(barrier);
}

void perform_shm_barrier_open(struct daemon *daemon, struct effect *effect)
{
    struct barrier_here *barrier = map_get(&daemon->barriers, effect->ticket);
    if (barrier && effect->view)
        shm_barrier_hand_over(barrier->shared.memory, effect->view);
    if (barrier && shm_barrier_arrive(&barrier->participant).must_ring)
        doorbell_ring(barrier->shared.doorbell);
}

void perform_shm_barrier_close(struct daemon *daemon, struct effect *effect)
{
    struct barrier_here *barrier = map_remove(&daemon->barriers, effect->ticket);
    struct event closed = {.kind = EVENT_SHM_BARRIER_CLOSED, .ticket = effect->ticket};
    if (barrier) {
        shm_barrier_close(barrier->shared.memory);
        closed.count = shm_barrier_last_count(barrier->shared.memory);
        barrier_destroy(barrier);
    }
    if (effect->view)
        daemon_event(daemon, &closed);
}

struct fds *barrier_fds(const struct conn *receiver, uint64_t ticket)
{
    struct barrier_here *barrier = map_get(&receiver->daemon->barriers, ticket);
    if (barrier && barrier->watch && map_put(&barrier->listeners, receiver->number, barrier) < 0)
        return NULL;
    return barrier ? barrier->fds : NULL;
}

void barriers_destroy(struct daemon *daemon)
{
    MAP_EACH(struct barrier_here, barrier, &daemon->barriers)
        barrier_destroy(barrier);
    map_fini(&daemon->barriers);
}
