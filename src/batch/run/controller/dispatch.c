/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The controller's side of workers and jobs. The records are those of run/protocol/protocol.h.
 *
 * The gateway announces a worker, which is then PREPARING and gets a probe. Its hello says on which
 * computer and in which folder it is, and so which files go with the setup. It answers the setup
 * with READY, and enters the queue; or with UNFIT or MISFIT, and gets no job. A worker of an
 * earlier controller answers ADOPTED instead, and claims its jobs. No job is assigned until all
 * such workers have answered, because a job that still runs there would start a second time.
 */
#include "run/controller/dispatch.h"

#include "base/mem.h"
#include "base/shell_status.h"
#include "os/clock.h"
#include "run/controller/cuts.h"
#include "run/output/last_output.h"
#include "wire/tid.h"

#include <inttypes.h>
#include <string.h>

enum {
    BACKLOG_US = 50 * US_PER_MS,
    BACKLOG_MAX = 64,
    BACKLOG_BLOCKS_MAX = 2,    /* each takes room in TMPDIR */
    SKIPPED_ID = 0,            /* the number of a skipped job may come again: run/output/resume.h */
    TIMEOUT_US_MIN = US_PER_S, /* of one in percent; shorter times are mostly noise */
    HELD_JOBS_MAX = 100000     /* with -k, no input is read once this many jobs wait to print */
};

/* ---- jobs ---- */

/* The job must be in the queue. */
static struct job *job_of(const struct dispatch *dispatch, uint64_t id)
{
    return pvmjobs_find(dispatch->queue, id)->job.data;
}

bool dispatch_wants_job(const struct dispatch *dispatch, bool lacks_memory)
{
    const struct pvmjobs_counts counts = pvmjobs_count(dispatch->queue);
    const size_t held = counts.jobs - counts.waiting - counts.backlog - counts.running;
    if (dispatch->is_stopping || held > HELD_JOBS_MAX || (held > counts.slots && lacks_memory))
        return false;
    return counts.wanted > 0 || options_pin_jobs(dispatch->options) ||
           counts.waiting <= dispatch->pacing.room_count + dispatch->clusters.lookahead;
}

void dispatch_add(struct dispatch *dispatch, struct binding binding, struct block *block,
                  bool is_skipped)
{
    const struct options *options = dispatch->options;
    struct job *job = allocate(1, sizeof(*job));
    job->binding = binding;
    job->block = block;
    const bool is_pinned = options_pin_jobs(options);
    const struct pvmjobs_job entry = {.id = is_skipped ? SKIPPED_ID : binding.number,
                                      .data = job,
                                      .place = is_pinned ? (uint32_t)binding.number : 0,
                                      .retries = MAX_OF(options->tries, 1) - 1,
                                      .loss_retries = is_pinned ? 0 : LOSS_RETRIES};
    if (is_skipped)
        need_memory(pvmjobs_mark_done(dispatch->queue, entry.id) == 0);
    const int added = pvmjobs_add(dispatch->queue, &entry);
    need_memory(added >= 0);
    if (!added) {
        strbuf_fini(&binding.values);
        block_free(block);
        mem_free(job);
    }
}

void dispatch_retry(struct dispatch *dispatch, struct binding binding)
{
    dispatch_add(dispatch, binding, NULL, false);
    job_of(dispatch, binding.number)->is_retried = true;
    dispatch->retried_count++;
    dispatch->done_count--;
    dispatch->failed_count--;
}

static void recall_backlogs(const struct dispatch *dispatch)
{
    MAP_EACH(struct remote, remote, &dispatch->workers)
        record_put(sender_tail(&remote->site.sender), RECORD_RECALL, 0, NULL, 0);
}

void dispatch_stop(struct dispatch *dispatch)
{
    dispatch->is_stopping = true;
    pvmjobs_cancel_all(dispatch->queue);
    recall_backlogs(dispatch);
}

void dispatch_pause(struct dispatch *dispatch, bool is_paused)
{
    dispatch->is_paused = is_paused;
    if (is_paused)
        recall_backlogs(dispatch);
}

uint64_t dispatch_failures(const struct dispatch *dispatch)
{
    const struct pvmjobs_counts counts = pvmjobs_count(dispatch->queue);
    return counts.failed + counts.lost + dispatch->unrun_count - dispatch->retried_count;
}

