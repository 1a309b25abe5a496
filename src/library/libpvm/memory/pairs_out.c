/* SPDX-License-Identifier: BSD-3-Clause */
/* Publishes messages in the rings of pairs, and paces a sender that outruns its receiver. */
#include "libpvm/memory/pairs_out.h"

#include "base/mem.h"
#include "libpvm/common/conn.h"
#include "libpvm/common/moment.h"
#include "libpvm/common/state.h"
#include "libpvm/memory/pipeline.h"
#include "libpvm/wait/budget.h"
#include "share/cache.h"
#include "system/prefetch.h"

#include "pvm3.h"

enum {
    PACE_SLOTS = SHM_RING_SLOTS_MAX * 3 / 4, /* a peer with more unread slots is behind */
    PACE_PERCENT = 26,                       /* or with bytes for so much of the shared cache */
    PACE_EVERY_MAX = 65536
};

static void collect_all(void)
{
    MAP_EACH(struct pair, pair, &pairs.by_tid) {
        if (pair->is_joined && !pair->is_bad)
            shm_pair_collect(pair->shm);
    }
}

struct buf *pairs_room(size_t wanted)
{
    if (!pairs.own.heap)
        return NULL;
    if (wanted >= SHM_RELEASE_BYTES)
        pipeline_reclaim();
    struct buf *buf = shm_heap_get(pairs.own.heap, wanted);
    if (buf)
        return buf;
    collect_all();
    return shm_heap_get(pairs.own.heap, wanted);
}

bool pairs_may_share(int tid)
{
    bool is_wanted = false;
    for (size_t i = 0; i < pairs.want_count; i++)
        is_wanted |= pairs.wants[i] == tid;
    return pairs.index && !pairs.is_refused && (is_wanted || pair_of_tid(tid));
}

static void route_wanted(void *context, int tid)
{
    if (!pairs.index || pairs.is_refused)
        return;
    if (MEM_GROW(&pairs.wants, &pairs.want_capacity, pairs.want_count + 1) < 0)
        return;
    pairs.wants[pairs.want_count++] = tid;
    route_set_busy(ROUTE_SHM, true);
}

static bool has_lent_much(const struct pair *pair)
{
    return cache_is_filled(CACHE_SHARED, PACE_PERCENT, shm_pair_lent_bytes(pair->shm));
}

static bool is_behind(const struct pair *pair)
{
    return shm_pair_waiting_slots(pair->shm) > PACE_SLOTS || has_lent_much(pair);
}

/* A slow receiver makes the sender's working set outgrow the cache. If a core is spare, the sender
 * spins for a bounded time to let the receiver catch up. */
static NOINLINE void pace(struct pair *pair)
{
    pair->unpaced = 0;
    if (shm_pair_lent_bytes(pair->shm) > 0)
        shm_pair_collect(pair->shm);
    const uint64_t budget_ns = wait_spin_ns(pairs_share_processor(pair->tid));
    if (budget_ns == 0 || !is_behind(pair))
        return;
    const uint64_t begin = wait_now_ns();
    while (is_behind(pair)) {
        if (atomic_load_explicit(&pair->peer.header->sleeping, memory_order_relaxed) != 0)
            return;
        if (wait_now_ns() - begin > budget_ns) {
            pair->pace_every = MIN_OF(pair->pace_every * 2, (unsigned)PACE_EVERY_MAX);
            return;
        }
        wait_pause();
        shm_pair_collect(pair->shm);
    }
    pair->pace_every = PACE_EVERY_MIN;
}

/* Frees the loans that peers have returned, then tries again. If the system has no room, the
 * message takes another route. */
static COLD int send_short_of_memory(struct pair *pair, const struct msg_desc *desc)
{
    collect_all();
    const enum shm_result result = shm_pair_send(pair->shm, desc);
    if (result == SHM_OK)
        return 1;
    if (result != SHM_NO_MEMORY)
        pair_fail(pair);
    if (result != SHM_NO_MEMORY || share_own_is_starved(&pairs.own))
        return 0;
    return explain(PvmNoMem, "this message and the unread ones exceed this task's shared memory; "
                             "let the receivers catch up, or raise PVM_SHM_LIMIT");
}

