/* SPDX-License-Identifier: BSD-3-Clause */
/* One function for each kind of problem. */
#include "health/problems.h"

#include "base/each.h"
#include "base/hash.h"
#include "base/json.h"
#include "base/mem.h"
#include "base/program.h"
#include "base/utf8.h"
#include "health/waits.h"
#include "health/words.h"

#include <stdlib.h>
#include <string.h>

enum { NAMED_MAX = 4, CAUSES_MAX = 3, QUOTED_BYTES_MAX = 120 };

static const char *const kind_names[] = {
    [PROBLEM_LOST_HOST] = "lost host",     [PROBLEM_SILENT_HOST] = "silent host",
    [PROBLEM_LOST_RUN] = "lost run",       [PROBLEM_DEADLOCK] = "deadlock",
    [PROBLEM_FAILED_JOBS] = "failed jobs", [PROBLEM_FAILED_TASKS] = "failed tasks",
    [PROBLEM_BARRIER] = "barrier",         [PROBLEM_QUEUE] = "queue",
    [PROBLEM_FILE_SYSTEM] = "file system", [PROBLEM_RESTING_HOST] = "resting host",
    [PROBLEM_FAILED_RUN] = "failed run"};

static const char *plural(size_t count)
{
    return count == 1 ? "" : "s";
}

/* The result is valid until the next call. NULL without memory. */
static struct problem *add_problem(struct problems *problems, enum problem_kind kind,
                                   uint64_t subject)
{
    if (MEM_GROW(&problems->items, &problems->capacity, problems->count + 1) < 0) {
        problems->has_failed = true;
        return NULL;
    }
    struct problem *problem = &problems->items[problems->count++];
    *problem = (struct problem){.kind = kind, .key = hash_number(subject, kind)};
    return problem;
}

static void add_tid(struct problem *problem, int tid)
{
    if (MEM_GROW(&problem->tids, &problem->tid_capacity, problem->tid_count + 1) < 0)
        problem->text.failed = true;
    else
        problem->tids[problem->tid_count++] = tid;
}

static void name_tasks(const struct survey *survey, struct problem *problem)
{
    for (size_t i = 0; i < MIN_OF(problem->tid_count, NAMED_MAX); i++) {
        const struct seen_task *task = map_get(survey->tasks, (uint64_t)problem->tids[i]);
        strbuf_addf(&problem->text, "%st%x", i ? ", " : "", (unsigned)problem->tids[i]);
        if (!task || !task->name || !task->host)
            continue;
        strbuf_addf(&problem->text, " \"%s\" on %s", program_last_name(task->name), task->host);
    }
    if (problem->tid_count > NAMED_MAX)
        strbuf_addf(&problem->text, " and %zu more", problem->tid_count - NAMED_MAX);
}

/* ---- hosts ---- */

static bool is_replaced(const struct survey *survey, const struct seen_host *host)
{
    for (const struct seen_host *later = host + 1; later < survey->hosts + survey->host_count;
         later++)
        if (str_equal(later->name, host->name))
            return true;
    return false;
}

static bool host_has(const struct survey *survey, const struct seen_host *host,
                     enum problem_kind kind)
{
    switch (kind) {
    case PROBLEM_LOST_HOST:
        return host->state == HOST_LOST && !host->is_dismissed && !is_replaced(survey, host);
    case PROBLEM_SILENT_HOST:
        return host->state == HOST_SILENT;
    case PROBLEM_QUEUE:
        return host->state <= HOST_SILENT && host->queued_bytes > QUEUED_BYTES_MAX;
    default:
        return host->state == HOST_WELL && host->stalled_path && host->stalled_s >= STALLED_S_MAX;
    }
}

static void describe_host(const struct survey *survey, const struct seen_host *host,
                          struct problem *problem)
{
    struct strbuf *title = &problem->title, *text = &problem->text;
    char ago[DURATION_BYTES];

