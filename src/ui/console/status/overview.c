/* SPDX-License-Identifier: BSD-3-Clause */
/* Asks hosts, tasks and runs for what the rules of src/ui/health need. */
#include "console/status/overview.h"

#include "base/each.h"
#include "base/mem.h"
#include "console/common/console.h"
#include "console/common/inquire.h"
#include "console/common/out.h"
#include "console/status/reach.h"
#include "health/waits.h"
#include "health/words.h"
#include "publish/host_table.h"
#include "settings/settings.h"
#include "system/clock.h"

#include <pthread.h>
#include <string.h>
#include <unistd.h>

enum { THREADS_MAX = 32, RUNS_WAIT_US = 1000 * 1000 };

struct gathering {
    struct overview *overview;
    int own_tid;
    size_t host_capacity;
    bool has_master; /* among the hosts that answer; else a question to it would block */
    bool has_failed; /* for lack of memory */
    double deadline_s;
    pthread_mutex_t lock; /* of the tasks and of |next|, while threads ask */
    size_t next;
};

/* This clock begins far above 0, because a survey needs positive times also for earlier events. */
static double now_s(void)
{
    return 1e9 + (double)clock_monotonic_ms() / 1000;
}

static char *keep_text(struct gathering *gathering, const char *text)
{
    char *copy = arena_strdup(&gathering->overview->arena, text);
    gathering->has_failed |= !copy;
    return copy;
}

/* ---- tasks ---- */

static struct overview_task *add_task(struct gathering *gathering, int tid, const char *name,
                                      char *host)
{
    struct overview_task *task = map_make(&gathering->overview->tasks, (uint64_t)tid,
                                          sizeof(*task));
    if (task)
        task->seen = (struct seen_task){
            .tid = tid, .name = keep_text(gathering, name), .host = host};
    gathering->has_failed |= !task;
    return task;
}

/* The daemon knows without waking them which tasks do not wait. */
static void take_states(struct gathering *gathering, int host_tid)
{
    const char *report = inquire_quietly("tasks", host_tid);
    FACTS_EACH(facts, report) {
        struct overview_task *task = map_get(&gathering->overview->tasks,
                                             (uint64_t)facts_tid(&facts, "task"));
        const char *state = facts_text(&facts, "state", "unknown");
        if (!task)
            continue;
        task->seen.name = keep_text(gathering, facts_text(&facts, "name", ""));
        task->is_asleep = str_equal(state, "waits");
        if (facts_number(&facts, "enrolled", 1) < 1)
            task->state = "not enrolled";
        else if (!task->is_asleep && !str_equal(state, "unknown"))
            task->state = keep_text(gathering, state);
    }
}

static void take_failures(struct gathering *gathering, int host_tid, char *host)
{
    const char *report = inquire_quietly("ended", host_tid);
    strbuf_add(&gathering->overview->ended, report, strlen(report));
    gathering->has_failed |= gathering->overview->ended.failed;
    FACTS_EACH(facts, report) {
        const int tid = facts_tid(&facts, "task");
        const char *how = failure_words(&facts);
        if (!how || map_get(&gathering->overview->tasks, (uint64_t)tid))
            continue;
        struct overview_task *task = add_task(gathering, tid, facts_text(&facts, "name", ""), host);
        if (!task)
            break;
        task->state = task->seen.failure = keep_text(gathering, how);
        task->seen.ended_s = now_s() - facts_number(&facts, "ago", 0);
    }
}

static void take_tasks(struct gathering *gathering, int host_tid, char *host)
{
    struct pvmtaskinfo *infos;
    int count;
    if (pvm_tasks(host_tid, &count, &infos) < 0)
        return;
    ARRAY_EACH(info, infos, count) {
        if (info->ti_tid <= 0 || info->ti_tid == gathering->own_tid)
            continue;
        struct overview_task *task = add_task(gathering, info->ti_tid, info->ti_a_out, host);
        if (task)
            task->spawned_as = task->seen.name;
    }
    take_states(gathering, host_tid);
    take_failures(gathering, host_tid, host);
}

