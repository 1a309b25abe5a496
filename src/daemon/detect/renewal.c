/* SPDX-License-Identifier: BSD-3-Clause */
/* Starts, routes, confirms and retries lease renewals. */
#include "detect/renewal.h"

#include "base/each.h"
#include "base/ids.h"
#include "detect/lease.h"

#include <stdlib.h>
#include <string.h>

enum {
    FORWARDS_PER_HOP = 2,   /* one lap for the initiator, one more for piggybacked renewals */
    BATCH = 8,              /* neighbours in the ring that renew together */
    TRIES_UNRESPONSIVE = 2, /* unanswered direct requests that make a voter unresponsive */
    FALLBACKS = 2,          /* renewals by way of the leader before the voters are asked directly */
    FALLBACKS_LOSSY = 1,    /* the same when renewals get lost */
    FALLBACKS_FIRST = 8     /* the same until this member may act */
};

/* ---- departures ---- */

/* Notes the time at which a renewal leaves, from which its lease will count. Returns its round. */
static uint32_t record_departure(struct detect *detect)
{
    uint32_t round = ++detect->round;
    detect->departures[round % DEPARTURES_KEPT] =
        (struct departure){.round = round, .at_ns = detect->now_ns};
    detect->departed_ns = detect->now_ns;
    return round;
}

/* Marks |round| as returned. Returns its departure time, or 0 if it is too old. */
static uint64_t departure_home(struct detect *detect, uint32_t round)
{
    struct departure *departure = &detect->departures[round % DEPARTURES_KEPT];
    if (departure->round != round)
        return 0;
    departure->is_home = true;
    return departure->at_ns;
}

/* Was a recent renewal lost, not just late? */
static bool renewal_was_lost(const struct detect *detect)
{
    ARRAY_EACH(departure, detect->departures, DEPARTURES_KEPT) {
        uint64_t ago_ns = detect->now_ns - departure->at_ns;
        if (departure->round && !departure->is_home && ago_ns >= duration(detect, TIME_GONE) &&
            ago_ns < duration(detect, TIME_LOSSY))
            return true;
    }
    return false;
}

/* Little is left of the lease, or of the time to get the first one. */
static bool is_urgent(const struct detect *detect)
{
    return !detect->is_over && detect->has_lease &&
           detect->lease_until_ns < detect->now_ns + duration(detect, TIME_URGENT);
}

uint64_t renewal_patience_ns(const struct detect *detect)
{
    if (detect->members.count <= CROWD ||
        detect->now_ns - detect->last_home_ns >= duration(detect, TIME_GONE))
        return 0;
    return MIN_OF(2 * detect->last_trip_ns, duration(detect, TIME_ROUND));
}

/* The retry timeout, with linear backoff. It is long at first, because the usual cause is overload,
 * which retries make worse. It is short on a lossy network. */
static uint64_t backoff_ns(const struct detect *detect)
{
    uint64_t reply_ns = duration(detect, TIME_REPLY), most_ns = duration(detect, TIME_ROUND);
    if (is_urgent(detect))
        return duration(detect, TIME_REPLY_MIN);
    if (!detect->is_confirmed && !detect->is_over) /* spawns wait for the first lease */
        reply_ns = pace(detect, TIME_REPLY);
    if (detect->is_confirmed && (detect->is_lossy || detect->tries || member_votes(detect->me))) {
        uint64_t by_trips = MAX_OF(detect->trip_ns * 4, duration(detect, TIME_REPLY_MIN));
        reply_ns = detect->trip_ns ? MIN_OF(by_trips, most_ns) : reply_ns;
        most_ns = MAX_OF(duration(detect, TIME_REPLY), reply_ns);
    }
    return MIN_OF(reply_ns * (1 + detect->tries + detect->fallbacks), most_ns);
}

/* Patience takes at most half of what is left of the lease, since the cause may be a loss. */
static uint64_t reply_ns(const struct detect *detect)
{
    const uint64_t left_ns = detect->is_over ? UINT64_MAX : detect->lease_until_ns - detect->now_ns;
    return MAX_OF(backoff_ns(detect), MIN_OF(renewal_patience_ns(detect), left_ns / 2));
}

static unsigned fallbacks_max(const struct detect *detect)
{
    if (!detect->is_confirmed && !detect->is_over)
        return FALLBACKS_FIRST;
    return detect->is_lossy ? FALLBACKS_LOSSY : FALLBACKS;
}

