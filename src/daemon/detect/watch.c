/* SPDX-License-Identifier: BSD-3-Clause */
/* Probes members, raises suspicions and forwards death notices. */
#include "detect/watch.h"

#include "detect/lease.h"
#include "detect/renewal.h"
#include "detect/verdict.h"

enum {
    TRIES_SUSPECT = 2, /* probes without answer before a suspicion */
    TRIES_RARE = 6,    /* after that many probes the interval grows to TELL */
    THROUGH = 2,       /* intermediaries of an indirect probe */
    MANY = 3           /* this many suspects lower our local health */
};

/* ---- the ring ---- */

size_t detect_watchers(const struct detect *detect, uint64_t *ids)
{
    size_t count = detect->members.count, written = 0;
    if (!detect->me)
        return 0;
    for (size_t i = 1; i <= DETECT_WATCHERS_MAX && i < count; i++)
        ids[written++] = detect->ring[(detect->ring_place + count - i) % count]->id;
    return written;
}

/* The targets are the next members in the ring. Most are in our batch and so need no probe. */
void watch_ring(struct detect *detect)
{
    size_t count = detect->members.count;
    detect->target_count = 0;
    for (size_t i = 1; detect->me && i <= DETECT_WATCHERS_MAX && i < count; i++)
        detect->targets[detect->target_count++] = detect->ring[(detect->ring_place + i) % count];
    detect->probe_ns = detect->target_count
                           ? detect->now_ns + rng_below(&detect->rng, duration(detect, TIME_PROBE))
                           : UINT64_MAX;
}

/* ---- lists ---- */

static void unlist_member(struct member *member)
{
    list_remove(&member->watch_node);
    member->is_watched = member->is_asked = false;
}

void watch_forget(struct member *member)
{
    unlist_member(member);
    verdict_drop(member);
    list_remove(&member->news_node);
}

/* Should we hear from |member| regularly? */
static bool is_expected(const struct detect *detect, const struct member *member)
{
    if (member == detect->me || member->is_dead)
        return false;
    bool renews =
        member->renewed_ns && running(detect) - member->renewed_ns < detect->dead_after_ns;
    bool leads = member->id == detect->leader && detect->me && member_votes(detect->me);
    return renews || leads || (is_leading(detect) && member_votes(member));
}

static void watch_member(struct detect *detect, struct member *member)
{
    /* The list is sorted by heard_ns, so the place is nearly always at the end. */
    struct list *before = detect->watched.prev;
    while (before != &detect->watched &&
           LIST_ENTRY(before, struct member, watch_node)->heard_ns > member->heard_ns)
        before = before->prev;
    list_insert_between(&member->watch_node, before, before->next);
    member->is_watched = true;
}

void watch_heard(struct detect *detect, struct member *member)
{
    if (member->is_suspected) {
        member->is_suspected = false;
        if (member->news & NEWS_SUSPECTED)
            member->news &= (uint8_t)~NEWS_SUSPECTED;
        else
            member_news(detect, member, NEWS_REFUTED);
    }
    verdict_drop(member);
    unlist_member(member);
    if (list_is_empty(&detect->asked))
        detect->asked_ns = UINT64_MAX;
    if (is_expected(detect, member))
        watch_member(detect, member);
}

/* ---- probes ---- */

static void send_probe(struct detect *detect, uint64_t to, const struct member *about)
{
    post(detect, to,
         (struct message){DM_PROBE, .dm_probe = {about->id, detect->self, about->probe_round}});
}

/* Uses voters, because other intermediaries would need new links just when the network is bad. */
static void probe_through_others(struct detect *detect, const struct member *about)
{
    const struct voters *now = voters_now(detect);
    for (size_t i = 0, asked = 0; now && now->count && i < 4 * THROUGH && asked < THROUGH; i++) {
        const struct member *other =
            member_find(detect, now->list[rng_below(&detect->rng, now->count)].id);
        if (!other || other == detect->me || other == about || other->is_dead ||
            other->is_suspected)
            continue;
        send_probe(detect, other->id, about);
        asked++;
    }
}

static void probe_member(struct detect *detect, struct member *member)
{
    send_probe(detect, member->id, member);
    if (member->tries)
        probe_through_others(detect, member);
    if (member->tries < UINT8_MAX)
        member->tries++;
    const uint64_t wait_ns =
        duration(detect, member->tries > TRIES_RARE ? TIME_TELL : TIME_PROBE_REPLY);
    member->probe_ns = detect->now_ns + MAX_OF(wait_ns, renewal_patience_ns(detect));
    detect->asked_ns = MIN_OF(detect->asked_ns, member->probe_ns);
}

