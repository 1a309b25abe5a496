/* SPDX-License-Identifier: BSD-3-Clause */
/* Searches the graph of waits for cycles. Each task has at most one edge. */
#include "health/waits.h"

#include "base/each.h"
#include "base/hash.h"
#include "base/mem.h"
#include "health/words.h"
#include "wire/tally.h"

#include <stdlib.h>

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

/* ---- messages under way ---- */

static int by_tid(const void *a, const void *b)
{
    return ((const struct seen_tally *)a)->tid - ((const struct seen_tally *)b)->tid;
}

/* Reads a number, and advances *|at| past it and one separator. */
static uint64_t next_count(const char **at)
{
    char *end;
    const uint64_t count = strtoull(*at, &end, 10);
    *at = *end ? end + 1 : end;
    return count;
}

/* Returns false without memory. */
static bool take_tallies(struct seen_task *task, const char *words)
{
    size_t room = 1;
    for (const char *at = words; *at; at++)
        if (*at == 't')
            room++;
    if (!(task->tallies = mem_calloc(room, sizeof(*task->tallies))))
        return false;
    for (struct seen_tally *tally = task->tallies; (tally->tid = facts_next_tid(&words)); tally++) {
        tally->sent = next_count(&words);
        tally->got = next_count(&words);
        tally->input = (int)next_count(&words);
        task->tally_count++;
    }
    qsort(task->tallies, task->tally_count, sizeof(*task->tallies), by_tid);
    return true;
}

static struct seen_tally tally_of(const struct seen_task *task, int tid)
{
    const struct seen_tally none = {.tid = tid};
    const struct seen_tally *found = bsearch(&none, task->tallies, task->tally_count, sizeof(none),
                                             by_tid);
    return found ? *found : none;
}

bool waits_is_under_way(const struct seen_task *sender, const struct seen_task *receiver)
{
    return sender->tallies && receiver->tallies &&
           tally_of(sender, receiver->tid).sent > tally_of(receiver, sender->tid).got;
}

bool waits_any_under_way(const struct map *tasks, bool (*has_ended)(const void *context, int tid),
                         const void *context)
{
    MAP_EACH(const struct seen_task, task, tasks) {
        ARRAY_EACH(tally, task->tallies, task->tally_count) {
            const struct seen_task *other = map_get(tasks, (uint64_t)tally->tid);
            if ((other && waits_is_under_way(task, other)) || tally->input == WIRE_INPUT_PARTIAL ||
                (tally->input == WIRE_INPUT_OPEN && has_ended(context, tally->tid)))
                return true;
        }
    }
    return false;
}

/* ---- waits ---- */

/* A wait with a time limit can end by itself, and so can a wait in a task with several threads. */
void waits_take(const struct map *tasks, struct seen_task *task, const char *report, double now_s)
{
    struct facts facts = {0};
    bool has_failed = false;
    mem_free(task->tallies);
    task->tallies = NULL;
    task->tally_count = 0;
    FACTS_EACH(record, report) {
        const char *words = facts_text(&record, "tallies", NULL);
        has_failed |= words && !task->tallies && !take_tallies(task, words);
    }
    facts_next(&facts, &report);
    task->wait.may_end = has_failed || *report || facts_number(&facts, "left", -1) >= 0;
    task->wait.from = task->wait.may_end ? 0 : facts_tid(&facts, "from");
    task->wait.absentee = 0;
    task->wait.group = waits_group_key(&facts);
    task->wait.since_s = now_s - facts_number(&facts, "for", 0);
    *task->wait.mpi = '\0';
    if (want_is_of_mpi(&facts))
        state_describe(&facts, task->wait.mpi, sizeof(task->wait.mpi));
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
    MAP_EACH(struct seen_task, task, tasks)
        task->wait.absentee = 0;
    FACTS_EACH(facts, barriers) {
        const uint64_t key = waits_group_key(&facts);
        if (!key || facts_number(&facts, "count", 0) != facts_number(&facts, "members", -1))
            continue;
        const char *missing = facts_text(&facts, "missing", "");
        const int absentee = choose_absentee(tasks, key, missing);
        if (absentee)
            MAP_EACH(struct seen_task, task, tasks)
                if (task->wait.group == key && !task->wait.may_end)
                    task->wait.absentee = absentee;
        /* A missing member may still wait for the release from the barrier before. */
        for (int tid; (tid = facts_next_tid(&missing));) {
            struct seen_task *task = map_get(tasks, (uint64_t)tid);
            if (task && task->wait.group == key)
                task->wait.absentee = 0;
        }
    }
}

static void renew_if_older(struct seen_task *task, double older_than_s)
{
    task->wait.is_urgent |= task->wait.asked_s < older_than_s;
}

/* The tasks were asked at different times. So the cycle is a deadlock only if all its waits were
 * seen to overlap for WAITS_OVERLAP_S, and no message is under way along it. */
static void judge_cycle(const struct map *tasks, struct seen_task *first, double now_s)
{
    double begin_s = first->wait.since_s, end_s = now_s;
    struct seen_task *task = first;
    bool is_under_way = false;
    do {
        is_under_way |= waits_is_under_way(waits_awaited(tasks, task), task);
        begin_s = MAX_OF(begin_s, task->wait.since_s);
        end_s = MIN_OF(end_s, task->wait.asked_s);
    } while ((task = waits_awaited(tasks, task)) != first);
    const bool is_proven = !is_under_way && end_s > begin_s + WAITS_OVERLAP_S;
    do {
        task->wait.is_deadlocked = is_proven;
        renew_if_older(task, now_s - (is_proven ? WAITS_CONFIRM_S : WAITS_OVERLAP_S));
    } while ((task = waits_awaited(tasks, task)) != first);
}

void waits_find_deadlocks(const struct map *tasks, double now_s)
{
    MAP_EACH(struct seen_task, task, tasks) {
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
    MAP_EACH(struct seen_task, task, tasks) {
        if (!task->wait.group || task->wait.since_s > now_s - BARRIER_LATE_S ||
            map_get(groups, task->wait.group))
            continue;
        renew_if_older(task, now_s - WAITS_CONFIRM_S);
        if (map_put(groups, task->wait.group, task) < 0)
            return -1;
    }
    return 0;
}
