/* SPDX-License-Identifier: BSD-3-Clause */
/* Makes a survey of the model, and writes its problems. */
#include "web/findings.h"

#include "base/each.h"
#include "base/json.h"
#include "base/mem.h"
#include "health/problems.h"
#include "health/words.h"
#include "web/model.h"
#include "web/runs.h"

enum { SHOWN_MAX = 20 };

static void find_problems(struct problems *problems)
{
    struct survey survey = {.now_s = model.is_over ? model.over_s : now_s(),
                            .tasks = &model.tasks,
                            .barriers = model.barriers};
    struct seen_host *hosts = need(mem_calloc(list_length(&model.hosts), sizeof(*hosts)));
    LIST_EACH_ENTRY(struct host, host, &model.hosts, link) {
        hosts[survey.host_count++] = (struct seen_host){.name = host->name,
                                                        .state = host_state(host),
                                                        .heard_s = host->heard_s,
                                                        .queued_bytes = host->queued_bytes,
                                                        .stalled_path = host->stalled_path,
                                                        .stalled_s = host->stalled_s,
                                                        .lost_tasks = host->lost_tasks,
                                                        .is_dismissed = host->is_dismissed};
    }
    struct surveyed_run *runs = runs_survey(&survey.run_count);
    survey.hosts = hosts;
    survey.runs = runs;
    if (problems_find(&survey, problems) < 0)
        need(NULL);
    mem_free(hosts);
    mem_free(runs);
}

static void add_cycle(const struct problem *problem, struct strbuf *json)
{
    json_addf(json, "[");
    for (size_t i = 0; i < problem->tid_count; i++)
        json_addf(json, "'t%x'", (unsigned)problem->tids[i]);
    json_addf(json, "]");
}

static void add_teams(struct strbuf *json)
{
    json_addf(json, "teams:[");
    FACTS_EACH(facts, model.is_over ? "" : model.teams) {
        struct strbuf text = {0};
        team_describe(&facts, &text);
        json_addf(json, "{text:%s", strbuf_text(&text));
        members_add(json, &facts);
        json_addf(json, "}");
        strbuf_fini(&text);
    }
    json_addf(json, "]");
}

void findings_add(struct strbuf *json)
{
    struct problems problems;
    find_problems(&problems);
    json_addf(json, "problems:");
    problems_write(&problems, SHOWN_MAX, json);
    json_addf(json, "problem_count:%zu failed_jobs:%llu cycles:[", problems.count,
              (unsigned long long)problems.failed_jobs);
    ARRAY_EACH(problem, problems.items, problems.count)
        if (problem->kind == PROBLEM_DEADLOCK)
            add_cycle(problem, json);
    json_addf(json, "] barriers:[");
    for (size_t i = 0; i < problems.count; i++)
        FACTS_EACH(facts, problems.items[i].record) { /* only a barrier has one */
            record_add(json, &facts);
            break;
        }
    json_addf(json, "]");
    add_teams(json);
    problems_fini(&problems);
}

static void dismiss_task(struct task *task)
{
    task->seen.is_dismissed = true;
    task_changed(task);
}

static void dismiss_host(const char *name)
{
    LIST_EACH_ENTRY(struct host, host, &model.hosts, link)
        if (host->end && str_equal(host->name, name))
            host->is_dismissed = true;
    LIST_EACH_ENTRY(struct task, task, &model.ended, link) {
        if (task->end && str_equal(task->end, "lost") && str_equal(task->seen.host, name))
            dismiss_task(task);
    }
}

static bool dismiss_problem(const struct problem *problem)
{
    switch (problem->kind) {
    case PROBLEM_LOST_HOST:
        dismiss_host(problem->host);
        return true;
    case PROBLEM_LOST_RUN:
    case PROBLEM_FAILED_RUN:
    case PROBLEM_FAILED_JOBS:
        return runs_dismiss_problem(problem->run, problem->kind == PROBLEM_LOST_RUN);
    case PROBLEM_FAILED_TASKS:
        for (size_t i = 0; i < problem->tid_count; i++)
            dismiss_task(task_get(problem->tids[i]));
        return true;
    default:
        return false;
    }
}

bool findings_dismiss(uint64_t key)
{
    struct problems problems;
    bool is_done = runs_dismiss(key);
    find_problems(&problems);
    for (size_t i = 0; i < problems.count && !is_done; i++)
        is_done = problems.items[i].key == key && dismiss_problem(&problems.items[i]);
    problems_fini(&problems);
    return is_done;
}