static uint64_t newest_voters(const struct detect *detect)
{
    const struct voters *now = voters_now(detect);
    return now ? now->index : 0;
}

static void renewal_add_self(struct detect *detect, struct renewal *renewal, size_t hop,
                             uint32_t round)
{
    renewal->piggybacks[renewal->piggyback_count++] =
        (struct wire_piggyback){.hop = (uint8_t)hop, .round = round};
    if (is_leading(detect)) {
        renewal->leader = (uint8_t)(hop + 1);
        renewal->term = detect->term;
        renewal->follows = 0;
    }
}

static void renewal_send(struct detect *detect, uint32_t round, const uint64_t *hops, size_t count)
{
    struct renewal renewal = {
        .next = 1, .hop_count = count + 1, .voters_index = newest_voters(detect),
        .applied = detect->applied};
    renewal.hops[0] = detect->self;
    memcpy(renewal.hops + 1, hops, count * sizeof(*hops));
    renewal_add_self(detect, &renewal, 0, round);
    post_renewal(detect, &renewal);
}

/* ---- choosing the path ---- */

struct candidate {
    uint64_t id;
    uint64_t order;
};

static int candidate_compare(const void *a, const void *b)
{
    uint64_t x = ((const struct candidate *)a)->order, y = ((const struct candidate *)b)->order;
    if (x == y)
        return 0;
    return x < y ? -1 : 1;
}

/* Orders the voters along the ring from this member on, so that neighbours take the same path.
 * Retries alternate the direction, so that one stalled voter cannot block them all. */
static uint64_t candidate_order(const struct detect *detect, const struct member *voter,
                                bool leader_first)
{
    if (leader_first && voter->id == detect->leader)
        return 0;
    uint64_t distance = voter->hash - detect->me->hash;
    return MAX_OF(detect->renewals % 2 ? -distance : distance, 1);
}

static size_t candidates_find(const struct detect *detect, struct candidate *candidates,
                              bool leader_first)
{
    const struct voters *now = voters_now(detect);
    size_t count = 0;
    for (size_t i = 0; i < now->count; i++) {
        const struct member *voter = member_find(detect, now->list[i].id);
        if (voter && voter != detect->me && !voter->is_dead &&
            voter->unresponsive_until_ns <= detect->now_ns)
            candidates[count++] = (struct candidate){
                .id = voter->id, .order = candidate_order(detect, voter, leader_first)};
    }
    qsort(candidates, count, sizeof(*candidates), candidate_compare);
    return count;
}

struct chosen {
    uint64_t self;
    const uint64_t *ids;
    size_t count;
};

static bool is_chosen(const void *context, uint64_t id)
{
    const struct chosen *chosen = context;
    return id == chosen->self || ids_contain(chosen->ids, chosen->count, id);
}

/* Picks enough responsive voters for a majority; returns 0 if there are too few. On a good network
 * a voter visits all others, so that one note serves them all. */
static size_t voters_choose(const struct detect *detect, uint64_t *hops, bool leader_first)
{
    struct candidate candidates[DETECT_VOTERS_MAX];
    struct chosen chosen = {.self = detect->self, .ids = hops};
    size_t count = candidates_find(detect, candidates, leader_first);
    bool to_all = member_votes(detect->me) && !detect->was_hard, enough = false;
    for (size_t i = 0; i < count && chosen.count < HOPS_MAX - 1 && (to_all || !enough); i++) {
        hops[chosen.count++] = candidates[i].id;
        enough = enough || voters_majority(voters_now(detect), is_chosen, &chosen);
    }
    return enough ? chosen.count : 0;
}

/* Lists the other non-voters of this member's batch, so that they can piggyback. Batches are fixed
 * segments of the ring, and fall into step after a few rounds. */
static size_t batch_choose(const struct detect *detect, uint64_t *hops, size_t room)
{
    size_t first = detect->ring_place / BATCH * BATCH, count = 0;
    size_t size = MIN_OF((size_t)BATCH, detect->members.count - first);
    for (size_t i = 1; i < size && count < room; i++) {
        const struct member *member = detect->ring[first + (detect->ring_place - first + i) % size];
        if (!member_votes(member) && !member->is_dead && !member->is_suspected)
            hops[count++] = member->id;
    }
    return count;
}

/* The fallback path starts and ends at the leader, so it uses only links that exist already, or at
 * one other voter if the leader is silent. Otherwise hundreds of hosts could start thousands of
 * handshakes at once. */