    duration_text(survey->now_s - host->heard_s, ago);
    switch (problem->kind) {
    case PROBLEM_LOST_HOST:
        strbuf_addf(title, "host %s is lost", host->name);
        strbuf_addf(text, "It was removed %s ago", ago);
        if (host->lost_tasks)
            strbuf_addf(text, ", with %d task%s", host->lost_tasks,
                        plural((size_t)host->lost_tasks));
        strbuf_addf(text, ".");
        break;
    case PROBLEM_SILENT_HOST:
        strbuf_addf(title, "host %s is silent", host->name);
        if (host->heard_s > 0)
            strbuf_addf(text, "Its last answer came %s ago.", ago);
        else
            strbuf_addf(text, "It does not answer, so its tasks are unknown.");
        break;
    case PROBLEM_QUEUE:
        strbuf_addf(title, "%.0f MB are queued on %s", host->queued_bytes / 1e6, host->name);
        strbuf_addf(text, "Messages are sent faster than they are received.");
        break;
    default:
        strbuf_addf(title, "host %s waits for a file system", host->name);
        strbuf_addf(text,
                    "It has waited %s for %s. Work that needs this path continues when its server "
                    "or disk answers.",
                    duration_text(host->stalled_s, ago), host->stalled_path);
    }
}

static void find_hosts_with(enum problem_kind kind, const struct survey *survey,
                            struct problems *problems)
{
    ARRAY_EACH(host, survey->hosts, survey->host_count) {
        if (!host_has(survey, host, kind))
            continue;
        struct problem *problem = add_problem(problems, kind, hash_word(HASH_BEGIN, host->name));
        if (!problem)
            return;
        problem->host = host->name;
        describe_host(survey, host, problem);
    }
}

/* ---- waits ---- */

static struct seen_task *lowest_of_cycle(const struct map *tasks, struct seen_task *first)
{
    struct seen_task *lowest = first;
    for (struct seen_task *task = first; (task = waits_awaited(tasks, task)) != first;)
        if (task->tid < lowest->tid)
            lowest = task;
    return lowest;
}

static void name_waits_of_ranks(const struct survey *survey, struct problem *problem)
{
    ARRAY_EACH(tid, problem->tids, MIN_OF(problem->tid_count, NAMED_MAX)) {
        const struct seen_task *task = map_get(survey->tasks, (uint64_t)*tid);
        if (*task->wait.mpi)
            strbuf_addf(&problem->text, " t%x %s.", (unsigned)*tid, task->wait.mpi);
    }
}

static void find_deadlocks(const struct survey *survey, struct problems *problems)
{
    waits_take_barriers(survey->tasks, survey->barriers);
    waits_find_deadlocks(survey->tasks, survey->now_s);
    MAP_EACH(struct seen_task, task, survey->tasks) {
        if (!task->wait.is_deadlocked || !task->wait.walk)
            continue;
        task = lowest_of_cycle(survey->tasks, task);
        struct problem *problem = add_problem(problems, PROBLEM_DEADLOCK, (uint64_t)task->tid);
        if (!problem)
            return;
        for (; task->wait.walk; task = waits_awaited(survey->tasks, task)) {
            task->wait.walk = 0; /* it is listed */
            add_tid(problem, task->tid);
        }
        if (problem->tid_count > 1)
            strbuf_addf(&problem->title, "%zu tasks wait for each other", problem->tid_count);
        else
            strbuf_addf(&problem->title, "a task waits for itself");
        strbuf_addf(&problem->text, "Deadlock of ");
        name_tasks(survey, problem);
        strbuf_addf(&problem->text, ".");
        name_waits_of_ranks(survey, problem);
    }
}

/* The daemon reports every collective call without a root as "allreduce". */
static void name_call(struct strbuf *text, const char *call)
{
    strbuf_addf(text, "pvm_%s%s", call, str_equal(call, "allreduce") ? " or a similar call" : "");
}

/* Each call of a group counts its own arrivals. */
static void name_other_calls(const struct survey *survey, const char *group, const char *call,
                             struct strbuf *text)
{
    FACTS_EACH(facts, survey->barriers) {
        const char *other = facts_text(&facts, "call", "barrier");
        if (!str_equal(facts_text(&facts, "group", ""), group) || str_equal(other, call))
            continue;
        strbuf_addf(text, " Other members wait in ");
        name_call(text, other);
        strbuf_addf(text, "; all must make the same call.");
    }
}

