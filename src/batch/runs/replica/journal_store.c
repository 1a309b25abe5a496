/* SPDX-License-Identifier: BSD-3-Clause */
/* Makes the queue and the report follow the journal's catalog. */
#include "runs/replica/journal_store.h"

#include "os/clock.h"
#include "run/controller/controller.h"
#include "run/controller/interruption.h"
#include "run/controller/run_status.h"
#include "run/controller/takeover.h"
#include "runs/journal/outcome.h"
#include "runs/journal/spec.h"
#include "runs/journal/stage.h"
#include "runs/replica/awaiting.h"

#include <pvm3.h>
#include <string.h>

enum { JOBS_A_TURN_MAX = 65536 };

struct journal_store {
    struct primary *primary;
    const struct catalog *catalog;
    struct run_status *run_status;
    struct dispatch *dispatch;
    struct result_store *store;
    uint64_t brief_count; /* of the catalog, when the store's judge was opened */
    struct awaiting awaiting;
    struct spool_file spools; /* for run/plan/carry_over.h */
    size_t limits_length;     /* of the catalog's limits, as far as they are applied */
    uint64_t retry_count;     /* of the catalog, when its failures were listed */
    uint64_t launch_worker;   /* that this controller has last seen running a launch */
    bool has_told_lateness;
    char place[LOCATOR_HOST_BYTES + PATH_BYTES]; /* of the journal, for reports */
};

/* ---- the report ---- */

/* Lists the failed jobs with the highest numbers. */
static void list_failures(struct journal_store *run)
{
    const struct catalog *catalog = run->catalog;
    struct tally *tally = &run->run_status->publisher->tally;
    struct strbuf piece = {0};
    struct arena arena = {0};
    struct journal_result result;
    uint64_t number = catalog_find_last_failures(catalog, RUN_FAILURES_MAX);
    tally_clear_failures(tally);
    for (; number <= catalog->count; number++)
        if (catalog_job(catalog, number)->state == CATALOG_FAILED &&
            primary_read_result(run->primary, number, &piece, &result))
            tally_list_failure(
                tally, outcome_job(catalog, run->dispatch->options, number, &result, &arena));
    run->retry_count = catalog->retry_count;
    strbuf_fini(&piece);
    arena_fini(&arena);
}

static void update_report(struct journal_store *run)
{
    const struct catalog *catalog = run->catalog;
    struct publisher *publisher = run->run_status->publisher;
    if (run->retry_count != catalog->retry_count)
        list_failures(run);
    publisher->tally.failed = catalog->failed_count;
    publisher->tally.done = catalog->count - catalog->open_count;
    publisher->is_paused = catalog->is_paused;
    run->run_status->is_cancelled = catalog->is_stopped || run->primary->is_cancelled;
}

static void count_aside(void *self, struct job *job, bool is_aside)
{
    struct journal_store *run = self;
    run_status_set_aside(run->run_status, job, is_aside);
}

static void count_end(void *self, const struct pvmjobs_status *status)
{
    count_aside(self, status->job.data, false);
}

static void summarise_run(void *self, struct pvmjobs_summary *summary)
{
    const struct journal_store *run = self;
    const struct primary *primary = run->primary;
    summary->total = run->catalog->count;
    summary->is_total_final = summary->is_detached = true;
    summary->standby = primary->locator.holders[1];
    summary->results = run->place;
    if (primary->trouble.length > 0 && !summary->has_ended)
        summary->remark = primary->trouble.text;
    else if (run->awaiting.text.length > 0)
        summary->remark = run->awaiting.text.text;
    else if (primary->folder.progress.length > 0 && !summary->has_ended)
        summary->remark = primary->folder.progress.text;
    else if (!summary->remark && run->run_status->aside_count > 0)
        summary->remark = run_status_format(
            run->run_status, "%zu of its jobs failed and will count unless their host is the cause",
            run->run_status->aside_count);
}

/* ---- results ---- */

static void queue_job(struct journal_store *run, uint64_t number)
{
    dispatch_add(run->dispatch, primary_take_job(run->primary, number), NULL, false);
}

static void take_output(void *self, struct job *job, uint32_t stream, struct rd bytes)
{
    struct journal_store *run = self;
    struct job_stream *files = &job->streams[STREAM_FILES];
    if (job->position < job->stored_end)
        job->position += rd_left(&bytes);
    else
        primary_put_output(run->primary, job, stream, bytes);
    if (stream == STREAM_FILES && run->dispatch->options->tries > 1 && !files->has_gap)
        files->has_gap = spool_add(&run->spools, &files->spool, bytes.at, rd_left(&bytes)) < 0;
}

