/* SPDX-License-Identifier: BSD-3-Clause */
/* Chooses the waiting tasks to ask, and asks the master for barriers that are late. */
#include "web/waits.h"

#include "base/json.h"
#include "health/waits.h"
#include "health/words.h"
#include "web/model.h"
#include "pvm3.h"

enum {
    THREADS = 4, /* a task that sleeps outside PVM blocks one for half a second */
    QUESTIONS_PER_TICK = 5
};
#define TICK_S 0.25

static int questions_left;
static double tick_s;
static bool are_all_asked; /* in this tick */

static bool is_due(const struct task *task)
{
    return task->host && task->is_enrolled && task->activity == ACTIVITY_WAITS &&
           (task->seen.wait.is_urgent || task->seen.wait.asked_s == 0) &&
           !host_is_silent(task->host);
}

static struct task *choose_task(void)
{
    struct task *urgent = NULL, *longest = NULL, *shortest = NULL;
    MAP_EACH(struct task, task, &model.tasks) {
        if (!is_due(task))
            continue;
        const struct seen_wait *wait = &task->seen.wait;
        if (wait->is_urgent && (!urgent || wait->asked_s < urgent->seen.wait.asked_s))
            urgent = task;
        if (!longest || task->active_s < longest->active_s)
            longest = task;
        if (!shortest || task->active_s > shortest->active_s)
            shortest = task;
    }
    are_all_asked = !longest;
    if (!urgent && model_is_large())
        questions_left = MIN_OF(questions_left, 2);
    if (urgent && questions_left > 2) /* the last two questions of a tick are kept for the others */
        return urgent;
    return questions_left % 2 ? longest : shortest;
}

/* Releases the lock meanwhile. */
static const char *ask_daemon(const char *topic, int tid)
{
    char *report;
    model_unlock();
    const int status = pvm_inquire((char *)topic, tid, 0, &report);
    model_lock();
    return status < 0 ? "" : report;
}

void waits_add_members(struct strbuf *json, struct facts *wait)
{
    char words[128];
    members_add(json, wait);
    if (!want_is_of_mpi(wait))
        return;
    want_describe(wait, words, sizeof(words));
    json_addf(json, "mpi:%s", words);
}

static void keep_answer(struct task *task, const char *report)
{
    struct facts facts = {0};
    strbuf_fini(&task->wait);
    if (facts_next(&facts, &report) && str_equal(facts_text(&facts, "state", ""), "waits")) {
        json_addf(&task->wait, "{");
        waits_add_members(&task->wait, &facts);
        json_addf(&task->wait, "since:%.3f}", task->seen.wait.since_s);
    }
    facts_fini(&facts);
}

static void ask_task(struct task *task)
{
    const int tid = task->seen.tid;
    questions_left--;
    task->seen.wait.asked_s = now_s();
    task->seen.wait.is_urgent = false;
    const char *report = ask_daemon("wait", tid);
    task = map_get(&model.tasks, (uint64_t)tid);
    if (!task || task->seen.wait.asked_s == 0)
        return;
    waits_take(&model.tasks, &task->seen, report, now_s());
    keep_answer(task, report);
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
            waits_find_deadlocks(&model.tasks, tick_s);
        }
        struct task *task = questions_left && !are_all_asked ? choose_task() : NULL;
        if (task)
            ask_task(task);
        else
            model_sleep(TICK_S);
    }
    model_unlock();
    return unused;
}

/* ---- barriers and teams ---- */

static void list_barriers(void)
{
    struct map groups = {0};
    if (waits_find_late_groups(&model.tasks, now_s(), &groups) < 0)
        need(NULL);
    replace_text(&model.barriers, groups.count ? ask_daemon("gates", 0) : "");
    map_fini(&groups);
}

static void *ask_master(void *unused)
{
    model_lock();
    while (!model.is_over) {
        if (model_is_watched()) {
            replace_text(&model.teams, ask_daemon("teams", pvm_tidtohost(pvm_mytid())));
            list_barriers();
        } else {
            model_await_watcher();
        }
        model_sleep(1);
    }
    model_unlock();
    return unused;
}

void waits_start(void)
{
    for (int i = 0; i < THREADS; i++)
        machine_thread_start(ask_tasks, NULL);
    machine_thread_start(ask_master, NULL);
}
