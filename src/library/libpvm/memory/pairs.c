/* SPDX-License-Identifier: BSD-3-Clause */
/* Creates and closes the own segment and the pairs. */
#include "libpvm/memory/pairs.h"

#include "base/mem.h"
#include "libpvm/common/find.h"
#include "libpvm/common/quota.h"
#include "libpvm/common/state.h"
#include "libpvm/memory/fd_broker.h"
#include "libpvm/wait/budget.h"
#include "libpvm/wait/wait.h"
#include "system/descriptors.h"
#include "system/machine.h"
#include "system/prefetch.h"

#include <errno.h>
#include <sched.h>
#include <string.h>
#include <unistd.h>

#define NO_SEGMENT                                                                                 \
    {                                                                                              \
        .fds = {-1, -1, -1}, .doorbell = -1                                                        \
    }

struct pairs pairs = {.own = NO_SEGMENT};

/* ---- the table ---- */

NOINLINE struct pair *pair_find(int tid)
{
    struct pair *pair = map_get(&pairs.by_tid, (uint32_t)tid);
    if (pair)
        pairs.recent = pair;
    return pair;
}

int pairs_open_segment(void)
{
    if (pairs.own.heap)
        return 0;
    const uint64_t limit_bytes = pairs.is_refused || !pairs.index ? 0 : share_limit_bytes();
    const char *step;
    if (limit_bytes == 0) {
        pairs.is_refused = true;
        return -1;
    }
    if (share_own_create(&pairs.own, limit_bytes, &step) < 0) {
        if (errno != ENOSPC)
            note("cannot create shared memory (%s: %s): sending through the daemon", step,
                 strerror(errno));
        else if (broker_is_used() || find_is_first_to_tell("full"))
            note(SHARE_FULL_WARNING);
        pairs.is_refused = true;
        return -1;
    }
    pairs.claims_by_prefetch = prefetch_can_claim();
    list_init(&pairs.due);
    list_init(&pairs.unsettled);
    shm_ready_init(&pairs.ready, pairs.own.inbox, pairs.own.header);
    route_set_open(ROUTE_SHM, true);
    pairs.has_socket_flag = !broker_is_used();
    pairs.own.header->is_extended = 1;
    pairs.own.header->only_unpacks = 1;
    client_move_counters(routes.client, &pairs.own.header->sent);
    wait_set_own_doorbell(pairs.own.doorbell);
    if (wait_is_shown())
        shm_ready_sleep(&pairs.ready);
    return 0;
}

struct pair *pair_create(int tid, client_send_f send)
{
    const bool has_room = pairs.by_tid.count < QUOTA_PAIRS_MAX ||
                          tid == client_identity(routes.client)->daemon_tid;
    struct pair *pair = has_room ? mem_calloc(1, sizeof(*pair)) : NULL;
    if (!pair)
        return NULL;
    pair->route.send = send;
    pair->tid = tid;
    pair->peer.doorbell = -1;
    list_init(&pair->due_link);
    list_init(&pair->unsettled_link);
    pair->pace_every = PACE_EVERY_MIN;
    pair->shm = shm_pair_create(pairs.own.heap);
    if (pair->shm && map_put(&pairs.by_tid, (uint32_t)tid, pair) == 0) {
        pairs.asked++;
        return pair;
    }
    if (pair->shm)
        shm_pair_close(pair->shm);
    mem_free(pair);
    return NULL;
}

int pair_enter(struct pair *pair, uint32_t index)
{
    if (index >= pairs.index_capacity) {
        const size_t before = pairs.index_capacity;
        if (mem_grow((void **)&pairs.by_index, &pairs.index_capacity, index + 1,
                     sizeof(struct pair *)) < 0)
            return -1;
        memset(pairs.by_index + before, 0, (pairs.index_capacity - before) * sizeof(struct pair *));
    }
    pairs.by_index[index] = pair;
    pair->index = index;
    pair->is_joined = true;
    pairs.asked--;
    pairs.joined++;
    if (pair->peer.doorbell >= 0)
        pairs.doorbells++;
    if (index == SHM_INDEX_DAEMON)
        pairs.daemon = pair;
    return 0;
}

static void pair_free(struct pair *pair)
{
    shm_pair_close(pair->shm);
    share_peer_close(&pair->peer, false);
    mem_free(pair);
}

static void pair_remove(struct pair *pair)
{
    if (pair->has_route && pairs.index)
        client_set_route(routes.client, pair->tid, NULL); /* cannot fail */
    if (pair->has_route)
        pairs.routed--;
    map_remove(&pairs.by_tid, (uint32_t)pair->tid);
    list_remove(&pair->due_link);
    list_remove(&pair->unsettled_link);
    if (pairs.recent == pair)
        pairs.recent = NULL;
    if (pair->is_joined) {
        shm_ready_remove(&pairs.ready, pair->index);
        pairs.by_index[pair->index] = NULL;
        pairs.joined--;
        if (pair->peer.doorbell >= 0)
            pairs.doorbells--;
        if (pairs.daemon == pair)
            pairs.daemon = NULL;
    } else {
        pairs.asked--;
    }
}

