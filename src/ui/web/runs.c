/* SPDX-License-Identifier: BSD-3-Clause */
/* Copies each look of the viewer into the model, and joins the lists of recent jobs. */
#include "web/runs.h"

#include "base/json.h"
#include "base/mem.h"
#include "console/status/overview.h"
#include "console/common/run_text.h"
#include "publish/viewer.h"
#include "web/model.h"
#include "web/stored.h"
#include "pvm3.h"

enum { JOBS_MAX = STORED_JOBS_MAX, JOBS_BYTES_MAX = 1 << 20, ANSWER_US = 500 * 1000 };
#define WATCHED_STEP_S 0.5
#define UNWATCHED_STEP_S 2
#define LAST_REPORT_S 0.3 /* a daemon that halts kills its tasks after a second */

struct kept_run {
    struct list link;
    uint64_t id;
    uint64_t serial; /* of the model, when |json| changed */
    double ended_s;  /* 0 while it lives */
    struct strbuf json;
    int tid;
    uint64_t last_job;         /* the highest serial of a job that |tid| has reported */
    struct journal jobs;       /* that have ended */
    struct strbuf controllers; /* JSON: those after the first */
    double start_s;
    uint64_t shift_us;     /* from then to the start that |tid| counts from */
    bool has_journal;      /* it is a detached `pvm run` */
    bool was_live;         /* while we watched */
    bool is_stored;        /* |json| is from its files */
    struct strbuf history; /* JSON: what only its journal tells; empty until that is read */
    char *trouble;         /* with that */
    /* Until it lives again. */
    bool is_loss_dismissed, are_failures_dismissed;
    /* A copy of what the rules read, since the viewer changes its report without the lock. */
    struct surveyed_run surveyed;
    struct run_report report;
    struct arena arena;
};

static struct list runs = {&runs, &runs}; /* oldest first */
static double newest_start_s;             /* when we last saw a new live run */

static struct kept_run *find_run(uint64_t id)
{
    LIST_EACH_ENTRY(struct kept_run, kept, &runs, link)
        if (kept->id == id)
            return kept;
    return NULL;
}

static struct kept_run *create_run(uint64_t id)
{
    struct kept_run *kept = need(mem_calloc(1, sizeof(*kept)));
    kept->id = id;
    journal_init(&kept->jobs, JOBS_MAX, JOBS_BYTES_MAX);
    list_push_back(&runs, &kept->link);
    return kept;
}

static void forget_run(struct kept_run *kept)
{
    list_remove(&kept->link);
    strbuf_fini(&kept->json);
    strbuf_fini(&kept->controllers);
    strbuf_fini(&kept->history);
    mem_free(kept->trouble);
    journal_fini(&kept->jobs);
    arena_fini(&kept->arena);
    mem_free(kept);
}

static bool has_failures(const struct kept_run *kept)
{
    return kept->report.failed || kept->surveyed.failure;
}

/* Runs without failures go first. web/stored.h limits the detached ones. */
static void forget_old_runs(void)
{
    struct kept_run *oldest = NULL;
    int count = 0;
    LIST_EACH_ENTRY(struct kept_run, kept, &runs, link) {
        if (kept->ended_s == 0 || kept->has_journal)
            continue;
        count++;
        if (!oldest || (has_failures(oldest) && !has_failures(kept)))
            oldest = kept;
    }
    if (oldest && count > ENDED_RUNS_MAX)
        forget_run(oldest);
}

static struct run_jobs copy_jobs(struct arena *arena, const struct run_jobs *jobs)
{
    struct run_job *copies = need(arena_calloc(arena, jobs->count + 1, sizeof(*copies)));
    for (size_t i = 0; i < jobs->count; i++) {
        const struct run_job *job = &jobs->items[i];
        copies[i].count = job->count;
        copies[i].host = need(arena_strdup(arena, job->host));
        copies[i].status = need(arena_strdup(arena, job->status));
        copies[i].last_lines = need(arena_strdup(arena, job->last_lines));
    }
    return (struct run_jobs){copies, jobs->count};
}

static void copy_for_rules(struct kept_run *kept, const struct seen_run *run)
{
    const struct run_report *report = &run->report;
    arena_reset(&kept->arena);
    kept->report = (struct run_report){.id = kept->id,
                                       .phase = report->phase,
                                       .done = report->done,
                                       .failed = report->failed,
                                       .running = report->running,
                                       .total = report->total,
                                       .failures = copy_jobs(&kept->arena, &report->failures),
                                       .resting = copy_jobs(&kept->arena, &report->resting)};
    kept->surveyed = run_surveyed(run);
    kept->surveyed.name = need(arena_strdup(&kept->arena, run->name));
    kept->surveyed.report = &kept->report;
}

