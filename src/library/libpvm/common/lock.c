/* SPDX-License-Identifier: BSD-3-Clause */
/* The library lock, and the hand-over of polling between threads.
 *
 * A thread that does not poll sleeps on its own wakeup. A "kick" descriptor, created only in
 * programs with threads, interrupts the pollers. A signal handler may call the library at any
 * point. So there is no condition variable, which would block all threads if interrupted, and the
 * state of a wait allows a nested wait of the same thread. */
#include "libpvm/common/lock.h"

#include "base/list.h"
#include "libpvm/common/clock.h"
#include "libpvm/common/latch.h"
#include "system/doorbell.h"
#include "system/wakeup.h"

#include "pvm3.h"
#include "libpvm/common/data.h"

#include <errno.h>
#include <pthread.h>
#include <stdatomic.h>
#include <string.h>
#include <unistd.h>

enum {
    UNKICKED_POLL_NS = 50 * 1000 * 1000, /* of a poller that cannot be kicked */
    MAIN_ID = 1
};

/* A thread that sleeps until something changes. */
struct sleeper {
    struct list link;
    struct wakeup wake;
    bool is_woken;
};

struct lock_inside lock_inside;

/* Guarded by |latch|. */
static struct {
    struct latch latch;
    struct client *client;
    struct lock_thread *poller; /* polls for all */
    unsigned polling;           /* polls under way, the poller's among them */
    struct list sleepers;
    unsigned closers; /* threads in lock_wait_out(); no new poll may begin */
    uint64_t news;
    int kick[2]; /* read end, write end: the same one where there is eventfd; -1 = not there */
    bool is_kicked;
    bool is_fork_held;     /* by lock_fork_prepare() */
    pthread_key_t leaving; /* its destructor runs when a thread ends */
    bool has_leaving;
    unsigned helpers;
    bool has_server, has_had_helper;
} lock = {.sleepers = {&lock.sleepers, &lock.sleepers}, .kick = {-1, -1}};

static struct lock_thread main_thread = {.is_main = true, .id = MAIN_ID};
static _Atomic uint32_t last_id = MAIN_ID;
static _Atomic unsigned other_threads; /* that have made a call, and not ended */
static _Thread_local struct lock_thread other_thread;
static _Thread_local struct lock_thread *this_thread; /* NULL = not seen yet */

/* ---- threads ---- */

static struct lock_thread *thread_register(void)
{
    this_thread = &other_thread;
    other_threads++;
    do
        other_thread.id = (atomic_fetch_add(&last_id, 1) + 1) & LATCH_OWNER_MAX;
    while (other_thread.id <= MAIN_ID);
    if (lock.has_leaving) /* else the thread's active buffers stay until the task ends */
        pthread_setspecific(lock.leaving, &other_thread);
    return this_thread;
}

struct lock_thread *lock_thread(void)
{
    if (LOCK_ALONE)
        return &main_thread;
    return this_thread ? this_thread : thread_register();
}

void lock_become_helper(bool is_server)
{
    struct lock_thread *me = lock_thread();
    me->is_helper = true;
    me->is_server = is_server;
    lock.helpers++;
    lock.has_had_helper = true;
    lock.has_server |= is_server;
}

bool lock_has_helper(void)
{
    return lock.helpers > 0;
}

bool lock_has_server(void)
{
    return lock.has_server;
}

bool lock_has_one_user(void)
{
    return LOCK_ALONE || (lock.has_had_helper && other_threads == lock.helpers);
}

/* Selects the calling thread in the client. A new thread starts in the main thread's context. */
static void client_select(struct lock_thread *me)
{
    if (!lock.client)
        return;
    if (!me->is_known && !me->is_main)
        me->client.context = pvmmyctx;
    me->is_known = true;
    client_enter(lock.client, me->is_main ? NULL : &me->client);
}

void lock_set_client(struct client *client)
{
    lock.client = client;
    client_select(lock_thread());
}

/* ---- the lock ---- */

static bool is_owner(const struct lock_thread *me)
{
    return latch_is_of(&lock.latch, me->id);
}

/* A signal handler may arrive after the latch is taken and before the depth is stored.
 * lock_enter_shared() then finds the depth in |taking|. */
static void take_latch(struct lock_thread *me, unsigned depth)
{
    const unsigned outer = me->taking;
    me->taking = depth;
    atomic_signal_fence(memory_order_seq_cst);
    latch_take(&lock.latch, me->id);
    lock_inside.depth = depth;
    lock_inside.is_shared = true;
    atomic_signal_fence(memory_order_seq_cst);
    me->taking = outer;
    client_select(me);
}

