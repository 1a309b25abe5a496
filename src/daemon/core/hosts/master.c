/* SPDX-License-Identifier: BSD-3-Clause */
/* Tracks which host is master, removes failed hosts and changes the voters. */
#include "core/hosts/master.h"

#include "base/each.h"
#include "core/add/add.h"
#include "core/add/addjob.h"
#include "core/add/identify.h"
#include "core/hosts/alive.h"
#include "core/hosts/halt.h"
#include "core/hosts/leave.h"
#include "core/hosts/member.h"
#include "core/tables/voters.h"
#include "core/replicated/all_applied.h"
#include "core/replicated/replicate.h"

void master_init(struct node *node)
{
    hostfile_init(&node->hostfile);
    addjobs_init(node);
    leave_init(node);
    laptop_init(node);
    all_applied_init(node);
}

void master_fini(struct node *node)
{
    addjobs_fini(node);
    all_applied_fini(node);
    leave_fini(node);
    laptop_fini(node);
    hostfile_fini(&node->hostfile);
}

/* ---- the role ---- */

void master_read_hostfile(struct node *node, const struct log_sink *log)
{
    struct hostfile *hostfile = &node->hostfile;
    const struct slice *text = &node->hostfile_text;
    if (hostfile->count || !text->length)
        return;
    const char *copy =
        arena_strndup(&node->scratch, (const char *)text->data, text->length);
    if (!copy || hostfile_read(hostfile, node->hostfile_name, copy, log) < 0)
        node_fatal(node, "no memory for the hostfile");
}

static void begin(struct node *node)
{
    node->lead.is_begun = true;
    leave_master_began(node);
    all_applied_master_began(node);
    node->members_changed = true;
    master_read_hostfile(node, NULL); /* the founder has logged the invalid lines */
    if (node->master_term > 1)
        node_log(node, LOG_LEVEL_INFO, "this host is master now, term %llu",
                 (unsigned long long)node->master_term);
}

static void end(struct node *node)
{
    node->lead.is_begun = false;
    node_log(node, LOG_LEVEL_INFO, "this host is no longer the master");
    add_master_ended(node);
    all_applied_fini(node);
    leave_fini(node);
    pending_barriers_master_ended(node);
}

void master_ask_again(struct node *node)
{
    commands_resend(node);
    all_applied_resend(node);
    group_calls_again(node);
}

static void update_role(struct node *node)
{
    struct master_state *lead = &node->lead;
    uint64_t master = node_master(node);
    if (lead->is_begun && !(node_is_master(node) && lead->announced_term == node->master_term))
        end(node);
    if (!lead->is_begun && node_is_master(node))
        begin(node);
    if (master == lead->announced_master && node->master_term == lead->announced_term)
        return;
    const struct host *host = host_by_epoch(&node->hosts, master);
    if (host && master != node->config.epoch)
        node_log(node, LOG_LEVEL_INFO, "host \"%s\" is master, term %llu", host->info.name,
                 (unsigned long long)node->master_term);
    if (node->master_term != lead->announced_term)
        add_term_began(node);
    lead->announced_master = master;
    lead->announced_term = node->master_term;
    node->alive.is_due = true;
    if (master) {
        map_fini(&node->commands.in_work); /* the requesters will propose these again */
        master_ask_again(node);
    }
    leave_master_changed(node);
}

/* ---- removing failed hosts ---- */

void master_mark_for_removal(struct node *node, uint64_t epoch, bool is_marked_for_removal)
{
    struct peer *peer = peer_find(node, epoch);
    const struct host *host = host_by_epoch(&node->hosts, epoch);
    if (!peer || !host)
        return;
    if (is_marked_for_removal && !peer->is_marked_for_removal && !peer->is_dead &&
        !leave_includes(node, epoch))
        holders_host_silent(node, host);
    peer->is_marked_for_removal = is_marked_for_removal;
    node->lead.has_marked_hosts |= is_marked_for_removal;
}

/* A failed host may join again, unless it was to be deleted. */
static int32_t reason_of(const struct node *node, uint64_t epoch)
{
    return leave_deletes(node, epoch) ? REMOVAL_DELETED : REMOVAL_FAILED;
}

/* Proposes one command for all marked hosts with |reason|. It repeats that in each term, since a
 * proposal may be lost. Returns false if it must be tried again. */
