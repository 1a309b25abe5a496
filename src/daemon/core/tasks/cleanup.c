/* SPDX-License-Identifier: BSD-3-Clause */
/* Finds and drops what is kept under the tids of ended tasks. */
#include "core/tasks/cleanup.h"

#include "base/each.h"
#include "core/messages/contact.h"
#include "core/messages/flow.h"
#include "core/messages/mcast.h"
#include "core/messages/unknown_host.h"
#include "core/tasks/child.h"

/* The maps are sets of tids. */
struct search {
    uint32_t number; /* of their host */
    struct map all;
    struct map quiet;
    struct map held;
    int status;
};

static void add_all(struct search *search, struct map *set, const struct wire_u32s *tids)
{
    ARRAY_EACH(tid, tids->items, tids->count) {
        if (tid_host_number(*tid) == search->number)
            search->status |= map_put_flags(set, *tid, 1);
    }
}

static bool is_in(const struct search *search, const struct map *set, uint32_t tid)
{
    return tid_host_number(tid) == search->number && map_get(set, tid);
}

static void hold_tid(struct search *search, uint32_t tid)
{
    if (is_in(search, &search->all, tid))
        search->status |= map_put_flags(&search->held, tid, 1);
}

/* ---- frames under way ---- */

static void hold_mcasts(struct search *search, const struct map *mcasts)
{
    MAP_EACH(const struct mcast, mcast, mcasts) {
        hold_tid(search, mcast->source);
        for (size_t entry = 0; entry < mcast->count; entry++)
            hold_tid(search, mcast->entries[entry].tid);
    }
}

/* The flow of a multicast does not name its receivers, so all of the source's contacts count. */
static void hold_flows(const struct node *node, struct search *search)
{
    MAP_EACH(const struct flow, flow, &node->flows) {
        const struct sender *sender = map_get(&node->senders, flow->source);
        hold_tid(search, flow->source);
        hold_tid(search, flow->destination);
        if (!sender || flow->destination != tid_of_daemon(search->number))
            continue;
        for (size_t entry = 0; entry < sender->last.count; entry++)
            hold_tid(search, (uint32_t)sender->last.entries[entry].key);
    }
}

static void hold_frames(const struct node *node, struct search *search)
{
    hold_flows(node, search);
    hold_mcasts(search, &node->mcasts_in);
    hold_mcasts(search, &node->mcasts_out);
    LIST_EACH_ENTRY(struct held_frame, held, &node->unknown_host_frames, link)
        hold_tid(search, held->frame.source);
}

/* ---- references ---- */

static void hold_references(const struct node *node, struct search *search)
{
    TASKS_EACH(task, &node->tasks) {
        hold_tid(search, (uint32_t)task->parent);
        ARRAY_EACH(sink, task->sinks, ARRAY_LEN(task->sinks))
            hold_tid(search, (uint32_t)sink->tid);
    }
    MAP_EACH(const struct child, child, &node->children) {
        hold_tid(search, child->tid);
        hold_tid(search, (uint32_t)child->sink.tid);
        hold_tid(search, child->owned.owner);
    }
    for (size_t i = 0; i < node->groups.by_tid.count; i++)
        hold_tid(search, (uint32_t)node->groups.by_tid.entries[i].key);
    for (size_t i = 0; i < node->teams.by_tid.count; i++)
        hold_tid(search, (uint32_t)node->teams.by_tid.entries[i].key);
}

/* ---- dropping ---- */

static bool is_quiet(void *context, uint32_t tid)
{
    const struct search *search = context;
    return is_in(search, &search->quiet, tid);
}

static void drop_watchers(struct search *search, struct map *watchers)
{
    for (size_t i = watchers->count; i-- > 0;) {
        const struct map_entry watch = watchers->entries[i];
        if (is_quiet(search, (uint32_t)watch.key2))
            map_remove2(watchers, watch.key, watch.key2);
    }
}

/* Drops what the rolls of groups and the ring of finished multicasts have of these tids. */
static void drop_history(struct node *node, bool (*is_meant)(void *, uint32_t), void *context)
{
    rolls_retire(&node->groups.rolls, is_meant, context);
    ARRAY_EACH(done, node->mcasts_done, MCASTS_DONE) {
        if (is_meant(context, done->source))
            *done = (struct mcast_name){0};
    }
}

static void drop_quiet(struct node *node, struct search *search, bool is_urgent)
{
    drop_history(node, is_quiet, search);
    sender_forget_gone(node->own, is_quiet, search);
    MAP_EACH(struct sender, sender, &node->senders)
        sender_forget_gone(sender, is_quiet, search);
    TASKS_EACH(task, &node->tasks) {
        drop_watchers(search, &task->watchers);
        search->status |= contacts_release(node, task, search->number, &search->quiet, is_urgent,
                                           &search->held);
    }
}

int cleanup_release(struct node *node, uint32_t number, const struct wire_dm_retire *question,
                    struct wire_u32s *held)
{
    struct search search = {.number = number};
    add_all(&search, &search.all, &question->draining);
    add_all(&search, &search.all, &question->quiet);
    add_all(&search, &search.quiet, &question->quiet);
    hold_frames(node, &search);
    hold_references(node, &search);
    if (search.quiet.count > 0)
        drop_quiet(node, &search, question->is_urgent);
    uint32_t *items = arena_calloc(&node->scratch, search.held.count, sizeof(*items));
    *held = (struct wire_u32s){.items = items};
    for (; items && held->count < search.held.count; held->count++)
        items[held->count] = (uint32_t)search.held.entries[held->count].key;
    map_fini(&search.all);
    map_fini(&search.quiet);
    map_fini(&search.held);
    return items ? search.status : -1;
}

static bool is_of_host(void *number, uint32_t tid)
{
    return tid_host_number(tid) == *(const uint32_t *)number;
}

void cleanup_host_added(struct node *node, uint32_t number)
{
    drop_history(node, is_of_host, &number);
    contacts_host_added(node, number);
}