static void note_change(struct kept_run *kept, bool has_ended)
{
    need(kept->json.failed ? NULL : kept->json.text);
    kept->serial = ++model.serial;
    if (!has_ended && !kept->was_live)
        newest_start_s = now_s();
    kept->was_live |= !has_ended;
    kept->is_loss_dismissed &= has_ended;
    kept->are_failures_dismissed &= has_ended;
    if (!has_ended)
        kept->ended_s = 0;
    else if (kept->ended_s == 0)
        kept->ended_s = now_s();
}

/* ---- the timeline ---- */

static void add_job(struct kept_run *kept, const struct run_job *job)
{
    struct strbuf json = {0};
    run_job_json(&json, job);
    journal_add(&kept->jobs, need(json.failed ? NULL : json.text), json.length);
    strbuf_fini(&json);
}

static void add_controller(struct kept_run *kept, uint64_t start_us, const char *host,
                           const char *why)
{
    json_addf(&kept->controllers, "{start:%.3f host:%s why:%s}", (double)start_us / 1e6, host, why);
}

/* Another task now reports for the run. A standby that has taken over numbers its jobs anew, and
 * the standby of a Python job also counts its time anew. For an attached `pvm run` only the gateway
 * has changed, and the numbers go on. */
static void take_successor(struct kept_run *kept, const struct seen_run *run)
{
    if (str_equal(run->entry.kind, "run") && !run->report.home.is_detached)
        return;
    kept->last_job = 0;
    if (kept->has_journal)
        return;
    const double passed_s = now_s() - kept->start_s - (double)run->report.elapsed_us / 1e6;
    kept->shift_us = (uint64_t)(MAX_OF(passed_s, 0) * 1e6);
    add_controller(kept, kept->shift_us, run->host, "took over");
}

static void take_jobs(struct kept_run *kept, const struct seen_run *run)
{
    if (!kept->tid)
        kept->start_s = now_s() - (double)run->report.elapsed_us / 1e6;
    else if (kept->tid != run->tid)
        take_successor(kept, run);
    if (kept->tid != run->tid && kept->has_journal)
        stored_expect(kept->id, run->entry.name);
    kept->tid = run->tid;
    for (size_t i = 0; i < run->report.recent.count; i++) {
        struct run_job job = run->report.recent.items[i];
        job.start_us += kept->shift_us;
        if (job.serial > kept->last_job)
            add_job(kept, &job);
        kept->last_job = MAX_OF(kept->last_job, job.serial);
    }
}

/* ---- runs that are known by their files ---- */

/* The orders that `pvm runs` would carry out for this run, a bit for each. */
static uint32_t orders_of(const struct stored_run *run)
{
    const struct run_report *report = &run->report;
    if (run->source == STORED_BUSY || run->source == STORED_FOREIGN ||
        (run->source == STORED_LOCATOR && report->phase < PHASE_FINISHED))
        return 0;
    if (run->source == STORED_LIVE && report->phase < PHASE_FINISHED)
        return 1U << ORDER_PAUSE | 1U << ORDER_RESUME | 1U << ORDER_CANCEL | 1U << ORDER_RETRY;
    if (report->done < report->total)
        return 1U << ORDER_RESUME | 1U << ORDER_RETRY;
    return 1U << ORDER_RETRY;
}

static void show_stored(struct kept_run *kept, const struct stored_run *run, uint64_t elapsed_us)
{
    struct stored_run shown = *run;
    const bool has_jobs_left = run->report.phase < PHASE_FINISHED;
    shown.report.orders = orders_of(run);
    shown.report.elapsed_us = elapsed_us;
    strbuf_fini(&kept->json);
    run_stored_json(&kept->json, &shown);
    copy_for_rules(kept, &(struct seen_run){.name = run->name, .report = run->report});
    kept->surveyed.is_lost = false;
    kept->surveyed.is_interrupted = has_jobs_left && run->source == STORED_JOURNAL;
    kept->has_journal = kept->is_stored = true;
    note_change(kept, !has_jobs_left || run->source != STORED_LIVE);
}

void runs_take_stored(const struct stored_run *run)
{
    show_stored(create_run(run->report.id), run, 0);
}

void runs_take_history(const struct stored_run *run, const struct stored_history *history,
                       struct rd rest)
{
    struct kept_run *kept = find_run(run->report.id);
    struct run_job job;
    if (!kept)
        return;
    strbuf_fini(&kept->controllers);
    for (uint64_t i = 0; i < history->controller_count && stored_job_read(&rest, &job); i++)
        add_controller(kept, job.start_us, job.host, job.status);
    journal_fini(&kept->jobs);
    while (rd_left(&rest) > 0 && stored_job_read(&rest, &job))
        add_job(kept, &job);
    kept->last_job = 0; /* the journal may lag behind the reports; the page joins the two */
    replace_text(&kept->trouble, run->trouble);
    strbuf_fini(&kept->history);
    json_addf(&kept->history, "{at:%.3f delivery:%s arrived:%c can_fetch:%c notes:%s}", now_s(),
              history->delivery, (int)history->has_arrived, (int)history->can_fetch, run->notes);
    if (!runs_is_reporting(kept->id))
        show_stored(kept, run, history->elapsed_us);
    kept->serial = ++model.serial;
}