static bool remove_marked_for(struct node *node, int32_t reason)
{
    uint32_t *numbers = arena_calloc(&node->scratch, node->peers.count, sizeof(*numbers));
    size_t count = 0;
    if (!numbers)
        return false;
    MAP_EACH(const struct peer, peer, &node->peers) {
        const struct host *host = host_by_epoch(&node->hosts, peer->epoch);
        if (peer->is_marked_for_removal && host && peer->removal_term != node->master_term &&
            reason_of(node, peer->epoch) == reason)
            numbers[count++] = host->info.number;
    }
    if (count && !member_propose_removal(node, numbers, count, reason, NULL, NULL))
        return false;
    for (size_t i = 0; i < count; i++)
        peer_find(node, host_by_number(&node->hosts, numbers[i])->info.epoch)->removal_term =
            node->master_term;
    return true;
}

static void remove_marked(struct node *node)
{
    if (node->lead.has_marked_hosts && remove_marked_for(node, REMOVAL_FAILED) &&
        remove_marked_for(node, REMOVAL_DELETED))
        node->lead.has_marked_hosts = false;
}

/* ---- choosing voters ---- */

/* A leaving leader keeps its vote; its successor takes it away. */
static bool stays(const void *context, uint64_t epoch)
{
    const struct node *node = context;
    const struct peer *peer = peer_find(node, epoch);
    return epoch == node->config.epoch ||
           (!(peer && peer->is_marked_for_removal) && !leave_includes(node, epoch));
}

static bool is_silent(const struct node *node, uint64_t epoch)
{
    const struct peer *peer = peer_find(node, epoch);
    return peer && peer->is_silent;
}

static bool answers(const void *context, uint64_t epoch)
{
    const struct node *node = context;
    return !is_silent(node, epoch) && !log_is_absent(node->log, epoch);
}

static bool a_voter_is_silent(const struct node *node)
{
    const struct log_voters *voters = log_voters(node->log);
    for (size_t i = 0; i < voters->count; i++) {
        if (is_silent(node, voters->ids[i]))
            return true;
    }
    return false;
}

/* The leader must ask a host that has another parent for its progress. It adds no voter while one
 * is silent: the verdict needs each voter's record of when that host was last heard, and a new
 * voter has none. */
static bool is_caught_up(const void *context, uint64_t epoch)
{
    const struct node *node = context;
    if (epoch == node->config.epoch)
        return true;
    if (a_voter_is_silent(node))
        return false;
    if (log_is_caught_up(node->log, epoch))
        return true;
    (void)log_follower_ask(node->log, epoch); /* without memory: retried in a later step */
    return false;
}

static bool is_mobile(const void *context, uint64_t epoch)
{
    const struct node *node = context;
    const struct peer *peer = peer_find(node, epoch);
    return peer ? peer->is_mobile : node->config.is_mobile;
}

static bool a_voter_leaves(const struct node *node, const struct log_voters *voters)
{
    ARRAY_EACH(id, voters->ids, voters->count) {
        if (*id != node->config.epoch && leave_includes(node, *id))
            return true;
    }
    return false;
}

/* A living voter gives up its vote only after a roll call: others may have died too recently to be
 * suspected, and without this voter there might be no majority left to remove them. */
static void choose_voters(struct node *node)
{
    const struct log_voters *now = log_voters(node->log);
    const uint64_t claimant = laptop_claimant(node);
    struct voters_judge judge = {stays, is_caught_up, answers, node, is_mobile, claimant};
    const bool loses_voter = a_voter_leaves(node, now) || (claimant && !voters_have(now, claimant));
    log_roll_call(node->log, log_voters_settled(node->log) && loses_voter);
    if (!log_voters_settled(node->log))
        return;
    struct voters_wish wish = voters_choose(&node->hosts, now, node->config.epoch, &judge);
    if (voters_differ(now, &wish))
        (void)log_change_voters(node->log, wish.ids, wish.count, wish.tie);
}

/* ---- in every step ---- */

void master_members_changed(struct node *node)
{
    node->members_changed = false;
    if (!node->log || node->state == NODE_JOINING || node->state == NODE_CREATED)
        return;
    replicate_to_children(node);
    member_sync_lost(node);
    alive_members_changed(node);
}

void master_run(struct node *node)
{
    node->master_has_work = false;
    update_role(node);
    identify_tell_master(node);
    laptop_run(node);
    if (!node->lead.is_begun || halt_is_for_all(node))
        return;
    remove_marked(node);
    choose_voters(node);
    leave_run(node);
    add_run(node);
    laptop_yield(node);
    all_applied_run(node);
    pending_barriers_run(node);
}