static size_t fallback_choose(const struct detect *detect, uint64_t *hops)
{
    size_t count = voters_choose(detect, hops, true);
    if (!count || count == HOPS_MAX - 1)
        return 0;
    hops[count] = hops[0];
    return count + 1;
}

static size_t batch_path_choose(const struct detect *detect, uint64_t *hops)
{
    uint64_t voters[HOPS_MAX];
    size_t count = voters_choose(detect, voters, false);
    if (!count)
        return 0;
    size_t batch = batch_choose(detect, hops, HOPS_MAX - 1 - count);
    memcpy(hops + batch, voters, count * sizeof(*voters));
    return batch + count;
}

static size_t path_choose(struct detect *detect, uint64_t *hops)
{
    if (member_votes(detect->me))
        return voters_choose(detect, hops, true);
    bool is_near = detect->trip_ns && detect->trip_ns < duration(detect, TIME_REPLY) / 4;
    if (is_near && !detect->was_hard)
        return batch_path_choose(detect, hops);
    size_t count = fallback_choose(detect, hops);
    detect->fallbacks = count > 0 ? 1 : 0;
    return count ? count : voters_choose(detect, hops, false);
}

/* ---- asking directly ---- */

/* Picks an intermediary: a voter that has confirmed this round, else a probe target, else NULL. */
static struct member *choose_intermediary(struct detect *detect)
{
    const struct voters *now = voters_now(detect);
    size_t from = (size_t)rng_below(&detect->rng, now->count);
    for (size_t i = 0; i < now->count; i++) {
        struct member *voter = member_find(detect, now->list[(from + i) % now->count].id);
        if (voter && voter != detect->me && voter->granted_ns >= detect->goal_ns)
            return voter;
    }
    /* Probe targets need no new link. */
    if (!detect->target_count)
        return NULL;
    struct member *any = detect->targets[rng_below(&detect->rng, detect->target_count)];
    return !any->is_dead && !any->is_suspected ? any : NULL;
}

/* Reports DETECT_BEHIND, at a limited rate. */
static void report_behind(struct detect *detect, struct member *other)
{
    if (detect->now_ns - detect->behind_ns < duration(detect, TIME_TELL))
        return;
    detect->behind_ns = detect->now_ns;
    member_news(detect, other, NEWS_BEHIND);
}

static void ask_directly(struct detect *detect)
{
    const struct voters *now = voters_now(detect);
    struct member *through = detect->tries >= TRIES_UNRESPONSIVE ? choose_intermediary(detect)
                                                                 : NULL;
    bool only_leader = detect->lease_start_ns >= detect->goal_ns;
    uint32_t round = record_departure(detect);
    if (through && !only_leader) /* the unresponsive voters may have been replaced */
        report_behind(detect, through);
    for (size_t i = 0; i < now->count; i++) {
        struct member *voter = member_find(detect, now->list[i].id);
        if (!voter || voter == detect->me || voter->is_dead ||
            (only_leader && voter->id != detect->leader) ||
            (voter->granted_ns && voter->granted_ns >= detect->goal_ns))
            continue;
        if (detect->tries >= TRIES_UNRESPONSIVE)
            voter->unresponsive_until_ns = detect->now_ns + detect->dead_after_ns;
        renewal_send(detect, round, (const uint64_t[]){voter->id}, 1);
        if (through && through != voter)
            renewal_send(detect, round, (const uint64_t[]){through->id, voter->id, through->id}, 3);
    }
    detect->round_ns = detect->now_ns + reply_ns(detect);
    detect->tries++;
    if (detect->tries == TRIES_UNRESPONSIVE)
        health_change(detect, 1);
}

/* Retries a non-voter's late renewal on the fallback path. Returns false if it must ask
 * directly. */
static bool fallback_begin(struct detect *detect)
{
    uint64_t hops[HOPS_MAX];
    struct member *leader = member_find(detect, detect->leader);
    if (member_votes(detect->me) || detect->tries || is_urgent(detect))
        return false;
    if (detect->fallbacks >= fallbacks_max(detect)) {
        /* A crowd that asks directly opens a link for each member and voter. */
        if (detect->members.count <= CROWD || !detect->is_confirmed || !leader ||
            leader->unresponsive_until_ns > detect->now_ns)
            return false;
        leader->unresponsive_until_ns = detect->now_ns + detect->dead_after_ns;
    }
    size_t count = fallback_choose(detect, hops);
    if (!count)
        return false;
    detect->fallbacks++;
    detect->renewals++;
    renewal_send(detect, record_departure(detect), hops, count);
    detect->round_ns = detect->now_ns + reply_ns(detect);
    return true;
}

