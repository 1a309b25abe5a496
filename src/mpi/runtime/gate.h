/* SPDX-License-Identifier: BSD-3-Clause */
/* The *gate* lets the thread of runtime/background.h take turns with the program. That thread gets
 * a turn only while the gate is open and no thread of the program is in a call. The program always
 * has priority, and its threads never wait here for each other.
 *
 * The gate opens with the first operation for the background, and closes after the last. While it
 * is closed, a call only reads one word. */
#ifndef RUNTIME_GATE_H
#define RUNTIME_GATE_H

#include <stdatomic.h>
#include <stdint.h>

enum : uint64_t {
    GATE_CALLERS = (1 << 24) - 1, /* the threads that have entered */
    GATE_OPEN = 1 << 24,
    GATE_ALWAYS_WATCHED = 1 << 25,
    GATE_RECORDED = 1 << 26, /* by runtime/recording.h */
    GATE_TAKEN = 1 << 27,    /* the background has its turn */
    GATE_PARKED = 1 << 28,   /* it sleeps until a call leaves it work */
    GATE_EXIT = 1 << 29      /* the remaining bits count such calls */
};

extern _Atomic uint64_t gate_state;

/* True if calls must pass through gate_enter() and gate_leave(). */
static inline bool gate_is_watched(void)
{
    return atomic_load_explicit(&gate_state, memory_order_relaxed) &
           (GATE_CALLERS | GATE_OPEN | GATE_ALWAYS_WATCHED | GATE_RECORDED);
}

/* ---- for the program's threads ---- */

void gate_watch_always(void);
/* Ends the background's turn, and denies it another until gate_leave(). */
void gate_enter(void);
void gate_leave(void);
/* The caller has entered. */
void gate_open(void);
/* For a caller that has entered: is it the only one? */
bool gate_has_one_caller(void);
/* Ends the sleep of gate_await_turn() for good. The caller has entered. */
void gate_dismiss(void);
/* Call it in the child of fork(), which has no background thread. */
void gate_forked(void);

/* ---- for whoever has the turn ---- */

/* Changes the number of operations that keep the gate open. */
void gate_add_work(int change);

/* ---- for the background thread ---- */

/* Call it before the thread starts. */
void gate_init(void);
/* Returns true with the turn, or false after gate_dismiss(). Unless the last turn |has_paid|, the
 * thread holds back for longer. */
bool gate_await_turn(bool has_paid);
/* True while there is work, and the program does not want the turn. */
bool gate_may_go_on(void);
void gate_end_turn(void);

#endif
