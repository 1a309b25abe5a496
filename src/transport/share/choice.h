/* SPDX-License-Identifier: BSD-3-Clause */
/* Chooses the cheaper of two ways to do a job, by measuring both.
 *
 * The best way to move bytes between two processes depends on the caches that they share, and the
 * scheduler or a hypervisor can change that at any time. So the caller does the job as |way| says
 * and reports the cost. The dearer way is tried again now and then: soon after the ways have
 * changed places, and ever more rarely while they keep them. The gain is in
 * docs/dev/datapath.md. */
#ifndef SHARE_CHOICE_H
#define SHARE_CHOICE_H

#include <stdint.h>

/* Begins as all zeros. */
struct choice {
    uint8_t way;       /* 0 or 1, for the next job; the other fields are private */
    uint8_t best;
    uint8_t trials;    /* that the other way has lost in a row */
    uint16_t jobs;     /* since |way| changed */
    uint32_t costs[2]; /* 0 = not measured yet */
};

/* Reports the cost of one job, in any unit that stays the same. The first |cold_jobs| of a way do
 * not count, because they find the caches as the other way has left them. */
void choice_learn(struct choice *choice, uint64_t cost, unsigned cold_jobs);
/* The last cost of |way|; 0 = not measured yet. */
static inline uint64_t choice_cost(const struct choice *choice, unsigned way)
{
    return choice->costs[way];
}

#endif