static void halt_if_due(struct dispatch *dispatch, const struct result *result)
{
    const struct halt *halt = &dispatch->options->halt;
    const struct pvmjobs_counts counts = pvmjobs_count(dispatch->queue);
    const uint64_t count = halt->counts_successes ? counts.succeeded : dispatch_failures(dispatch);
    if (!halt->count || count < halt->count || dispatch->is_halted)
        return;
    dispatch->is_halted = true;
    dispatch->halt_status = shell_status(result->exit_status, result->signal);
    dispatch_stop(dispatch);
}

static void tell_aside(const struct dispatch *dispatch, struct job *job, bool is_aside)
{
    if (dispatch->observe_aside)
        dispatch->observe_aside(dispatch->store->self, job, is_aside);
}

static void act_on_sequel(struct dispatch *dispatch, struct job *job, enum sequel sequel)
{
    job->is_continued = sequel == SEQUEL_RETRY && dispatch->options->tries > 1;
    if (sequel == SEQUEL_FINAL)
        halt_if_due(dispatch, &job->result);
    else if (sequel == SEQUEL_RETRY)
        display_retry(dispatch->display, job);
    else if (pvmjobs_find(dispatch->queue, job->binding.number)->state == PVMJOBS_WAITING)
        tell_aside(dispatch, job, true);
}

void dispatch_end_attempt(struct dispatch *dispatch, struct remote *remote, struct job *job)
{
    const double factor = dispatch->options->timeout.factor;
    struct strbuf error = {0};
    if (!result_is_success(&job->result)) {
        last_output_describe(job, &error);
        if (!remote->site.is_own || remote->site.hello.node)
            notes_tell_refusal(&dispatch->notes, dispatch->display, job);
        if (!remote->site.is_own || dispatch->options->detaches)
            notes_tell_withheld(&dispatch->notes, dispatch->display, job,
                                &dispatch->plan->variables.elsewhere);
    }
    struct attempt attempt = {remote->id, job->binding.number, job->result.run_us,
                              result_is_success(&job->result), .error = error.text};
    handover_end_attempt(&dispatch->handover, &dispatch->workers, job, &attempt);
    if (attempt.has_succeeded && factor > 0) {
        const double timeout_us = factor * (double)median_add(&dispatch->median, attempt.run_us);
        dispatch->timeout_us = (uint64_t)MIN_OF(MAX_OF(timeout_us, TIMEOUT_US_MIN), 1e15);
    }
    if (dispatch->is_interrupted && !attempt.has_succeeded && !job->is_given_up)
        pvmjobs_returned(dispatch->queue, remote->id, attempt.job);
    else if (job->is_given_up) /* its host is not to blame */
        pvmjobs_result(dispatch->queue, remote->id, attempt.job, attempt.has_succeeded,
                       attempt.run_us);
    else if (job->result.is_cut)
        act_on_sequel(dispatch, job, cuts_take(dispatch->queue, remote, job));
    else
        act_on_sequel(dispatch, job, health_take(&dispatch->health, &attempt, now_us()));
    strbuf_fini(&error);
}

static void tell_health(void *context, const struct health_event *event)
{
    const struct dispatch *dispatch = context;
    struct remote *idle = map_get(&dispatch->workers, event->worker);
    if (idle)
        record_put(sender_tail(&idle->site.sender), RECORD_RECALL, 0, NULL, 0);
    if (event->kind != HEALTH_YIELD)
        notes_tell_health(dispatch->display, event,
                          event->job ? job_of(dispatch, event->job) : NULL);
}

static void discard_attempt(const struct dispatch *dispatch, struct job *job)
{
    remotes_release_kept(&dispatch->workers, job);
    dispatch->store->discard(dispatch->store->self, job);
    strbuf_fini(&job->result.reason);
    job->result = (struct result){0};
    verdicts_forget(job);
    job->is_printed = job->has_bad_verdict = false;
    job->position = job->stored_end = 0;
    job->sent_bytes = job->block ? block_sent_bytes(job->block) : 0;
}