/* ---- hosts ---- */

static void add_host(struct gathering *gathering, struct seen_host host)
{
    struct overview *overview = gathering->overview;
    if (host.name &&
        MEM_GROW(&overview->hosts, &gathering->host_capacity, overview->host_count + 1) == 0)
        overview->hosts[overview->host_count++] = host;
    else
        gathering->has_failed = true;
}

static void take_lost_hosts(struct gathering *gathering)
{
    const char *report = inquire_quietly("lost", gathering->own_tid);
    FACTS_EACH(facts, report)
        add_host(gathering,
                 (struct seen_host){.name = keep_text(gathering, facts_text(&facts, "host", "-")),
                                    .state = HOST_LOST,
                                    .heard_s = now_s() - facts_number(&facts, "ago", 0)});
}

static void take_silent_hosts(struct gathering *gathering, const char *report)
{
    HOST_TABLE_EACH(host)
        if (gathering->overview->was_asked[tid_host_number((uint32_t)host->hi_tid)] &&
            !reach_lists(report, host->hi_name))
            add_host(gathering, (struct seen_host){.name = keep_text(gathering, host->hi_name),
                                                   .state = HOST_SILENT});
}

/* A host that waits for a majority asks no other, so it cannot call them silent. */
static void take_hosts(struct gathering *gathering, const char *report)
{
    const int own_host = pvm_tidtohost(gathering->own_tid);
    bool is_alone = false;
    take_lost_hosts(gathering);
    FACTS_EACH(facts, report) {
        char *name = keep_text(gathering, facts_text(&facts, "host", "-"));
        const char *role = facts_text(&facts, "role", "");
        const char *stalled_path = facts_text(&facts, "stalled_path", "");
        gathering->has_master |= str_equal(role, "master");
        is_alone |= str_equal(role, "waits") && facts_tid(&facts, "tid") == own_host;
        add_host(gathering,
                 (struct seen_host){.name = name,
                                    .stalled_path = keep_text(gathering, stalled_path),
                                    .stalled_s = facts_number(&facts, "stalled_for", 0),
                                    .queued_bytes = facts_number(&facts, "queued_bytes", 0)});
        take_tasks(gathering, facts_tid(&facts, "tid"), name);
    }
    if (!is_alone)
        take_silent_hosts(gathering, report);
}

/* ---- waits ---- */

static bool is_due(const struct overview_task *task)
{
    return !task->state && (task->seen.wait.asked_s == 0 || task->seen.wait.is_urgent);
}

static size_t count_due(const struct map *tasks)
{
    size_t count = 0;
    MAP_EACH(const struct overview_task, task, tasks)
        count += is_due(task) ? 1 : 0;
    return count;
}

static void *ask_tasks(void *argument)
{
    struct gathering *gathering = argument;
    const struct map *tasks = &gathering->overview->tasks;
    pthread_mutex_lock(&gathering->lock);
    while (gathering->next < tasks->count && now_s() < gathering->deadline_s) {
        struct overview_task *task = tasks->entries[gathering->next++].value;
        if (!is_due(task))
            continue;
        task->seen.wait = (struct seen_wait){.asked_s = now_s()};
        pthread_mutex_unlock(&gathering->lock);
        const char *report = inquire_quietly("wait", task->seen.tid);
        pthread_mutex_lock(&gathering->lock);
        waits_take(tasks, &task->seen, report, now_s());
        mem_free(task->report);
        task->report = mem_strdup(report);
        gathering->has_failed |= !task->report;
    }
    pthread_mutex_unlock(&gathering->lock);
    return NULL;
}

