/* SPDX-License-Identifier: BSD-3-Clause */
/* Collects the reports of a view's hosts, and ends the view. */
#include "core/groups/view_end.h"

#include "base/each.h"
#include "base/mem.h"
#include "core/state/state.h"

struct waiting_call {
    struct wire_group_call name;
    uint64_t passed; /* by its host */
    uint8_t kind;
    uint32_t grace_ms;
};

struct view_end {
    uint64_t view;
    enum view_step proposed;
    struct map reported; /* flags by host number */
    size_t settled;      /* so many of the first hosts of the view have reported or are gone */
    uint64_t passed;     /* the most of any host */
    struct waiting_call *calls;
    size_t call_count;
    size_t call_capacity;
};

static struct view_ends *ends_of(struct node *node)
{
    return &node->group_calls.view_ends;
}

static void drop_end(struct node *node, uint64_t group)
{
    struct view_end *end = map_remove(&ends_of(node)->by_group, group);
    map_fini(&end->reported);
    mem_free(end->calls);
    mem_free(end);
}

void view_ends_fini(struct node *node)
{
    struct map *by_group = &ends_of(node)->by_group;
    while (by_group->count)
        drop_end(node, by_group->entries[0].key);
    map_fini(by_group);
}

/* NULL without memory. */
static struct view_end *end_of(struct node *node, const struct group *group)
{
    struct view_end *end = map_get(&ends_of(node)->by_group, group->id);
    if (end && end->view == group->view.number)
        return end;
    if (end)
        drop_end(node, group->id);
    end = map_make(&ends_of(node)->by_group, group->id, sizeof(*end));
    if (!end) {
        node_fatal(node, "no memory for the calls of a group");
        return NULL;
    }
    end->view = group->view.number;
    node->group_calls.barriers_changed = true;
    return end;
}

/* ---- reports ---- */

static int take_report(struct view_end *end, uint32_t host, const struct wire_dm_stopped *stopped)
{
    if (map_get_flags(&end->reported, host))
        return 0;
    if (MEM_GROW(&end->calls, &end->call_capacity, end->call_count + stopped->calls.count) < 0)
        return -1;
    for (size_t i = 0; i < stopped->calls.count; i++)
        end->calls[end->call_count++] = (struct waiting_call){
            stopped->calls.items[i], stopped->passed, stopped->kind, stopped->grace_ms};
    end->passed = MAX_OF(end->passed, stopped->passed);
    return map_put_flags(&end->reported, host, 1);
}

void stopped_message(struct node *node, uint64_t peer, const struct message *message)
{
    const struct wire_dm_stopped *stopped = &message->dm_stopped;
    const struct group *group = group_by_id(&node->groups, stopped->group);
    const struct host *host = host_by_epoch(&node->hosts, peer);
    if (!node_is_master(node) || !host || !group || group->view.number != stopped->view ||
        group->view.state == VIEW_ENDED)
        return;
    struct view_end *end = end_of(node, group);
    node->group_calls.barriers_changed = true;
    if (end && view_place(&group->view, host->info.number) >= 0 &&
        take_report(end, host->info.number, stopped) < 0)
        node_fatal(node, "no memory for the calls of a group");
}

/* ---- commands ---- */

static bool have_all_stopped(struct view_end *end, const struct view *view)
{
    while (end->settled < view->host_count &&
           (!view->hosts[end->settled] || map_get_flags(&end->reported, view->hosts[end->settled])))
        end->settled++;
    return end->settled == view->host_count;
}

static bool propose_step(struct node *node, struct view_end *end, uint64_t group,
                         enum view_step step, struct wire_group_call_list released)
{
    const struct message command = {
        .type = CMD_GROUP_PASS,
        .cmd_group_pass = {.group = group, .view = end->view, .calls = released, .step = step}};
    if (!command_propose(node, &command))
        return false;
    end->proposed = step;
    return true;
}

/* The calls of the hosts that have passed the most barriers become the next pending barrier. */
static int count_next_barrier(struct node *node, const struct view_end *end,
                              const struct group *group)
{
    struct list *pending = &node->group_calls.pending_barriers;
    struct wire_dm_barrier arrived = {.group = group->id, .kind = GROUP_CALL_BARRIER};
    for (size_t i = 0; i < group->view.count; i++) {
        if (group->view.tids[i])
            arrived.count++;
    }
    ARRAY_EACH(call, end->calls, end->call_count) {
        arrived.grace_ms = call->grace_ms;
        arrived.calls = (struct wire_group_call_list){1, &call->name};
        if (call->passed < end->passed)
            continue;
        if (call->kind == GROUP_CALL_BARRIER &&
            pending_barriers_arrive(pending, group, &arrived) < 0)
            return -1;
        if (call->kind == GROUP_CALL_VERDICT &&
            pending_barriers_announce(pending, group, &arrived) < 0)
            return -1;
    }
    return 0;
}

static bool propose_end(struct node *node, struct view_end *end, const struct group *group)
{
    struct wire_group_call *names = arena_calloc(&node->scratch, end->call_count, sizeof(*names));
    struct wire_group_call_list released = {0, names};
    for (size_t i = 0; names && i < end->call_count; i++) {
        if (end->calls[i].passed < end->passed)
            names[released.count++] = end->calls[i].name;
    }
    if (!names || !propose_step(node, end, group->id, VIEW_ENDS, released))
        return false;
    if (count_next_barrier(node, end, group) < 0)
        node_fatal(node, "no memory for the calls of a group");
    return true;
}

/* Proposes the next step of the view. Returns false if that must be tried again. */
static bool advance_end(struct node *node, struct view_end *end, const struct group *group)
{
    if (end->proposed == VIEW_ENDS)
        return true;
    if (have_all_stopped(end, &group->view))
        return propose_end(node, end, group);
    return group->view.state == VIEW_CLOSING || end->proposed == VIEW_CLOSES ||
           propose_step(node, end, group->id, VIEW_CLOSES, (struct wire_group_call_list){0});
}

bool view_ends_run(struct node *node)
{
    const struct map *by_group = &ends_of(node)->by_group;
    bool is_done = true;
    for (size_t i = by_group->count; i-- > 0;) {
        struct view_end *end = by_group->entries[i].value;
        const struct group *group = group_by_id(&node->groups, by_group->entries[i].key);
        if (!group || group->view.number != end->view || group->view.state == VIEW_ENDED)
            drop_end(node, by_group->entries[i].key);
        else
            is_done &= advance_end(node, end, group);
    }
    return is_done;
}
