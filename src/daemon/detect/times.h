/* SPDX-License-Identifier: BSD-3-Clause */
/* The detector's times in thousandths of dead_after (D). lease_test.c and crowd_test.c in
 * tests/unit/daemon/detect check these relations:
 *   tolerance    0.70 of silence + the age of the lease + one round trip < LEASE
 *   safety       LEASE <= 0.97 * REMOVE, so clock rates may differ by 3 %
 *   promptness   REMOVE + one round trip < 1.00 */
#ifndef DETECT_TIMES_H
#define DETECT_TIMES_H

#include <stdint.h>

/* X(name, thousandths of D, why) */
#define DETECT_TIMES(X)                                                                           \
    X(REMOVE, 950, "silence that removes a member; the rest of D is for the inquiry")              \
    X(LEASE, 920, "ends before REMOVE, even on a clock that is 3 % slow")                          \
    X(FIRST_LEASE, 3000, "time to get the first lease; long, as hundreds may join at once")        \
    X(STALE_VOTERS, 1500, "a configuration may lag this long: enough to replace a dead parent")    \
    X(OLD_VOTERS, 2450, "STALE_VOTERS + REMOVE: leases under an old configuration last so long")   \
    X(ROUND, 150, "interval between renewal rounds")                                               \
    X(HARD_ROUND, 100, "the same after a round that needed direct requests")                       \
    X(PIGGYBACK, 165, "the same after piggybacking; above ROUND, so the initiator stays the same") \
    X(JOIN, 70, "minimum age for piggybacking; below ROUND / 2, so any two rounds can merge")      \
    X(REPLY, 40, "timeout of a renewal")                                                           \
    X(REPLY_MIN, 10, "lower bound of that timeout when it follows the round-trip time")            \
    X(IN_TOUCH, 500, "without confirmation for this long, the silence of others does not count")   \
    X(GONE, 400, "a renewal that takes longer is lost, not late")                                  \
    X(LOSSY, 4000, "the network then counts as lossy for this long")                               \
    X(URGENT, 250, "with less of the lease left, retry every REPLY_MIN")                           \
    X(PROBE, 300, "interval between probes; covers three targets in 0.90")                         \
    X(FRESH, 200, "shorter silence needs no probe")                                                \
    X(SUSPECT, 250, "silence before a suspicion")                                                  \
    X(PROBE_REPLY, 40, "timeout of a probe")                                                       \
    X(TELL, 90, "interval between reports of a suspicion")                                         \
    X(ASK_EARLY, 250, "interval between the leader's early questions, which make voters probe")    \
    X(ASK, 8, "the same once a verdict is possible")                                               \
    X(GIVE_UP, 975, "silence after which the leader stops waiting for live voters")                \
    X(DEATH_NOTICE, 40, "interval between repeats of a death notice")                              \
    X(MISSED, 250, "lagging this long behind the others means that the parent is cut off")         \
    X(REMIND, 100, "interval between repeats of DETECT_REMOVE")                                    \
    X(TOGETHER, 12, "timers this close share one wake-up")                                         \
    X(LATE, 40, "a timer this late means that the daemon did not run")                             \
    X(HEALTH, 31, "added to SUSPECT for each point of bad local health")

enum detect_time {
#define DETECT_TIME_ENUM(name, permille, why) TIME_##name = permille,
    DETECT_TIMES(DETECT_TIME_ENUM)
#undef DETECT_TIME_ENUM
};

static inline uint64_t time_of(uint64_t dead_after_ns, enum detect_time permille)
{
    return dead_after_ns / 1000 * (uint64_t)permille;
}

#endif