/* Returns the depth. Clears it first, so that a signal handler in between releases the latch
 * itself. */
static unsigned release_latch(struct lock_thread *me)
{
    const unsigned depth = lock_inside.depth;
    lock_inside.depth = 0;
    atomic_signal_fence(memory_order_seq_cst);
    latch_give(&lock.latch, me->id);
    return depth;
}

void lock_enter_shared(void)
{
    struct lock_thread *me = lock_thread();
    if (is_owner(me)) {
        if (lock_inside.depth == 0)
            lock_inside.depth = me->taking;
        lock_inside.depth++;
        return;
    }
    /* A thread cancelled inside the library would never release the lock or hand over the poll. */
    if (me->entries++ == 0)
        pthread_setcancelstate(PTHREAD_CANCEL_DISABLE, &me->cancel_state);
    take_latch(me, 1);
}

void lock_leave_shared(void)
{
    struct lock_thread *me = lock_thread();
    if (!is_owner(me))
        return; /* it entered while the process had one thread */
    release_latch(me);
    if (me->entries > 0 && --me->entries == 0)
        pthread_setcancelstate(me->cancel_state, NULL);
}

/* Leaves the library at any depth, with or without the latch. Returns the depth. */
static unsigned leave_library(void)
{
    struct lock_thread *me = lock_thread();
    if (is_owner(me))
        return release_latch(me);
    const unsigned depth = lock_inside.depth;
    lock_inside.depth = 0;
    return depth;
}

void lock_take(unsigned depth)
{
    if (LOCK_ALONE)
        lock_inside.depth = depth;
    else
        take_latch(lock_thread(), depth);
}

static void wake_all(void)
{
    LIST_EACH_ENTRY(struct sleeper, sleeper, &lock.sleepers, link) {
        if (!sleeper->is_woken)
            wakeup_post(&sleeper->wake);
        sleeper->is_woken = true;
    }
}

/* The program's code may run for long, so another thread takes over polling. */
unsigned lock_drop(void)
{
    if (lock.poller == lock_thread()) {
        lock.poller = NULL;
        wake_all();
    }
    return leave_library();
}

void lock_hold(void)
{
    struct lock_thread *me = lock_thread();
    if (!is_owner(me))
        take_latch(me, lock_inside.depth);
}

/* The program may have freed the lists of |thread|, so they stay until a later thread has ended
 * with one of the same kind. */
static void retire_lists(const struct lock_thread *thread)
{
    static struct list_memory retired[LOCK_LISTS];
    for (size_t i = 0; i < LOCK_LISTS; i++) {
        if (!thread->lists[i].blocks)
            continue;
        list_memory_free(&retired[i]);
        retired[i] = thread->lists[i];
    }
}

/* Frees the active buffers of a thread that ends. If another destructor calls the library later,
 * the thread registers again and this runs again. */
static void thread_leave(void *argument)
{
    struct lock_thread *thread = argument;
    if (thread == this_thread) {
        if (is_owner(thread)) /* pthread_exit() in a function that the library called */
            release_latch(thread);
        lock_enter();
        if (lock.client)
            client_thread_end(lock.client, &thread->client);
        retire_lists(thread);
        if (thread->is_helper)
            lock.helpers--;
        lock.has_server &= !thread->is_server;
        other_threads--;
        lock_leave();
    }
    for (size_t i = 0; i < LOCK_RESULTS; i++)
        arena_fini(&thread->results[i]);
    memset(thread, 0, sizeof(*thread));
    this_thread = NULL;
}

/* ---- kicks ---- */

static void kick_close(void)
{
    doorbell_close(lock.kick);
    lock.is_kicked = false;
}

/* Interrupts all pollers. The descriptor stays readable until the last one has returned. */
static void kick_pollers(void)
{
    if (lock.is_kicked || lock.kick[1] < 0)
        return;
    const int error = errno;
    lock.is_kicked = doorbell_ring(lock.kick[1]);
    errno = error;
}

static void kick_clear(void)
{
    if (!lock.is_kicked)
        return;
    const int error = errno;
    doorbell_clear(lock.kick[0]);
    errno = error;
    lock.is_kicked = false;
}

/* ---- waiting ---- */

/* Sleeps without the lock until woken, perhaps spuriously. Returns false at |deadline_ns|. */
static bool sleep_unlocked(struct lock_thread *me, int64_t deadline_ns)
{
    struct sleeper sleeper = {0};
    const int error = errno;
    wakeup_init(&sleeper.wake);
    list_push_back(&lock.sleepers, &sleeper.link);
    const unsigned depth = release_latch(me);
    const bool is_early = wakeup_wait(&sleeper.wake, deadline_ns);
    take_latch(me, depth);
    list_remove(&sleeper.link);
    wakeup_fini(&sleeper.wake);
    errno = error;
    return is_early;
}