void runs_note_trouble(uint64_t id, const char *text)
{
    struct kept_run *kept = find_run(id);
    if (!kept)
        return;
    replace_text(&kept->trouble, text);
    kept->serial = ++model.serial;
}

/* ---- runs of MPI ---- */

void runs_take_mpi(const struct mpi_run *run)
{
    struct kept_run *kept = find_run(run->id);
    if (!kept)
        kept = create_run(run->id);
    struct arena *arena = &kept->arena;
    arena_reset(arena);
    kept->tid = run->launcher;
    kept->report = (struct run_report){.id = run->id,
                                       .phase = run->has_ended ? PHASE_FINISHED : PHASE_WORKING};
    kept->surveyed = (struct surveyed_run){
        .name = need(arena_strdup(arena, run->name)),
        .report = &kept->report,
        .has_ranks = true,
        .failure = run->failure ? need(arena_strdup(arena, run->failure)) : NULL,
        .last_lines = need(arena_strdup(arena, run->last_lines))};
    strbuf_fini(&kept->json);
    strbuf_addf(&kept->json, "%s", run->json);
    note_change(kept, run->has_ended);
    forget_old_runs();
}

void runs_lose_mpi(int launcher)
{
    LIST_EACH_ENTRY(struct kept_run, kept, &runs, link) {
        if (!kept->surveyed.has_ranks || kept->tid != launcher || kept->ended_s > 0)
            continue;
        kept->surveyed.is_lost = true;
        note_change(kept, true);
    }
    forget_old_runs();
}

/* ---- runs that report ---- */

static void take_run(const struct seen_run *run)
{
    struct kept_run *kept = find_run(run->entry.id);
    struct seen_run shown = *run;
    const bool is_gone = run->contact == CONTACT_GONE;
    if (!kept)
        kept = create_run(run->entry.id);
    else if (kept->has_journal && !run->has_report)
        return;
    kept->has_journal = run->report.home.is_detached && str_equal(run->entry.kind, "run");
    kept->is_stored = false;
    if (run->has_report && run->contact != CONTACT_SILENT)
        take_jobs(kept, run);
    copy_for_rules(kept, run);
    shown.report.recent.count = 0; /* they are in the journal */
    strbuf_fini(&kept->json);
    run_json(&kept->json, &shown);
    note_change(kept, is_gone);
    if (is_gone && kept->has_journal) {
        const struct stored_run last = {
            .name = run->entry.name, .host = run->host, .report = run->report};
        show_stored(kept, &last, run->report.elapsed_us); /* it is not lost: the journal tells */
        stored_expect(kept->id, run->entry.name);
    }
    forget_old_runs();
}

/* A run sends its last report only to those whom it has answered. So this run is not lost. */
static bool has_ended_unseen(const struct seen_run *run)
{
    const struct kept_run *kept = find_run(run->entry.id);
    return run->contact == CONTACT_GONE && !run->has_report && !(kept && kept->has_journal);
}

static void take_all(struct viewer *viewer)
{
    for (size_t i = 0; i < viewer->count && !model.is_over;) {
        struct seen_run *run = viewer->runs[i];
        if (has_ended_unseen(run))
            runs_forget(run->entry.id);
        else
            take_run(run);
        if (run->contact == CONTACT_GONE)
            viewer_forget(viewer, run);
        else
            i++;
    }
}

/* Releases the lock meanwhile. */
static void ask_runs(struct viewer *viewer)
{
    model_unlock();
    if (!viewer->count)
        pvm_freebuf(pvm_recvinfo((char *)RUNS_MAILBOX, 0, PvmMboxFirstAvail | PvmMboxWaitForInfo));
    if (!model.is_over)
        (void)viewer_look(viewer, true, ANSWER_US);
    model_lock();
    take_all(viewer);
}

/* Waits for |seconds| without the lock. A last report is taken at once, because the machine may end
 * with its run. */
static void listen_to_runs(struct viewer *viewer, double seconds)
{
    const double end_s = now_s() + seconds;
    for (double left_s; (left_s = end_s - now_s()) > 0 && !model.is_over;) {
        model_unlock();
        const int status = viewer_listen(viewer, (uint64_t)(left_s * 1e6) + 1);
        model_lock();
        if (status < 0)
            model_sleep(left_s);
        else if (now_s() < end_s)
            take_all(viewer);
    }
}

