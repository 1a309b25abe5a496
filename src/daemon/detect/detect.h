/* SPDX-License-Identifier: BSD-3-Clause */
/* The failure detector and the lease of one daemon (docs/faults.md).
 *
 * - Every 0.15 of dead_after a member has a majority of the voters confirm that it is alive
 *   (renewal.h). This renews its lease (lease.h).
 * - Each member probes three others and reports suspects to the leader (watch.h), as in SWIM (Das,
 *   Gupta, Motivala, DSN 2002) with Lifeguard's local health (Dadgar, Phillips, Currey 2018).
 * - The leader asks the voters about a suspect and decides on its removal (verdict.h).
 *
 * No function blocks or calls the system, and all input is copied. |now_ns| must come from a clock
 * that counts system sleep. After any input the core drains detect_pull() and detect_next(), and
 * calls detect_expire() at detect_deadline(). */
#ifndef DETECT_DETECT_H
#define DETECT_DETECT_H

#include "base/arena.h"
#include "wire/msgs.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { DETECT_VOTERS_MAX = 14, DETECT_WATCHERS_MAX = 3, DETECT_HEALTH_MAX = 8 };

struct detect;

struct detect_config {
    uint64_t self;
    uint64_t dead_after_ns; /* a silent member is removed within this time; see times.h */
    uint64_t seed;
};

/* Copies |config|. NULL without memory. */
struct detect *detect_create(const struct detect_config *config, uint64_t now_ns);
void detect_destroy(struct detect *detect);

/* Sets the members' ids (host epochs), this member's included. Remaining members keep their state.
 * Without memory it returns -1 and changes nothing. */
int detect_set_members(struct detect *detect, const uint64_t *ids, size_t count, uint64_t now_ns);
struct detect_voter {
    uint64_t id;
    uint32_t weight;     /* in the newest configuration; 0 = only in the old one */
    uint32_t old_weight; /* in the old set while a change is under way (log_voters()), else 0 */
};
/* Sets at most DETECT_VOTERS_MAX voters, which need not be members any more. |index| is
 * log_voters_index(). Call it for every configuration, committed or not, after detect_set_leader().
 * Without memory it returns -1 and changes nothing. */
int detect_set_voters(struct detect *detect, const struct detect_voter *voters, size_t count,
                      uint64_t index, uint64_t now_ns);
/* |leader| is 0 if unknown. */
void detect_set_leader(struct detect *detect, uint64_t leader, uint64_t term, uint64_t now_ns);
/* Sets the log's applied index, which members compare for DETECT_BEHIND. */
void detect_set_applied(struct detect *detect, uint64_t index);

/* Records an authenticated packet from |id|. */
void detect_heard(struct detect *detect, uint64_t id, uint64_t now_ns);
/* Records a death notice for |id| and passes it on to the leader. */
void detect_dead(struct detect *detect, uint64_t id, uint64_t now_ns);
/* Handles a note (types 96 to 102 of msgs.def). Returns -1 if it is invalid. */
int detect_receive(struct detect *detect, uint64_t from, const struct message *message,
                   uint64_t now_ns);
/* Runs the timers. A late call lowers the local health and is not counted as others' silence. */
void detect_expire(struct detect *detect, uint64_t now_ns);
/* UINT64_MAX if no timer runs. */
uint64_t detect_deadline(const struct detect *detect);
/* Gets the next note to send, which points into |arena|. Returns false if there is none. */
bool detect_pull(struct detect *detect, struct arena *arena, uint64_t *to, struct message *message);

/* The time base of elections, first leases and death notices: dead_after, but at most 5 s, so that
 * more patience with silent hosts does not slow these down. */
static inline uint64_t detect_pace_ns(uint64_t dead_after_ns)
{
    const uint64_t most_ns = UINT64_C(5000000000);
    return dead_after_ns < most_ns ? dead_after_ns : most_ns;
}

enum detect_news_kind {
    DETECT_SUSPECTED,   /* |id| answers neither direct nor indirect probes */
    DETECT_REFUTED,     /* the suspect |id| is alive */
    DETECT_REMOVE,      /* leader: remove |id|; repeats until that is done */
    DETECT_LEADER_HEARD,/* |id| leads |term| and answered: for log_leader_heard() */
    DETECT_VOTER_HEARD, /* leader: a round trip of voter |id| began at |at_ns|: log_voter_heard() */
    DETECT_BEHIND,      /* our log seems out of date: ask |id| for entries */
    DETECT_DEAD,        /* a death notice for |id| arrived: for log_dead() */
    DETECT_LEASE_LOST   /* tasks must stop; detect_may_act() shows a new lease */
};
struct detect_news {
    enum detect_news_kind kind;
    uint64_t id;
    uint64_t term;
    uint64_t at_ns;
};
bool detect_next(struct detect *detect, struct detect_news *news);

/* The end of the lease, which the watchdog enforces; it may be past. UINT64_MAX before this daemon
 * is a member and while it is a majority alone. */
uint64_t detect_lease_until(const struct detect *detect);
/* Does this member hold a confirmed lease? A new host has none at first, because it may have been
 * removed before it read of its addition. */
bool detect_may_act(const struct detect *detect);

struct detect_cause {
    uint64_t id;        /* a voter, or this member */
    const char *reason; /* a static predicate for the log file, such as "is dead" */
};

enum { DETECT_CAUSES_MAX = DETECT_VOTERS_MAX + 1 };

/* After DETECT_LEASE_LOST, lists why the lease was not renewed. Returns the number of causes. */
size_t detect_lease_causes(const struct detect *detect,
                           struct detect_cause causes[DETECT_CAUSES_MAX]);

/* Lists the members that probe this one, at most DETECT_WATCHERS_MAX, and returns their number.
 * They should get its death notice. */
size_t detect_watchers(const struct detect *detect, uint64_t *ids);
/* 0 = in good health .. DETECT_HEALTH_MAX: by how much this member distrusts its own view. */
unsigned detect_local_health(const struct detect *detect);

#endif