static void discard_output(void *self, struct job *job)
{
    struct journal_store *run = self;
    spool_clear(&run->spools, &job->streams[STREAM_FILES].spool);
    job->streams[STREAM_FILES].has_gap = false;
}

static void commit_job(void *self, struct job *job, enum pvmjobs_state state)
{
    struct journal_store *run = self;
    struct strbuf *opened = &run->dispatch->folders.newly_opened;
    WORDS_EACH(name, opened)
        primary_put(run->primary, JOURNAL_OPENED, 0, name);
    strbuf_fini(opened);
    if (run->catalog->open_count == 1) /* readers stop at the last result, and would miss a note */
        display_flush(run->dispatch->display);
    primary_put_result(run->primary, job, FATE_COUNTS);
    if (run->run_status->publisher)
        run_status_note_end(run->run_status, job, state);
}

/* Only a result takes files to the user. The job is open again at once. The files of an attempt
 * that is superseded are found when the next attempt begins (runs/results/render.h). */
static void keep_files(void *self, struct job *job, enum attempt_fate fate)
{
    struct journal_store *run = self;
    const uint64_t *printed = catalog_job(run->catalog, job->binding.number)->printed_bytes;
    if (fate == FATE_SUPERSEDED || result_is_success(&job->result) ||
        job->position <= printed[STREAM_OUT] + printed[STREAM_ERR])
        return;
    primary_put_result(run->primary, job, fate);
    if (!fate_is_continued(fate))
        return;
    catalog_take(&run->primary->store.catalog, job->binding.number);
    job->kept_result = run->catalog->result_count;
}

static enum kept_files find_files(void *self, const struct job *job)
{
    const struct primary *primary = ((const struct journal_store *)self)->primary;
    if (primary->stored_count >= job->kept_result)
        return KEPT_IN_FOLDER;
    return primary->fetcher.tid > 0 || primary->fetcher.due_us <= now_us() ? KEPT_ON_THEIR_WAY
                                                                           : KEPT_OUT_OF_REACH;
}

static void acknowledge_records(void *self, struct remote *remote)
{
    struct journal_store *run = self;
    primary_acknowledge(run->primary, &remote->receipt, &remote->site.sender.batch);
}

/* The worker sends again all output that was not confirmed to it, though the journal may have it.
 * Written at position 0, it would begin a new attempt, whose lines `follow` prints again.
 *
 * After the loss of both journals a worker may be ahead of the older journal that is left. Such a
 * worker is killed, and the gateway starts another. */
static void adopt_job(void *self, struct remote *remote, struct record claim)
{
    struct journal_store *run = self;
    const uint64_t number = claim.number, position = rd_u64(&claim.body);
    const bool is_repeated = rd_u8(&claim.body);
    const struct catalog_job *entry = catalog_job(run->catalog, number);
    struct job *job = NULL;
    if (entry && entry->state == CATALOG_OPEN && !entry->is_taken)
        queue_job(run, number);
    if (entry && catalog_can_adopt(run->catalog, number, (uint32_t)remote->id, position))
        job = dispatch_adopt(run->dispatch, remote, number);
    if (job) {
        job->position = position;
        job->stored_end = !is_repeated && entry->worker == remote->id ? entry->output_bytes : 0;
        job->streams[STREAM_FILES].has_gap = position > 0;
    } else if (!entry || entry->state == CATALOG_OPEN) {
        dispatch_retire(run->dispatch, remote);
        pvm_kill((int)remote->id);
    }
}

static void note_first_host(void *self, const char *name, bool shares_folder)
{
    struct journal_store *run = self;
    primary_put(run->primary, JOURNAL_FIRST_HOST, shares_folder ? 1 : 0, name);
}

/* A job that prints nothing would leave no other trace for the next controller. */
static void note_launch(struct journal_store *run)
{
    const struct pvmjobs_status *status = pvmjobs_find(run->dispatch->queue, 1);
    if (!run->dispatch->options->launch || !status || status->state != PVMJOBS_RUNNING)
        return;
    run->launch_worker = status->worker;
    if (!run->catalog->is_launched && !catalog_is_over(run->catalog))
        primary_put(run->primary, JOURNAL_LAUNCHED, 0, "");
}

/* True if the job of a launch has gone with its worker, unless a worker has yet to claim it. */
static bool misses_launch(const struct journal_store *run)
{
    const struct dispatch *dispatch = run->dispatch;
    return run->catalog->is_launched && pvmjobs_count(dispatch->queue).running == 0 &&
           !map_get(&dispatch->workers, run->launch_worker);
}