static void job_begin(struct dispatch *dispatch, const struct remote *remote, struct job *job)
{
    tell_aside(dispatch, job, false);
    if (job->result.slot)
        handover_pass(&dispatch->handover, &remote->site, job);
    discard_attempt(dispatch, job);
    strbuf_fini(&job->last_output);
    job->has_errors = false;
    job->is_in_place = plan_sees_folder(dispatch->plan, &remote->site) &&
                       !plan_uses_scratch(dispatch->plan, &remote->site);
    job->host = remote->site.name;
    job->worker = (uint32_t)remote->id;
    job->binding.slot = 0;
    job->binding.attempt++;
    job->assigned_us = job->result.start_us = clock_wall_us();
    dispatch->has_assigned = true;
}

static void job_send(struct dispatch *dispatch, struct remote *remote, struct job *job)
{
    display_command(dispatch->display, job, false);
    verdicts_prepare(&dispatch->verdicts, remote, job,
                     !dispatch->is_settled || dispatch->clusters.is_any);
    int64_t sent_bytes = handover_send(&dispatch->handover, &remote->site, job);
    if (sent_bytes == 0)
        sent_bytes = host_folders_renew(&dispatch->folders, &remote->site, &job->binding,
                                        &job->result.reason);
    if (sent_bytes == 0)
        sent_bytes = plan_send_job(dispatch->plan, &remote->site, &job->binding,
                                   &job->result.reason);
    job->sent_bytes += (uint64_t)MAX_OF(sent_bytes, 0);
    if (sent_bytes >= 0 && remote->offer.count > 0)
        remote->offer.count--;
    if (sent_bytes < 0) {
        job->result.exit_status = -1;
        const bool is_final = pvmjobs_result(dispatch->queue, remote->id, job->binding.number,
                                             false, 0);
        act_on_sequel(dispatch, job, is_final ? SEQUEL_FINAL : SEQUEL_RETRY);
    } else if (dispatch->options->delay_us) {
        dispatch->start_us = now_us() + dispatch->options->delay_us;
        pvmjobs_pause(dispatch->queue, true);
    }
}

static void job_assign(struct dispatch *dispatch, struct remote *remote, struct job *job)
{
    job_begin(dispatch, remote, job);
    if (handover_holds(&dispatch->handover, remote, job))
        dispatch->due_us = 0;
    else
        job_send(dispatch, remote, job);
}

static void hand_over_files(struct dispatch *dispatch)
{
    const bool recalls = dispatch->is_stopping || dispatch->is_paused;
    handover_ask(&dispatch->handover, &dispatch->workers, dispatch->health.expects_workers);
    for (struct job *job; (job = handover_release(&dispatch->handover, &dispatch->workers, recalls,
                                                  &dispatch->due_us));)
        job_send(dispatch, map_get(&dispatch->workers, job->worker), job);
}

static void job_done(struct dispatch *dispatch, const struct pvmjobs_status *status)
{
    struct job *job = status->job.data;
    if (status->state == PVMJOBS_LOST) {
        discard_attempt(dispatch, job);
        job->result.exit_status = text_fail(&job->result.reason,
                                            "lost with its host%s; see `pvm log`",
                                            status->losses > 1 ? " in every attempt" : "");
        halt_if_due(dispatch, &job->result);
    }
    if ((status->state != PVMJOBS_CANCELLED || job->is_given_up) && dispatch->error->length == 0) {
        dispatch->store->commit(dispatch->store->self, job, status->state);
        if (dispatch->error->length == 0)
            dispatch->done_count++;
        if (status->state != PVMJOBS_SUCCEEDED)
            dispatch->failed_count++;
        if (status->state == PVMJOBS_FAILED)
            verdicts_tell_hints(&dispatch->verdicts);
        if (status->state == PVMJOBS_CANCELLED)
            dispatch->unrun_count++;
    } else if (job->result.slot) {
        dispatch->store->keep_files(dispatch->store->self, job, FATE_INTERRUPTED);
    }
    carry_over_end(&dispatch->handover.carry, job);
    discard_attempt(dispatch, job);
    strbuf_fini(&job->last_output);
    strbuf_fini(&job->binding.values);
    block_free(job->block);
    mem_free(job);
}

void dispatch_limit(struct dispatch *dispatch, const struct limits *limits)
{
    recall_backlogs(dispatch);
    pacing_limit(&dispatch->pacing, limits);
}

static void send_due_files(struct dispatch *dispatch);

