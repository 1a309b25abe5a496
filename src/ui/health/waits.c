/* SPDX-License-Identifier: BSD-3-Clause */
/* Searches the graph of waits for cycles. Each task has at most one edge. */
#include "health/waits.h"

#include "base/hash.h"

struct seen_task *waits_awaited(const struct map *tasks, const struct seen_task *task)
{
    const int tid = task->wait.from ? task->wait.from : task->wait.absentee;
    return tid ? map_get(tasks, (uint64_t)tid) : NULL;
}

uint64_t waits_group_key(struct facts *facts)
{
    const char *name = facts_text(facts, "group", NULL);
    const char *call = facts_text(facts, "call", "");
    if (!name)
        return 0;
    return hash_text(hash_word(HASH_BEGIN, name), call);
}

/* A wait with a time limit can end by itself, and so can a wait in a task with several threads. */
void waits_take(const struct map *tasks, struct seen_task *task, const char *report, double now_s)
{
    struct facts facts = {0};
    facts_next(&facts, &report);
    task->wait.may_end = *report || facts_number(&facts, "left", -1) >= 0;
    task->wait.from = task->wait.may_end ? 0 : facts_tid(&facts, "from");
    task->wait.absentee = 0;
    task->wait.group = waits_group_key(&facts);
    task->wait.since_s = now_s - facts_number(&facts, "for", 0);
    facts_fini(&facts);
    struct seen_task *next = waits_awaited(tasks, task);
    if (next && next->wait.asked_s == 0)
        next->wait.is_urgent = true;
}

/* Chooses among the |missing| members of the barrier |key|. Returns a member whose chain of waits
 * leads back to this barrier; else a member whose chain leads to another barrier; else 0. */
static int choose_absentee(const struct map *tasks, uint64_t key, const char *missing)
{
    int chosen = 0;
    for (int tid; (tid = facts_next_tid(&missing));) {
        const struct seen_task *first = map_get(tasks, (uint64_t)tid), *task = first;
        if (first && first->wait.group == key)
            continue; /* its call is on its way to the master */
        for (size_t steps = 0; task && steps < tasks->count; steps++) {
            if (task->wait.group == key)
                return tid;
            if (!chosen && task->wait.group)
                chosen = tid;
            task = waits_awaited(tasks, task);
        }
    }
    return chosen;
}

void waits_take_barriers(const struct map *tasks, const char *barriers)
{
    for (size_t i = 0; i < tasks->count; i++)
        ((struct seen_task *)tasks->entries[i].value)->wait.absentee = 0;
    FACTS_EACH(facts, barriers) {
        const uint64_t key = waits_group_key(&facts);
        if (!key || facts_number(&facts, "count", 0) != facts_number(&facts, "members", -1))
            continue;
        const int absentee = choose_absentee(tasks, key, facts_text(&facts, "missing", ""));
        for (size_t i = 0; absentee && i < tasks->count; i++) {
            struct seen_wait *wait = &((struct seen_task *)tasks->entries[i].value)->wait;
            if (wait->group == key && !wait->may_end)
                wait->absentee = absentee;
        }
    }
}

static void renew_if_older(struct seen_task *task, double older_than_s)
{
    task->wait.is_urgent |= task->wait.asked_s < older_than_s;
}

/* The tasks were asked at different times. So the cycle is a deadlock only if all its waits were
 * seen to overlap for WAITS_OVERLAP_S; else a message may have been under way. */
static void judge_cycle(const struct map *tasks, struct seen_task *first, double now_s)
{
    double begin_s = first->wait.since_s, end_s = now_s;
    struct seen_task *task = first;
    do {
        begin_s = MAX_OF(begin_s, task->wait.since_s);
        end_s = MIN_OF(end_s, task->wait.asked_s);
    } while ((task = waits_awaited(tasks, task)) != first);
    const bool is_proven = end_s > begin_s + WAITS_OVERLAP_S;
    do {
        task->wait.is_deadlocked = is_proven;
        renew_if_older(task, now_s - (is_proven ? WAITS_CONFIRM_S : WAITS_OVERLAP_S));
    } while ((task = waits_awaited(tasks, task)) != first);
}

void waits_find_deadlocks(const struct map *tasks, double now_s)
{
    for (size_t i = 0; i < tasks->count; i++) {
        struct seen_task *task = tasks->entries[i].value;
        task->wait.walk = 0;
        task->wait.is_deadlocked = false;
    }
    for (size_t walk = 1; walk <= tasks->count; walk++) {
        struct seen_task *task = tasks->entries[walk - 1].value;
        for (; task && !task->wait.walk; task = waits_awaited(tasks, task))
            task->wait.walk = walk;
        if (task && task->wait.walk == walk)
            judge_cycle(tasks, task, now_s);
    }
}

int waits_find_late_groups(const struct map *tasks, double now_s, struct map *groups)
{
    for (size_t i = 0; i < tasks->count; i++) {
        struct seen_task *task = tasks->entries[i].value;
        if (!task->wait.group || task->wait.since_s > now_s - BARRIER_LATE_S ||
            map_get(groups, task->wait.group))
            continue;
        renew_if_older(task, now_s - WAITS_CONFIRM_S);
        if (map_put(groups, task->wait.group, task) < 0)
            return -1;
    }
    return 0;
}
