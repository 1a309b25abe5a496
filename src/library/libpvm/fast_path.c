/* SPDX-License-Identifier: BSD-3-Clause */
/* Receives straight from a ring. Only the instructions after the message's arrival add to the
 * latency, so all that can be done earlier is done before the poll. */
#include "libpvm/fast_path.h"

#include "client/bypass.h"
#include "libpvm/common/lock.h"
#include "libpvm/memory/pairs_in.h"
#include "libpvm/packet.h"
#include "libpvm/task.h"
#include "libpvm/wait/budget.h"
#include "libpvm/wait/wait.h"
#include "wire/packet.h"

#include <sched.h>

enum {
    POLLS_MAX = 4096,    /* a longer wait does not feel the cost of the general path */
    RIVAL_POLLS = 16,    /* a look at the other pairs counts as so many */
    CALLS_PER_PUMP = 256 /* other routes are served this often */
};

static unsigned calls;

/* A task that always finds its message here must still serve its other peers. */
static COLD bool serve_others(const struct pair *pair)
{
    if (!pairs_peek_socket_flag() && !routes_have_direct() && !pair_has_rival(pair))
        return false;
    pairs_poll_all_next();
    return true;
}

/* The pair from which the message is expected, or NULL. */
static struct pair *likely_pair(int tid)
{
    if (!pairs.has_socket_flag || !client_can_bypass(task_client()))
        return NULL;
    if (tid == -1 && routes_have_direct()) /* a socket may have an older message */
        return NULL;
    struct pair *pair = tid == -1 ? pairs.recent : pair_of_tid(tid);
    if (!pair || !pair->has_route || pair->is_bad || pair->has_desc || pair == pairs.daemon)
        return NULL;
    return pair;
}

/* The same, but NULL also when it is the turn of other peers. */
static struct pair *expected_pair(int tid)
{
    struct pair *pair = likely_pair(tid);
    if (pair && (++calls % CALLS_PER_PUMP == 0 || pairs_peek_socket_flag()) && serve_others(pair))
        return NULL;
    return pair;
}

/* True if a receive from any task may have to take an older message than that of |pair|. */
static bool has_rival(const struct pair *pair, int tid)
{
    return tid == -1 && (pairs_daemon_horizon() != UINT64_MAX ||
                         (!shm_ready_is_only(&pairs.ready, pair->index) && pair_has_rival(pair)));
}

/* After pvm_getfds() senders signal every message, since the program may sleep in its own loop.
 * This stops the signals for the time of a poll. Returns true if the ring was still empty then. */
static NOINLINE bool suspend_signals(const struct pair *pair)
{
    if (lock_is_polled())
        return false;
    shm_ready_awake(&pairs.ready);
    atomic_thread_fence(memory_order_seq_cst);
    return !shm_pair_has_input(pair->shm);
}

static NOINLINE void resume_signals(bool is_unsignalled)
{
    if (is_unsignalled)
        shm_ready_sleep(&pairs.ready);
    if (!is_unsignalled || pairs_have_input(-1))
        task_update_fd();
}

/* Uses the wait to claim the memory of the next send. Loans go back at once, so that the peer takes
 * turns with two blocks, which stay in its cache. */
static void prepare_send(const struct pair *pair)
{
    if (pair->owes)
        shm_pair_release(pair->shm);
    if (pairs.claim.bytes > SHM_SPAN_BYTES_MAX) {
        pairs.claim.is_begun = true;
        shm_pair_claim_blocks(pair->shm, pairs.claim.bytes, pairs.claim.block_bytes);
    } else if (pairs.claim.bytes > SHM_INLINE_FIRST_LINE) {
        shm_pair_claim_slots(pair->shm, pairs.claim.bytes);
    }
}

static bool poll_ring(struct pair *pair, int tid, bool *is_unsignalled)
{
    if (shm_pair_has_input(pair->shm))
        return true;
    *is_unsignalled = wait_is_shown() && suspend_signals(pair);
    if (!wait_spin_ns(pairs_share_processor(pair->tid)))
        return false;
    prepare_send(pair);
    for (int polls = 0; !shm_pair_has_input(pair->shm); polls++) {
        if (polls >= POLLS_MAX)
            return false;
        if (tid != -1 || shm_ready_is_only(&pairs.ready, pair->index))
            continue;
        if (pair_has_rival(pair))
            return false;
        polls += RIVAL_POLLS;
    }
    if (shm_takes_more_lines(pair->desc.length))
        shm_pair_prefetch_body(pair->shm, pair->desc.length);
    wait_spin_paid();
    return true;
}

static NOINLINE bool await_dealt(const struct pair *pair)
{
    for (int polls = 0; polls < POLLS_MAX; polls++)
        if (!pair_is_dealing(pair))
            return true;
    return false;
}

/* True if pair->desc is the message to receive. A message from another task may be older. */
static bool await_match(struct pair *pair, int tid, int tag, int context, bool *is_unsignalled)
{
    enum shm_result result = SHM_NONE;
    while (result == SHM_NONE && poll_ring(pair, tid, is_unsignalled))
        result = shm_pair_receive(pair->shm, &pair->desc);
    if (result == SHM_BAD)
        pair_fail(pair);
    pair->has_desc = result == SHM_OK;
    return pair->has_desc && (!pair_is_dealing(pair) || await_dealt(pair)) &&
           !has_rival(pair, tid) &&
           client_bypass_matches(routes.client, pair->tid, tag, context, &pair->desc);
}

