/* SPDX-License-Identifier: BSD-3-Clause */
/* Receives from pairs and returns their memory. A small message that is already there costs no
 * system call and no allocation. */
#include "libpvm/memory/pairs_in.h"

#include "libpvm/common/clock.h"
#include "libpvm/common/conn.h"
#include "libpvm/common/moment.h"
#include "libpvm/memory/pipeline.h"
#include "libpvm/wait/wait.h"

#include "pvm3.h"

enum {
    QUIET_FEW = 4096, /* empty polls before a pair leaves the ready set, with up to FEW pairs */
    QUIET_MANY = 64,
    FEW = 8,
    LOOKS_PER_PUMP = 256, /* receives that check only shared memory, between two full polls */
    LOOK_QUEUED_MAX = 64, /* with so many messages queued, pairs_fetch() fetches no more */
    POLL_EACH_MAX = 64, /* messages from one pair before the next pair is served */
    POLL_MAX = 4096     /* messages in one poll: the caller may already have its match */
};

/* ---- one pair ---- */

void pair_taken(struct pair *pair)
{
    if (!pair->desc.bytes) {
        pair->owes = pairs.owes = true;
        pair_unsettle(pair);
    }
    pair->has_desc = false;
    pair->time = pair->desc.time;
    pairs.clock = MAX_OF(pairs.clock, pair->time);
    pairs.claim.bytes = 0;
    shm_pair_taken(pair->shm);
}

static int deliver_message(struct pair *pair)
{
    const int source = pair == pairs.daemon ? (int)pair->desc.other_tid : pair->tid;
    const struct msg_desc *desc = routes.posted ? pipeline_finish(pair) : &pair->desc;
    const int status = task_conn.is_leaving ? 0 : client_input_desc(routes.client, source, desc);
    if (status < 0)
        return status;
    pairs.recent = pair;
    routes.input_sent_at = desc->time;
    pair_taken(pair);
    return 0;
}

/* As pair_take(), but a message later than |until| stays in pair->desc. */
static int take_until(struct pair *pair, int most, uint64_t until)
{
    int taken = 0;
    while (taken < most && !pair->is_bad) {
        if (!pair->has_desc) {
            const enum shm_result result = shm_pair_receive(pair->shm, &pair->desc);
            if (result == SHM_NONE)
                break;
            if (result == SHM_GOT_PART) {
                pipeline_receive(pair);
                continue;
            }
            if (result == SHM_NO_MEMORY)
                return taken ? taken : PvmNoMem;
            if (result == SHM_BAD) {
                pair_fail(pair);
                break;
            }
            pair->has_desc = true;
        }
        if (pair->desc.time > until || pair_is_dealing(pair))
            break;
        const int status = deliver_message(pair);
        if (status < 0)
            return taken ? taken : status;
        taken++;
    }
    return taken;
}

int pair_take(struct pair *pair, int most)
{
    return take_until(pair, most, UINT64_MAX);
}

static inline bool has_input(const struct pair *pair)
{
    return UNLIKELY(pair->has_desc) ? !pair_is_dealing(pair) : shm_pair_has_input(pair->shm);
}

/* ---- the posted buffer ---- */

void pairs_post_buffer(void)
{
    const struct want *want = routes.posted;
    pipeline_forget();
    if (!want || want->tid <= 0 || want->memory_bytes < PAIRS_PIPELINE_BYTES_MIN)
        return;
    const struct pair *pair = pair_of_tid(want->tid);
    if (pair && !pair->is_bad && pairs.own.header->only_unpacks)
        pairs.own.header->only_unpacks = 0;
}

/* ---- all pairs ---- */

/* Drops a bit that belongs to no pair, unless a pending TM_PEER may still claim it. */
static void drop_unknown(int index)
{
    if (!pairs.asked)
        shm_ready_remove(&pairs.ready, (uint32_t)index);
}

/* Removes a pair without input from the ready set. Its next message adds it again. */
static void cool_pair(struct pair *pair)
{
    pair->quiet = 0;
    shm_ready_remove(&pairs.ready, pair->index);
    if (pair->has_desc || has_input(pair))
        shm_ready_add(&pairs.ready, pair->index);
}

/* Counts an empty poll. */
static void count_empty_poll(struct pair *pair)
{
    if (++pair->quiet >= (pairs.joined > FEW ? QUIET_MANY : QUIET_FEW) && pair->has_route)
        cool_pair(pair);
}