void watch_ask(struct detect *detect, struct member *member)
{
    if (member->is_asked || member->is_dead || member == detect->me)
        return;
    unlist_member(member);
    list_push_back(&detect->asked, &member->watch_node);
    member->is_asked = true;
    member->tries = 0;
    member->probe_round = ++detect->round;
    probe_member(detect, member);
}

void watch_receive_probe(struct detect *detect, uint64_t from, const struct wire_dm_probe *asked)
{
    if (!member_find(detect, from))
        return;
    /* Forward only a probe that comes straight from its origin, so that no chain forms. */
    if (asked->about == detect->self)
        post(detect, from,
             (struct message){DM_PROBED, .dm_probed = {asked->about, asked->origin, asked->round}});
    else if (asked->origin == from && member_find(detect, asked->about))
        post(detect, asked->about, (struct message){DM_PROBE, .dm_probe = *asked});
}

void watch_receive_probed(struct detect *detect, uint64_t from,
                          const struct wire_dm_probed *probed)
{
    struct member *about = member_find(detect, probed->about);
    if (!about || !member_find(detect, from))
        return;
    if (probed->origin == detect->self) {
        if (about->is_asked && about->probe_round == probed->round) {
            about->renewed_ns = 0; /* it is alive, but renews along another path */
            member_heard(detect, about);
        }
    } else if (probed->about == from && member_find(detect, probed->origin)) {
        post(detect, probed->origin, (struct message){DM_PROBED, .dm_probed = *probed});
    }
}

/* ---- suspicion ---- */

static uint64_t suspect_after_ns(const struct detect *detect)
{
    return duration(detect, TIME_SUSPECT) + detect->health * duration(detect, TIME_HEALTH);
}

static void tell_leader(struct detect *detect, struct member *member)
{
    member->told_ns = detect->now_ns;
    if (is_leading(detect))
        verdict_open(detect, member);
    else if (detect->leader && detect->leader != member->id)
        post(detect, detect->leader,
             (struct message){DM_SUSPECTED,
                              .dm_suspected = {member->id, member_silence(detect, member)}});
}

static void suspect_member(struct detect *detect, struct member *member)
{
    size_t suspects = 1;
    member->is_suspected = true;
    member_news(detect, member, NEWS_SUSPECTED);
    LIST_EACH_ENTRY(struct member, each, &detect->asked, watch_node) {
        if (each->is_suspected)
            suspects++;
    }
    if (suspects == MANY)
        health_change(detect, 1);
    tell_leader(detect, member);
}

static void asked_run(struct detect *detect)
{
    uint64_t soon_ns = detect->now_ns + duration(detect, TIME_TOGETHER), next_ns = UINT64_MAX;
    detect->asked_ns = UINT64_MAX;
    LIST_EACH_ENTRY(struct member, member, &detect->asked, watch_node) {
        if (member->probe_ns <= soon_ns) {
            if (!member->is_suspected && member->tries >= TRIES_SUSPECT &&
                member_silence(detect, member) >= suspect_after_ns(detect))
                suspect_member(detect, member);
            else if (member->is_suspected &&
                     detect->now_ns - member->told_ns >= duration(detect, TIME_TELL))
                tell_leader(detect, member);
            probe_member(detect, member);
        }
        next_ns = MIN_OF(next_ns, member->probe_ns);
    }
    detect->asked_ns = next_ns;
}

/* Probes the watched members that have been silent for FRESH. */
static void watched_run(struct detect *detect)
{
    uint64_t enough_ns = duration(detect, TIME_FRESH) - duration(detect, TIME_TOGETHER);
    while (!list_is_empty(&detect->watched)) {
        struct member *member = LIST_FIRST_ENTRY(struct member, &detect->watched, watch_node);
        if (!is_expected(detect, member))
            unlist_member(member);
        else if (member_silence(detect, member) >= enough_ns)
            watch_ask(detect, member);
        else
            return;
    }
}

static void targets_run(struct detect *detect)
{
    if (detect->now_ns + duration(detect, TIME_TOGETHER) < detect->probe_ns)
        return;
    struct member *target = detect->targets[detect->target_next++ % detect->target_count];
    if (member_silence(detect, target) >= duration(detect, TIME_FRESH))
        watch_ask(detect, target);
    uint64_t step_ns = duration(detect, TIME_PROBE);
    /* Shuffle the targets after each cycle. */
    if (detect->target_next % detect->target_count == 0) {
        size_t other = (size_t)rng_below(&detect->rng, detect->target_count);
        struct member *moved = detect->targets[0];
        detect->targets[0] = detect->targets[other];
        detect->targets[other] = moved;
    }
    detect->probe_ns = detect->now_ns + step_ns - rng_below(&detect->rng, step_ns / 16 + 1);
}