static void round_begin(struct detect *detect)
{
    uint64_t hops[HOPS_MAX];
    detect->is_lossy = renewal_was_lost(detect);
    detect->is_waiting = true;
    detect->is_piggybacking = false;
    detect->goal_ns = detect->now_ns;
    detect->tries = detect->fallbacks = 0;
    detect->renewals = 0;
    size_t count = path_choose(detect, hops);
    if (!count) {
        ask_directly(detect);
        return;
    }
    detect->renewals = 1;
    renewal_send(detect, record_departure(detect), hops, count);
    detect->round_ns = detect->now_ns + reply_ns(detect);
}

/* Is the next round due while only the leader's confirmation is missing? */
static bool is_round_overtaken(const struct detect *detect)
{
    uint64_t start = detect->lease_start_ns;
    return start >= detect->goal_ns && detect->now_ns >= start + duration(detect, TIME_ROUND);
}

void renewal_run(struct detect *detect)
{
    if (!detect->me || !detect->voters_count || voters_alone(detect)) {
        detect->round_ns = UINT64_MAX;
        detect->is_waiting = false;
    } else if (detect->is_waiting && !is_round_overtaken(detect)) {
        if (!fallback_begin(detect))
            ask_directly(detect);
    } else {
        round_begin(detect);
    }
}

void renewal_hurry(struct detect *detect, bool spread)
{
    uint64_t within_ns = spread && detect->members.count > CROWD ? pace(detect, TIME_ROUND) : 0;
    uint64_t at_ns = detect->now_ns + rng_below(&detect->rng, within_ns);
    if (detect->round_ns > at_ns)
        detect->round_ns = at_ns;
}

/* ---- receiving ---- */

/* A direct request that returns unconfirmed suggests that our configuration is out of date
 * (voters_may_confirm()). */
static void note_refusal(struct detect *detect, const struct renewal *renewal,
                         const struct wire_piggyback *piggyback)
{
    struct member *voter = member_find(detect, renewal->hops[1]);
    if (renewal->hop_count == 2 && !piggyback->seen && voter && member_votes(voter)) {
        voter->refused_ns = detect->now_ns;
        report_behind(detect, voter);
    }
}

/* Records the confirmations of this member's returning renewal. */
static void piggyback_home(struct detect *detect, const struct renewal *renewal,
                           const struct wire_piggyback *piggyback)
{
    uint64_t at_ns = departure_home(detect, piggyback->round);
    bool leads = is_leading(detect) && renewal->leader == piggyback->hop + 1 &&
                 renewal->term == detect->term;
    for (size_t i = 0; at_ns && i < renewal->hop_count; i++) {
        struct member *voter = member_find(detect, renewal->hops[i]);
        if (!(piggyback->seen >> i & 1) || !voter || voter == detect->me || !member_votes(voter))
            continue;
        voter->granted_ns = MAX_OF(voter->granted_ns, at_ns);
        voter->unresponsive_until_ns = 0;
        if (leads && renewal->follows >> i & 1) {
            voter->voter_heard_ns = MAX_OF(voter->voter_heard_ns, at_ns);
            member_news(detect, voter, NEWS_VOTER_HEARD);
        }
    }
    note_refusal(detect, renewal, piggyback);
    uint64_t trip_ns = detect->now_ns - at_ns;
    if (at_ns) {
        detect->last_trip_ns = trip_ns;
        detect->last_home_ns = detect->now_ns;
    }
    trip_ns = MIN_OF(trip_ns, duration(detect, TIME_REPLY));
    if (at_ns && renewal->hop_count > 2)
        detect->trip_ns = detect->trip_ns ? (detect->trip_ns * 7 + trip_ns) / 8 : trip_ns;
}

/* A voter also needs the leader's confirmation, which is its heartbeat. */
static bool is_leader_missing(const struct detect *detect)
{
    const struct member *leader = member_find(detect, detect->leader);
    return member_votes(detect->me) && leader && leader != detect->me && !leader->is_dead &&
           leader->granted_ns < detect->goal_ns;
}