/* A peer returns large loans without ringing, so a pair that has lent memory stays. */
HOT void pairs_cool(void)
{
    if (!pairs.ready.hot_words)
        return;
    READY_EACH(i) {
        struct pair *pair = pair_of_index(i);
        if (pair && pair->has_route && shm_pair_lent_bytes(pair->shm) == 0)
            cool_pair(pair);
    }
}

HOT int pairs_receive(int most)
{
    int taken = 0;
    if (!shm_ready_collect(&pairs.ready))
        return 0;
    READY_EACH(i) {
        struct pair *pair = pair_of_index(i);
        if (!pair) {
            drop_unknown(i);
            continue;
        }
        if (!pair->has_route && !pair->is_bad)
            pair_use(pair);
        if (!has_input(pair)) {
            count_empty_poll(pair);
            continue;
        }
        pair->quiet = 0;
        const int got = pair_take(pair, most);
        if (got < 0)
            return taken ? taken : got;
        taken += got;
    }
    return taken;
}

HOT int pairs_poll(bool will_sleep)
{
    int came = 0, taken;
    do {
        taken = pairs_receive(POLL_EACH_MAX);
        if (taken < 0)
            return came ? 1 : taken;
        came += taken;
    } while (taken > 0 && came < POLL_MAX);
    return came > 0;
}

int pairs_receive_from(int tid)
{
    struct pair *pair = pair_of_tid(tid);
    if (!pair || !pair->has_route || pair->is_bad)
        return -1;
    return has_input(pair) ? pair_take(pair, 1) : 0;
}

void pairs_poll_all_next(void)
{
    pairs.looks = LOOKS_PER_PUMP - 1;
}

int pairs_fetch(int tid)
{
    if (!pairs.has_socket_flag || wait_is_shown() || ++pairs.looks % LOOKS_PER_PUMP == 0)
        return -1;
    int taken = tid > 0 ? pairs_receive_from(tid) : -1;
    if (taken < 0 && pairs_peek_socket_flag()) /* the sender may be offering a pair */
        return -1;
    if (taken < 0 && client_stats(routes.client).messages_queued < LOOK_QUEUED_MAX)
        taken = pairs_receive(1);
    return taken > 0;
}

static bool has_any_input(void)
{
    if (!shm_ready_collect(&pairs.ready))
        return false;
    READY_EACH(i) {
        const struct pair *pair = pair_of_index(i);
        if (pair && !pair->is_bad && (has_input(pair) || !pair->has_route))
            return true;
    }
    return false;
}

NOINLINE bool pair_has_rival(const struct pair *pair)
{
    shm_ready_collect(&pairs.ready);
    READY_EACH(i) {
        struct pair *other = pair_of_index(i);
        if (other == pair)
            continue;
        if (!other || !other->has_route || has_input(other))
            return true;
        count_empty_poll(other);
    }
    return false;
}

bool pairs_peek_socket_flag(void)
{
    return atomic_load_explicit(&pairs.own.inbox->socket, memory_order_relaxed) != 0;
}

bool pairs_have_input(int tid)
{
    if (pairs_peek_socket_flag())
        return true;
    const struct pair *pair = tid > 0 ? pair_of_tid(tid) : NULL;
    if (!pair || !pair->has_route || pair->is_bad)
        return has_any_input();
    /* Checking only the awaited peer gives the lowest latency. */
    return has_input(pair);
}

bool pairs_want_poll(void)
{
    return pairs_have_input(-1);
}

bool pairs_socket_flagged(void)
{
    /* The daemon cannot set the flag before it has mapped this task's inbox. */
    return pairs_are_open() && (shm_ready_socket(&pairs.ready) || !pairs.fds_sent);
}

int pairs_drain_daemon(void)
{
    struct pair *pair = pairs_are_open() ? pairs.daemon : NULL;
    int taken = pair && !pair->is_bad ? 1 : 0;
    while (taken > 0 && !pair->is_bad)
        taken = pair_take(pair, INT32_MAX);
    return MIN_OF(taken, 0);
}

/* ---- order among senders ---- */

/* Any peer can write the inbox, and a time of the future would hold up receives for ever. */
static bool is_awaited(uint64_t announced, uint64_t got)
{
    return UNLIKELY(announced > got) && announced <= moment_now();
}

uint64_t pairs_daemon_owes(void)
{
    const uint64_t queued = pairs_are_open() ? atomic_load(&pairs.own.inbox->queued_time) : 0;
    return is_awaited(queued, task_conn.time) ? queued : 0;
}