void dispatch_act(struct dispatch *dispatch, struct strbuf *out)
{
    enum pvmjobs_action action;
    struct pvmjobs_status status;
    /* Copies start when all of them can. */
    const bool may_act = dispatch->has_assigned || dispatch->is_stopping ||
                         pvmjobs_count(dispatch->queue).workers >= dispatch->options->copies;
    const uint64_t now = now_us();
    pacing_cap(&dispatch->pacing);
    dispatch->due_us = health_review(&dispatch->health, now);
    if (dispatch->workers.count > 0)
        description_ask(&dispatch->program, dispatch->plan, out);
    send_due_files(dispatch);
    const uint64_t folders_us = host_folders_review(
        &dispatch->folders, dispatch->health.expects_workers, dispatch->folderless_count > 0);
    dispatch->due_us = MIN_OF(dispatch->due_us, folders_us);
    pvmjobs_pause(dispatch->queue, dispatch->is_paused || dispatch->adopting_count > 0 ||
                                       dispatch->program.open_count > 0 ||
                                       now < dispatch->start_us);
    hand_over_files(dispatch);
    pacing_open(&dispatch->pacing);
    while (may_act && pvmjobs_next(dispatch->queue, &action, &status)) {
        struct remote *remote = map_get(&dispatch->workers, status.worker);
        if (action == PVMJOBS_DONE)
            job_done(dispatch, &status);
        else if (action == PVMJOBS_ASSIGN)
            job_assign(dispatch, remote, status.job.data);
        else
            record_put(sender_tail(&remote->site.sender), RECORD_RECALL, status.job.id, NULL, 0);
    }
    pacing_answer(&dispatch->pacing, now, &dispatch->due_us);
    if (now < dispatch->start_us)
        dispatch->due_us = MIN_OF(dispatch->due_us, dispatch->start_us);
    MAP_EACH(struct remote, remote, &dispatch->workers) {
        struct strbuf *batch = &remote->site.sender.batch;
        if (remote->state == READY && remote->timeout_us != dispatch->timeout_us) {
            remote->timeout_us = dispatch->timeout_us;
            record_put(batch, RECORD_TIMEOUT, remote->timeout_us, NULL, 0);
        }
        dispatch->store->acknowledge(dispatch->store->self, remote);
        sender_fill(&remote->site.sender, dispatch->error);
        if (host_folders_upload(&dispatch->folders, &remote->site, dispatch->error))
            dispatch->due_us = 0;
        if (batch->length > 0)
            record_put(out, RECORD_BATCH, remote->id, batch->text, batch->length);
        strbuf_fini(batch);
    }
}

/* ---- workers ---- */

static const char *keep_name(struct dispatch *dispatch, const void *name, size_t length)
{
    const char *copy = arena_strndup(&dispatch->names, name, length);
    need_memory(copy != NULL);
    return copy;
}

static void remote_add(struct dispatch *dispatch, struct record *record)
{
    struct remote *remote = entry_make(&dispatch->workers, record->number, sizeof(*remote));
    remote->id = record->number;
    remote->site.index = rd_u32(&record->body);
    remote->site.is_own = rd_u8(&record->body);
    remote->site.name = keep_name(dispatch, record->body.at, rd_left(&record->body));
    remote->site.descriptions = dispatch->program.bytes;
    remote->site.is_late = dispatch->folders.has_first_hosts;
    dispatch->preparing_count++;
    sender_init(&remote->site.sender);
    remote->is_old = record->type == RECORD_WORKER_OLD;
    if (remote->is_old) {
        dispatch->adopting_count++;
        return;
    }
    if (map_get(&dispatch->clusters.by_host, tid_host_number((uint32_t)remote->id)))
        record_put(&remote->site.sender.batch, RECORD_TAKEN, 0, NULL, 0);
    plan_send_probe(dispatch->plan, &remote->site);
}

static void remote_remove(struct dispatch *dispatch, struct remote *remote, bool is_loss)
{
    if (remote->state == PREPARING)
        dispatch->preparing_count--;
    if (remote->is_old)
        dispatch->adopting_count--;
    if (remote->state != UNFIT)
        host_states_went(&dispatch->host_states, remote->site.entry,
                         !options_pin_jobs(dispatch->options));
    health_remove(&dispatch->health, remote->id);
    pvmjobs_worker_remove(dispatch->queue, remote->id, is_loss);
    remote_free(map_remove(&dispatch->workers, remote->id));
}

