/* SPDX-License-Identifier: BSD-3-Clause */
/* Passes input to the failure detector and acts on its output. */
#include "core/hosts/alive.h"

#include "base/each.h"
#include "base/ids.h"
#include "base/report.h"
#include "core/hosts/master.h"
#include "core/hosts/suspend.h"
#include "core/state/state.h"
#include "core/tasks/start.h"

#include <string.h>

int alive_begin(struct node *node)
{
    struct detect_config config = {.self = node->config.epoch,
                                   .dead_after_ns = node->config.dead_after_ns,
                                   .seed = node_random(node)};
    node->detect = detect_create(&config, node->now_ns);
    node->alive.lease_until_ns = UINT64_MAX;
    return node->detect ? 0 : -1;
}

void alive_fini(struct node *node)
{
    detect_destroy(node->detect);
    node->detect = NULL;
}

/* ---- input ---- */

static uint32_t vote_weight(const uint64_t *ids, size_t count, uint64_t tie, uint64_t id)
{
    if (!ids_contain(ids, count, id))
        return 0;
    return id == tie ? LOG_WEIGHT_TIE : LOG_WEIGHT;
}

/* Lists the union of the old and the new voters. */
static size_t list_voters(const struct log_voters *now, struct detect_voter *list)
{
    size_t count = 0;
    for (size_t i = 0; i < now->count; i++)
        list[count++].id = now->ids[i];
    ARRAY_EACH(id, now->old_ids, now->old_count) {
        if (!vote_weight(now->ids, now->count, now->tie, *id))
            list[count++].id = *id;
    }
    ARRAY_EACH(voter, list, count) {
        voter->weight = vote_weight(now->ids, now->count, now->tie, voter->id);
        voter->old_weight = vote_weight(now->old_ids, now->old_count, now->old_tie, voter->id);
    }
    return count;
}

void alive_report_voters(const struct node *node, struct strbuf *report)
{
    struct detect_voter voters[2 * LOG_VOTERS_MAX];
    const size_t count = node->log ? list_voters(log_voters(node->log), voters) : 0;
    ARRAY_EACH(voter, voters, count) {
        const struct host *host = host_by_epoch(&node->hosts, voter->id);
        if (host)
            report_text(report, "host", host->info.name);
        report_number(report, "votes", voter->weight);
        report_number(report, "old_votes", voter->old_weight);
        report_end(report);
    }
}

static int sync_members(struct node *node)
{
    size_t count = 0;
    uint64_t *members = arena_calloc(&node->scratch, node->hosts.count, sizeof(*members));
    if (!members)
        return -1;
    HOSTS_EACH(host, &node->hosts)
        members[count++] = host->info.epoch;
    return detect_set_members(node->detect, members, count, node->now_ns);
}

/* A voter follows elections; other hosts only learn the result from the log. */
static uint64_t leader_here(const struct node *node)
{
    /* A master that gave up its vote is named in the table until another is elected. If it claimed
     * to lead meanwhile, the voters would keep it and refuse every candidate. */
    if (log_is_voter(node->log, node->config.epoch) || node->master == node->config.epoch)
        return log_leader(node->log);
    return node->master;
}

static void sync_log_state(struct node *node)
{
    uint64_t leader = leader_here(node);
    uint64_t term = log_term(node->log);
    detect_set_applied(node->detect, log_applied_index(node->log));
    if (leader == node->alive.leader && term == node->alive.term)
        return;
    CHECK(leader != node->config.epoch || log_is_leader(node->log));
    node->alive.leader = leader;
    node->alive.term = term;
    detect_set_leader(node->detect, leader, term, node->now_ns);
}

void alive_members_changed(struct node *node)
{
    struct detect_voter voters[2 * LOG_VOTERS_MAX];
    if (!node->detect)
        return;
    sync_log_state(node); /* first, because the new configuration came from this leader */
    size_t count = list_voters(log_voters(node->log), voters);
    if (detect_set_voters(node->detect, voters, count, log_voters_index(node->log),
                          node->now_ns) < 0 ||
        sync_members(node) < 0)
        node_fatal(node, "no memory to watch the hosts");
    node->alive.is_due = node->alive.has_new_members = true;
}

void alive_heard(struct node *node, uint64_t peer)
{
    if (node->detect)
        detect_heard(node->detect, peer, node->now_ns);
}

void alive_note(struct node *node, const struct event *event)
{
    struct message message;
    const struct peer *peer = peer_find(node, event->peer);
    if (!node->detect || (peer && peer->role == PEER_JOINER)) /* join_call() */
        return;
    if (peer && peer->role == PEER_LOST) {
        suspend_tell_removed(node, event->peer);
        return;
    }
    node->alive.is_due = true;
    sync_log_state(node);
    if (message_decode(event->bytes.data, event->bytes.length, &node->scratch, &message) < 0 ||
        detect_receive(node->detect, event->peer, &message, node->now_ns) < 0)
        node->counters.peer_malformed++;
}

void alive_dead(struct node *node, uint64_t epoch, const char *why)
{
    const struct host *host = host_by_epoch(&node->hosts, epoch);
    if (!node->detect || !host)
        return;
    node_log(node, LOG_LEVEL_INFO, "host \"%s\": %s", host->info.name, why);
    node->alive.is_due = true;
    detect_dead(node->detect, epoch, node->now_ns);
}

void alive_death_notice(struct node *node, const struct event *event)
{
    alive_dead(node, event->peer, "its watchdog reports that it is dead");
}

/* ---- findings ---- */

