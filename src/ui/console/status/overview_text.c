/* SPDX-License-Identifier: BSD-3-Clause */
/* Prints an overview (console/status/overview.h). */
#include "console/status/overview.h"

#include "base/each.h"
#include "base/hash.h"
#include "base/json.h"
#include "base/mem.h"
#include "console/common/out.h"
#include "console/common/run_text.h"
#include "health/words.h"

#include <stdlib.h>
#include <string.h>

enum { STATUS_PROBLEMS_MAX = 8, WHY_PROBLEMS_MAX = 40, MEMBERS_MAX = 8, KINDS_MAX = 20 };
enum { DOING_BYTES = 512 };

/* ---- tasks ---- */

/* Writes "waits for a message of t40002, tag 7" or the like. Returns for how long, or -1. */
static double describe_task(const struct overview_task *task, char text[DOING_BYTES])
{
    struct facts facts = {0};
    const char *report = task->report;
    if (!report || !facts_next(&facts, &report))
        str_copy(text, DOING_BYTES, state_words(task->state ? task->state : "has not answered"));
    else if (task->is_asleep && str_equal(facts_text(&facts, "state", ""), "runs"))
        str_copy(text, DOING_BYTES, "sleeps outside PVM");
    else
        state_describe(&facts, text, DOING_BYTES);
    const size_t used = strlen(text);
    if (facts_number(&facts, "unread", 0) > 0)
        str_format(text + used, DOING_BYTES - used, " (unread: %s)",
                   facts_text(&facts, "unread_kinds", ""));
    const double seconds = facts_number(&facts, "for", -1);
    facts_fini(&facts);
    return seconds;
}

static void print_task(const struct overview_task *task, size_t like_it)
{
    char doing[DOING_BYTES], since[DURATION_BYTES];
    const double seconds = describe_task(task, doing);
    out_head("    t%x \"%s\" on %s %s", (unsigned)task->seen.tid, task->seen.name, task->seen.host,
             doing);
    if (seconds >= 0)
        out_head(", for %s", duration_text(seconds, since));
    if (like_it)
        out_head("; so do%s %zu more", like_it > 1 ? "" : "es", like_it);
    out_head("\n");
}

/* Tasks of one program that do the same. */
struct kind {
    const struct overview_task *first;
    size_t count;
};

static int largest_first(const void *a, const void *b)
{
    const struct kind *first = a, *second = b;
    if (first->count != second->count)
        return first->count < second->count ? 1 : -1;
    return first->first->seen.tid - second->first->seen.tid;
}

/* Returns the number of kinds. Without memory for the index, more tasks stand alone. */
static size_t sort_into_kinds(const struct map *tasks, struct kind *kinds)
{
    struct map index = {0};
    size_t count = 0;
    MAP_EACH(const struct overview_task, task, tasks) {
        char doing[DOING_BYTES];
        if (task->seen.failure || task->seen.wait.is_deadlocked)
            continue;
        describe_task(task, doing);
        const uint64_t name = hash_bytes(HASH_BEGIN, task->seen.name, strlen(task->seen.name));
        const uint64_t key = hash_bytes(name, doing, strlen(doing));
        struct kind *kind = map_get(&index, key);
        if (!kind) {
            kind = &kinds[count++];
            kind->first = task;
            (void)map_put(&index, key, kind);
        }
        kind->count++;
    }
    map_fini(&index);
    qsort(kinds, count, sizeof(*kinds), largest_first);
    return count;
}

static void print_kinds(const struct map *tasks)
{
    struct kind *kinds = mem_calloc(tasks->count, sizeof(*kinds));
    if (!kinds) {
        out_explain("out of memory; see `ulimit -a`");
        return;
    }
    const size_t count = sort_into_kinds(tasks, kinds);
    if (count)
        out_head("Tasks:\n");
    ARRAY_EACH(kind, kinds, MIN_OF(count, (size_t)KINDS_MAX))
        print_task(kind->first, kind->count - 1);
    if (count > KINDS_MAX)
        out_head("    and %zu more kinds: why --json lists all waits\n", count - KINDS_MAX);
    mem_free(kinds);
}

static void print_waits(const struct map *tasks)
{
    out_list("tasks");
    MAP_EACH(const struct overview_task, task, tasks) {
        FACTS_EACH(facts, task->report)
            out_facts(&facts);
    }
    out_list_end();
}

/* ---- problems ---- */

static void print_members(const struct overview *overview, const struct problem *problem)
{
    for (size_t i = 0; i < MIN_OF(problem->tid_count, (size_t)MEMBERS_MAX); i++) {
        const struct overview_task *task = map_get(&overview->tasks, (uint64_t)problem->tids[i]);
        if (task && !task->seen.failure)
            print_task(task, 0);
    }
}

/* `status` has its own lines for failed tasks. */
static void print_problems(const struct overview *overview, bool is_why)
{
    const size_t rows_max = is_why ? WHY_PROBLEMS_MAX : STATUS_PROBLEMS_MAX;
    size_t rows = 0;
    ARRAY_EACH(problem, overview->problems.items, overview->problems.count) {
        if ((!is_why && problem->kind == PROBLEM_FAILED_TASKS) || ++rows > rows_max)
            continue;
        out_head("Problem: %s. %s\n", strbuf_text(&problem->title), strbuf_text(&problem->text));
        if (is_why)
            print_members(overview, problem);
    }
    if (rows > rows_max)
        out_head("         and %zu more problems: why --json lists all\n", rows - rows_max);
    if (overview->unasked)
        out_explain("%zu waiting tasks were not asked in time, so a deadlock may be missing; %s",
                    overview->unasked, is_why ? "`pvm web` keeps asking" : "`why` asks longer");
}

static void print_overview(const struct overview *overview, bool is_why)
{
    if (overview->viewer.count || out_is_json())
        runs_print(&overview->viewer, (struct rd){0});
    if (!out_is_json()) {
        print_problems(overview, is_why);
        return;
    }
    json_addf(out_json(), "problems:");
    problems_write(&overview->problems, SIZE_MAX, out_json());
    out_number("unasked", "", (int)overview->unasked);
}

void overview_show(const struct overview *overview)
{
    print_overview(overview, false);
}

void overview_explain(const struct overview *overview)
{
    print_overview(overview, true);
    if (out_is_json()) {
        print_waits(&overview->tasks);
        return;
    }
    if (!overview->problems.count)
        out_head("No problem was found.\n");
    print_kinds(&overview->tasks);
}