static void describe_barrier(const struct survey *survey, struct facts *facts,
                             struct problem *problem)
{
    const char *missing = facts_text(facts, "missing", NULL);
    const char *group = facts_text(facts, "group", NULL);
    const char *call = facts_text(facts, "call", "barrier");
    if (!missing || !group) {
        problem->text.failed = true;
        return;
    }
    for (int tid; (tid = facts_next_tid(&missing));)
        add_tid(problem, tid);
    if (str_equal(call, "barrier")) {
        strbuf_addf(&problem->title, "barrier \"%s\" is not full", group);
    } else {
        name_call(&problem->title, call);
        strbuf_addf(&problem->title, " waits for members of \"%s\"", group);
    }
    strbuf_addf(&problem->text, "%.0f of %.0f have arrived. %s", facts_number(facts, "came", 0),
                facts_number(facts, "count", 0),
                problem->tid_count ? "Missing: " : "The group has too few members");
    name_tasks(survey, problem);
    strbuf_addf(&problem->text, ".");
    name_other_calls(survey, group, call, &problem->text);
}

static void find_late_barriers(const struct survey *survey, struct problems *problems)
{
    struct map groups = {0};
    struct facts facts = {0};
    problems->has_failed |= waits_find_late_groups(survey->tasks, survey->now_s, &groups) < 0;
    for (const char *at = survey->barriers, *record = at; at && facts_next(&facts, &at);
         record = at) {
        const uint64_t group = waits_group_key(&facts);
        problems->has_failed |= !group;
        struct problem *problem = map_get(&groups, group)
                                      ? add_problem(problems, PROBLEM_BARRIER, group)
                                      : NULL;
        if (!problem)
            continue;
        problem->record = record;
        describe_barrier(survey, &facts, problem);
    }
    facts_fini(&facts);
    map_fini(&groups);
}

/* ---- failures ---- */

static int newest_first(const void *a, const void *b)
{
    const struct seen_task *first = *(void *const *)a, *second = *(void *const *)b;
    if (first->ended_s != second->ended_s)
        return first->ended_s < second->ended_s ? 1 : -1;
    return first->tid - second->tid;
}

/* Adds |task| to the problem for its program and failure, which is added if it is new. The problems
 * of failed tasks begin at the index |first|. */
static void add_failure(const struct seen_task *task, struct problems *problems, size_t first)
{
    const uint64_t subject = hash_word(hash_word(HASH_BEGIN, task->name), task->failure);
    const uint64_t key = hash_number(subject, PROBLEM_FAILED_TASKS);
    size_t i = first;
    while (i < problems->count && problems->items[i].key != key)
        i++;
    if (i < problems->count ||
        (i < first + FAILURE_KINDS_MAX && add_problem(problems, PROBLEM_FAILED_TASKS, subject)))
        add_tid(&problems->items[i], task->tid);
}

static void describe_failures(const struct survey *survey, struct problem *problem)
{
    char ago[DURATION_BYTES];
    const struct seen_task *newest = map_get(survey->tasks, (uint64_t)problem->tids[0]);
    strbuf_addf(&problem->title, "%zu task%s failed", problem->tid_count,
                plural(problem->tid_count));
    name_tasks(survey, problem);
    strbuf_addf(&problem->text, " ended %s ago: %s.",
                duration_text(survey->now_s - newest->ended_s, ago), newest->failure);
}

static void find_failed_tasks(const struct survey *survey, struct problems *problems)
{
    const size_t first = problems->count;
    size_t count = 0;
    void **failed = mem_calloc(survey->tasks->count, sizeof(void *));
    if (!failed) {
        problems->has_failed = true;
        return;
    }
    MAP_EACH(struct seen_task, task, survey->tasks)
        if (task->failure && !task->is_dismissed && !task->is_rank)
            failed[count++] = task;
    qsort(failed, count, sizeof(void *), newest_first);
    for (size_t i = 0; i < count; i++)
        add_failure(failed[i], problems, first);
    mem_free(failed);
    for (size_t i = first; i < problems->count; i++)
        if (problems->items[i].tid_count)
            describe_failures(survey, &problems->items[i]);
}

/* ---- runs ---- */

