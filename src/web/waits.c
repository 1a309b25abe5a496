/* SPDX-License-Identifier: BSD-3-Clause */
/* Asks waiting tasks, and searches the graph of their answers for cycles. */
#include "web/waits.h"

#include "base/hash.h"
#include "web/model.h"
#include "web/request.h"
#include "pvm3.h"

#include <string.h>

enum {
    THREADS = 4, /* a task that sleeps outside PVM blocks one for half a second */
    QUESTIONS_PER_TICK = 5,
    BARRIER_LATE_S = 10,
    CONFIRM_S = 3 /* a reported wait is confirmed this often */
};
#define TICK_S 0.25

static int questions_left;
static double tick_s;
static bool are_all_asked; /* in this tick */

static struct task *awaited_by(const struct task *task)
{
    return task->wait.from ? map_get(&model.tasks, (uint64_t)task->wait.from) : NULL;
}

static void confirm(struct task *task, double age_s)
{
    task->wait.is_urgent |= tick_s > task->wait.asked_s + age_s;
}

/* The answers came at different times. They prove a deadlock only if all the waits overlap for
 * longer than a message travels. */
static void report_cycle(struct task *first)
{
    double begin_s = 0, end_s = now_s();
    struct task *task = first;
    do {
        begin_s = MAX_OF(begin_s, task->wait.since_s);
        end_s = MIN_OF(end_s, task->wait.asked_s);
    } while ((task = awaited_by(task)) != first);
    const bool is_proven = end_s > begin_s + TICK_S;
    do {
        confirm(task, is_proven ? CONFIRM_S : TICK_S);
        if (is_proven)
            strbuf_addf(&model.cycles, "%s\"t%x\"%s,", task == first ? "[" : "",
                        (unsigned)task->tid, awaited_by(task) == first ? "]" : "");
    } while ((task = awaited_by(task)) != first);
}

static void find_cycles(void)
{
    static uint64_t walk;
    const uint64_t first_walk = walk + 1;
    strbuf_fini(&model.cycles);
    for (size_t i = 0; i < model.tasks.count; i++) {
        struct task *task = model.tasks.entries[i].value;
        for (walk++; task && task->wait.walk < first_walk; task = awaited_by(task))
            task->wait.walk = walk;
        if (task && task->wait.walk == walk)
            report_cycle(task);
    }
}

static bool is_due(const struct task *task)
{
    return task->host && task->is_enrolled && task->activity == ACTIVITY_WAITS &&
           (task->wait.is_urgent || task->wait.asked_s == 0) && !host_is_silent(task->host);
}

static struct task *choose(void)
{
    struct task *urgent = NULL, *longest = NULL, *shortest = NULL;
    for (size_t i = 0; i < model.tasks.count; i++) {
        struct task *task = model.tasks.entries[i].value;
        if (!is_due(task))
            continue;
        if (task->wait.is_urgent && (!urgent || task->wait.asked_s < urgent->wait.asked_s))
            urgent = task;
        if (!longest || task->active_s < longest->active_s)
            longest = task;
        if (!shortest || task->active_s > shortest->active_s)
            shortest = task;
    }
    are_all_asked = !longest;
    if (!urgent && model_is_large())
        questions_left = MIN_OF(questions_left, 2);
    return urgent && questions_left > 2 ? urgent : questions_left % 2 ? longest : shortest;
}

static uint64_t group_of(struct facts *facts)
{
    const char *name = facts_text(facts, "group", NULL);
    return name ? hash_bytes(HASH_BEGIN, name, strlen(name)) : 0;
}

/* A wait with a time limit can end by itself, and so can that of one of several threads. */
static void take_answer(struct task *task, const char *report)
{
    struct facts facts;
    facts_init(&facts);
    facts_next(&facts, &report);
    const char *from = facts_text(&facts, "from", "");
    task->wait.from = *report || facts_number(&facts, "left", -1) >= 0 ? 0
                                                                       : request_next_tid(&from);
    task->wait.group = group_of(&facts);
    task->wait.since_s = now_s() - facts_number(&facts, "for", 0);
    facts_fini(&facts);
    struct task *next = awaited_by(task);
    if (next && next->wait.asked_s == 0)
        next->wait.is_urgent = true;
}

/* Releases the lock meanwhile. */
static const char *ask(const char *topic, int tid)
{
    char *report;
    model_unlock();
    const int status = pvm_inquire((char *)topic, tid, 0, &report);
    model_lock();
    return status < 0 ? "" : report;
}

static void ask_task(struct task *task)
{
    const int tid = task->tid;
    questions_left--;
    task->wait.asked_s = now_s();
    task->wait.is_urgent = false;
    const char *report = ask("wait", tid);
    task = map_get(&model.tasks, (uint64_t)tid);
    if (task && task->wait.asked_s > 0)
        take_answer(task, report);
}

static void *ask_tasks(void *unused)
{
    model_lock();
    while (!model.is_over) {
        if (!model_is_watched()) {
            model_await_watcher();
            continue;
        }
        if (now_s() >= tick_s + TICK_S) {
            tick_s = now_s();
            questions_left = QUESTIONS_PER_TICK;
            are_all_asked = false;
            find_cycles();
        }
        struct task *task = questions_left && !are_all_asked ? choose() : NULL;
        if (task)
            ask_task(task);
        else
            model_sleep(TICK_S);
    }
    model_unlock();
    return unused;
}

/* ---- barriers ---- */

/* Collects the groups in whose barrier a task has waited for too long. */
static void find_late_groups(struct map *groups)
{
    const double late_s = now_s() - BARRIER_LATE_S;
    for (size_t i = 0; i < model.tasks.count; i++) {
        struct task *task = model.tasks.entries[i].value;
        if (!task->wait.group || task->wait.since_s > late_s || map_get(groups, task->wait.group))
            continue;
        confirm(task, CONFIRM_S);
        map_put(groups, task->wait.group, groups);
    }
}

static void list_late_barriers(void)
{
    struct map groups = {0};
    struct facts facts;
    find_late_groups(&groups);
    const char *report = groups.count ? ask("gates", 0) : "";
    strbuf_fini(&model.barriers);
    for (facts_init(&facts); facts_next(&facts, &report);) {
        if (!map_get(&groups, group_of(&facts)))
            continue;
        strbuf_addf(&model.barriers, "{");
        members_add(&model.barriers, &facts);
        list_close(&model.barriers, "},");
    }
    facts_fini(&facts);
    map_fini(&groups);
}

static void *ask_master(void *unused)
{
    model_lock();
    while (!model.is_over) {
        if (model_is_watched())
            list_late_barriers();
        else
            model_await_watcher();
        model_sleep(1);
    }
    model_unlock();
    return unused;
}

void waits_start(void)
{
    for (int i = 0; i < THREADS; i++)
        thread_start(ask_tasks, NULL);
    thread_start(ask_master, NULL);
}
