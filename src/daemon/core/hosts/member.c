/* SPDX-License-Identifier: BSD-3-Clause */
/* Keeps the peers in step with the host table and drives the log. */
#include "core/hosts/member.h"

#include "base/hash.h"
#include "core/add/add.h"
#include "core/add/identify.h"
#include "core/groups/team_call.h"
#include "core/hosts/alive.h"
#include "core/hosts/halt.h"
#include "core/hosts/join.h"
#include "core/hosts/leave.h"
#include "core/hosts/losses.h"
#include "core/hosts/master.h"
#include "core/hosts/suspend.h"
#include "core/messages/flow.h"
#include "core/messages/mcast_tree.h"
#include "core/messages/route.h"
#include "core/messages/unknown_host.h"
#include "core/replicated/all_applied.h"
#include "core/hosts/replica.h"
#include "core/tasks/copy.h"
#include "core/tasks/manager.h"
#include "core/tasks/notify.h"
#include "core/tasks/cleanup.h"
#include "core/tasks/owner.h"
#include "core/state/wait.h"

#include <string.h>

/* ---- peers ---- */

void member_expect(struct node *node, const struct wire_host *host, const uint8_t *psk,
                   uint32_t psk_epoch)
{
    if (host->epoch != node->config.epoch && !peer_find(node, host->epoch))
        peer_add_with_key(node, PEER_WELCOMER, host, psk, psk_epoch);
}

/* Every other host of the table is a peer with the key of the virtual machine. */
static void sync_peer(struct node *node, const struct wire_host *info)
{
    struct peer *peer = peer_find(node, info->epoch);
    if (info->epoch == node->config.epoch)
        return;
    if (!peer) {
        peer_add_with_key(node, PEER_HOST, info, node->hosts.psk, node->hosts.psk_epoch);
        return;
    }
    peer->role = PEER_HOST;
    timer_stop(node, &peer->timer);
    if (peer->psk_epoch != node->hosts.psk_epoch) {
        peer->psk_epoch = node->hosts.psk_epoch;
        struct effect *effect = node_effect(node, EFFECT_PEER_PSK);
        effect->peer = info->epoch;
        effect->psk_epoch = peer->psk_epoch;
        memcpy(effect->psk, node->hosts.psk, WIRE_KEY_BYTES);
    }
}

void member_drop_welcomers(struct node *node)
{
    MAP_EACH_BACKWARDS(struct peer, peer, &node->peers) {
        if (peer->role == PEER_WELCOMER && !host_by_epoch(&node->hosts, peer->epoch) &&
            timer_set(node, &peer->timer, node->now_ns + PARTING_NS) < 0)
            peer_remove(node, peer->epoch, true);
    }
}

void member_sync_lost(struct node *node)
{
    const struct lost *lost = &node->lost;
    bool is_voter = log_is_voter(node->log, node->config.epoch);
    MAP_EACH_BACKWARDS(const struct peer, peer, &node->peers) {
        if (peer->role == PEER_LOST && (!is_voter || !lost_find(lost, peer->epoch)))
            peer_remove(node, peer->epoch, false);
    }
    for (size_t i = 0; is_voter && i < lost->count; i++) {
        const struct wire_lost *one = &lost->hosts[i];
        struct wire_host info = {.epoch = one->epoch, .public_key = one->public_key};
        if (!peer_find(node, one->epoch) && !peer_add_as(node, PEER_LOST, &info, 0))
            node_fatal(node, "no memory for a lost host");
    }
}

/* ---- changes of the host table ---- */

static const char *removal_words(int32_t reason)
{
    if (reason == REMOVAL_DELETED)
        return "deleted";
    if (reason == REMOVAL_LEFT)
        return "left";
    return reason == REMOVAL_FAILED ? "failed" : "removed";
}

static void forget_host_counts(struct node *node, uint32_t number)
{
    sender_forget_host(node->own, number);
    TASKS_EACH(task, &node->tasks)
        sender_forget_host(task->sender, number);
}

/* Voters order a deleted host to halt and wait briefly for its goodbye. A host that may not know of
 * its removal gets no goodbye on the link, or it could not connect again (core/hosts/suspend.h). */