/* ---- verdicts ---- */

static struct suspect suspect_of(const struct journal_store *run, const struct remote *remote,
                                 uint64_t job)
{
    const struct plan *plan = run->dispatch->plan;
    const struct site *site = &remote->site;
    return (struct suspect){.job = job,
                            .result_count = run->catalog->result_count,
                            .worker = (uint32_t)remote->id,
                            .is_in_place = plan_sees_folder(plan, site) &&
                                           !plan_uses_scratch(plan, site) &&
                                           !plan->options->workdir,
                            .host = rd_init(site->name, strlen(site->name))};
}

static void keep_verdict(void *self, const struct remote *remote, uint64_t job,
                         enum verdict verdict, const char *text)
{
    struct journal_store *run = self;
    const struct suspect suspect = suspect_of(run, remote, job);
    struct wr record = {0};
    journal_put_verdict(
        &record, 0,
        &(struct journal_verdict){outcome_rejection(run->catalog, verdict, &suspect), suspect,
                                  rd_init(text, strlen(text))});
    primary_add(run->primary, &record);
}

static void keep_evidence(void *self, const struct remote *remote, uint64_t job, struct rd evidence)
{
    struct journal_store *run = self;
    struct wr record = {0};
    journal_put_evidence(&record,
                         &(struct journal_evidence){suspect_of(run, remote, job), evidence});
    primary_add(run->primary, &record);
}

static void follow_brief(struct journal_store *run)
{
    if (run->brief_count == run->catalog->brief_count)
        return;
    run->brief_count = run->catalog->brief_count;
    judge_close(run->store->judge);
    run->store->judge = judge_open_away(text_reader(&run->catalog->brief), false);
    if (!run->store->judge)
        text_fail(run->dispatch->error, "this PVM cannot check the files of the run's jobs; use "
                                        "the release that has started it");
}

/* The verdict may be the user's computer's, or an earlier controller's. */
static void reject_lost_hosts(struct journal_store *run)
{
    const struct rejections *rejections = &run->catalog->rejections;
    if (rejections->lost_hosts.count == 0)
        return;
    MAP_EACH(struct remote, remote, &run->dispatch->workers) {
        const char *name = remote->site.name;
        const uint32_t place = rejections_find_host(rejections, rd_init(name, strlen(name)));
        if (!place || remote->state != READY)
            continue;
        verdicts_adopt_loss(&run->dispatch->verdicts, remote,
                            strbuf_text(&rejections->items[place - 1].text));
        dispatch_reject_host(run->dispatch, remote);
    }
}

/* ---- orders ---- */

static const char *obey_order(void *self, enum pvmjobs_order order, uint64_t id)
{
    struct journal_store *run = self;
    const struct catalog_job *job = catalog_job(run->catalog, id);
    const bool is_for_all = id == PVMJOBS_ALL;
    if (!is_for_all && !job)
        return "it has no such job";
    if (order == PVMJOBS_CANCEL && job && job->state != CATALOG_OPEN)
        return "that job has ended already";
    if (order == PVMJOBS_RETRY && job && job->state != CATALOG_FAILED)
        return "that job has not failed";
    if (order == PVMJOBS_RETRY && run->catalog->failed_count == 0)
        return "no job has failed";
    if (order != PVMJOBS_CANCEL && run->dispatch->is_stopping)
        return STOPPING_REFUSAL;
    if (order == PVMJOBS_CANCEL && is_for_all)
        run->primary->is_cancelled = true;
    else if (order == PVMJOBS_CANCEL)
        primary_put(run->primary, JOURNAL_CANCEL, id, "");
    else if (order == PVMJOBS_RETRY)
        primary_put(run->primary, JOURNAL_RETRY, is_for_all ? 0 : id, "");
    else
        primary_put(run->primary, order == PVMJOBS_PAUSE ? JOURNAL_PAUSE : JOURNAL_RESUME, 0, "");
    update_report(run);
    return NULL;
}

static void put_limits(void *self, const char *words, const struct limits *limits)
{
    struct journal_store *run = self;
    primary_put(run->primary, JOURNAL_LIMITS, 0, words);
}

static void follow_limits(struct journal_store *run)
{
    const struct strbuf *orders = &run->catalog->limits;
    if (run->limits_length == orders->length)
        return;
    const struct limits limits = spec_limits(run->dispatch->options, orders);
    run->limits_length = orders->length;
    dispatch_limit(run->dispatch, &limits);
}