static void remote_lost(struct dispatch *dispatch, struct remote *remote)
{
    const size_t jobs = pvmjobs_worker_jobs(dispatch->queue, remote->id, NULL, 0);
    if (remote->is_dismissed) {
        remote_remove(dispatch, remote, false);
        return;
    }
    display_host(dispatch->display, "lost", remote->site.name, "jobs", jobs, NULL);
    if (dispatch->options->copies && !dispatch->has_assigned)
        text_fail(dispatch->error, "%s was lost before the copies started; see `pvm log`",
                  remote->site.name);
    else if (jobs > 0 && !options_pin_jobs(dispatch->options) && !dispatch->is_stopping)
        notes_tell_loss(dispatch->display, dispatch->queue, remote->id, remote->site.name);
    remote_remove(dispatch, remote, true);
}

void dispatch_retire(struct dispatch *dispatch, struct remote *remote)
{
    if (remote->state == PREPARING)
        dispatch->preparing_count--;
    remote->state = UNFIT;
    mirror_upload_end(&remote->site.upload);
    dispatch->due_us = 0; /* no event may follow, and a job of --nonall may have waited for it */
    health_remove(&dispatch->health, remote->id);
    pvmjobs_worker_drain(dispatch->queue, remote->id);
}

/* Only --json and `pvm web` show the |problem|. */
static void remote_exclude(struct dispatch *dispatch, struct remote *remote, const char *problem)
{
    dispatch_retire(dispatch, remote);
    host_states_went(&dispatch->host_states, remote->site.entry, false);
    notes_set_exclusion(&dispatch->notes, remote->site.name, problem);
    display_host(dispatch->display, "unfit", remote->site.name, NULL, 0, problem);
}

/* Tells the user of |problem|, and frees it. */
static void remote_unfit(struct dispatch *dispatch, struct remote *remote, struct strbuf problem)
{
    if (remote_is_standby(remote, dispatch->options)) { /* run/controller/takeover.h warns */
        dispatch_retire(dispatch, remote);
        text_fail(&remote->standby_problem, "%s", problem.text);
        strbuf_fini(&problem);
        return;
    }
    remote_exclude(dispatch, remote, problem.text);
    if (dispatch->options->copies)
        text_fail(dispatch->error, "%s: %s", remote->site.name, problem.text);
    else
        display_exclusion(dispatch->display, remote->site.name, problem.text);
    strbuf_fini(&problem);
}

void dispatch_reject_host(struct dispatch *dispatch, struct remote *remote)
{
    struct strbuf problem = {0};
    text_append(&problem, &remote->verdict);
    remote_unfit(dispatch, remote, problem);
    remote_cancel_jobs(remote, dispatch->queue);
}

/* Hosts without GPUs are usual beside those with some, so a host that is too small is named only
 * if the run is refused for lack of hosts. */
static void remote_misfit(struct dispatch *dispatch, struct remote *remote, struct rd what)
{
    struct strbuf problem = {0};
    misfits_add(&dispatch->misfits, remote->site.name, what);
    text_addf(&problem, "it has only %.*s", (int)rd_left(&what), (const char *)what.at);
    if (dispatch->options->is_nonall) {
        remote_unfit(dispatch, remote, problem);
        return;
    }
    remote_exclude(dispatch, remote, problem.text);
    strbuf_fini(&problem);
}

static void take_hello(struct dispatch *dispatch, struct remote *remote)
{
    const struct options *options = dispatch->options;
    struct site *site = &remote->site;
    const bool is_here = site->hello.computer == dispatch->plan->computer;
    dispatch->has_other_computers |= site->hello.node || !is_here;
    site->entry = host_states_came(&dispatch->host_states, site->name, site->is_own, is_here);
    pacing_greet(&dispatch->pacing, remote);
    if (site->hello.node)
        site->name = keep_name(dispatch, site->hello.name, strlen(site->hello.name));
    remote->awaits_setup = true;
    if (remote->is_old)
        return;
    if ((!options->copies && remotes_have_node_of(&dispatch->workers, remote)) ||
        (options->is_nonall && !site->entry))
        dispatch_retire(dispatch, remote);
}