/* Ends the round if it has enough confirmations. */
static void round_check(struct detect *detect)
{
    lease_update(detect);
    uint64_t start = detect->lease_start_ns;
    if (!detect->is_waiting || !start || start < detect->goal_ns || is_leader_missing(detect))
        return;
    detect->is_waiting = false;
    detect->was_hard = detect->tries > 0;
    enum detect_time interval = detect->is_piggybacking ? TIME_PIGGYBACK : TIME_ROUND;
    if (detect->was_hard)
        interval = TIME_HARD_ROUND;
    detect->round_ns = start + duration(detect, interval);
}

/* True if a voter has confirmed |piggyback|. A set bit alone does not tell, because the non-voters
 * of a batch set their bits too. */
static bool has_passed_voter(const struct detect *detect, const struct renewal *renewal,
                             const struct wire_piggyback *piggyback)
{
    for (size_t i = 0; i < renewal->hop_count; i++) {
        const struct member *hop =
            piggyback->seen >> i & 1 ? member_find(detect, renewal->hops[i]) : NULL;
        if (hop && member_votes(hop))
            return true;
    }
    return false;
}

static void piggyback_confirm(struct detect *detect, struct renewal *renewal,
                              struct wire_piggyback *piggyback, size_t here)
{
    struct member *member = member_find(detect, renewal->hops[piggyback->hop]);
    if (!member || member->is_dead)
        return;
    if (member_votes(detect->me) && !has_passed_voter(detect, renewal, piggyback))
        member->renewed_ns = running(detect); /* its next renewal will come here first too */
    member->voters_index = MAX_OF(member->voters_index, renewal->voters_index);
    member_heard(detect, member);
    if (voters_may_confirm(detect, renewal->voters_index))
        piggyback->seen |= (uint16_t)(1u << here);
}

static void piggybacks_pass(struct detect *detect, struct renewal *renewal, size_t here)
{
    size_t kept = 0;
    ARRAY_EACH(piggyback, renewal->piggybacks, renewal->piggyback_count) {
        if (piggyback->hop == here) {
            piggyback_home(detect, renewal, piggyback);
            continue;
        }
        piggyback_confirm(detect, renewal, piggyback, here);
        renewal->piggybacks[kept++] = *piggyback;
    }
    renewal->piggyback_count = kept;
}

/* The heartbeat: the leader writes its term, and its followers set their bits. */
static void leader_pass(struct detect *detect, struct renewal *renewal, size_t here)
{
    if (is_leading(detect)) {
        if (renewal->leader != here + 1 || renewal->term != detect->term) {
            renewal->leader = (uint8_t)(here + 1);
            renewal->term = detect->term;
            renewal->follows = 0;
        }
        return;
    }
    if (!renewal->leader || renewal->leader == here + 1)
        return;
    uint64_t leader = renewal->hops[renewal->leader - 1];
    if (renewal->term >= detect->term) {
        detect->has_leader_news = true;
        detect->leader_news = (struct detect_news){
            .kind = DETECT_LEADER_HEARD, .id = leader, .term = renewal->term};
    }
    if (leader == detect->leader && renewal->term == detect->term)
        renewal->follows |= (uint16_t)(1u << here);
}

/* Hosts added together renew at the same instant and would never share a round. The one with the
 * higher id waits longer next time. */
static void renewal_give_way(struct detect *detect, const struct member *first)
{
    if (first->id >= detect->self || detect->is_piggybacking)
        return;
    detect->is_piggybacking = true;
    if (!detect->is_waiting && detect->lease_start_ns)
        detect->round_ns = MAX_OF(detect->round_ns,
                                  detect->lease_start_ns + duration(detect, TIME_PIGGYBACK));
}

/* Joins a passing round if our last departure is at least JOIN old and the path covers a majority.
 * Non-voters join non-voters. Voters join only voters' rounds that visit the leader; other rounds
 * would serve just some of them. */