static void finish_receive(struct pair *pair, bool is_unsignalled)
{
    pair_taken(pair);
    if (wait_is_shown())
        resume_signals(is_unsignalled);
}

FLATTEN int fast_recv(int tid, int tag)
{
    bool is_unsignalled = false;
    struct pair *pair = expected_pair(tid);
    if (!pair)
        return 0;
    client_bypass_free(routes.client);
    if (!await_match(pair, tid, tag, client_getcontext(routes.client), &is_unsignalled))
        return 0;
    const int mid = client_bypass_receive(routes.client, &pair->desc);
    if (mid)
        finish_receive(pair, is_unsignalled);
    return mid;
}

FLATTEN bool fast_precv(int tid, int tag, void *memory, size_t room, int *source, int *found_tag,
                        int *length)
{
    bool is_unsignalled = false;
    struct pair *pair = expected_pair(tid);
    if (!pair || !await_match(pair, tid, tag, client_getcontext(routes.client), &is_unsignalled))
        return false;
    client_bypass_copy(routes.client, &pair->desc, memory, room);
    if (source)
        *source = pair->tid;
    if (found_tag)
        *found_tag = pair->desc.tag;
    if (length)
        *length = (int)pair->desc.length;
    finish_receive(pair, is_unsignalled);
    return true;
}

FLATTEN size_t fast_take(int tid, int tag, int context, void *memory, size_t room)
{
    bool is_unsignalled = false;
    struct pair *pair = expected_pair(tid);
    if (!pair || !await_match(pair, tid, tag, context, &is_unsignalled))
        return 0;
    const size_t length = pair->desc.length;
    if (pair->desc.encoding != client_signature_native() || length == 0 || length > room)
        return 0;
    client_bypass_copy(routes.client, &pair->desc, memory, room);
    finish_receive(pair, is_unsignalled);
    return length;
}

FLATTEN size_t fast_take_part(int tid, int tag, int group, void *memory, size_t room,
                              uint32_t *stamp)
{
    bool is_unsignalled = false;
    struct pair *pair = expected_pair(tid);
    if (!pair || !await_match(pair, tid, tag, TID_CONTEXT_GROUPS, &is_unsignalled) ||
        !client_bypass_part(routes.client, &pair->desc, group, memory, room, stamp))
        return 0;
    const size_t length = pair->desc.length;
    finish_receive(pair, is_unsignalled);
    return length;
}

FLATTEN bool fast_packet(int tid, int context, struct pvmi_packet *packet)
{
    bool is_unsignalled = false;
    struct pair *pair = expected_pair(tid);
    if (!pair || !await_match(pair, tid, -1, context, &is_unsignalled) ||
        pair->desc.length > sizeof(packet->bytes))
        return false;
    packet->tid = pair->tid;
    packet->tag = pair->desc.tag;
    packet->mark = pair->desc.wait_id;
    packet->channel = context - PACKET_CONTEXT_FIRST;
    packet->length = pair->desc.length;
    packet->held = NULL;
    client_bypass_copy(routes.client, &pair->desc, packet->bytes, sizeof(packet->bytes));
    finish_receive(pair, is_unsignalled);
    return true;
}

FLATTEN long fast_packet_into(int tid, int context, int tag, uint32_t mark, void *memory,
                              size_t room)
{
    bool is_unsignalled = false;
    struct pair *pair = expected_pair(tid);
    if (!pair || !await_match(pair, tid, tag, context, &is_unsignalled) ||
        pair->desc.wait_id != mark || pair->desc.length > room)
        return -1;
    const size_t length = pair->desc.length;
    client_bypass_copy(routes.client, &pair->desc, memory, room);
    finish_receive(pair, is_unsignalled);
    return (long)length;
}

/* One flat function, because each return that follows a switch of processes is mispredicted. */
NOINLINE FLATTEN bool fast_yield(int tid)
{
    const struct pair *pair = likely_pair(tid);
    if (!pair || routes.posted || routes.busy || routes_have_direct() || wait_is_shown() ||
        pairs_peek_socket_flag() || shm_pair_has_input(pair->shm) || has_rival(pair, -1))
        return false;
    const int peer = pair->tid;
    if (!wait_may_yield_once() || !pairs_share_processor(peer))
        return false;
    pairs_consider_moving();
    const unsigned depth = lock_drop();
    sched_yield();
    lock_take(depth);
    const bool came = pairs_are_open() && pairs_have_input(peer);
    if (came)
        wait_yield_paid();
    return came;
}

FLATTEN void fast_yield_in_crowd(int tid)
{
    enum { YIELDS_MAX = 8 };
    for (int i = 0; i < YIELDS_MAX && wait_yields_in_crowd(); i++) {
        const struct pair *pair = likely_pair(tid);
        if (!pair || shm_pair_has_input(pair->shm) || routes.posted || routes.busy ||
            routes_have_direct() || wait_is_shown() || pairs_peek_socket_flag())
            return;
        const unsigned depth = lock_drop();
        sched_yield();
        lock_take(depth);
    }
}
