/* SPDX-License-Identifier: BSD-3-Clause */
/* The detector's state. Private to this folder; the interface is detect/detect.h.
 *
 * The lease uses the caller's clock, |now_ns|. The silence of others uses "running time", which
 * excludes the time in which this daemon did not run (|lost_ns|), and so is never overestimated. */
#ifndef DETECT_STATE_H
#define DETECT_STATE_H

#include "base/list.h"
#include "base/map.h"
#include "base/rng.h"
#include "detect/detect.h"
#include "detect/times.h"

enum {
    CROWD = 16,         /* more members stagger their rounds, and spare the voters */
    HOPS_MAX = 12,      /* of a renewal: a member, and voters with two majorities */
    DEPARTURES_KEPT = 64, /* confirmations of older departures are ignored */
    GONE_KEPT = 64       /* former members; a verdict that needs older ones waits for OLD_VOTERS */
};

/* Bits of member.news. */
enum {
    NEWS_DEAD = 1,
    NEWS_SUSPECTED = 2,
    NEWS_REFUTED = 4,
    NEWS_REMOVE = 8,
    NEWS_VOTER_HEARD = 16,
    NEWS_BEHIND = 32
};

struct member {
    uint64_t id;
    uint64_t hash;         /* place in the ring */
    uint32_t weight;       /* by the newest configuration, as in struct detect_voter */
    uint32_t old_weight;
    uint64_t heard_ns;     /* running time */
    uint64_t renewed_ns;      /* when its renewal last passed here, in running time; 0 = never */
    uint64_t voters_index; /* the newest configuration that it is known to have */
    uint64_t granted_ns;   /* the last departure from here that it confirmed; 0 = none */
    uint64_t unresponsive_until_ns; /* rounds avoid it until then */
    uint64_t refused_ns;            /* when it last answered a renewal without confirming it */
    bool is_suspected;
    bool is_dead;
    bool is_marked_for_removal;     /* the verdict was given; only while this member leads */
    uint8_t tries;         /* probes without answer */
    uint32_t probe_round;
    uint64_t probe_ns;     /* when to probe again */
    uint64_t told_ns;      /* when we last reported its suspicion or death */
    uint64_t reminded_ns;  /* the last DETECT_REMOVE */
    uint8_t news;
    uint64_t voter_heard_ns;
    struct inquiry *inquiry; /* of the leader, or NULL */
    struct list watch_node;  /* in watched (oldest sign of life first), in asked, or in none */
    bool is_watched;
    bool is_asked;
    struct list news_node;
};

/* A former member whose death notice came. */
struct gone {
    uint64_t id;
    uint64_t at_ns;
};

/* A configuration of voters that was in force here from |since_ns| on. */
struct voters {
    uint64_t index;
    uint64_t since_ns;
    size_t count;
    struct detect_voter list[DETECT_VOTERS_MAX];
};

struct renewal {
    uint8_t forwards;
    uint8_t next;
    uint8_t leader; /* hop plus one */
    uint16_t follows;
    uint64_t term;
    uint64_t voters_index; /* of all its piggybacked renewals */
    uint64_t applied;      /* the highest applied index among the hops */
    size_t hop_count;
    uint64_t hops[HOPS_MAX];
    size_t piggyback_count;
    struct wire_piggyback piggybacks[HOPS_MAX];
};

/* One message to send. */
struct outgoing_note {
    uint64_t to;
    struct message message;
    struct renewal *renewal; /* of DM_RENEWAL, owned */
};

struct departure {
    uint32_t round;
    bool is_home; /* the renewal returned, perhaps late */
    uint64_t at_ns;
};

struct detect {
    uint64_t self;
    uint64_t dead_after_ns;
    struct rng rng;
    uint64_t now_ns;
    uint64_t lost_ns;
    uint64_t resumed_ns;  /* when lost_ns last grew */
    uint64_t deadline_ns; /* of the next timer */
    unsigned health;
    uint64_t health_ns;   /* of its last change */

    struct map members;   /* by id; self is one of them */
    struct member **ring; /* by hash */
    size_t ring_place;    /* of self */
    struct member *me;    /* NULL until this daemon is a member */
    struct member *targets[DETECT_WATCHERS_MAX];
    size_t target_count;
    size_t target_next;
    uint64_t leader;
    uint64_t term;

