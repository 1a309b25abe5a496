/* SPDX-License-Identifier: BSD-3-Clause */
/* Makes the queue and the counts follow the journal's catalog. */
#include "run/controller/orders.h"

#include "os/clock.h"
#include "run/journal/primary.h"

static struct primary *primary_of(const struct run_status *run_status)
{
    return run_status->dispatch->output->primary;
}

/* ---- the tally ---- */

static void list_failure(struct run_status *run_status, uint64_t number)
{
    const struct primary *primary = primary_of(run_status);
    const struct rd values = catalog_values(&primary->store.catalog, number);
    struct strbuf piece = {0}, host = {0}, command = {0}, how = {0}, lines = {0};
    struct binding binding = {.number = number};
    struct journal_result stored;
    if (primary_read_result(primary, number, &piece, &stored)) {
        struct result result = {.exit_status = stored.exit_status, .signal = stored.signal};
        text_add(&result.reason, stored.reason.at, rd_left(&stored.reason));
        text_add(&host, stored.host.at, rd_left(&stored.host));
        text_add(&lines, stored.last_lines.at, rd_left(&stored.last_lines));
        text_add(&binding.values, values.at, rd_left(&values));
        template_show(&run_status->dispatch->output->options->template, &binding, &command);
        result_describe(&result, &how);
        const struct pvmjobs_note note = {.id = number,
                                          .run_us = stored.run_us,
                                          .host = host.text,
                                          .command = command.text,
                                          .failure = how.text,
                                          .last_lines = lines.text};
        const uint64_t age_us = clock_wall_us() - primary->locator.id;
        const uint64_t end_us = stored.start_us + stored.run_us - primary->locator.id;
        tally_note(&run_status->publisher->tally, &note, SIZE_MAX, MIN_OF(end_us, age_us));
        strbuf_fini(&result.reason);
    }
    struct strbuf *const texts[] = {&piece, &host, &command, &how, &lines, &binding.values};
    for (size_t i = 0; i < ARRAY_LEN(texts); i++)
        strbuf_fini(texts[i]);
}

static void update_run_status(struct run_status *run_status)
{
    const struct primary *primary = primary_of(run_status);
    const struct catalog *catalog = &primary->store.catalog;
    struct tally *tally = &run_status->publisher->tally;
    for (size_t i = tally->failure_count; tally->failed > catalog->failed_count && i-- > 0;)
        if (catalog_job(catalog, tally->failures[i].id)->state != CATALOG_FAILED)
            tally_retried(tally, tally->failures[i].id);
    tally->failed = catalog->failed_count;
    tally->done = catalog->count - catalog->open_count;
    run_status->feed->count = catalog->count;
    run_status->remark = primary->trouble.length > 0 ? primary->trouble.text : NULL;
    run_status->is_cancelled = catalog->is_stopped;
    run_status->publisher->is_paused = catalog->is_paused;
}

/* ---- orders ---- */

static const char *obey(struct run_status *run_status, enum pvmjobs_order order, uint64_t id)
{
    struct primary *primary = primary_of(run_status);
    const struct catalog *catalog = &primary->store.catalog;
    const struct catalog_job *job = catalog_job(catalog, id);
    const bool is_for_all = id == PVMJOBS_ALL;
    if (!is_for_all && !job)
        return "it has no such job";
    if (order == PVMJOBS_CANCEL && job && job->state != CATALOG_OPEN)
        return "that job has ended already";
    if (order == PVMJOBS_RETRY && (job ? job->state != CATALOG_FAILED : !catalog->failed_count))
        return job ? "that job has not failed" : "no job has failed";
    if (order != PVMJOBS_CANCEL && run_status->dispatch->is_stopping)
        return "it is stopping, and starts no further job";
    if (order == PVMJOBS_CANCEL && is_for_all)
        primary_put(primary, JOURNAL_STOP, 0, "it was cancelled");
    else if (order == PVMJOBS_CANCEL || order == PVMJOBS_RETRY)
        primary_put(primary, order == PVMJOBS_CANCEL ? JOURNAL_CANCEL : JOURNAL_RETRY,
                    is_for_all ? 0 : id, "");
    else
        primary_put(primary, order == PVMJOBS_PAUSE ? JOURNAL_PAUSE : JOURNAL_RESUME, 0, "");
    update_run_status(run_status);
    return NULL;
}

static void cancel_jobs(struct dispatch *dispatch, struct primary *primary)
{
    const struct catalog *catalog = &primary->store.catalog;
    for (uint64_t id = 1, left = catalog->cancelled_count; left > 0; id++) {
        if (!catalog_job(catalog, id)->is_cancelled)
            continue;
        left--;
        if (!catalog_job(catalog, id)->is_taken)
            dispatch_add(dispatch, primary_take_job(primary, id), NULL);
        const struct pvmjobs_status *status = pvmjobs_find(dispatch->queue, id);
        if (status && !((const struct job *)status->job.data)->is_given_up)
            dispatch_cancel(dispatch, id);
    }
}

void orders_act(struct run_status *run_status, bool has_listed)
{
    struct dispatch *dispatch = run_status->dispatch;
    struct primary *primary = primary_of(run_status);
    const struct catalog *catalog = &primary->store.catalog;
    const struct halt *halt = &dispatch->output->options->halt;
    const bool has_adopted = has_listed && dispatch->adopting_count == 0;
    primary->has_workers = has_listed && dispatch->preparing_count == 0 &&
                           pvmjobs_count(dispatch->queue).workers > 0;
    primary->needs_origin = dispatch_is_only_here(dispatch);
    primary->is_uploading = dispatch_is_uploading(dispatch);
    primary_act(primary);
    dispatch_renew_files(dispatch, primary->staged_edition);
    update_run_status(run_status);
    if (has_adopted)
        cancel_jobs(dispatch, primary);
    const bool must_halt = halt->count &&
                           catalog->fresh_counts[!halt->counts_successes] >= halt->count;
    if ((must_halt || primary_holds_back(primary)) != dispatch->is_paused)
        dispatch_pause(dispatch, !dispatch->is_paused);
    if (must_halt && has_adopted && !dispatch->is_halted) {
        dispatch->is_halted = true;
        dispatch_stop(dispatch);
    }
}

/* ---- begin and end ---- */

void orders_open(struct run_status *run_status)
{
    struct primary *primary = primary_of(run_status);
    const struct catalog *catalog = &primary->store.catalog;
    uint64_t first = catalog->count + 1;
    str_format(primary->place, sizeof(primary->place), "%s:%s", primary->host, primary->store.path);
    run_status->id = primary->locator.id;
    run_status->obey = obey;
    run_status->home = (struct run_home){true, primary->locator.holders[1], primary->place};
    run_status_open(run_status);
    for (size_t count = 0; count < MIN_OF(catalog->failed_count, RUN_FAILURES_MAX);)
        count += catalog_job(catalog, --first)->state == CATALOG_FAILED;
    for (; first <= catalog->count; first++)
        if (catalog_job(catalog, first)->state == CATALOG_FAILED)
            list_failure(run_status, first);
    struct publisher *publisher = run_status->publisher;
    publisher->tally.rate_done = 0;
    publisher->start_us -= MIN_OF(publisher->start_us, clock_wall_us() - primary->locator.id);
}

void orders_end(struct run_status *run_status, const char *failure)
{
    if (failure || run_status->dispatch->is_halted)
        primary_put(primary_of(run_status), JOURNAL_STOP, 0,
                    failure ? failure : "--halt-on-error has stopped it");
}