static void explain_lost_lease(const struct node *node)
{
    struct detect_cause causes[DETECT_CAUSES_MAX];
    const size_t count = detect_lease_causes(node->detect, causes);
    ARRAY_EACH(cause, causes, count) {
        const struct host *host = host_by_epoch(&node->hosts, cause->id);
        node_log(node, LOG_LEVEL_INFO, "lease not renewed: host \"%s\" %s",
                 host ? host->info.name : "?", cause->reason);
    }
}

static void handle_finding(struct node *node, const struct detect_news *news)
{
    const struct host *host = host_by_epoch(&node->hosts, news->id);
    struct peer *peer = peer_find(node, news->id);
    const char *name = host ? host->info.name : "?";
    if (peer && (news->kind == DETECT_SUSPECTED || news->kind == DETECT_REFUTED))
        peer->is_silent = news->kind == DETECT_SUSPECTED;
    if (peer && news->kind == DETECT_DEAD)
        peer->is_dead = true;
    switch (news->kind) {
    case DETECT_SUSPECTED:
        node_log(node, LOG_LEVEL_INFO, "host \"%s\": silent", name);
        break;
    case DETECT_REFUTED:
        node_log(node, LOG_LEVEL_INFO, "host \"%s\": responds again", name);
        master_mark_for_removal(node, news->id, false);
        break;
    case DETECT_REMOVE:
        if (peer && !peer->is_marked_for_removal)
            node_log(node, LOG_LEVEL_INFO, "host \"%s\": silent for too long", name);
        master_mark_for_removal(node, news->id, true);
        break;
    case DETECT_LEADER_HEARD:
        log_leader_heard(node->log, news->id, news->term, node->now_ns);
        break;
    case DETECT_VOTER_HEARD:
        log_voter_heard(node->log, news->id, news->at_ns);
        break;
    case DETECT_DEAD:
        log_dead(node->log, news->id, node->now_ns);
        master_mark_for_removal(node, news->id, true);
        suspend_host_dead(node);
        break;
    case DETECT_BEHIND:
        log_ask_for_more(node->log, news->id);
        break;
    case DETECT_LEASE_LOST:
        explain_lost_lease(node);
        suspend_begin(node);
        break;
    }
}

void alive_poll(struct node *node)
{
    struct detect_news news;
    if (!node->detect || (!node->alive.is_due && node->now_ns < detect_deadline(node->detect)))
        return;
    node->alive.is_due = true;
    sync_log_state(node);
    detect_expire(node->detect, node->now_ns);
    while (detect_next(node->detect, &news))
        handle_finding(node, &news);
}

/* ---- output ---- */

void alive_send_note(struct node *node, uint64_t to, const struct message *message)
{
    struct slice bytes = node_encode(message);
    if (!bytes.buf) {
        node_fatal(node, "no memory");
    } else if (host_by_epoch(&node->hosts, to) && peer_find(node, to)) {
        struct effect *effect = node_effect(node, EFFECT_PEER_NOTE);
        effect->peer = to;
        effect->bytes = slice_hold(bytes);
    }
    slice_drop(&bytes);
}

static void publish_lease(struct node *node)
{
    uint64_t until_ns = detect_lease_until(node->detect);
    if (until_ns == node->alive.lease_until_ns || node->suspension.is_on)
        return;
    node->alive.lease_until_ns = until_ns;
    node_effect(node, EFFECT_LEASE)->until_ns = until_ns;
}

static size_t add_recipient(const struct node *node, uint64_t *peers, size_t count, uint64_t epoch)
{
    if (epoch == node->config.epoch || !peer_find(node, epoch) || count == DEATH_NOTICES_MAX)
        return count;
    if (!ids_contain(peers, count, epoch))
        peers[count++] = epoch;
    return count;
}

/* The recipients are the master and the voters, which can act on the notice, and the hosts that
 * watch this one. The shell can seal a notice only for a peer with a session. The watchers matter
 * most, because they forward it (docs/dev/elections.md). */
static void publish_recipients(struct node *node)
{
    uint64_t peers[DEATH_NOTICES_MAX];
    uint64_t watchers[DETECT_WATCHERS_MAX];
    const struct log_voters *voters = log_voters(node->log);
    struct alive *alive = &node->alive;
    alive->has_new_members = false;
    size_t count = add_recipient(node, peers, 0, node->master);
    for (size_t i = 0; i < voters->count; i++)
        count = add_recipient(node, peers, count, voters->ids[i]);
    size_t watcher_count = detect_watchers(node->detect, watchers);
    for (size_t i = 0; i < watcher_count; i++)
        count = add_recipient(node, peers, count, watchers[i]);
    if (count == alive->death_notice_count &&
        memcmp(peers, alive->death_notices, count * sizeof(peers[0])) == 0)
        return;
    alive->death_notice_count = count;
    memcpy(alive->death_notices, peers, count * sizeof(peers[0]));
    struct effect *effect = node_effect(node, EFFECT_DEATH_NOTICES);
    uint64_t *copy = arena_calloc(&node->effects->arena, count, sizeof(*copy));
    if (!copy)
        node_fatal(node, "no memory");
    else
        memcpy(copy, peers, count * sizeof(peers[0]));
    effect->peers = copy;
    effect->peer_count = copy ? count : 0;
}

void alive_flush(struct node *node)
{
    struct message message;
    uint64_t to;
    if (!node->detect || !node->alive.is_due)
        return;
    node->alive.is_due = false;
    sync_log_state(node);
    while (!node->is_broken && detect_pull(node->detect, &node->scratch, &to, &message))
        alive_send_note(node, to, &message);
    publish_lease(node);
    if (node->alive.has_new_members)
        publish_recipients(node);
    if (!node->alive.may_act && node_may_act(node)) {
        node->alive.may_act = true;
        start_held(node);
    }
}

uint64_t alive_deadline(const struct node *node)
{
    return node->detect ? detect_deadline(node->detect) : UINT64_MAX;
}