static void *follow_runs(void *unused)
{
    struct viewer viewer = {0};
    model_lock();
    while (!model.is_over) {
        ask_runs(&viewer);
        listen_to_runs(&viewer, model_is_watched() ? WATCHED_STEP_S : UNWATCHED_STEP_S);
    }
    model_unlock();
    return NULL;
}

static bool is_any_working(void)
{
    LIST_EACH_ENTRY(struct kept_run, kept, &runs, link)
        if (runs_is_reporting(kept->id) && kept->report.phase < PHASE_FINISHED)
            return true;
    return false;
}

void runs_await_ends(void)
{
    for (const double end_s = now_s() + LAST_REPORT_S; is_any_working() && now_s() < end_s;)
        model_sleep(0.005);
}

void runs_leave(void)
{
    LIST_EACH_ENTRY(struct kept_run, kept, &runs, link) {
        if (kept->is_stored)
            continue;
        if (kept->report.phase >= PHASE_FINISHED)
            note_change(kept, true);
        if (kept->has_journal)
            stored_expect(kept->id, kept->surveyed.name);
    }
}

/* ---- for the page ---- */

void runs_start(void)
{
    model_lock();
    LIST_EACH_ENTRY(struct kept_run, kept, &runs, link)
        if (!kept->is_stored && kept->ended_s == 0) /* with an earlier machine */
            note_change(kept, true);
    model_unlock();
    machine_thread_start(follow_runs, NULL);
}

static void add_state(const struct kept_run *kept, struct strbuf *json)
{
    json_insert(json, "run", kept->json.text, kept->json.length);
    if (kept->history.length > 0)
        json_insert(json, "journal", kept->history.text, kept->history.length);
    json_addf(json, "stored:%c trouble:%s shift:%.3f controllers:[", (int)kept->is_stored,
              kept->trouble ? kept->trouble : "", (double)kept->shift_us / 1e6);
    json_insert(json, NULL, kept->controllers.text, kept->controllers.length);
    json_addf(json, "]");
}

void runs_add(uint64_t serial, struct strbuf *json)
{
    json_addf(json, "runs:[");
    LIST_EACH_ENTRY(const struct kept_run, kept, &runs, link) {
        json_addf(json, "{id:'%016llx' ended:%.3f", (unsigned long long)kept->id, kept->ended_s);
        if (kept->serial > serial)
            add_state(kept, json);
        journal_list(&kept->jobs, "jobs", serial, SIZE_MAX, json);
        json_addf(json, "}");
    }
    json_addf(json, "]");
}

/* True if a run has started since |kept| ended. One that we know only from its files ended before
 * we looked. */
static bool is_earlier(const struct kept_run *kept)
{
    const bool is_from_files = kept->is_stored && !kept->was_live;
    return kept->ended_s > 0 && newest_start_s > (is_from_files ? 0 : kept->ended_s);
}

struct surveyed_run *runs_survey(size_t *count)
{
    struct surveyed_run *all = need(mem_calloc(list_length(&runs), sizeof(*all)));

    *count = 0;
    LIST_EACH_ENTRY(struct kept_run, kept, &runs, link) {
        all[*count] = kept->surveyed;
        all[*count].is_loss_dismissed = kept->is_loss_dismissed;
        all[*count].are_failures_dismissed = kept->are_failures_dismissed;
        all[(*count)++].is_earlier = is_earlier(kept);
    }
    return all;
}

uint64_t runs_running_jobs(void)
{
    uint64_t count = 0;
    LIST_EACH_ENTRY(struct kept_run, kept, &runs, link)
        count += kept->ended_s > 0 ? 0 : kept->report.running;
    return count;
}

bool runs_has(uint64_t id)
{
    return find_run(id) != NULL;
}

bool runs_is_reporting(uint64_t id)
{
    const struct kept_run *kept = find_run(id);
    return kept && !kept->is_stored && kept->ended_s == 0 && !model.is_over;
}

void runs_forget(uint64_t id)
{
    if (find_run(id))
        forget_run(find_run(id));
}

void runs_keep_last_report(uint64_t id)
{
    struct kept_run *kept = find_run(id);
    if (!kept || kept->report.phase < PHASE_FINISHED) {
        runs_forget(id);
        return;
    }
    kept->has_journal = kept->is_stored = false;
    replace_text(&kept->trouble, "");
    note_change(kept, true);
    forget_old_runs();
}

bool runs_dismiss_problem(uint64_t id, bool is_loss)
{
    struct kept_run *kept = find_run(id);
    if (!kept || kept->ended_s == 0)
        return false;
    kept->is_loss_dismissed |= is_loss;
    kept->are_failures_dismissed |= !is_loss;
    return true;
}

bool runs_dismiss(uint64_t id)
{
    struct kept_run *kept = find_run(id);
    if (!kept || kept->ended_s == 0)
        return false;
    forget_run(kept);
    return true;
}
