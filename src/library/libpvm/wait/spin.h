/* SPDX-License-Identifier: BSD-3-Clause */
/* Estimates how long to spin before sleeping. A wake-up costs tens of microseconds, but a failed
 * spin takes a core from other work. The caller supplies all times, in one unit of its choice.
 *
 * A failed spin halves the budget and a successful one doubles it. At zero, waits sleep at once,
 * and after some short waits one trial spin is allowed. A wait is short below SPIN_NEAR_TIMES full
 * budgets, because two sleeping tasks pay for two wake-ups in each round trip. Each failed trial
 * doubles the number of short waits before the next: on a crowded machine waits are short only
 * because the tasks sleep. */
#ifndef LIBPVM_SPIN_H
#define LIBPVM_SPIN_H

#include <stdbool.h>
#include <stdint.h>

enum { SPIN_NEAR_FIRST = 4, SPIN_NEAR_MAX = 1024, SPIN_NEAR_TIMES = 4, SPIN_HALVINGS = 5 };

struct spin {
    uint64_t most;   /* the full budget */
    uint64_t budget; /* 0 = sleep at once */
    unsigned near;   /* short waits since the last trial */
    unsigned needed; /* short waits before the next trial */
    bool is_trial;   /* one failure sets the budget to 0 */
    bool is_fixed;   /* the budget is always |most| */
};

void spin_init(struct spin *spin, uint64_t most, bool is_fixed);
/* Changes the full budget, after the clock rate was measured better. */
void spin_scale(struct spin *spin, uint64_t most);
uint64_t spin_budget(const struct spin *spin);
/* The spin succeeded after |time|. */
void spin_paid(struct spin *spin, uint64_t time);
/* The spin used up its budget. */
void spin_failed(struct spin *spin);
/* A yield found nothing after |time|. If that is very long, hundreds of tasks are taking turns, and
 * each yield delays the few that have work: the budget drops to zero at once. */
void spin_yield_failed(struct spin *spin, uint64_t time);
/* The wait slept, and took |time| in all. */
void spin_slept(struct spin *spin, uint64_t time);

/* Tells from the length of a yield whether other tasks take turns on this processor. After a
 * yield in vain, spins try none for a growing multiple of its length. After a long one that begins
 * at 1, since it may only have met a task that was starting. Only the first two begin above 0. */
enum { SPIN_PAUSE_DOUBLINGS = 5 };
struct spin_turns {
    uint64_t least;       /* a shorter yield has found nobody */
    uint64_t most;        /* a longer one has met a process that keeps its time slice */
    uint64_t probes_from; /* the end of the pause */
    unsigned hogs;        /* long yields since the last turn */
    unsigned misses;      /* short ones */
    uint64_t shortest;    /* the cost of the call itself, which may be above |least| */
};
bool spin_was_turn(struct spin_turns *turns, uint64_t began, uint64_t time);

/* Decides when a task leaves the processor that it shares with its peer. Each move makes the next
 * one rarer, until spins that pay have earned it back. Begins as all zeros. */
enum { SPIN_MOVE_FIRST = 16, SPIN_MOVE_MAX = 16384 };
struct spin_move {
    unsigned shared; /* waits on a shared processor since the last move */
    unsigned delay;  /* so many more than SPIN_MOVE_FIRST make the next move */
};
/* Counts one wait on a shared processor. */
bool spin_move_is_due(struct spin_move *move);
void spin_move_paid(struct spin_move *move);

#endif
