/* SPDX-License-Identifier: BSD-3-Clause */
/* Copies each look of the viewer into the model, and joins the lists of recent jobs. */
#include "web/runs.h"

#include "base/json.h"
#include "base/mem.h"
#include "console/status/overview.h"
#include "console/common/run_text.h"
#include "publish/viewer.h"
#include "web/model.h"
#include "pvm3.h"

enum { ENDED_RUNS_MAX = 20, JOBS_MAX = 5000, JOBS_BYTES_MAX = 1 << 20, ANSWER_US = 500 * 1000 };
#define WATCHED_STEP_S 0.5
#define UNWATCHED_STEP_S 2

struct kept_run {
    struct list link;
    uint64_t id;
    uint64_t serial; /* of the model, when |json| changed */
    double ended_s;  /* 0 while it lives */
    struct strbuf json;
    int tid;
    uint64_t last_job;   /* the highest serial of a job that |tid| has reported */
    struct journal jobs; /* that have ended */
    /* A copy of what the rules read, since the viewer changes its report without the lock. */
    struct surveyed_run surveyed;
    struct run_report report;
    struct arena arena;
};
#define RUN_OF(pos) LIST_ENTRY(pos, struct kept_run, link)

static struct list runs = {&runs, &runs}; /* oldest first */

static struct kept_run *find(uint64_t id)
{
    LIST_EACH(pos, following, &runs)
        if (RUN_OF(pos)->id == id)
            return RUN_OF(pos);
    return NULL;
}

static struct kept_run *create(uint64_t id)
{
    struct kept_run *kept = need(mem_calloc(1, sizeof(*kept)));
    kept->id = id;
    journal_init(&kept->jobs, JOBS_MAX, JOBS_BYTES_MAX);
    list_push_back(&runs, &kept->link);
    return kept;
}

static void forget(struct kept_run *kept)
{
    list_remove(&kept->link);
    strbuf_fini(&kept->json);
    journal_fini(&kept->jobs);
    arena_fini(&kept->arena);
    mem_free(kept);
}

/* Runs without failures go first. */
static void forget_old_runs(void)
{
    struct kept_run *oldest = NULL;
    int count = 0;
    LIST_EACH(pos, following, &runs) {
        struct kept_run *kept = RUN_OF(pos);
        count += kept->ended_s > 0;
        if (kept->ended_s > 0 && (!oldest || (oldest->report.failed && !kept->report.failed)))
            oldest = kept;
    }
    if (oldest && count > ENDED_RUNS_MAX)
        forget(oldest);
}

static void copy_for_rules(struct kept_run *kept, const struct seen_run *run)
{
    const struct run_report *report = &run->report;
    const size_t count = report->failures.count;
    arena_reset(&kept->arena);
    struct run_job *failures = need(arena_calloc(&kept->arena, count + 1, sizeof(*failures)));
    for (size_t i = 0; i < count; i++) {
        const struct run_job *job = &report->failures.items[i];
        failures[i].count = job->count;
        failures[i].host = need(arena_format(&kept->arena, "%s", job->host));
        failures[i].status = need(arena_format(&kept->arena, "%s", job->status));
        failures[i].last_lines = need(arena_format(&kept->arena, "%s", job->last_lines));
    }
    kept->report = (struct run_report){.id = kept->id,
                                       .done = report->done,
                                       .failed = report->failed,
                                       .running = report->running,
                                       .total = report->total,
                                       .failures = {failures, count}};
    kept->surveyed = run_surveyed(run);
    kept->surveyed.name = need(arena_format(&kept->arena, "%s", run->name));
    kept->surveyed.report = &kept->report;
}

/* A standby that takes over counts its jobs anew. */
static void take_jobs(struct kept_run *kept, const struct seen_run *run)
{
    if (kept->tid != run->tid) {
        kept->tid = run->tid;
        kept->last_job = 0;
        journal_fini(&kept->jobs);
    }
    for (size_t i = 0; i < run->report.recent.count; i++) {
        const struct run_job *job = &run->report.recent.items[i];
        struct strbuf json = {0};
        if (job->serial <= kept->last_job)
            continue;
        kept->last_job = job->serial;
        run_job_json(&json, job);
        journal_add(&kept->jobs, need(json.failed ? NULL : json.text), json.length);
        strbuf_fini(&json);
    }
}

static void take(const struct seen_run *run)
{
    struct kept_run *kept = find(run->entry.id);
    struct seen_run shown = *run;
    if (!kept)
        kept = create(run->entry.id);
    take_jobs(kept, run);
    copy_for_rules(kept, run);
    shown.report.recent.count = 0; /* they are in the journal */
    strbuf_fini(&kept->json);
    run_json(&kept->json, &shown);
    need(kept->json.failed ? NULL : kept->json.text);
    kept->serial = ++model.serial;
    kept->ended_s = run->contact == CONTACT_GONE ? now_s() : 0;
    forget_old_runs();
}

/* Releases the lock meanwhile. */
static void look(struct viewer *viewer)
{
    model_unlock();
    if (!viewer->count)
        pvm_freebuf(pvm_recvinfo((char *)RUNS_MAILBOX, 0, PvmMboxFirstAvail | PvmMboxWaitForInfo));
    if (!model.is_over)
        (void)viewer_look(viewer, true, ANSWER_US);
    model_lock();
    for (size_t i = 0; i < viewer->count && !model.is_over;) {
        struct seen_run *run = viewer->runs[i];
        if (run->has_report || run->contact != CONTACT_GONE || find(run->entry.id))
            take(run);
        if (run->contact == CONTACT_GONE)
            viewer_forget(viewer, run);
        else
            i++;
    }
}

static void *follow(void *unused)
{
    struct viewer viewer = {0};
    (void)unused;
    model_lock();
    while (!model.is_over) {
        look(&viewer);
        model_sleep(model_is_watched() ? WATCHED_STEP_S : UNWATCHED_STEP_S);
    }
    model_unlock();
    return NULL;
}

void runs_start(void)
{
    thread_start(follow, NULL);
}

void runs_add(uint64_t serial, struct strbuf *json)
{
    json_addf(json, "runs:[");
    LIST_EACH(pos, following, &runs) {
        const struct kept_run *kept = RUN_OF(pos);
        json_addf(json, "{id:'%016llx' ended:%.3f", (unsigned long long)kept->id, kept->ended_s);
        if (kept->serial > serial)
            json_insert(json, "run", kept->json.text, kept->json.length);
        journal_list(&kept->jobs, "jobs", serial, SIZE_MAX, json);
        json_addf(json, "}");
    }
    json_addf(json, "]");
}

struct surveyed_run *runs_survey(size_t *count)
{
    struct surveyed_run *all = NULL;
    size_t capacity = 0;
    *count = 0;
    LIST_EACH(pos, following, &runs) {
        if (mem_grow((void **)&all, &capacity, *count + 1, sizeof(*all)) < 0)
            need(NULL);
        all[(*count)++] = RUN_OF(pos)->surveyed;
    }
    return all;
}

uint64_t runs_running_jobs(void)
{
    uint64_t count = 0;
    LIST_EACH(pos, following, &runs)
        count += RUN_OF(pos)->ended_s > 0 ? 0 : RUN_OF(pos)->report.running;
    return count;
}

bool runs_dismiss(uint64_t id)
{
    struct kept_run *kept = find(id);
    if (!kept || kept->ended_s == 0)
        return false;
    forget(kept);
    return true;
}