static void pair_retire(struct pair *pair)
{
    if (!pairs.watchers) {
        pair_free(pair);
        return;
    }
    pair->retired = pairs.retired;
    pairs.retired = pair;
}

void pair_close(struct pair *pair)
{
    pair_remove(pair);
    pair_retire(pair);
}

void pair_abandon(struct pair *pair)
{
    pair_remove(pair);
    fd_close(&pair->peer.doorbell);
    pair->retired = pairs.abandoned;
    pairs.abandoned = pair;
}

bool pair_is_abandoned(int tid)
{
    const struct pair *pair = pairs.abandoned;
    while (pair && pair->tid != tid)
        pair = pair->retired;
    return pair;
}

void pairs_free_abandoned(int tid)
{
    for (struct pair **at = &pairs.abandoned, *pair; (pair = *at);) {
        if (tid != -1 && pair->tid != tid) {
            at = &pair->retired;
            continue;
        }
        *at = pair->retired;
        pair_retire(pair);
    }
}

int pair_use(struct pair *pair)
{
    if (client_set_route(routes.client, pair->tid, &pair->route) < 0)
        return -1;
    pair->has_route = true;
    pairs.routed++;
    return 0;
}

NOINLINE void pair_set_due(struct pair *pair)
{
    if (list_is_empty(&pair->due_link))
        list_push_front(&pairs.due, &pair->due_link);
    route_set_busy(ROUTE_SHM, true);
}

void pair_fail(struct pair *pair)
{
    pair->is_bad = true;
    pair_set_due(pair);
}

/* ---- life ---- */

void pairs_enrolled(uint32_t index)
{
    /* A signal handler may enrol again while a spin still reads the old pairs. The new task then
     * does without shared memory. */
    pairs.index = index < SHM_INDEX_MAX && !pairs.must_leave ? index : 0;
}

static void pairs_leave(void)
{
    broker_clear();
    pairs.has_socket_flag = false;
    pairs.index = 0;
    pairs.must_leave = pairs.watchers > 0;
    if (pairs.must_leave)
        return;
    while (pairs.by_tid.count)
        pair_close(pairs.by_tid.entries[pairs.by_tid.count - 1].value);
    pairs_free_abandoned(-1);
    if (pairs.own.heap)
        share_own_close(&pairs.own);
    map_fini(&pairs.by_tid);
    mem_free(pairs.by_index);
    mem_free(pairs.wants);
    pairs = (struct pairs){.own = NO_SEGMENT};
}

void pairs_close(void)
{
    if (routes.client)
        client_move_counters(routes.client, NULL);
    pairs_leave();
}

void pairs_forked(void)
{
    broker_clear();
    MAP_EACH(struct pair, pair, &pairs.by_tid)
        fd_close(&pair->peer.doorbell);
    if (pairs.own.heap)
        share_own_forget(&pairs.own);
    pairs = (struct pairs){.own = NO_SEGMENT};
}

void pairs_watch_begin(void)
{
    pairs.watchers++;
}

void pairs_watch_end(void)
{
    if (--pairs.watchers > 0)
        return;
    while (pairs.retired) {
        struct pair *pair = pairs.retired;
        pairs.retired = pair->retired;
        pair_free(pair);
    }
    if (pairs.must_leave)
        pairs_leave();
}

/* ---- processors ---- */

static uint32_t processor_of(const struct shm_header *header)
{
    return atomic_load_explicit(&header->processor, memory_order_relaxed);
}

/* Stores only a change, so that the line stays in the caches of the peers. */
void pairs_publish_processor(void)
{
    const uint32_t processor = (uint32_t)(machine_processor() + 1);
    if (pairs_are_open() && processor_of(pairs.own.header) != processor)
        pairs.own.header->processor = processor;
}

/* Withdraws the published processor first, so that the peer does not move away too. */
void pairs_consider_moving(void)
{
    if (!wait_should_move())
        return;
    pairs.own.header->processor = 0;
    machine_leave_processor();
    pairs_publish_processor();
}

bool pairs_share_processor(int tid)
{
    if (!pairs_are_open())
        return false;
    pairs_publish_processor();
    const struct pair *pair = tid > 0 ? pair_of_tid(tid) : pairs.recent;
    const uint32_t own = processor_of(pairs.own.header);
    return own && pair && pair->is_joined && !pair->is_bad &&
           processor_of(pair->peer.header) == own;
}

/* ---- peers ---- */

void pair_signal(struct pair *pair)
{
    if (pair->peer.doorbell >= 0) {
        doorbell_ring(pair->peer.doorbell);
        return;
    }
    pair->must_wake = true;
    pair_set_due(pair);
}

/* A peer that has taken the message already needs no signal, which would only make the descriptor
 * of its pvm_getfds() readable for nothing. */
static NOINLINE void wake_peer(struct pair *pair)
{
    if (shm_pair_waiting_slots(pair->shm) > 0 &&
        shm_doorbell_must_signal(pair->peer.header, &pair->signalled))
        pair_signal(pair);
}

void pair_ring(struct pair *pair)
{
    if (pair_set_bit(pair))
        wake_peer(pair);
}