/* The promise is read first: the daemon may keep it by queuing the message for the socket. */
uint64_t pairs_daemon_horizon(void)
{
    const struct shm_inbox *inbox = pairs.own.inbox;
    const uint64_t promised = atomic_load_explicit(&inbox->promised_time, memory_order_acquire);
    const uint64_t queued = atomic_load_explicit(&inbox->queued_time, memory_order_acquire);
    const uint64_t by_pair = pairs.daemon ? pairs.daemon->time : 0;
    if (is_awaited(queued, task_conn.time))
        return task_conn.time;
    return is_awaited(promised, MAX_OF(task_conn.time, by_pair)) ? promised - 1 : UINT64_MAX;
}

static int sweep_pair(struct pair *pair, uint64_t until)
{
    int taken = 0, more = 0;
    /* Nothing would end a flood of messages that have no times. */
    while (has_input(pair) && (more = take_until(pair, POLL_EACH_MAX, until)) > 0) {
        taken = 1;
        if (pair->time == 0)
            break;
    }
    return more < 0 ? more : taken;
}

int pairs_sweep(uint64_t *horizon)
{
    const uint64_t until = *horizon, of_daemon = pairs_daemon_horizon();
    bool came = false;
    *horizon = MIN_OF(until, of_daemon);
    shm_ready_collect(&pairs.ready);
    READY_EACH(i) {
        struct pair *pair = pair_of_index(i);
        const int taken = pair ? sweep_pair(pair, until) : 0;
        if (taken < 0)
            return taken;
        came |= taken > 0;
    }
    return came ? 1 : 0;
}

bool pairs_daemon_has_taken_all(void)
{
    return !pairs_are_open() || !pairs.daemon || shm_pair_waiting_slots(pairs.daemon->shm) == 0;
}

/* ---- sleeping ---- */

/* Sets this task's bit in the peer's inbox, but does not wake the peer for returned loans. A task
 * that leaves sets no bit for another task, since its index may have a new owner already. */
static void return_loans(struct pair *pair)
{
    if (!pair->is_bad && shm_pair_release(pair->shm) == SHM_OK &&
        (!task_conn.is_leaving || pair == pairs.daemon))
        pair_set_bit(pair);
    pair->is_unsettled = !shm_pair_is_settled(pair->shm);
    if (!pair->is_unsettled)
        list_remove(&pair->unsettled_link);
}

void pairs_mark_sleeping(void)
{
    LIST_EACH_ENTRY(struct pair, pair, &pairs.unsettled, unsettled_link)
        return_loans(pair);
    shm_ready_sleep(&pairs.ready);
}

static void publish_posted(const struct want *posted)
{
    const uint32_t tid = posted && posted->memory_bytes ? (uint32_t)posted->tid : 0;
    if (pairs.own.header->posted_tid != tid)
        pairs.own.header->posted_tid = tid;
}

void pairs_disarm(void)
{
    publish_posted(NULL);
    pairs_publish_processor();
    if (!wait_is_shown())
        shm_ready_awake(&pairs.ready);
}

/* True if there is much free memory and the heap has changed since the last complete trim. */
static bool has_trimmable(void)
{
    const struct shm_heap_stats stats = shm_heap_stats(pairs.own.heap);
    return stats.populated_bytes - stats.used_bytes > SHM_TRIM_KEEP_BYTES &&
           stats.populated_bytes != pairs.trimmed_at;
}

int64_t pairs_arm(void)
{
    publish_posted(routes.posted);
    if (pairs.joined > FEW) /* else setting the bit again would delay the wake-up by more */
        pairs_cool();
    pairs_mark_sleeping();
    if (pairs_have_input(-1))
        return 0;
    if (pairs.owes)
        return ROUTE_IDLE_NS;
    if (!has_trimmable())
        return INT64_MAX;
    const int64_t left_ns = pairs.trim_ns - task_now_ns();
    return MAX_OF(left_ns, ROUTE_IDLE_NS);
}

void pairs_idle(void)
{
    pairs.owes = false;
    MAP_EACH(struct pair, pair, &pairs.by_tid) {
        if (!pair->owes)
            continue;
        /* Wake the peer once, so that it does not hold gigabytes of returned loans in its sleep. */
        pair->owes = false;
        shm_pair_release(pair->shm);
        if (pair_set_bit(pair) && pair->peer.doorbell >= 0)
            doorbell_ring(pair->peer.doorbell);
    }
    if (!has_trimmable() || task_now_ns() < pairs.trim_ns)
        return;
    pairs.trim_ns = task_now_ns() + SHM_TRIM_INTERVAL_NS;
    if (!shm_heap_trim(pairs.own.heap))
        pairs.trimmed_at = shm_heap_stats(pairs.own.heap).populated_bytes;
}