void dispatch_admit(struct dispatch *dispatch, struct remote *remote)
{
    const struct options *options = dispatch->options;
    const uint32_t slots = remote->site.slots;
    remote->state = remote_is_standby(remote, options) ? STANDING_BY : READY;
    remote->offer.slots = slots;
    notes_set_exclusion(&dispatch->notes, remote->site.name, NULL);
    dispatch->preparing_count--;
    if (remote->state == STANDING_BY)
        return;
    if (options->is_nonall)
        remote->site.index = (uint32_t)(remote->site.entry - options->host_list.hosts);
    need_memory(pvmjobs_worker_add(dispatch->queue, remote->id, slots,
                                   options_pin_jobs(options) ? remote->site.index + 1 : 0) == 0);
    /* Copies belong to their hosts, and a halt must not wait for a verdict. */
    if (!options_pin_jobs(options) && (!options->halt.count || options->halt.counts_successes))
        health_add(&dispatch->health, remote->id, remote->site.name, slots, now_us());
    display_host(dispatch->display, "host", remote->site.name, "slots", slots, NULL);
}

/* Without needs the slots stay as the controller has them, since -j may have changed meanwhile. */
static void take_room(struct dispatch *dispatch, struct remote *remote, uint64_t fitting_jobs)
{
    if (needs_any(&dispatch->options->needs))
        remote->site.slots = (uint32_t)MAX_OF(MIN_OF(fitting_jobs, remote->site.slots), 1);
    if (remote->state == PREPARING && !remote->awaits_setup) /* else its folder comes again */
        dispatch_admit(dispatch, remote);
    if (remote->state == READY)
        host_folders_note(&dispatch->folders, &remote->site);
}

static void take_adopted(struct dispatch *dispatch, struct remote *remote, uint32_t slots)
{
    take_hello(dispatch, remote);
    if (needs_any(&dispatch->options->needs))
        remote->site.slots = MAX_OF(slots, 1);
    dispatch_admit(dispatch, remote);
    remote->is_old = false;
    dispatch->adopting_count--;
}

struct job *dispatch_adopt(struct dispatch *dispatch, const struct remote *remote, uint64_t id)
{
    if (!pvmjobs_adopt(dispatch->queue, remote->id, id))
        return NULL;
    struct job *job = job_of(dispatch, id);
    job_begin(dispatch, remote, job);
    return job;
}

static void take_output(struct dispatch *dispatch, struct remote *remote, struct job *job,
                        struct rd body)
{
    const uint32_t stream = rd_u32(&body);
    if (job && verdicts_discard(remote, job))
        job = NULL;
    if (job && stream < STREAM_COUNT) {
        dispatch->store->take_output(dispatch->store->self, job, stream, body);
        last_output_keep(job, stream, body);
    } else if (job && stream == STREAM_CHANGES) {
        carry_over_add_changes(&dispatch->handover.carry, job->binding.number, body);
    }
    remote->taken_bytes += rd_left(&body);
}

static void take_result(struct dispatch *dispatch, struct remote *remote, struct job *job)
{
    const uint64_t id = job->binding.number;
    job->result_at_us = clock_now_ns() / 1000;
    job->binding.slot = job->result.slot;
    if (verdicts_repeat(&dispatch->verdicts, remote, job)) {
        discard_attempt(dispatch, job);
        job->binding.attempt--;
        pvmjobs_returned(dispatch->queue, remote->id, id);
    } else if (job->has_bad_verdict) {
        pvmjobs_cancel(dispatch->queue, id); /* a retry would not mend it */
        pvmjobs_result(dispatch->queue, remote->id, id, false, job->result.run_us);
        halt_if_due(dispatch, &job->result);
    } else {
        dispatch_end_attempt(dispatch, remote, job);
    }
    if (pvmjobs_find(dispatch->queue, id)->state > PVMJOBS_RUNNING)
        block_release(job->block); /* with -k its result may wait long */
}

static void take_folder(struct dispatch *dispatch, struct remote *remote,
                        const struct record *record)
{
    struct strbuf problem = {0};
    remote->awaits_setup |= host_folders_take(&dispatch->folders, &remote->site, record, &problem);
    if (problem.length > 0)
        remote_unfit(dispatch, remote, problem);
}

/* |job| is set if the record's number names a job that this worker has. A late record about a job
 * that has gone to another worker is thereby ignored. */
