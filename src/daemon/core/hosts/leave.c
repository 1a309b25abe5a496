/* SPDX-License-Identifier: BSD-3-Clause */
/* Removes hosts in an orderly way, and transfers leadership if the master is one of them. */
#include "core/hosts/leave.h"

#include "base/each.h"
#include "base/ids.h"
#include "base/mem.h"
#include "core/hosts/halt.h"
#include "core/hosts/member.h"
#include "core/state/state.h"

#include <string.h>

static void leave_destroy(struct leave *leave)
{
    list_remove(&leave->link);
    mem_free(leave->epochs);
    mem_free(leave->results);
    mem_free(leave);
}

int leave_begin(struct node *node, const struct command_id *id, int32_t reason,
                const uint64_t *epochs, size_t count, const int32_t *results, size_t result_count)
{
    struct leave *leave = mem_calloc(1, sizeof(*leave));
    if (!leave)
        return -1;
    list_init(&leave->link);
    leave->id = *id;
    leave->reason = reason;
    leave->epochs = mem_dup(epochs, count * sizeof(*epochs));
    leave->count = count;
    leave->results = mem_dup(results, result_count * sizeof(*results));
    leave->result_count = result_count;
    if (!leave->epochs || (result_count && !leave->results)) {
        leave_destroy(leave);
        return -1;
    }
    list_push_back(&node->leaving.all, &leave->link);
    node->master_has_work = true;
    return 0;
}

static bool has_host(const struct leave *leave, uint64_t epoch)
{
    return ids_contain(leave->epochs, leave->count, epoch);
}

bool leave_includes(const struct node *node, uint64_t epoch)
{
    LIST_EACH_ENTRY(struct leave, leave, &node->leaving.all, link) {
        if (has_host(leave, epoch))
            return true;
    }
    return false;
}

bool leave_deletes(const struct node *node, uint64_t epoch)
{
    LIST_EACH_ENTRY(struct leave, leave, &node->leaving.all, link) {
        if (leave->reason == REMOVAL_DELETED && has_host(leave, epoch))
            return true;
    }
    return false;
}

static size_t count_in_table(const struct node *node, const struct leave *leave)
{
    size_t count = 0;
    for (size_t i = 0; i < leave->count; i++) {
        if (host_by_epoch(&node->hosts, leave->epochs[i]))
            count++;
    }
    return count;
}

static bool has_voter(const struct node *node, const struct leave *leave)
{
    for (size_t i = 0; i < leave->count; i++) {
        if (log_is_voter(node->log, leave->epochs[i]))
            return true;
    }
    return false;
}

static bool any_host_stays(const struct node *node)
{
    HOSTS_EACH(host, &node->hosts) {
        if (!leave_includes(node, host->info.epoch))
            return true;
    }
    return false;
}

/* Takes this host out of |leave|. The epochs are in the order of the successful results. */
static void refuse_own(const struct node *node, struct leave *leave)
{
    size_t at = 0;
    for (size_t i = 0; i < leave->result_count; i++) {
        if (leave->results[i] != STATUS_OK)
            continue;
        if (leave->epochs[at++] != node->config.epoch)
            continue;
        leave->results[i] = STATUS_BAD_PARAM;
        leave->count--;
        memmove(&leave->epochs[at - 1], &leave->epochs[at],
                (leave->count - (at - 1)) * sizeof(*leave->epochs));
        return;
    }
}

/* A new master hears its own host's requests first. If it acted on them at once, two hosts that
 * delete themselves would pass the leadership back and forth for ever. */
static bool awaits_requests(struct node *node)
{
    if (node->state != NODE_RUNNING || node->now_ns >= node->leaving.settled_at_ns)
        return false;
    timer_require(node, &node->leaving.timer, node->leaving.settled_at_ns);
    return true;
}

bool leave_transfer(struct node *node, uint64_t to)
{
    if (to == node->config.epoch || leave_includes(node, to) ||
        log_transfer(node->log, to, node->now_ns) < 0)
        return false;
    node->leaving.transfer_target = to;
    timer_require(node, &node->leaving.timer, node->now_ns + node->config.dead_after_ns);
    return true;
}

bool leave_is_idle(const struct node *node)
{
    return list_is_empty(&node->leaving.all) && !node->leaving.transfer_target;
}

/* Picks a voter that stays. */
static void transfer_leadership(struct node *node)
{
    const struct log_voters *voters = log_voters(node->log);
    if (node->leaving.transfer_target || !log_voters_settled(node->log) || awaits_requests(node))
        return;
    for (size_t i = 0; i < voters->count; i++) {
        if (!leave_transfer(node, voters->ids[i]))
            continue;
        node_log(node, LOG_LEVEL_INFO, "this host is leaving: transferring leadership");
        return;
    }
}

/* The transfer target is leaving too and will not take over. */
static void cancel_transfer(struct node *node)
{
    log_transfer_cancel(node->log);
    node->leaving.transfer_target = 0;
    node->master_has_work = true;
}