static struct problem *add_for_run(struct problems *problems, enum problem_kind kind,
                                   const struct surveyed_run *run)
{
    struct problem *problem = add_problem(problems, kind, run->report->id);
    if (problem)
        problem->run = run->report->id;
    return problem;
}

static void find_lost_runs(const struct survey *survey, struct problems *problems)
{
    ARRAY_EACH(run, survey->runs, survey->run_count) {
        const bool has_gone = (run->is_lost || run->is_interrupted) && !run->is_loss_dismissed;
        struct problem *problem = has_gone ? add_for_run(problems, PROBLEM_LOST_RUN, run) : NULL;
        if (!problem)
            continue;
        if (run->is_interrupted) {
            strbuf_addf(&problem->title, "run %s is interrupted", run->name);
            strbuf_addf(&problem->text, "It has no controller; `pvm runs %s resume` resumes it.",
                        run->name);
            continue;
        }
        strbuf_addf(&problem->title, "run %s is lost", run->name);
        strbuf_addf(&problem->text, "It was killed or lost with its host.");
        if (!run->has_ranks)
            strbuf_addf(&problem->text, " When last seen, %llu of %llu jobs had ended.",
                        (unsigned long long)run->report->done,
                        (unsigned long long)run->report->total);
    }
}

/* The listed failures with one status. */
struct cause {
    const char *status;
    const char *host;       /* if all ran on the same */
    const char *last_lines; /* of the newest */
    uint64_t count;
};

static int commonest_first(const void *a, const void *b)
{
    const struct cause *first = a, *second = b;
    if (first->count != second->count)
        return first->count < second->count ? 1 : -1;
    return strcmp(first->status, second->status);
}

static size_t sort_by_cause(const struct run_jobs *failures, struct cause causes[RUN_FAILURES_MAX])
{
    size_t count = 0;
    ARRAY_EACH(job, failures->items, MIN_OF(failures->count, RUN_FAILURES_MAX)) {
        struct cause *cause = causes;
        while (cause < causes + count && !str_equal(cause->status, job->status))
            cause++;
        if (cause == causes + count)
            causes[count++] = (struct cause){.status = job->status, .host = job->host};
        if (cause->host && !str_equal(cause->host, job->host))
            cause->host = NULL;
        cause->last_lines = job->last_lines;
        cause->count += job->count;
    }
    qsort(causes, count, sizeof(*causes), commonest_first);
    return count;
}

/* Adds the last line that the newest failure has printed, unless that is its status. */
static void quote_last_line(const struct cause *cause, struct strbuf *text)
{
    const char *end = cause->last_lines + strlen(cause->last_lines);
    while (end > cause->last_lines && end[-1] == '\n')
        end--;
    const char *line = end;
    while (line > cause->last_lines && line[-1] != '\n')
        line--;
    const size_t length = utf8_cut(line, MIN_OF((size_t)(end - line), QUOTED_BYTES_MAX));
    if (length && strncmp(line, cause->status, length) != 0)
        strbuf_addf(text, " (%s printed \"%.*s%s\")", cause->count > 1 ? "the last" : "it",
                    (int)length, line, line + length < end ? "..." : "");
}

static void describe_causes(const struct surveyed_run *run, struct strbuf *text)
{
    struct cause causes[RUN_FAILURES_MAX];
    const size_t count = MIN_OF(sort_by_cause(&run->report->failures, causes), CAUSES_MAX);
    uint64_t rest = run->report->failed;
    strbuf_addf(text, "In run %s", run->name);
    for (size_t i = 0; i < count; i++) {
        strbuf_addf(text, "%s %llu", i ? ";" : ":", (unsigned long long)causes[i].count);
        if (!causes[i].host || *causes[i].host)
            strbuf_addf(text, " on %s", causes[i].host ? causes[i].host : "several hosts");
        strbuf_addf(text, " with %s", causes[i].status);
        quote_last_line(&causes[i], text);
        rest -= MIN_OF(rest, causes[i].count);
    }
    if (count && rest)
        strbuf_addf(text, "; %llu more", (unsigned long long)rest);
    strbuf_addf(text, ".");
}