static void sleep_for_news(struct lock_thread *me, int64_t deadline_ns)
{
    const uint64_t seen = lock.news;
    while (lock.news == seen && (lock.poller || lock.closers) && sleep_unlocked(me, deadline_ns))
        continue;
}

bool lock_wait_begin(struct lock_wait *wait, int64_t deadline_ns, bool must_poll)
{
    struct lock_thread *me = lock_thread();
    const bool is_free = !lock.poller || lock.poller == me;
    if (lock.closers || (!must_poll && !is_free)) {
        sleep_for_news(me, deadline_ns);
        return false;
    }
    *wait = (struct lock_wait){.deadline_ns = deadline_ns, .kick = -1, .is_poller = is_free};
    wait->outer = lock.poller;
    if (is_free)
        lock.poller = me;
    lock.polling++;
    me->polls++;
    if (!LOCK_ALONE) {
        if (lock.kick[0] < 0)
            doorbell_open(lock.kick);
        wait->kick = lock.kick[0];
        if (wait->kick < 0)
            wait->deadline_ns = MIN_OF(deadline_ns, task_now_ns() + UNKICKED_POLL_NS);
    }
    wait->depth = leave_library();
    return true;
}

void lock_wait_end(struct lock_wait *wait)
{
    lock_take(wait->depth);
    lock_thread()->polls--;
    if (--lock.polling == 0)
        kick_clear();
    if (lock.closers)
        wake_all();
}

void lock_wait_done(struct lock_wait *wait)
{
    if (!wait->is_poller || lock.poller != lock_thread())
        return;
    lock.poller = wait->outer;
    wake_all();
}

bool lock_is_wanted(void)
{
    return latch_is_wanted(&lock.latch);
}

bool lock_is_polled(void)
{
    return lock_inside.is_shared && lock.polling > lock_thread()->polls;
}

void lock_wake_all_shared(void)
{
    lock.news++;
    wake_all();
    if (lock_is_polled())
        kick_pollers();
}

bool lock_wait_out(void)
{
    struct lock_thread *me = lock_thread();
    const bool may_wait = is_owner(me) && !lock_is_nested();
    lock.closers++;
    if (lock.polling > me->polls)
        kick_pollers();
    while (may_wait && lock.polling > me->polls) {
        kick_pollers();
        sleep_unlocked(me, lock.kick[1] < 0 ? task_now_ns() + UNKICKED_POLL_NS : INT64_MAX);
    }
    lock.closers--;
    lock.news++;
    wake_all();
    if (lock.polling == 0)
        kick_close();
    return lock.polling <= me->polls;
}

/* ---- fork and initialisation ---- */

/* The forking thread may already hold the lock: in a matcher, or in pvm_start_pvmd(). */
static void lock_fork_prepare(void)
{
    struct lock_thread *me = lock_thread();
    if (LOCK_ALONE || is_owner(me))
        return;
    take_latch(me, 1);
    lock.is_fork_held = true;
}

static void lock_fork_parent(void)
{
    if (!lock.is_fork_held)
        return;
    lock.is_fork_held = false;
    lock_leave();
}

/* Resets the lock and forgets the client in the child. fork() first waits for the lock. */
static void lock_forked(void)
{
    const unsigned depth = lock.is_fork_held ? 0 : lock_inside.depth;
    main_thread.entries = this_thread ? this_thread->entries : 0;
    main_thread.cancel_state = this_thread ? this_thread->cancel_state : PTHREAD_CANCEL_ENABLE;
    this_thread = &main_thread;
    main_thread.polls = main_thread.taking = 0;
    main_thread.is_known = false;
    kick_close();
    latch_init(&lock.latch);
    lock_inside.depth = 0;
    lock.client = NULL;
    lock.helpers = 0;
    lock.has_server = lock.has_had_helper = false;
    other_threads = 0;
    lock.poller = NULL;
    lock.polling = lock.closers = 0;
    list_init(&lock.sleepers);
    lock.is_fork_held = false;
    if (depth > 0) /* the call that forked also returns in the child */
        take_latch(&main_thread, depth);
}

/* Before main(), or by the thread that loads the library later. */
__attribute__((constructor)) static void lock_start(void)
{
    this_thread = &main_thread;
    latch_init(&lock.latch);
    lock.has_leaving = pthread_key_create(&lock.leaving, thread_leave) == 0;
    pthread_atfork(lock_fork_prepare, lock_fork_parent, lock_forked);
}
