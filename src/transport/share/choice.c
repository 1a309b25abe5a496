/* SPDX-License-Identifier: BSD-3-Clause */
/* Keeps the last cost of each way, and schedules the trials. */
#include "share/choice.h"

#include "base/check.h"

enum { TRIAL_LENGTHS_BETWEEN_MIN = 4, DOUBLINGS_MAX = 4 };

/* A cost grows by a quarter at most, since one slow job may only have been interrupted. */
static void record(uint32_t *known, uint64_t cost)
{
    const uint64_t most = *known ? UINT64_C(1) + *known + *known / 4 : UINT32_MAX;
    *known = (uint32_t)MIN_OF(MIN_OF(cost | 1, most), UINT32_MAX);
}

void choice_learn(struct choice *choice, uint64_t cost, unsigned cold_jobs)
{
    if (choice->jobs++ < cold_jobs)
        return;
    record(&choice->costs[choice->way], cost);
    const uint8_t best = choice->costs[1] < choice->costs[0];
    if (best != choice->best)
        choice->trials = 0;
    else if (choice->way != best && choice->trials < DOUBLINGS_MAX)
        choice->trials++;
    if (choice->costs[best] && choice->costs[!best] / 3 > choice->costs[best] / 2)
        choice->trials = MAX_OF(choice->trials, DOUBLINGS_MAX - 1); /* a trial costs much */
    choice->best = best;
    const unsigned jobs_between = (cold_jobs + 1) * TRIAL_LENGTHS_BETWEEN_MIN << choice->trials;
    if (choice->way != best || choice->jobs >= jobs_between) {
        choice->way = !choice->way;
        choice->jobs = 0;
    }
}