static void order_to_leave(struct node *node, const struct leave *leave)
{
    for (size_t i = 0; i < leave->count; i++) {
        struct peer *peer = peer_find(node, leave->epochs[i]);
        if (!peer || peer->role != PEER_HOST || peer->is_told_to_leave || peer->has_said_goodbye)
            continue;
        node_log(node, LOG_LEVEL_INFO, "host \"%s\": to be deleted when its tasks have stopped",
                 host_by_epoch(&node->hosts, peer->epoch)->info.name);
        peer->is_told_to_leave = true;
        halt_send_leave(node, peer->epoch);
    }
}

/* Lists the numbers of the hosts that are still in the table, and whose tasks have ended. */
static size_t list_ready(const struct node *node, const struct leave *leave, uint32_t *numbers)
{
    size_t count = 0;
    ARRAY_EACH(epoch, leave->epochs, leave->count) {
        const struct host *host = host_by_epoch(&node->hosts, *epoch);
        const struct peer *peer = peer_find(node, *epoch);
        if (host && peer && peer->has_said_goodbye)
            numbers[count++] = host->info.number;
    }
    return count;
}

/* The last removal carries the answer. If the requester is removed first, no host applies that
 * entry, and advance() proposes the removal again. */
static void propose_last(struct node *node, struct leave *leave, const uint32_t *numbers,
                         size_t count)
{
    struct message answer = {.type = TM_DELETED};
    answer.tm_deleted.results =
        (struct wire_i32s){.count = leave->result_count, .items = leave->results};
    leave->index = member_propose_removal(node, numbers, count, leave->reason, &leave->id, &answer);
    leave->id.asker = 0;
    if (!leave->index) /* the requester has been told to retry */
        leave_destroy(leave);
}

/* One command is under way at a time, so hosts that are ready together share the next one. */
static void advance(struct node *node, struct leave *leave)
{
    if (log_applied_index(node->log) < leave->index)
        return;
    const size_t left = count_in_table(node, leave);
    if (left == 0 && !leave->id.asker) {
        leave_destroy(leave);
        return;
    }
    uint32_t *numbers = arena_calloc(&node->scratch, leave->count, sizeof(*numbers));
    if (!numbers || has_voter(node, leave) || !log_voters_settled(node->log))
        return;
    order_to_leave(node, leave);
    const size_t ready = list_ready(node, leave, numbers);
    if (ready == left && leave->id.asker)
        propose_last(node, leave, numbers, ready);
    else if (ready)
        leave->index = member_propose_removal(node, numbers, ready, leave->reason, NULL, NULL);
}

/* No other host may stay, if several requests together delete all or the rest have failed. A
 * request to delete this host is then refused; if it leaves by itself, it does so last. */
void leave_run(struct node *node)
{
    const bool is_leaving = leave_includes(node, node->config.epoch);
    if (node->leaving.transfer_target && leave_includes(node, node->leaving.transfer_target))
        cancel_transfer(node);
    if (is_leaving && any_host_stays(node)) {
        transfer_leadership(node);
        return;
    }
    LIST_EACH_ENTRY(struct leave, leave, &node->leaving.all, link) {
        if (is_leaving)
            refuse_own(node, leave);
        advance(node, leave);
    }
}

void leave_timer(struct node *node, struct timer *timer)
{
    node->leaving.transfer_target = 0;
}

void leave_master_began(struct node *node)
{
    const uint64_t settle_ns = detect_pace_ns(node->config.dead_after_ns) / 10;
    node->leaving.settled_at_ns = node->master_term > 1 ? node->now_ns + settle_ns : 0;
    node->leaving.transfer_target = 0;
}

void leave_init(struct node *node)
{
    list_init(&node->leaving.all);
    timer_init(&node->leaving.timer, TIMER_TRANSFER);
}

void leave_fini(struct node *node)
{
    LIST_EACH_ENTRY(struct leave, leave, &node->leaving.all, link)
        leave_destroy(leave);
    timer_stop(node, &node->leaving.timer);
    node->leaving.transfer_target = 0;
}

/* ---- at the leaving host ---- */

static void send_goodbye(struct node *node, uint64_t master)
{
    struct message goodbye = {.type = DM_GOODBYE,
                              .dm_goodbye = {.reason = node->halting.status, .text = "leaving"}};
    node->halting.told = master;
    node_send(node, master, &goodbye);
}

static void hand_over(struct node *node)
{
    struct command_id nobody = {0};
    if (!leave_includes(node, node->config.epoch) &&
        leave_begin(node, &nobody, REMOVAL_LEFT, &node->config.epoch, 1, NULL, 0) < 0)
        node_fatal(node, "no memory to leave");
    transfer_leadership(node);
}

bool leave_is_done(struct node *node)
{
    uint64_t master = node_master(node);
    if (!node->log || node->hosts.count <= 1 || !node->detect)
        return true;
    if (node->suspension.must_rejoin ||
        (node->halting.told && !peer_find(node, node->halting.told)))
        return true; /* the master has removed us */
    if (log_is_leader(node->log))
        hand_over(node);
    else if (master && master != node->halting.told)
        send_goodbye(node, master);
    return false;
}

void leave_master_changed(struct node *node)
{
    node->halting.told = 0;
}