static void self_piggyback(struct detect *detect, struct renewal *renewal, size_t here)
{
    if (!detect->voters_count || voters_alone(detect) || renewal->piggyback_count == HOPS_MAX ||
        renewal->voters_index != newest_voters(detect))
        return;
    const struct member *first = member_find(detect, renewal->hops[0]);
    if (!first || member_votes(first) != member_votes(detect->me))
        return;
    if (detect->now_ns - detect->departed_ns < duration(detect, TIME_JOIN)) {
        renewal_give_way(detect, first);
        return;
    }
    struct chosen chosen = {
        .self = detect->self, .ids = renewal->hops, .count = renewal->hop_count};
    bool passes_leader = !member_votes(detect->me) || !detect->leader || is_leading(detect) ||
                         !member_find(detect, detect->leader) ||
                         is_chosen(&chosen, detect->leader);
    if (!passes_leader || !voters_majority(voters_now(detect), is_chosen, &chosen))
        return;
    renewal_add_self(detect, renewal, here, record_departure(detect));
    if (detect->is_waiting)
        return;
    detect->is_waiting = true;
    detect->is_piggybacking = true;
    detect->goal_ns = detect->now_ns;
    detect->tries = detect->fallbacks = 0;
    detect->renewals = 1;
    detect->round_ns = detect->now_ns + reply_ns(detect);
}

/* A hop is useful if a renewal returns there, or if it is a live voter that has yet to confirm one.
 * Non-voters are visited on the first lap only, so that they can piggyback. */
static bool is_hop_useful(const struct detect *detect, const struct renewal *renewal, size_t at)
{
    const struct member *member = member_find(detect, renewal->hops[at]);
    bool lives = member && !member->is_dead && !member->is_suspected;
    bool confirms = lives && member_votes(member);
    ARRAY_EACH(piggyback, renewal->piggybacks, renewal->piggyback_count) {
        bool has_seen = piggyback->seen >> at & 1;
        if (piggyback->hop == at || (!has_seen && (confirms || (lives && piggyback->hop == 0))))
            return true;
    }
    return false;
}

static void renewal_forward(struct detect *detect, struct renewal *renewal, size_t here)
{
    if (!renewal->piggyback_count || renewal->forwards >= FORWARDS_PER_HOP * renewal->hop_count)
        return;
    renewal->forwards++;
    for (size_t i = 1; i < renewal->hop_count; i++) {
        size_t at = (here + i) % renewal->hop_count;
        if (renewal->hops[at] == detect->self || !is_hop_useful(detect, renewal, at))
            continue;
        renewal->next = (uint8_t)at;
        post_renewal(detect, renewal);
        return;
    }
}

static int renewal_read(const struct wire_dm_renewal *message, struct renewal *renewal)
{
    size_t hops = message->hops.count, piggybacks = message->piggybacks.count;
    if (hops < 2 || hops > HOPS_MAX || piggybacks > hops || message->next >= hops ||
        message->leader > hops)
        return -1;
    *renewal = (struct renewal){.forwards = message->forwards,
                                .next = message->next,
                                .leader = message->leader,
                                .follows = message->follows,
                                .term = message->term,
                                .voters_index = message->voters_index,
                                .applied = message->applied,
                                .hop_count = hops,
                                .piggyback_count = piggybacks};
    for (size_t i = 0; i < hops; i++)
        renewal->hops[i] = message->hops.items[i].id;
    for (size_t i = 0; i < piggybacks; i++) {
        renewal->piggybacks[i] = message->piggybacks.items[i];
        if (renewal->piggybacks[i].hop >= hops)
            return -1;
    }
    return 0;
}

/* A member that is cut off from its parent learns only from the others' applied index that it is
 * behind. */
static void compare_logs(struct detect *detect, struct renewal *renewal, uint64_t from)
{
    struct member *other = member_find(detect, from);
    if (renewal->applied > detect->applied && detect->missed <= detect->applied) {
        detect->missed = renewal->applied;
        detect->missed_ns = detect->now_ns;
    } else if (renewal->applied > detect->applied && other &&
               detect->now_ns - detect->missed_ns >= duration(detect, TIME_MISSED)) {
        report_behind(detect, other);
    }
    renewal->applied = MAX_OF(renewal->applied, detect->applied);
}

int renewal_receive(struct detect *detect, uint64_t from, const struct wire_dm_renewal *message)
{
    struct renewal renewal;
    if (renewal_read(message, &renewal))
        return -1;
    size_t here = renewal.next;
    if (renewal.hops[here] != detect->self || !detect->me)
        return 0;
    compare_logs(detect, &renewal, from);
    /* The heartbeat comes first, because a returning renewal reads |follows|. */
    leader_pass(detect, &renewal, here);
    piggybacks_pass(detect, &renewal, here);
    round_check(detect);
    self_piggyback(detect, &renewal, here);
    renewal_forward(detect, &renewal, here);
    return 0;
}
