/* SPDX-License-Identifier: BSD-3-Clause */
/* Starts queued children in batches. */
#include "core/tasks/launch.h"

#include "core/tasks/child.h"
#include "core/tasks/start.h"

void launches_init(struct launches *launches)
{
    list_init(&launches->queue);
    timer_init(&launches->timer, TIMER_LAUNCH);
}

void launch_queue(struct node *node, struct child *child)
{
    list_push_back(&node->launches.queue, &child->launch_link);
    node->launches.was_used = true;
}

void launch_resolved(struct node *node, struct wait *wait)
{
    wait->launched_count--;
    if (list_is_empty(&wait->aside))
        return;
    list_move_back(&node->launches.queue, list_first(&wait->aside));
}

static void launch_child(struct node *node, struct wait *wait, const struct child *child)
{
    wait->launched_count++;
    if (node->state == NODE_HALTING || child->is_unwanted) {
        const char *text = child->is_unwanted ? "its team refuses it" : "this host is halting";
        const struct event refusal = {.kind = EVENT_CHILD_STARTED, .ticket = child->ticket,
                                      .status = STATUS_HOST_FAIL, .text = text};
        child_started(node, &refusal);
    } else if (child->is_on_node || !tasker_connected(node)) {
        start_process(node, child, &wait->request.dm_spawn);
    } else { /* a tasker needs the program's path */
        struct effect *effect = node_effect(node, EFFECT_CHILD_FIND);
        effect->ticket = child->ticket;
        const char *path = wait->program.found.path;
        effect->child.file = node_text(node, path ? path : wait->request.dm_spawn.file);
    }
}

static bool may_launch(const struct node *node)
{
    return node->launches.in_batch < LAUNCH_BATCH &&
           (node->state == NODE_HALTING || (node->state == NODE_RUNNING && node_may_act(node)));
}

void launch_run(struct node *node)
{
    struct launches *launches = &node->launches;
    while (!list_is_empty(&launches->queue) && may_launch(node)) {
        struct child *child = LIST_FIRST_ENTRY(struct child, &launches->queue, launch_link);
        list_remove(&child->launch_link);
        struct wait *wait = map_get(&node->waits.by_number, child->wait);
        if (!child->is_on_node && wait->launched_count >= LAUNCH_WINDOW) {
            list_push_back(&wait->aside, &child->launch_link);
            continue;
        }
        launch_child(node, wait, child);
        if (++launches->in_batch == LAUNCH_BATCH)
            timer_require(node, &launches->timer, node->now_ns);
    }
}

void launch_timer(struct node *node, struct timer *timer)
{
    node->launches.in_batch = 0;
}
