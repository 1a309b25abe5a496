/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Decides whether jobs fail clearly more often on one host than on another. No I/O, no clock.
 *
 * A program such as grep fails for most inputs, so failures in a row say nothing by themselves. The
 * rule compares them with the results that the other host has had during the same time.
 */
#ifndef JOBS_FAILURE_RULE_H
#define JOBS_FAILURE_RULE_H

#include <stdint.h>

enum { SUSPICIOUS_STREAK = 3 };

struct failure_streak {
    uint64_t length; /* failures since the host's last success */
    uint64_t run_us; /* of the last */
    double usual;    /* the length of such streaks that have lately ended, on any host */
    bool is_slowed;  /* the host, because of this streak */
};

/* The other host. */
struct meanwhile {
    uint64_t successes, failures; /* since the streak began */
    uint64_t age_us;              /* since it joined the run */
};

bool fails_clearly_more(struct failure_streak streak, struct meanwhile other);
/* Returns the new |usual| after a success that has ended |length| failures in a row, perhaps 0. */
double usual_streak_after(double usual, uint64_t length);

#endif