static void take_record(struct dispatch *dispatch, struct remote *remote,
                        const struct record *record)
{
    const struct pvmjobs_status *status = pvmjobs_find(dispatch->queue, record->number);
    struct job *job = status && status->worker == remote->id ? status->job.data : NULL;
    struct display *display = dispatch->display;
    if (record_is_retained(record))
        remote->receipt.count++;
    switch (record->type) {
    case RECORD_ADOPTED:
        if (remote->is_old && hello_read(record->body, &remote->site.hello))
            take_adopted(dispatch, remote, (uint32_t)record->number);
        break;
    case RECORD_CLAIM:
        if (dispatch->store->adopt && remote->state == READY)
            dispatch->store->adopt(dispatch->store->self, remote, *record);
        break;
    case RECORD_HELLO:
        if (hello_read(record->body, &remote->site.hello) &&
            !remote_asks_for_proof(remote, dispatch->plan))
            take_hello(dispatch, remote);
        break;
    case RECORD_STANDBY:
        remote_take_standby(remote, record);
        break;
    case RECORD_DISK:
        remote->site.disk = record->number;
        break;
    case RECORD_ROOM:
        if (pacing_take_room(&dispatch->pacing, remote, record->number))
            remote->awaits_setup |= rd_left(&record->body) > 0;
        else
            dispatch_retire(dispatch, remote);
        break;
    case RECORD_KEPT:
        remote_take_kept(remote, job, record->body);
        break;
    case RECORD_OPENED:
        host_folders_take_opened(&dispatch->folders, record);
        break;
    case RECORD_READY:
        take_room(dispatch, remote, record->number);
        break;
    case RECORD_RESULT:
        if (job && result_read(record->body, &job->result))
            take_result(dispatch, remote, job);
        break;
    case RECORD_EVIDENCE:
    case RECORD_USED:
        if (job && record->type == RECORD_USED)
            handover_note_markers(&dispatch->handover, job, used_files_read(record->body));
        if (verdicts_take(&dispatch->verdicts, remote, job, record))
            dispatch_reject_host(dispatch, remote);
        break;
    case RECORD_TAKEN:
        cuts_begin(dispatch->queue, remote, record->number, display);
        dispatch_retire(dispatch, remote);
        break;
    case RECORD_UNFIT:
        remote_unfit(dispatch, remote, record_text(record));
        break;
    case RECORD_MISFIT:
        remote_misfit(dispatch, remote, record->body);
        break;
    case RECORD_NOTE:
        notes_tell(&dispatch->notes, display, remote->site.name, record);
        break;
    case RECORD_OUTSIDE:
        host_folders_take_wish(&dispatch->folders, &remote->site, record, job || !record->number);
        break;
    case RECORD_MIRROR:
        take_folder(dispatch, remote, record);
        break;
    case RECORD_OUTPUT:
        take_output(dispatch, remote, job, record->body);
        break;
    case RECORD_WANT:
        if (job && job->block)
            block_answer(job->block, record, &remote->site.sender.batch, dispatch->error);
        break;
    case RECORD_RETURNED:
        if (job)
            job->binding.attempt--;
        pvmjobs_returned(dispatch->queue, remote->id, record->number);
        break;
    case RECORD_ACK:
        remote->site.sender.unacknowledged_bytes -= record->number;
        break;
    default:
        pacing_take(&dispatch->pacing, remote, record);
        break;
    }
}

void dispatch_take(struct dispatch *dispatch, struct record *record)
{
    struct remote *remote = map_get(&dispatch->workers, record->number);
    struct record inner;
    if (record->type == RECORD_DELETED)
        host_states_deleted(&dispatch->host_states, record->number);
    else if (record->type == RECORD_PROGRAM)
        description_take(&dispatch->program, record);
    else if (!remote && (record->type == RECORD_WORKER_NEW || record->type == RECORD_WORKER_OLD))
        remote_add(dispatch, record);
    else if (remote && record->type == RECORD_WORKER_END)
        remote_lost(dispatch, remote);
    else if (remote && record->type == RECORD_BATCH)
        while (record_next(&record->body, &inner))
            take_record(dispatch, remote, &inner);
}

size_t dispatch_host_count(const struct dispatch *dispatch)
{
    return remotes_count_hosts(&dispatch->workers);
}

void dispatch_renew_files(struct dispatch *dispatch, uint64_t edition)
{
    if (edition == dispatch->edition)
        return;
    dispatch->program.is_asked = false;
    dispatch->folders.is_outdated = true;
    dispatch->edition = edition;
}

