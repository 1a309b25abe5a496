/* SPDX-License-Identifier: BSD-3-Clause */
/* Lets the thread of runtime/background.h take turns with the program. That thread gets a turn only
 * while the turns are *open* and no thread of the program is in a call. The program always has
 * priority, and its threads never wait here for each other.
 *
 * The turns open with the first operation for the background, and close after the last. While they
 * are closed, a call only reads one word. */
#ifndef RUNTIME_TURNS_H
#define RUNTIME_TURNS_H

#include <stdatomic.h>
#include <stdint.h>

enum : uint64_t {
    TURNS_CALLERS = (1 << 24) - 1, /* the threads that have entered */
    TURNS_OPEN = 1 << 24,
    TURNS_ALWAYS_WATCHED = 1 << 25,
    TURNS_RECORDED = 1 << 26, /* by runtime/recording.h */
    TURNS_TAKEN = 1 << 27,    /* the background has its turn */
    TURNS_PARKED = 1 << 28,   /* it sleeps until a call leaves it work */
    TURNS_EXIT = 1 << 29      /* the remaining bits count such calls */
};

extern _Atomic uint64_t turns_state;

/* True if calls must pass through turns_enter() and turns_leave(). */
static inline bool turns_are_watched(void)
{
    return atomic_load_explicit(&turns_state, memory_order_relaxed) &
           (TURNS_CALLERS | TURNS_OPEN | TURNS_ALWAYS_WATCHED | TURNS_RECORDED);
}

/* ---- for the program's threads ---- */

void turns_watch_always(void);
/* Ends the background's turn, and denies it another until turns_leave(). */
void turns_enter(void);
void turns_leave(void);
/* The caller has entered. */
void turns_open(void);
/* For a caller that has entered: is it the only one? */
bool turns_have_one_caller(void);
/* Ends the sleep of turns_await() for good. The caller has entered. */
void turns_dismiss(void);
/* Call it in the child of fork(), which has no background thread. */
void turns_forked(void);

/* ---- for whoever has the turn ---- */

/* Changes the number of operations that keep the turns open. */
void turns_add_work(int change);

/* ---- for the background thread ---- */

/* Call it before the thread starts. */
void turns_init(void);
/* Returns true with the turn, or false after turns_dismiss(). Unless the last turn |has_paid|, the
 * thread holds back for longer. */
bool turns_await(bool has_paid);
/* True while there is work, and the program does not want the turn. */
bool turns_may_go_on(void);
void turns_end(void);

#endif