static void cancel_jobs(struct journal_store *run)
{
    for (uint64_t id = 1, left = run->catalog->cancelled_count; left > 0; id++) {
        const struct catalog_job *entry = catalog_job(run->catalog, id);
        if (!entry->is_cancelled)
            continue;
        left--;
        if (!entry->is_taken)
            queue_job(run, id);
        const struct pvmjobs_status *status = pvmjobs_find(run->dispatch->queue, id);
        if (status && !((const struct job *)status->job.data)->is_given_up)
            interruption_cancel_job(run->dispatch, id, REASON_JOB_CANCELLED, CANCELLED_REASON);
    }
}

/* ---- the loop ---- */

/* The job that should enter the queue now; 0 = none. */
static uint64_t wanted_job(struct journal_store *run)
{
    return dispatch_wants_job(run->dispatch, false) ? primary_next_job(run->primary) : 0;
}

static void describe_workers(const struct dispatch *dispatch, bool is_settled,
                             struct primary *primary)
{
    const size_t late_count = dispatch->folders.is_late ? dispatch->folderless_count : 0;
    primary->has_workers = is_settled && dispatch->preparing_count == late_count &&
                           pvmjobs_count(dispatch->queue).workers + late_count > 0;
    primary->needs_origin = late_count == 0;
    if (dispatch->clusters.is_any) { /* the user need not wait in the queue, but for the folder */
        primary->has_workers = is_settled && dispatch->clusters.is_under_way &&
                               (!primary->wants_folder || dispatch->folders.is_late ||
                                stage_has_folder(&primary->store.catalog));
        primary->needs_origin = false;
    }
    if (is_settled && dispatch->preparing_count == 0 && takeover_awaited(dispatch)) {
        primary->has_workers = true; /* `resume` does not wait with the run */
        primary->needs_origin = false;
    }
    primary->is_uploading = false;
    MAP_EACH(struct remote, remote, &dispatch->workers) {
        if (remote->state == READY && remote->site.hello.computer != dispatch->plan->computer)
            primary->needs_origin = false;
        if (remote->state != UNFIT && !list_is_empty(&remote->site.sender.files))
            primary->is_uploading = true;
    }
}

/* The folder is not packed while the run |awaits| others, which may yet write in it. */
static void ask_for_folder(struct journal_store *run, bool awaits)
{
    struct primary *primary = run->primary;
    struct dispatch *dispatch = run->dispatch;
    const bool is_needed = dispatch->folderless_count > 0 ||
                           (dispatch->clusters.is_any &&
                            plan_concerns_folder(dispatch->plan, &(struct site){0}));
    const bool is_absent = !primary->packer.tid && primary->packer.due_us > now_us();
    primary->wants_folder = is_needed && !awaits;
    dispatch->folders.is_late = (awaits || is_absent) && !stage_has_folder(run->catalog);
    const bool is_late = (is_needed && dispatch->folders.is_late) ||
                         (primary->folder.lacks_files && is_absent);
    if (is_late && !run->has_told_lateness) {
        display_say(dispatch->display,
                    "hosts that need a copy of the directory start no job until %s has sent it%s; "
                    "that computer must be connected for this",
                    primary->locator.origin, awaits ? ", after the earlier runs" : "");
        run->has_told_lateness = true;
    }
    if (!primary->packer.tid &&
        (primary->folder.lacks_files || (primary->wants_folder && !stage_has_folder(run->catalog))))
        primary->due_us = MIN_OF(primary->due_us, primary->packer.due_us);
}

/* Cancelling and halting wait until the workers of an earlier controller have claimed their jobs,
 * which would otherwise go on unseen. */