static void send_files(struct dispatch *dispatch, struct remote *remote)
{
    struct site *site = &remote->site;
    struct strbuf problem = {0};
    const bool had_copy = site->has_copy;
    dispatch->folders.snapshot.jobs_us = remotes_first_start_us(&dispatch->workers, dispatch->queue,
                                                                dispatch->plan, plan_sees_folder);
    if (remote_awaits_others(remote, &dispatch->workers, dispatch->plan, dispatch->is_settled))
        return;
    if (!host_folders_decide(&dispatch->folders, site)) {
        if (remote->state == PREPARING)
            dispatch->folderless_count++;
        return;
    }
    if (had_copy && !site->has_copy)
        text_addf(&problem, "%s", strbuf_text(&site->remark));
    else
        remote_send_files(remote, dispatch->plan, dispatch->edition, &problem);
    if (remote->state == READY && !site->inventory)
        host_folders_note(&dispatch->folders, site);
    if (problem.length > 0)
        remote_unfit(dispatch, remote, problem);
}

static void send_due_files(struct dispatch *dispatch)
{
    dispatch->folderless_count = 0;
    if (description_is_awaited(&dispatch->program))
        return;
    MAP_EACH(struct remote, remote, &dispatch->workers) {
        const bool is_outdated = (remote->state == READY || remote->site.upload.offer) &&
                                 remote->edition != dispatch->edition;
        if (is_outdated || (remote->awaits_setup && remote->state != UNFIT))
            send_files(dispatch, remote);
    }
}

void dispatch_drop_workers(struct dispatch *dispatch)
{
    description_interrupt(&dispatch->program);
    while (dispatch->workers.count > 0)
        remote_remove(dispatch, dispatch->workers.entries->value, dispatch->options->is_nonall);
}

/* ---- begin and end ---- */

void dispatch_init(struct dispatch *dispatch, const struct plan *plan,
                   const struct result_store *store, struct display *display, struct strbuf *error)
{
    const struct options *options = plan->options;
    /* A backlog would start jobs after a halt or too soon, and fill disks with inputs. */
    const bool has_backlog = !options->delay_us && !needs_any(&options->needs) &&
                             !options->halt.count && options->transfers.length == 0;
    const struct pvmjobs_config config = {
        .backlog_us = has_backlog ? BACKLOG_US : 0,
        .backlog_max = options_have_blocks(options) ? BACKLOG_BLOCKS_MAX : BACKLOG_MAX,
        .recall = true,
        .keep_order = store->keeps_order};
    *dispatch = (struct dispatch){plan,    options, store,
                                  display, error,   .queue = pvmjobs_create(&config)};
    need_memory(dispatch->queue != NULL);
    dispatch->health = (struct health){
        .queue = dispatch->queue, .tell = tell_health, .context = dispatch};
    host_folders_init(&dispatch->folders, plan, display);
    dispatch->handover = (struct handover){
        {plan, store->spools, .copies = &dispatch->folders.copies},
        store,
        dispatch->queue,
        .display = display};
    verdicts_init(&dispatch->verdicts, store, &dispatch->folders, &dispatch->workers,
                  dispatch->queue);
    host_states_init(&dispatch->host_states, &options->host_list);
    WORDS_EACH(warning, &plan->warnings)
        display_say(display, "%s", warning);
    dispatch->pacing = (struct pacing){dispatch->queue, &dispatch->workers, plan, display,
                                       .health = &dispatch->health};
    pacing_begin(&dispatch->pacing);
}

void dispatch_fini(struct dispatch *dispatch)
{
    dispatch_stop(dispatch);
    dispatch_drop_workers(dispatch);
    dispatch_act(dispatch, NULL);
    verdicts_fini(&dispatch->verdicts);
    handover_fini(&dispatch->handover);
    host_folders_fini(&dispatch->folders);
    health_fini(&dispatch->health);
    pvmjobs_destroy(dispatch->queue, NULL);
    map_fini(&dispatch->workers);
    host_states_fini(&dispatch->host_states);
    strbuf_fini(&dispatch->misfits.text);
    description_fini(&dispatch->program);
    map_free_values(&dispatch->clusters.by_host);
    map_fini(&dispatch->clusters.suspects);
    map_fini(&dispatch->clusters.told);
    notes_fini(&dispatch->notes);
    arena_fini(&dispatch->names);
}
