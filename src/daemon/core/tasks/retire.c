/* SPDX-License-Identifier: BSD-3-Clause */
/* Asks all hosts about the retiring tids of this host, and frees those that nobody holds. */
#include "core/tasks/retire.h"

#include "base/each.h"
#include "core/tasks/cleanup.h"
#include "core/state/wait.h"

enum {
    TID_DRAINING = 1,
    TID_QUIET = 2,
    TID_ASKED = 4 /* it is in the current round, and no host has reported it as held */
};

enum {
    BATCH_MAX = 1024,
    BATCHES_PER_SPACE = 8,
    ROUNDS = 3 /* to drain, to have tasks forget, and to learn that they did */
};
#define ROUND_GAP_NS (NS_PER_S / 100) /* in which tasks answer */

void retiring_init(struct retiring *retiring)
{
    *retiring = (struct retiring){0};
    timer_init(&retiring->timer, TIMER_RETIRE);
}

void retiring_fini(struct node *node)
{
    timer_stop(node, &node->retiring.timer);
    map_fini(&node->retiring.tids);
}

/* A place on a compute node has only a few tids. */
size_t retire_batch(const struct node *node)
{
    size_t space = node->tasks.tid_count;
    if (node->mpp.pool.count > 0)
        space = MIN_OF(space, (size_t)pool_rounds(&node->mpp.pool));
    return MAX_OF(MIN_OF(space / BATCHES_PER_SPACE, BATCH_MAX), 1);
}

bool retire_has(const struct node *node, uint32_t tid)
{
    return map_get(&node->retiring.tids, tid) != NULL;
}

static void schedule_round(struct node *node, uint64_t delay_ns)
{
    if (timer_set(node, &node->retiring.timer, node->now_ns + delay_ns) < 0)
        node_fatal(node, "no memory for a timer");
}

static void begin_rounds(struct node *node)
{
    struct retiring *retiring = &node->retiring;
    if (retiring->rounds_left == 0 && !retiring->is_asking)
        schedule_round(node, 0);
    retiring->rounds_left = ROUNDS;
    retiring->fresh = 0;
}

void retire_tid(struct node *node, uint32_t tid)
{
    if (!node->effects || !tid_is_task(tid) || map_get(&node->senders, tid))
        return;
    if (!retire_has(node, tid))
        node->retiring.fresh++;
    if (map_put_flags(&node->retiring.tids, tid, TID_DRAINING) < 0)
        node_fatal(node, "no memory for an ended task");
    if (node->retiring.fresh >= retire_batch(node))
        begin_rounds(node);
}

void retire_hurry(struct node *node)
{
    node->retiring.is_short = true;
    begin_rounds(node);
}

/* ---- a round ---- */

/* Lists the tids in |step| and marks them as asked. Returns 0, or -1 without memory. */
static int list_step(struct node *node, unsigned step, struct wire_u32s *list)
{
    struct map *tids = &node->retiring.tids;
    uint32_t *items = arena_calloc(&node->scratch, tids->count, sizeof(*items));
    *list = (struct wire_u32s){.items = items};
    for (size_t i = 0; items && i < tids->count; i++) {
        const uint32_t tid = (uint32_t)tids->entries[i].key;
        if (!(map_get_flags(tids, tid) & step))
            continue;
        items[list->count++] = tid;
        if (map_put_flags(tids, tid, step | TID_ASKED) < 0)
            return -1;
    }
    return items ? 0 : -1;
}

static void take_held(struct node *node, const struct wire_u32s *held)
{
    struct map *tids = &node->retiring.tids;
    ARRAY_EACH(tid, held->items, held->count) {
        const unsigned flags = map_get_flags(tids, *tid);
        if (flags && map_put_flags(tids, *tid, flags & ~(unsigned)TID_ASKED) < 0)
            node_fatal(node, "no memory for an ended task");
    }
}

static int ask_hosts(struct node *node, struct wait *wait, const struct message *question)
{
    HOSTS_EACH(host, &node->hosts) {
        const uint64_t epoch = host->info.epoch;
        if (epoch == node->config.epoch)
            continue;
        if (!wait_expect(wait, epoch, 0, 0))
            return -1;
        node_send(node, epoch, question);
    }
    return 0;
}

static int ask_about_tids(struct node *node, struct wait *wait)
{
    struct retiring *retiring = &node->retiring;
    struct message question = {.type = DM_RETIRE};
    struct wire_dm_retire *retire = &question.dm_retire;
    struct wire_u32s held;
    retire->wait = wait->number;
    retire->is_urgent = retiring->is_short ||
                        retiring->tids.count > (size_t)node->tasks.tid_count / 4 * 3;
    if (list_step(node, TID_DRAINING, &retire->draining) < 0 ||
        list_step(node, TID_QUIET, &retire->quiet) < 0 ||
        cleanup_release(node, node->config.number, retire, &held) < 0)
        return -1;
    take_held(node, &held);
    return ask_hosts(node, wait, &question);
}

void retire_timer(struct node *node, struct timer *timer)
{
    struct retiring *retiring = &node->retiring;
    if (node->state != NODE_RUNNING)
        return;
    struct wait *wait = wait_create(node, WAIT_RETIRE, (struct asker){0});
    if (!wait || ask_about_tids(node, wait) < 0) {
        node_fatal(node, "no memory for an ended task");
        return;
    }
    retiring->rounds_left--;
    retiring->is_asking = true;
    wait_start(node, wait);
}

void retire_finish(struct node *node, struct wait *wait)
{
    struct retiring *retiring = &node->retiring;
    for (size_t i = retiring->tids.count; i-- > 0;) {
        const uint32_t tid = (uint32_t)retiring->tids.entries[i].key;
        const unsigned flags = map_get_flags(&retiring->tids, tid);
        if (flags == (TID_QUIET | TID_ASKED))
            map_remove(&retiring->tids, tid);
        else if ((flags & TID_ASKED) && map_put_flags(&retiring->tids, tid, TID_QUIET) < 0)
            node_fatal(node, "no memory for an ended task");
    }
    retiring->is_asking = false;
    if (retiring->tids.count == 0)
        retiring->rounds_left = 0;
    if (retiring->rounds_left > 0)
        schedule_round(node, ROUND_GAP_NS);
    else
        retiring->is_short = false;
}

void retire_question(struct node *node, uint64_t peer, const struct message *message)
{
    const struct host *host = host_by_epoch(&node->hosts, peer);
    struct message answer = {.type = DM_RETIRED, .dm_retired = {.wait = message->dm_retire.wait}};
    if (host &&
        cleanup_release(node, host->info.number, &message->dm_retire, &answer.dm_retired.held) < 0)
        node_fatal(node, "no memory for an ended task");
    else
        node_send(node, peer, &answer);
}

void retire_answer(struct node *node, uint64_t peer, const struct message *message)
{
    struct wait_part *part;
    struct wait *wait = wait_find(node, message->dm_retired.wait, WAIT_RETIRE, peer, &part);
    if (!wait)
        return;
    take_held(node, &message->dm_retired.held);
    wait_answered(node, wait, part);
}
