/* SPDX-License-Identifier: BSD-3-Clause */
/* Tracks open requests and ends each exactly once. */
#include "core/state/wait.h"

#include "base/each.h"
#include "base/mem.h"
#include "core/tasks/manager.h"

struct wait *wait_create(struct node *node, enum wait_kind kind, struct asker asker)
{
    struct wait *wait = mem_calloc(1, sizeof(*wait));
    if (!wait)
        return NULL;
    wait->kind = kind;
    wait->asker = asker;
    list_init(&wait->link);
    list_init(&wait->aside);
    timer_init(&wait->timer, TIMER_WAIT);
    timer_init(&wait->traced, TIMER_TRACED);
    do {
        wait->number = ++node->waits.last_number;
    } while (wait->number == 0 || map_get(&node->waits.by_number, wait->number));
    if (map_put(&node->waits.by_number, wait->number, wait) < 0) {
        wait_destroy(node, wait);
        return NULL;
    }
    list_push_back(&node->waits.all, &wait->link);
    node->counters.requests++;
    return wait;
}

void wait_destroy(struct node *node, struct wait *wait)
{
    if (!wait)
        return;
    map_remove(&node->waits.by_number, wait->number);
    list_remove(&wait->link);
    list_splice_back(&node->launches.queue, &wait->aside);
    timer_stop(node, &wait->timer);
    timer_stop(node, &wait->traced);
    slice_drop(&wait->recipe);
    arena_fini(&wait->arena);
    mem_free(wait->parts);
    mem_free(wait);
}

int wait_keep_request(struct node *node, struct wait *wait)
{
    return message_decode(node->current.data, node->current.length, &wait->arena, &wait->request);
}

struct wait_part *wait_expect(struct wait *wait, uint64_t host, uint32_t first, uint32_t count)
{
    if (MEM_GROW(&wait->parts, &wait->part_capacity, wait->part_count + 1) < 0)
        return NULL;
    struct wait_part *part = &wait->parts[wait->part_count++];
    *part = (struct wait_part){.host = host, .first = first, .count = count};
    wait->parts_open++;
    return part;
}

static void finish_if_done(struct node *node, struct wait *wait)
{
    if (!wait->is_started || wait->parts_open)
        return;
    node->waits.rules[wait->kind].finish(node, wait);
    wait_destroy(node, wait);
}

void wait_start(struct node *node, struct wait *wait)
{
    wait->is_started = true;
    finish_if_done(node, wait);
}

struct wait *wait_find(const struct node *node, uint32_t number, enum wait_kind kind, uint64_t host,
                       struct wait_part **part)
{
    struct wait *wait = map_get(&node->waits.by_number, number);
    if (!wait || wait->kind != kind)
        return NULL;
    ARRAY_EACH(each, wait->parts, wait->part_count) {
        if (each->host == host && !each->is_done) {
            *part = each;
            return wait;
        }
    }
    return NULL;
}

void wait_answered(struct node *node, struct wait *wait, struct wait_part *part)
{
    CHECK(!part->is_done);
    part->is_done = true;
    wait->parts_open--;
    finish_if_done(node, wait);
}

void wait_fail(struct node *node, struct wait *wait, int32_t status)
{
    wait->status = status;
    wait->parts_open = 0;
    wait_start(node, wait);
}

/* Closes the parts of |host| (0 = all) as lost. May free the wait. */
static void lose_parts(struct node *node, struct wait *wait, uint64_t host)
{
    bool lost = false;
    bool was_started = wait->is_started;
    /* The wait must not end during this loop. */
    wait->is_started = false;
    for (size_t i = 0, count = wait->part_count; i < count; i++) {
        if (wait->parts[i].is_done || (host && wait->parts[i].host != host))
            continue;
        wait->parts[i].is_done = true;
        wait->parts_open--;
        lost = true;
        struct wait_part part = wait->parts[i];
        if (node->waits.rules[wait->kind].part_lost)
            node->waits.rules[wait->kind].part_lost(node, wait, &part);
    }
    wait->is_started = was_started;
    if (lost)
        finish_if_done(node, wait);
}

void waits_host_gone(struct node *node, uint64_t host)
{
    LIST_EACH_ENTRY(struct wait, wait, &node->waits.all, link)
        lose_parts(node, wait, host);
}

void wait_timer(struct node *node, struct timer *timer)
{
    lose_parts(node, CONTAINER_OF(timer, struct wait, timer), 0);
}

void waits_forget_conn(struct node *node, const struct conn *conn)
{
    LIST_EACH_ENTRY(struct wait, wait, &node->waits.all, link) {
        if (wait->asker.conn != conn)
            continue;
        /* Children already started here belong to a spawn that goes on. */
        if (wait->kind == WAIT_START)
            wait->asker.conn = NULL;
        else
            wait_destroy(node, wait);
    }
}

void waits_forget_peer(struct node *node, uint64_t peer)
{
    LIST_EACH_ENTRY(struct wait, wait, &node->waits.all, link) {
        if (wait->asker.peer == peer && wait->kind != WAIT_START)
            wait_destroy(node, wait);
    }
}

void asker_answer(struct node *node, const struct asker *asker, const struct message *message)
{
    if (asker->service)
        manager_answer(node, asker, message);
    else if (asker->peer)
        node_send(node, asker->peer, message);
    else
        node_answer(node, asker->conn, message);
}