static void find_failed_runs(const struct survey *survey, struct problems *problems)
{
    ARRAY_EACH(run, survey->runs, survey->run_count) {
        const bool counts = run->failure && !run->is_earlier && !run->are_failures_dismissed;
        struct problem *problem = counts ? add_for_run(problems, PROBLEM_FAILED_RUN, run) : NULL;
        if (!problem)
            continue;
        strbuf_addf(&problem->title, "run %s failed", run->name);
        strbuf_addf(&problem->text, "%s", run->failure);
        quote_last_line(&(struct cause){.status = "", .last_lines = run->last_lines},
                        &problem->text);
    }
}

static void find_failed_jobs(const struct survey *survey, struct problems *problems)
{
    ARRAY_EACH(run, survey->runs, survey->run_count) {
        const bool is_past = run->is_earlier || run->are_failures_dismissed;
        const uint64_t failed = is_past ? 0 : run->report->failed;
        struct problem *problem = failed ? add_for_run(problems, PROBLEM_FAILED_JOBS, run) : NULL;
        if (!problem)
            continue;
        problems->failed_jobs += failed;
        strbuf_addf(&problem->title, "%llu job%s failed", (unsigned long long)failed,
                    plural(failed));
        describe_causes(run, &problem->text);
    }
}

static void find_resting_hosts(const struct survey *survey, struct problems *problems)
{
    ARRAY_EACH(run, survey->runs, survey->run_count) {
        const struct run_jobs *hosts = &run->report->resting;
        const bool has_any = hosts->count > 0 && !run->is_lost && !run->is_interrupted;
        struct problem *problem = has_any ? add_for_run(problems, PROBLEM_RESTING_HOST, run) : NULL;
        if (!problem)
            continue;
        if (hosts->count == 1)
            strbuf_addf(&problem->title, "%s gets no jobs", hosts->items->host);
        else
            strbuf_addf(&problem->title, "%zu hosts get no jobs", hosts->count);
        strbuf_addf(&problem->text, "Those of run %s fail there", run->name);
        ARRAY_EACH(host, hosts->items, MIN_OF(hosts->count, (size_t)NAMED_MAX))
            strbuf_addf(&problem->text, "; last on %s: %s", host->host, host->status);
        strbuf_addf(&problem->text, ". Check the files and programs there; the run tries again.");
    }
}

/* ---- the list ---- */

int problems_find(const struct survey *survey, struct problems *problems)
{
    *problems = (struct problems){0};
    find_hosts_with(PROBLEM_LOST_HOST, survey, problems);
    find_hosts_with(PROBLEM_SILENT_HOST, survey, problems);
    find_lost_runs(survey, problems);
    find_deadlocks(survey, problems);
    find_failed_runs(survey, problems);
    find_failed_jobs(survey, problems);
    find_resting_hosts(survey, problems);
    find_failed_tasks(survey, problems);
    find_late_barriers(survey, problems);
    find_hosts_with(PROBLEM_QUEUE, survey, problems);
    find_hosts_with(PROBLEM_FILE_SYSTEM, survey, problems);
    ARRAY_EACH(problem, problems->items, problems->count)
        problems->has_failed |= problem->title.failed || problem->text.failed;
    return problems->has_failed ? -1 : 0;
}

void problems_fini(struct problems *problems)
{
    ARRAY_EACH(problem, problems->items, problems->count) {
        strbuf_fini(&problem->title);
        strbuf_fini(&problem->text);
        mem_free(problem->tids);
    }
    mem_free(problems->items);
}

void problems_write(const struct problems *problems, size_t count_max, struct strbuf *json)
{
    json_addf(json, "[");
    ARRAY_EACH(problem, problems->items, MIN_OF(problems->count, count_max)) {
        json_addf(json, "{kind:%s key:'%llx' title:%s text:%s host:%s", kind_names[problem->kind],
                  (unsigned long long)problem->key, strbuf_text(&problem->title),
                  strbuf_text(&problem->text), problem->host);
        if (problem->run)
            json_addf(json, "run:'%016llx'", (unsigned long long)problem->run);
        json_addf(json, "tasks:[");
        for (size_t j = 0; j < MIN_OF(problem->tid_count, PROBLEM_TIDS_MAX); j++)
            json_addf(json, "'t%x'", (unsigned)problem->tids[j]);
        json_addf(json, "]}");
    }
    json_addf(json, "]");
}