    struct voters *voters; /* oldest first, the last is in force */
    size_t voters_count;
    size_t voters_capacity;
    struct gone gone[GONE_KEPT]; /* the last ones, a ring */
    size_t gone_next;

    /* the lease: lease.c, renewal.c */
    bool has_lease;       /* lease_until_ns is set, if only to FIRST_LEASE */
    bool is_confirmed;    /* by a majority, since the last lease ended */
    bool is_over;         /* the last lease ended, and no other has begun */
    uint64_t lease_start_ns; /* the last departure that a majority confirmed; 0 = none */
    uint64_t lease_until_ns;
    uint64_t relinked_ns; /* after a long outage: links have new keys by then */
    uint32_t round;       /* of the last departure */
    struct departure departures[DEPARTURES_KEPT];
    uint64_t departed_ns; /* the last one; 0 = none */
    bool is_waiting;      /* for a majority to confirm |goal_ns| */
    bool was_hard;        /* the last round needed direct requests */
    bool is_lossy;        /* renewals get lost, not only late */
    bool is_piggybacking;       /* the round was begun by another member's renewal */
    uint64_t goal_ns;
    unsigned tries;       /* how often each voter was asked directly */
    unsigned fallbacks;     /* renewals of this round that went by way of the leader */
    unsigned renewals;      /* notes of this round, without direct requests */
    uint64_t behind_ns;   /* when this member last found itself behind */
    uint64_t applied;     /* of the log, here */
    uint64_t missed;      /* an entry that others had applied and this member had not, */
    uint64_t missed_ns;   /* and since when */
    uint64_t round_ns;    /* when to start the next round, or to retry */
    uint64_t trip_ns;     /* the smoothed duration of a round; 0 = unknown */
    uint64_t last_trip_ns; /* of the renewal that returned last, however late, */
    uint64_t last_home_ns; /* and when that was */

    /* watching: watch.c */
    struct list watched;
    struct list asked;
    uint64_t asked_ns;    /* when to probe the members in |asked| again */
    uint64_t probe_ns;    /* when to probe the next target */
    uint64_t death_notice_ns; /* when to repeat death notices, or UINT64_MAX */

    /* the leader's inquiries: verdict.c */
    struct list inquiries;
    uint64_t inquiry_ns;
    uint32_t inquiry_round;

    struct outgoing_note *notes;
    size_t note_head;
    size_t note_count;
    size_t note_capacity;
    struct list newsworthy;
    bool has_leader_news;
    struct detect_news leader_news;
    bool has_loss_news;
};

static inline uint64_t duration(const struct detect *detect, enum detect_time time)
{
    return time_of(detect->dead_after_ns, time);
}

/* Like duration(), for times that affect only speed; see detect_pace_ns(). */
static inline uint64_t pace(const struct detect *detect, enum detect_time time)
{
    return time_of(detect_pace_ns(detect->dead_after_ns), time);
}

static inline uint64_t running(const struct detect *detect)
{
    return detect->now_ns - detect->lost_ns;
}

static inline struct member *member_find(const struct detect *detect, uint64_t id)
{
    return map_get(&detect->members, id);
}

static inline bool member_votes(const struct member *member)
{
    return member->weight || member->old_weight;
}

static inline bool is_leading(const struct detect *detect)
{
    return detect->leader == detect->self;
}

/* A sign of life of |member|. */
void member_heard(struct detect *detect, struct member *member);
/* How long it has been silent, in running time. */
uint64_t member_silence(const struct detect *detect, const struct member *member);
void member_news(struct detect *detect, struct member *member, unsigned bit);
/* A positive |by| makes this daemon slower to suspect others. */
void health_change(struct detect *detect, int by);

/* ---- post.c ---- */

/* Queue a note, which for post() has no lists. Without memory it is lost, as any note may be. */
void post(struct detect *detect, uint64_t to, struct message message);
void post_renewal(struct detect *detect, const struct renewal *renewal);
void post_clear(struct detect *detect);

#endif