static NOINLINE enum shm_result send_loan(struct pair *pair, const struct msg_desc *desc)
{
    const enum shm_result result = desc->length < PAIRS_PIPELINE_BYTES_MIN
                                       ? shm_pair_send(pair->shm, desc)
                                       : pipeline_send(pair, desc);
    pipeline_plan_claim(desc);
    return result;
}

/* Later than every message that this task has sent or taken, even if the clock is coarse or differs
 * between processors. */
static uint64_t next_time(void)
{
    const uint64_t now = moment_now();
    pairs.clock = MAX_OF(pairs.clock + 1, now);
    return pairs.clock;
}

static void set_dealt_time(uint64_t time)
{
    atomic_store_explicit(&pairs.own.header->dealt_time, time, memory_order_release);
}

static void ring_route(struct client_route *route)
{
    pair_ring(CONTAINER_OF(route, struct pair, route));
}

/* Returns the time of |desc|. The slot's cache line travels while the clock is read. After a store,
 * the polling reader would take it back while the further slots of a span are filled. */
static uint64_t claim_and_stamp(const struct pair *pair, const struct msg_desc *desc)
{
    if (pairs.claims_by_prefetch)
        prefetch_claim(shm_pair_next_slot(pair->shm));
    else if (desc->length <= SHM_INLINE_BYTES_MAX || desc->length > SHM_SPAN_BYTES_MAX)
        shm_pair_claim_next(pair->shm);
    return LIKELY(desc->time == 0) ? next_time() : desc->time;
}

/* Returns as client_send_f. Short messages avoid the copy of |desc|: a wide load of its new time
 * must wait for all earlier stores, and so for the claimed line. */
static int send_any(struct pair *pair, const struct msg_desc *desc)
{
    struct msg_desc stamped = *desc;
    stamped.time = claim_and_stamp(pair, desc);
    const enum shm_result result = desc->length <= SHM_SPAN_BYTES_MAX
                                       ? shm_pair_send(pair->shm, &stamped)
                                       : send_loan(pair, &stamped);
    if (result == SHM_OK)
        return 1;
    if (result == SHM_NO_MEMORY)
        return send_short_of_memory(pair, &stamped);
    pair_fail(pair);
    return 0;
}

HOT FLATTEN int pair_send(struct client_route *route, const struct msg_desc *desc)
{
    struct pair *pair = CONTAINER_OF(route, struct pair, route);
    const bool is_burst = pairs.claim.bytes > 0; /* nothing has come since the last send */
    pairs.claim.bytes = desc->length;
    if (LIKELY(shm_pair_can_send_short(pair->shm, desc))) {
        shm_pair_send_short(pair->shm, desc, claim_and_stamp(pair, desc));
    } else {
        const int status = send_any(pair, desc);
        if (status <= 0)
            return status;
    }
    if (is_burst)
        shm_pair_claim_ahead(pair->shm);
    if (LIKELY(!desc->is_quiet))
        pair_ring(pair);
    else
        pair_set_bit(pair);
    pair_unsettle(pair);
    pairs.recent = pair;
    routes.sent_bytes = desc->length;
    if (++pair->unpaced >= pair->pace_every ||
        (desc->length > SHM_INLINE_BYTES_MAX && has_lent_much(pair)))
        pace(pair);
    /* Sent through the daemon while a pair is being set up: have task_flush() check for it. */
    if (pair == pairs.daemon && pairs.routed < pairs.by_tid.count)
        route_set_busy(ROUTE_SHM, true);
    return 1;
}

/* The pair outlives a killed task, but the outbox does not. If a message overtook its fence there,
 * the exit notice would wait for that fence for ever. A full socket leaves both to the outbox. */
static int send_behind_outbox(struct client_route *route, const struct msg_desc *desc)
{
    if (!client_out_is_empty(routes.client) && task_conn.xport)
        conn_write(); /* the flush after the send reports a lost daemon */
    return client_out_is_empty(routes.client) ? pair_send(route, desc) : 0;
}

client_send_f pair_sender_for(int tid)
{
    return tid == client_identity(routes.client)->daemon_tid ? send_behind_outbox : pair_send;
}

void pairs_callbacks(struct client_routes *callbacks)
{
    callbacks->copy_out = pipeline_unpack;
    callbacks->wanted = route_wanted;
    callbacks->next_time = next_time;
    callbacks->deal = set_dealt_time;
    callbacks->ring = ring_route;
}
