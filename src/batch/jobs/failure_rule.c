/* SPDX-License-Identifier: BSD-3-Clause */
/* A statistical test, and a precaution for the time in which that has too few results. */
#include "jobs/failure_rule.h"

#include "base/check.h"
#include "base/time_units.h"

/* The test is repeated after each result and for each pair of hosts, so it has to be strict. */
static constexpr double CHANCE_MAX = 1e-5;
/* A slowed host gives little new evidence, and a release would let it spoil jobs at full speed. */
static constexpr double SLOWED_CHANCE_MAX = 0.02;
static constexpr double USUAL_DECAY = 0.98; /* a streak is half forgotten after 35 successes */

/* Fisher's exact test: the chance that none of the successes falls among the jobs of the streak, if
 * the two hosts are alike. */
static bool is_beyond_chance(uint64_t length, struct meanwhile other, double chance_max)
{
    const uint64_t fewer = MIN_OF(length, other.successes), more = MAX_OF(length, other.successes);
    double chance = 1;
    for (uint64_t i = 1; i <= fewer && chance > chance_max; i++)
        chance *= (double)(other.failures + i) / (double)(other.failures + more + i);
    return chance <= chance_max;
}

/* A broken host usually fails at once, and could empty the queue before a good job ends. So a host
 * that has had few failures, or none, is presumed to work. The square outgrows any difference in
 * speed between hosts that fail alike. A host that has just joined has had no time to fail. */
static bool is_far_ahead(struct failure_streak streak, struct meanwhile other)
{
    const double root = 1 + (double)other.failures;
    return (double)streak.length >= SUSPICIOUS_STREAK * root * root &&
           streak.length >= SUSPICIOUS_STREAK + (uint64_t)(2 * streak.usual) &&
           2 * streak.run_us <= other.age_us + US_PER_S;
}

bool fails_clearly_more(struct failure_streak streak, struct meanwhile other)
{
    return is_far_ahead(streak, other) ||
           is_beyond_chance(streak.length, other,
                            streak.is_slowed ? SLOWED_CHANCE_MAX : CHANCE_MAX);
}

double usual_streak_after(double usual, uint64_t length)
{
    return MAX_OF(usual * USUAL_DECAY, (double)length);
}