static void disconnect_removed(struct node *node, uint64_t epoch, int32_t reason)
{
    struct peer *peer = peer_find(node, epoch);
    struct message halt = {.type = DM_HALT, .dm_halt = {.order = 1}};
    if (!peer)
        return;
    const bool tells = reason == REMOVAL_DELETED && log_is_voter(node->log, node->config.epoch);
    if (!tells || peer->is_down || timer_set(node, &peer->timer, node->now_ns + PARTING_NS) < 0) {
        peer_remove(node, epoch, !tells && reason != REMOVAL_FAILED);
        return;
    }
    peer->role = PEER_PARTING;
    flows_forget_peer(node, epoch);
    mcasts_forget_peer(node, epoch);
    node_send(node, epoch, &halt);
}

/* The host has left the table. Ends the requests that wait for it, then notifies watchers. */
static void host_gone(struct node *node, const struct host *host, int32_t reason)
{
    uint64_t epoch = host->info.epoch;
    if (epoch == node->config.epoch && reason == REMOVAL_FAILED) {
        suspend_removed(node);
        return;
    }
    if (epoch == node->config.epoch) {
        halt_begin(node, HALT_ORDERED, EXIT_STATUS_OK,
                   "this host was removed from the virtual machine");
        return;
    }
    node_log(node, LOG_LEVEL_INFO, "host \"%s\": %s", host->info.name, removal_words(reason));
    node->was_deleted[host->info.number] = reason == REMOVAL_DELETED;
    if (reason != REMOVAL_DELETED)
        losses_note(&node->losses, host->info.name, node->now_ns);
    disconnect_removed(node, epoch, reason);
    waits_host_gone(node, epoch);
    mpp_cancel(node, epoch, 0);
    waits_forget_peer(node, epoch);
    copies_host_gone(node, epoch);
    route_host_gone(node, host->info.number);
    manager_host_gone(node, host->info.number);
    if (owner_host_gone(node, host->info.number))
        holders_keep_output(node);
    notify_host_gone(node, host);
    notify_forget_peer(node, epoch);
    forget_host_counts(node, host->info.number);
    /* A deleted host must still receive this entry from its parent. */
    if (log_is_leader(node->log) || reason == REMOVAL_FAILED)
        log_follower_remove(node->log, epoch);
}

static void host_added(struct node *node, const struct wire_host *info)
{
    node_log(node, LOG_LEVEL_INFO, "host \"%s\": added, number %u, %s", info->name, info->number,
             info->arch);
    losses_forget(&node->losses, info->name);
    cleanup_host_added(node, info->number);
    if (info->epoch == node->config.epoch)
        join_done(node, info);
}

/* A snapshot may both add and remove hosts. The new ones become peers first, because a removal
 * may have to be told to them. */
static void table_changed(struct node *node, const struct hosts_change *change)
{
    LIST_EACH_ENTRY(struct host, host, &change->added, added)
        sync_peer(node, &host->info);
    LIST_EACH_ENTRY(struct host, host, &change->removed, link)
        host_gone(node, host, change->reason);
    LIST_EACH_ENTRY(struct host, host, &change->added, added)
        host_added(node, &host->info);
    if (change->has_new_psk) {
        HOSTS_EACH(host, &node->hosts)
            sync_peer(node, &host->info);
    }
    unknown_host_release(node);
    if (change->added_count)
        notify_hosts_added(node, change);
    notify_unknown_hosts(node);
    node->members_changed = true;
}

/* ---- the log ---- */

static int restore_snapshot(struct node *node, const struct log_entry *entry)
{
    struct message state;
    struct hosts_change change;
    if (message_decode(entry->command, entry->length, &node->scratch, &state) < 0 ||
        state.type != CMD_STATE)
        return -1;
    hosts_change_init(&change);
    int failed = replica_restore(node, &state.cmd_state, entry->attachments, &change) < 0;
    if (!failed) {
        table_changed(node, &change);
        teams_react(node);
        commands_restored(node);
        holders_restored(node);
        shm_barriers_close_all(node);
        group_calls_restored(node);
    }
    hosts_change_fini(&change);
    return failed ? -1 : 0;
}

static int apply_entry(struct node *node, const struct log_entry *entry)
{
    struct message command;
    struct hosts_change change;
    if (!entry->command) {
        node->members_changed = true;
        return 0; /* a change of voters */
    }
    if (entry->is_snapshot)
        return restore_snapshot(node, entry);
    if (message_decode(entry->command, entry->length, &node->scratch, &command) < 0)
        return -1;
    node->chain = hash_bytes(node->chain, entry->command, entry->length);
    hosts_change_init(&change);
    int failed = replica_apply(node, &command, &change);
    if (!failed && (change.added_count || change.has_new_psk))
        table_changed(node, &change);
    if (!failed)
        teams_react(node);
    hosts_change_fini(&change);
    return failed;
}