/* ---- death notices ---- */

static void tell_dead(struct detect *detect, struct member *dead)
{
    const struct message news = {DM_DEAD, .dm_dead = {dead->id}};
    dead->told_ns = detect->now_ns;
    if (is_leading(detect))
        return;
    if (detect->leader && detect->leader != dead->id) {
        post(detect, detect->leader, news);
        return;
    }
    /* There is no live leader: notify the voters, so that they elect one sooner. */
    const struct voters *now = voters_now(detect);
    for (size_t i = 0; now && i < now->count; i++) {
        const struct member *voter = member_find(detect, now->list[i].id);
        if (voter && voter != detect->me && !voter->is_dead)
            post(detect, voter->id, news);
    }
}

void watch_dead(struct detect *detect, struct member *member)
{
    if (member->is_dead || member == detect->me)
        return;
    member->is_dead = true;
    member->is_suspected = false;
    unlist_member(member);
    member_news(detect, member, NEWS_DEAD);
    if (is_leading(detect))
        verdict_mark_for_removal(detect, member);
    tell_dead(detect, member);
    detect->death_notice_ns =
        MIN_OF(detect->death_notice_ns, detect->now_ns + pace(detect, TIME_DEATH_NOTICE));
}

static void death_notices_run(struct detect *detect)
{
    if (detect->now_ns + pace(detect, TIME_TOGETHER) < detect->death_notice_ns)
        return;
    bool any = false;
    MAP_EACH(struct member, member, &detect->members) {
        if (!member->is_dead)
            continue;
        any = true;
        tell_dead(detect, member);
    }
    detect->death_notice_ns =
        any && !is_leading(detect) ? detect->now_ns + pace(detect, TIME_DEATH_NOTICE) : UINT64_MAX;
}

void watch_leader_changed(struct detect *detect)
{
    MAP_EACH(struct member, member, &detect->members) {
        member->is_marked_for_removal = false;
        if (member->is_dead) {
            if (is_leading(detect))
                verdict_mark_for_removal(detect, member);
            tell_dead(detect, member);
            if (!is_leading(detect))
                detect->death_notice_ns = MIN_OF(detect->death_notice_ns,
                                                 detect->now_ns + pace(detect, TIME_DEATH_NOTICE));
        } else if (member->is_suspected) {
            tell_leader(detect, member);
        } else if (!member->is_asked && !member->is_watched && is_expected(detect, member)) {
            watch_member(detect, member);
        }
    }
}

/* ---- timers ---- */

void watch_postpone(struct detect *detect)
{
    uint64_t at_ns = detect->now_ns + duration(detect, TIME_PROBE_REPLY);
    LIST_EACH_ENTRY(struct member, member, &detect->asked, watch_node)
        member->probe_ns = MAX_OF(member->probe_ns, at_ns);
    if (!list_is_empty(&detect->asked))
        detect->asked_ns = MAX_OF(detect->asked_ns, at_ns);
}

void watch_run(struct detect *detect)
{
    if (!detect->me)
        return;
    death_notices_run(detect);
    if (detect->is_over)
        return;
    if (detect->target_count)
        targets_run(detect);
    watched_run(detect);
    if (detect->asked_ns <= detect->now_ns + duration(detect, TIME_TOGETHER))
        asked_run(detect);
}

uint64_t watch_deadline(const struct detect *detect)
{
    uint64_t at_ns = MIN_OF(detect->asked_ns, detect->death_notice_ns);
    if (detect->is_over)
        return detect->death_notice_ns;
    if (!list_is_empty(&detect->watched)) {
        const struct member *first = LIST_FIRST_ENTRY(struct member, &detect->watched, watch_node);
        at_ns = MIN_OF(at_ns, first->heard_ns + detect->lost_ns + duration(detect, TIME_FRESH));
    }
    if (detect->target_count) {
        const struct member *target = detect->targets[detect->target_next % detect->target_count];
        uint64_t due_ns = target->is_asked || target->is_dead
                              ? detect->probe_ns
                              : target->heard_ns + detect->lost_ns + duration(detect, TIME_FRESH);
        at_ns = MIN_OF(at_ns, MAX_OF(due_ns, detect->probe_ns));
    }
    return at_ns;
}