static void ask_due_tasks(struct gathering *gathering, double limit_s)
{
    pthread_t threads[THREADS_MAX];
    const size_t wanted = MIN_OF(count_due(&gathering->overview->tasks), (size_t)THREADS_MAX);
    size_t count = 0;
    gathering->next = 0;
    gathering->deadline_s = now_s() + limit_s * settings_get(SETTING_PVM_PATIENCE).number;
    while (count + 1 < wanted && pthread_create(&threads[count], NULL, ask_tasks, gathering) == 0)
        count++;
    ask_tasks(gathering);
    while (count > 0)
        pthread_join(threads[--count], NULL);
}

/* A cycle that has only just formed is asked for once more. */
static void take_waits(struct gathering *gathering, int limit_s)
{
    const struct map *tasks = &gathering->overview->tasks;
    ask_due_tasks(gathering, limit_s);
    gathering->overview->unasked = count_due(tasks);
    waits_find_deadlocks(tasks, now_s() + 2 * WAITS_OVERLAP_S);
    if (count_due(tasks) == gathering->overview->unasked)
        return;
    usleep((useconds_t)(2 * WAITS_OVERLAP_S * 1e6));
    ask_due_tasks(gathering, 1);
    gathering->overview->unasked = count_due(tasks);
}

/* ---- the whole ---- */

char *overview_begin(struct overview *overview, const char *command, bool waits_for_all)
{
    *overview = (struct overview){0};
    HOST_TABLE_EACH(host)
        overview->was_asked[tid_host_number((uint32_t)host->hi_tid)] = true;
    const char *report = waits_for_all ? "" : inquire_quietly("versions", 0);
    if (!*report)
        report = inquire(command, "host", 0, 0, "");
    char *copy = report ? mem_strdup(report) : NULL;
    if (report && !copy)
        out_explain("out of memory; see `ulimit -a`");
    return copy;
}

static void find_problems(struct gathering *gathering)
{
    struct overview *overview = gathering->overview;
    const size_t count = overview->viewer.count;
    struct surveyed_run *runs = arena_calloc(&overview->arena, count + 1, sizeof(*runs));
    for (size_t i = 0; runs && i < count; i++)
        runs[i] = run_surveyed(overview->viewer.runs[i]);
    const char *barriers = gathering->has_master ? inquire_quietly("gates", 0) : "";
    const struct survey survey = {.now_s = now_s(),
                                  .hosts = overview->hosts,
                                  .host_count = overview->host_count,
                                  .tasks = &overview->tasks,
                                  .barriers = barriers,
                                  .runs = runs,
                                  .run_count = count};
    gathering->has_failed |= !runs || problems_find(&survey, &overview->problems) < 0;
}

int overview_take(struct overview *overview, const struct console *console, const char *hosts,
                  int limit_s)
{
    struct gathering gathering = {
        .overview = overview, .own_tid = console->tid, .lock = PTHREAD_MUTEX_INITIALIZER};
    const int errors = pvm_setopt(PvmAutoErr, 0);
    take_hosts(&gathering, hosts);
    take_waits(&gathering, limit_s);
    const int status = gathering.has_master ? viewer_look(&overview->viewer, true, RUNS_WAIT_US)
                                            : 0;
    viewer_forget_gone(&overview->viewer); /* one look cannot tell how they have ended */
    if (!gathering.has_failed)
        find_problems(&gathering);
    pvm_setopt(PvmAutoErr, errors);
    if (status < 0)
        out_explain("the runs cannot be listed: %s; try `pvm runs`", pvm_text(status));
    if (gathering.has_failed)
        out_explain("out of memory; see `ulimit -a`");
    return gathering.has_failed ? 1 : 0;
}

void overview_fini(struct overview *overview)
{
    problems_fini(&overview->problems);
    viewer_close(&overview->viewer);
    MAP_EACH(struct overview_task, task, &overview->tasks) {
        mem_free(task->report);
        mem_free(task->seen.tallies);
    }
    map_free_values(&overview->tasks);
    mem_free(overview->hosts);
    strbuf_fini(&overview->ended);
    arena_fini(&overview->arena);
}