static void apply_committed(struct node *node)
{
    struct log_entry entry;
    while (!node->is_broken && log_next_committed(node->log, &entry)) {
        node->applying = entry.index;
        if (apply_entry(node, &entry) < 0)
            node_fatal(node, "a command of the log could not be applied");
        else
            log_applied(node->log);
    }
}

int member_compact(struct node *node)
{
    struct wr wr = {0};
    struct slices attachments = {0};
    int failed = -1;
    replica_encode(node, &wr, &attachments);
    if (!wr.bad)
        failed = log_compact(node->log, wr.bytes, wr.length, &attachments);
    slices_fini(&attachments);
    wr_fini(&wr);
    return failed;
}

/* Bodies that were deleted from mailboxes stay in memory until the next snapshot. */
static bool snapshot_holds_garbage(const struct node *node)
{
    return !node->is_broken &&
           log_attached_bytes(node->log) > node->mboxes.body_bytes + LOG_BYTES_MAX;
}

/* Proposals of a master that is its own majority are applied in the same step. */
static void run_until_idle(struct node *node)
{
    struct log_entry entry;
    do {
        apply_committed(node);
        if (!node->is_broken)
            services_refresh(node);
        if (node->voters_mark != log_voters_index(node->log))
            node->members_changed = true;
        node->voters_mark = log_voters_index(node->log);
        if (node->members_changed && !node->is_broken)
            master_members_changed(node);
        if (!node->is_broken)
            master_run(node);
        const char *halt_cause = node->is_broken ? NULL : holders_run(node);
        if (halt_cause)
            halt_begin(node, HALT_ORDERS, EXIT_STATUS_OK, halt_cause);
    } while (!node->is_broken && (commands_run(node) || group_calls_run(node) ||
                                  node->master_has_work || log_next_committed(node->log, &entry)));
}

/* The log retries, and a link queues everything, so a long outage would pile up messages.
 * member_peer_up() makes the log send them again. */
static void send_for_log(struct node *node, uint64_t to, const struct message *message)
{
    const struct peer *peer = peer_find(node, to);
    if (!node->suspension.is_on || !peer || !peer->is_down)
        node_send(node, to, message);
}

void member_run_log(struct node *node)
{
    uint64_t to;
    struct message message;
    if (!node->log || node->state == NODE_LOST || node->state == NODE_STOPPED)
        return;
    alive_poll(node);
    suspend_run(node);
    if (log_deadline(node->log) <= node->now_ns)
        log_expire(node->log, node->now_ns);
    run_until_idle(node);
    if (log_wants_compaction(node->log) || snapshot_holds_garbage(node))
        member_compact(node); /* without memory: tried again at the next step */
    while (!node->is_broken && log_pull(node->log, node->now_ns, &node->scratch, &to, &message))
        send_for_log(node, to, &message);
    alive_flush(node);
}

uint64_t member_propose_removal(struct node *node, const uint32_t *numbers, size_t count,
                                int32_t reason, const struct command_id *id,
                                const struct message *answer)
{
    struct message command = {.type = CMD_HOSTS_REMOVE};
    struct wire_cmd_hosts_remove *remove = &command.cmd_hosts_remove;
    remove->numbers = (struct wire_u32s){.count = count, .items = numbers};
    remove->reason = reason;
    node->config.random_bytes(node->config.random_context, remove->psk.bytes,
                              sizeof(remove->psk.bytes));
    uint64_t index = id ? command_append(node, id, &command, answer)
                        : command_propose(node, &command);
    /* Removed hosts must not receive the new key (docs/decisions/0003). */
    for (size_t i = 0; index && i < count; i++) {
        const struct host *host = host_by_number(&node->hosts, numbers[i]);
        if (host)
            log_follower_remove(node->log, host->info.epoch);
    }
    all_applied_note_removal(node, index);
    return index;
}

