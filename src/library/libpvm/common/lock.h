/* SPDX-License-Identifier: BSD-3-Clause */
/* Threads in a task (docs/decisions/0019): one lock for the whole library, and one thread that
 * polls for all.
 *
 * Every public call begins with lock_enter() and ends with lock_leave(). They nest, because calls,
 * matchers and signal handlers call the library. While glibc reports a single thread, they only
 * count the depth.
 *
 * Of the threads that wait, one becomes the poller. The others sleep until input arrives, the
 * poller leaves or their deadline passes. Each then checks its own condition, so a message goes to
 * exactly one matching receive.
 *
 *     struct lock_wait wait;
 *     if (lock_wait_begin(&wait, deadline_ns, false)) {
 *         poll(the routes and wait.kick, until wait.deadline_ns);
 *         lock_wait_end(&wait);
 *         read the input, and call lock_wake_all() if there was any;
 *         lock_wait_done(&wait);
 *     }
 *     check for the message, and whether another thread has called pvm_exit();
 *
 * To close a descriptor that others may poll: detach it, call lock_wait_out(), then close it.
 *
 * A second thread must not appear while the only thread is inside a call. Only the program's
 * callbacks could start one, so handlers run between lock_drop() and lock_take(), and matchers
 * after lock_hold().
 *
 * The main thread is the one that loaded the library, or after fork() the only one. */
#ifndef LIBPVM_LOCK_H
#define LIBPVM_LOCK_H

#include "base/arena.h"
#include "base/hints.h"
#include "client/client.h"
#include "libpvm/common/list_memory.h"
#include "system/platform.h"

#define LOCK_ALONE PROCESS_HAS_ONE_THREAD

#pragma GCC visibility push(hidden)

/* Private to the functions below. Written only with the lock held. */
struct lock_inside {
    unsigned depth; /* of nested calls */
    bool is_shared; /* the latch has been used */
};
extern struct lock_inside lock_inside;
NOINLINE void lock_enter_shared(void);
NOINLINE void lock_leave_shared(void);
void lock_wake_all_shared(void);

static inline void lock_enter(void)
{
    if (LOCK_ALONE)
        lock_inside.depth++;
    else
        lock_enter_shared();
}

static inline void lock_leave(void)
{
    if (--lock_inside.depth == 0 && lock_inside.is_shared)
        lock_leave_shared();
}

/* True if this call has interrupted another one of the same thread outside a wait or handler. The
 * task's state may then be inconsistent and must not be changed. */
static inline bool lock_is_nested(void)
{
    return lock_inside.depth > 1;
}

/* ---- waiting ---- */

struct lock_wait {
    int64_t deadline_ns; /* when the poll must end; at most the caller's deadline */
    int kick;            /* a descriptor that interrupts the poll, or -1 */
    unsigned depth;      /* private from here on */
    bool is_poller;
    struct lock_thread *outer;
};

/* Returns true with the lock released: the caller polls, then calls lock_wait_end(). Returns false
 * with the lock held, after sleeping while another thread polled, at most until |deadline_ns| of
 * task_now_ns(). With |must_poll| the caller polls in any case, because it waits for something
 * else, such as room for output. */
bool lock_wait_begin(struct lock_wait *wait, int64_t deadline_ns, bool must_poll);
/* Takes the lock again. */
void lock_wait_end(struct lock_wait *wait);
/* Wakes the other threads, so that one of them can take over polling. */
void lock_wait_done(struct lock_wait *wait);
/* The caller holds the lock, and another thread waits for it. */
bool lock_is_wanted(void);
/* True while another thread polls, so the routes must stay armed. */
bool lock_is_polled(void);
/* Wakes all waiting threads. Call it after input, a change of descriptors or a lost connection. */
static inline void lock_wake_all(void)
{
    if (lock_inside.is_shared)
        lock_wake_all_shared();
}
/* Interrupts the polls of other threads and waits for them with the lock released. Returns false if
 * lock_is_nested() prevented the wait. */
bool lock_wait_out(void);

/* ---- callbacks of the program ---- */

/* lock_drop() releases the lock at any depth and returns that depth for lock_take(). */
unsigned lock_drop(void);
void lock_take(unsigned depth);
/* Takes the latch until the end of the call, even with a single thread. */
void lock_hold(void);

/* ---- state of a thread ---- */

/* The calls that return memory owned by the library: those of PVM 3.4, and ours. */
enum lock_list {
    LOCK_LIST_CONFIG,
    LOCK_LIST_TASKS,
    LOCK_LIST_MBOXES,
    LOCK_LIST_NORESETS,
    LOCK_LIST_MANAGER,
    LOCK_LISTS
};
enum lock_result { LOCK_RESULT_GROUPS, LOCK_RESULT_INQUIRY, LOCK_RESULTS };

struct lock_thread {
    uint32_t id; /* for the latch */
    bool is_known;
    bool is_main;
    bool is_helper;
    bool is_server;              /* a helper that answers other tasks */
    unsigned polls;              /* in progress; more than one if a signal handler polls */
    unsigned taking;             /* the future depth while it takes the lock, else 0 */
    unsigned entries;            /* calls in progress that took the latch */
    int cancel_state;            /* outside of the library */
    int error;                   /* last error; the main thread uses pvm_errno */
    struct client_thread client; /* the main thread uses the client's own */
    struct list_memory lists[LOCK_LISTS];
    struct arena results[LOCK_RESULTS];
};

/* The calling thread's. With one thread no thread-local memory is touched. */
NOINLINE struct lock_thread *lock_thread(void);
static inline bool lock_is_main(void)
{
    return LOCK_ALONE || lock_thread()->is_main;
}
/* For the helpers of libpvm/packet.h. These need the lock. */
void lock_become_helper(bool is_server);
bool lock_has_helper(void);
bool lock_has_server(void);
static inline bool lock_is_helper(void)
{
    return !LOCK_ALONE && lock_has_helper() && lock_thread()->is_helper;
}
/* True if the process has one thread, or if only the main one and helpers have made calls. */
bool lock_has_one_user(void);
/* Sets the client, or NULL, in which each lock_enter() selects the thread. Needs the lock. */
void lock_set_client(struct client *client);

/* ---- fork ---- */

#pragma GCC visibility pop

#endif