static void follow_catalog(void *self, bool is_settled, bool is_readable)
{
    struct journal_store *run = self;
    struct dispatch *dispatch = run->dispatch;
    struct primary *primary = run->primary;
    const bool has_adopted = is_settled && dispatch->adopting_count == 0;
    describe_workers(dispatch, is_settled, primary);
    primary->holds_cancel = interruption_has_work_away(dispatch);
    host_folders_tell(&dispatch->folders, !primary->has_workers);
    primary_act(primary);
    dispatch_renew_files(dispatch, primary->staged_edition);
    follow_limits(run);
    follow_brief(run);
    reject_lost_hosts(run);
    const bool awaits = awaiting_act(&run->awaiting, primary);
    ask_for_folder(run, awaits);
    update_report(run);
    if (has_adopted)
        cancel_jobs(run);
    const bool must_halt = outcome_reaches_halt(run->catalog, &dispatch->options->halt);
    const bool holds_launch = misses_launch(run) && takeover_needs_user(dispatch);
    const bool must_pause = must_halt || awaits || holds_launch || primary_holds_back(primary);
    if (holds_launch && has_adopted && pvmjobs_count(dispatch->queue).waiting > 0)
        takeover_explain_stop(dispatch, dispatch->error);
    if (must_pause != dispatch->is_paused)
        dispatch_pause(dispatch, must_pause);
    if (must_halt && has_adopted && !dispatch->is_halted) {
        dispatch->is_halted = true;
        dispatch_stop(dispatch);
    }
    uint64_t number;
    for (int i = 0; i < JOBS_A_TURN_MAX && (number = wanted_job(run)); i++)
        queue_job(run, number);
}

static enum job_supply supply_of(void *self)
{
    const struct journal_store *run = self;
    return catalog_is_over(run->catalog) ? SUPPLY_OVER : SUPPLY_OPEN;
}

static int prepare_wait(void *self, uint64_t *due_us)
{
    struct journal_store *run = self;
    note_launch(run);
    ask_for_folder(run, run->awaiting.text.length > 0);
    const bool must_end = run->primary->is_cancelled && !run->dispatch->is_interrupted;
    *due_us = must_end || wanted_job(run) ? 0 : MIN_OF(*due_us, run->primary->due_us);
    return primary_descriptor();
}

/* ---- begin and end ---- */

static void open_store(void *self, struct run_status *run_status)
{
    struct journal_store *run = self;
    const struct primary *primary = run->primary;
    run->run_status = run_status;
    run->dispatch = run_status->dispatch;
    run->dispatch->folders.supplier = staged_folder_supplier(&run->primary->folder);
    str_format(run->place, sizeof(run->place), "%s:%s", primary->host, primary->store.path);
    run_status_open(run_status, primary->locator.id, count_aside, count_end);
    for (size_t i = 0; i < run->catalog->opened.count; i++)
        set_add(&run->dispatch->folders.opened, run->catalog->opened.entries[i].key);
    list_failures(run);
    update_report(run);
    /* The report's clock begins with the run, whose id is that time, not with this controller. */
    struct publisher *publisher = run_status->publisher;
    publisher->start_us -= MIN_OF(publisher->start_us, clock_wall_us() - primary->locator.id);
}

static void stop_store(void *self, const char *failure)
{
    struct journal_store *run = self;
    display_flush(run->dispatch->display);
    awaiting_end(&run->awaiting, run->primary);
    primary_release_cancel(run->primary);
    if (failure)
        primary_put(run->primary, JOURNAL_STOP, REASON_OTHER, failure);
    else if (run->dispatch->is_halted)
        primary_put(run->primary, JOURNAL_STOP, REASON_RUN_HALTED, HALT_REASON);
}

static void put_note(void *primary, const char *text, bool is_remark)
{
    primary_put(primary, JOURNAL_NOTE, is_remark ? 1 : 0, text);
}

void journal_store_run(struct primary *primary, const struct plan *plan)
{
    struct journal_store run = {.primary = primary, .catalog = &primary->store.catalog};
    struct result_store store = {.self = &run,
                                 .spools = &run.spools,
                                 .open = open_store,
                                 .turn = follow_catalog,
                                 .supply = supply_of,
                                 .wait_for = prepare_wait,
                                 .stop = stop_store,
                                 .take_output = take_output,
                                 .discard = discard_output,
                                 .commit = commit_job,
                                 .keep_files = keep_files,
                                 .find_files = find_files,
                                 .acknowledge = acknowledge_records,
                                 .adopt = adopt_job,
                                 .keep_verdict = keep_verdict,
                                 .keep_evidence = keep_evidence,
                                 .note_first_host = note_first_host,
                                 .obey = obey_order,
                                 .set_limits = put_limits,
                                 .summarise = summarise_run};
    struct strbuf error = {0};
    struct display display;
    display_init(&display, plan->options);
    display.say = put_note;
    display.context = primary;
    run.store = &store;
    catalog_untake_all(&primary->store.catalog);
    controller_run(plan, &store, &display, &error);
    display_flush(&display);
    display_fini(&display);
    spool_file_close(&run.spools);
    judge_close(store.judge);
    if (error.length > 0)
        primary_put(primary, JOURNAL_STOP, REASON_OTHER, error.text);
    strbuf_fini(&error);
}