void member_log_message(struct node *node, uint64_t peer, const struct message *message)
{
    /* Hosts still know a rejoining daemon by its old epoch. Messages to that epoch must not reach
     * the new node, which has lost its log and votes. */
    const bool is_stranger = node->state == NODE_JOINING && node->joining.welcomer != peer &&
                             !node->joining.has_members;
    /* A halting host does not take over. The leader learns that from its goodbye. */
    if (message->type == DM_TAKE_OVER && node->state == NODE_HALTING)
        return;
    /* A new host does not give up while a long snapshot is arriving. */
    if (message->type == DM_SNAPSHOT && node->state == NODE_JOINING && !is_stranger)
        node->joining.until_ns =
            MAX_OF(node->joining.until_ns, node->now_ns + node->config.dead_after_ns / 2);
    if (!node->log || is_stranger || log_receive(node->log, peer, message, node->now_ns) < 0)
        node->counters.peer_malformed++;
    for (struct log_refusal refusal; node->log && log_next_refusal(node->log, &refusal);) {
        const struct host *host = host_by_epoch(&node->hosts, refusal.candidate);
        node_log(node, LOG_LEVEL_INFO, "host \"%s\": vote refused in term %llu, because %s",
                 host ? host->info.name : "?", (unsigned long long)log_term(node->log),
                 refusal.reason);
    }
}

/* ---- links ---- */

void member_peer_up(struct node *node, const struct event *event)
{
    struct peer *peer = peer_find(node, event->peer);
    if (!peer)
        return;
    /* Messages sent before the link first came up were queued, not lost. */
    const bool lost_something = peer->is_down || peer->was_up;
    peer->is_down = false;
    peer->was_up = true;
    if (!lost_something)
        return;
    peer->is_told_to_leave = false;
    if (node->log)
        log_follower_retry(node->log, event->peer);
    if (event->peer == node->master) {
        identify_tell_again(node);
        laptop_tell_again(node);
    }
    if (event->peer == node_master(node))
        master_ask_again(node);
}

/* A lost link does not remove a host; only the detector does. */
void member_peer_down(struct node *node, const struct event *event)
{
    struct peer *peer = peer_find(node, event->peer);
    const struct host *host = host_by_epoch(&node->hosts, event->peer);
    if (!peer)
        return;
    if (peer->role == PEER_LOST) { /* dead, or served by another voter: drop our reply */
        peer_remove(node, event->peer, false);
        member_sync_lost(node);
        return;
    }
    const bool is_expected =
        !host || event->is_orderly || peer->role == PEER_PARTING || node->state == NODE_HALTING;
    node_log(node, is_expected ? LOG_LEVEL_DEBUG : LOG_LEVEL_INFO, "host \"%s\": link lost, %s",
             host ? host->info.name : "?", event->text ? event->text : "no reason given");
    peer->is_down = true;
    node->members_changed |= peer->role == PEER_PARTING; /* it becomes a PEER_LOST */
    if (peer->role == PEER_PARTING || halt_is_for_all(node) ||
        (node->state == NODE_HALTING && node->halting.told == event->peer))
        peer_remove(node, event->peer, false);
    else if (node->state == NODE_JOINING)
        join_peer_down(node, event->peer);
    else if (peer->role == PEER_JOINER)
        add_peer_down(node, event->peer);
}

/* The sender is stopping in order, with its tasks gone. */
void member_goodbye(struct node *node, uint64_t epoch, const struct message *message)
{
    struct peer *peer = peer_find(node, epoch);
    const struct host *host = host_by_epoch(&node->hosts, epoch);
    struct command_id nobody = {0};
    if (host) /* else its removal is logged already */
        node_log(node, LOG_LEVEL_INFO, "host \"%s\": says goodbye, %s", host->info.name,
                 message->dm_goodbye.text);
    if (!peer)
        return;
    peer->has_said_goodbye = true;
    if (peer->role == PEER_PARTING || halt_is_for_all(node))
        peer_remove(node, epoch, true); /* our goodbye lets it stop */
    else if (node_is_master(node) && host && !leave_includes(node, epoch) &&
             leave_begin(node, &nobody, REMOVAL_LEFT, &epoch, 1, NULL, 0) < 0)
        node_fatal(node, "no memory to remove a host");
}

void member_peer_timer(struct node *node, struct timer *timer)
{
    struct peer *peer = CONTAINER_OF(timer, struct peer, timer);
    peer_remove(node, peer->epoch, !lost_find(&node->lost, peer->epoch));
    if (node->log)
        member_sync_lost(node); /* without a goodbye it may not know of its removal */
}
