/* SPDX-License-Identifier: BSD-3-Clause */
/* Chooses the fate of an attempt, and keeps the held jobs. */
#include "run/controller/handover.h"

#include "base/mem.h"
#include "run/storing/failed_files.h"

#include <inttypes.h>

enum { HOLD_US_MAX = 600 * US_PER_S }; /* in case the fetcher never reports */
enum { TOLD_MAX = 10 };

struct held {
    uint64_t job, until_us, worker;
};

static bool works_in_place(const struct plan *plan, const struct site *site)
{
    return plan_sees_folder(plan, site) && !plan_uses_scratch(plan, site);
}

void handover_ask(const struct handover *handover, const struct map *remotes, bool expects_workers)
{
    const struct plan *plan = handover->carry.plan;
    if (!plan->root || plan->options->tries <= 1 || !plan_wants_copy(plan))
        return;
    bool has_copies = expects_workers;
    MAP_EACH(const struct remote, remote, remotes)
        has_copies |= remote->site.has_copy;
    MAP_EACH(struct remote, remote, remotes) {
        if (remote->sends_changes == has_copies || !works_in_place(plan, &remote->site))
            continue;
        remote->sends_changes = has_copies;
        record_put(&remote->site.sender.batch, RECORD_CHANGES, has_copies ? 1 : 0, NULL, 0);
    }
}

static void warn_of_gap(const struct handover *handover, const struct job *job, const char *host)
{
    display_say(handover->display,
                "job %" PRIu64 " is repeated on %s without the files of its last attempt, which "
                "are too large or out of reach",
                job->binding.number, host);
}

/* The files that came back from a copy are judged where they are stored. */
static void tell_unchanged(struct handover *handover, const struct job *job)
{
    char text[PATH_BYTES];
    struct strbuf names = {0};
    carry_over_list_unchanged(&handover->carry, job, &names);
    WORDS_EACH(name, &names) {
        if (!handover->carry.plan->root)
            failed_files_note_unchanged(0, name);
        else if (++handover->told_count <= TOLD_MAX)
            display_remark(handover->display, path_format(text, FAILED_UNCHANGED_FORMAT, name));
    }
    strbuf_fini(&names);
}

static bool have_others_trees(const struct plan *plan, const struct map *remotes, uint64_t worker)
{
    MAP_EACH(const struct remote, remote, remotes)
        if (remote->id != worker && remote->state == READY &&
            !plan_uses_scratch(plan, &remote->site))
            return false;
    return true;
}

void handover_end_attempt(struct handover *handover, const struct map *remotes, struct job *job,
                          struct attempt *attempt)
{
    const struct carry_over *carry = &handover->carry;
    const struct remote *remote = map_get(remotes, attempt->worker);
    const bool has_tree = plan_uses_scratch(carry->plan, &remote->site);
    const bool has_written = !has_tree && !job->result.is_traceless;
    attempt->has_built_on = job->is_continued && carry_over_has_files(carry, attempt->job);
    attempt->lacks_program = result_lacks_program(&job->result);
    attempt->needs_tree = has_written && attempt->lacks_program && !carry->copies->may_share &&
                          have_others_trees(carry->plan, remotes, remote->id);
    job->needs_tree |= attempt->needs_tree;
    job->has_left_traces |= attempt->has_built_on || job->result.has_written_outside ||
                            (has_written && !attempt->needs_tree) ||
                            (remote->site.has_copy && carry->copies->may_share);
    attempt->is_traceless = !job->has_left_traces;
    if (attempt->has_succeeded && has_tree)
        tell_unchanged(handover, job);
}

/* Another host gets no empty files, because these may be all that a broken host could write. So an
 * attempt that has written no content passes nothing on, not even its directories. Nor does one
 * that has looked for a file which it leaves empty: that may mark a step as done, and the next
 * attempt would do the step twice. But no job can begin anew once its files are in the user's
 * directory. */
void handover_pass(struct handover *handover, const struct site *site, struct job *job)
{
    const struct plan *plan = handover->carry.plan;
    const bool needs_files = !plan->root || plan_uses_scratch(plan, site) ||
                             (works_in_place(plan, site) && !job->is_in_place);
    const bool moves = !str_equal(job->host, site->name) && !job->result.is_cut;
    const bool is_broken = result_lacks_program(&job->result);
    const bool begins_anew = moves && job->has_marker && !job->has_left_traces;
    const bool is_inherited = job->is_continued && !is_broken && !begins_anew &&
                              (!moves || job->is_in_place ||
                               carry_over_has_content(&handover->carry, job));
    enum attempt_fate fate = moves ? FATE_MOVED : FATE_CONTINUED;
    if (!is_inherited || !needs_files)
        fate = FATE_SUPERSEDED;
    handover->store->keep_files(handover->store->self, job, fate);
    job->has_marker = false;
    if (begins_anew || (!is_inherited && !is_broken))
        return;
    carry_over_take(&handover->carry, job);
    if (site->has_copy && carry_over_has_gap(&handover->carry, job->binding.number))
        warn_of_gap(handover, job, site->name);
}

int handover_send(struct handover *handover, struct site *site, struct job *job)
{
    if (job->needs_tree && !job->is_continued && !plan_uses_scratch(handover->carry.plan, site))
        return text_fail(&job->result.reason, "it has lacked a program, and a repetition would "
                                              "find its files; remove these, and run it again");
    job->judged.lacks_empty_files = *carry_over_send(&handover->carry, site, job) != '\0';
    return 0;
}

/* This catches the jobs that could not begin anew. */
void handover_note_markers(const struct handover *handover, struct job *job,
                           struct used_files files)
{
    for (struct used_file file; used_files_next(&files, &file);) {
        job->has_marker |= file.is_marker;
        if (file.is_marker && job->judged.lacks_empty_files &&
            carry_over_withholds(&handover->carry, job->binding.number, file.name))
            text_fail(&job->judged.failure,
                      "it has missed the empty file %.200s of its failed attempt, and may have "
                      "done a step twice; remove its files, and run it again",
                      file.name);
    }
}

bool handover_holds(struct handover *handover, struct remote *remote, const struct job *job)
{
    const uint64_t number = job->binding.number;
    if (!job->is_in_place || !job->kept_result)
        return false;
    struct held *held = entry_make(&handover->held, number, sizeof(*held));
    *held = (struct held){number, now_us() + HOLD_US_MAX, remote->id};
    remote->offer.held_count++;
    return true;
}

/* NULL if its worker was lost, or if it has gone back to the queue now. */
static struct job *job_of(const struct handover *handover, const struct held *held, bool recalls)
{
    const struct pvmjobs_status *status = pvmjobs_find(handover->queue, held->job);
    if (!status || (status->state != PVMJOBS_RUNNING && status->state != PVMJOBS_BACKLOG))
        return NULL;
    struct job *job = status->job.data;
    if (!recalls && !job->is_given_up)
        return job;
    job->binding.attempt--;
    pvmjobs_returned(handover->queue, status->worker, held->job);
    return NULL;
}

struct job *handover_release(struct handover *handover, const struct map *remotes, bool recalls,
                             uint64_t *due_us)
{
    const struct result_store *store = handover->store;
    for (size_t i = handover->held.count; i-- > 0;) {
        const struct held *held = handover->held.entries[i].value;
        struct job *job = job_of(handover, held, recalls);
        const enum kept_files files = job ? store->find_files(store->self, job) : KEPT_IN_FOLDER;
        if (files == KEPT_ON_THEIR_WAY && now_us() < held->until_us) {
            *due_us = MIN_OF(*due_us, held->until_us);
            continue;
        }
        struct remote *remote = map_get(remotes, held->worker);
        if (remote && remote->offer.held_count > 0)
            remote->offer.held_count--;
        mem_free(map_remove(&handover->held, held->job));
        if (files != KEPT_IN_FOLDER)
            warn_of_gap(handover, job, job->host);
        if (job)
            return job;
    }
    return NULL;
}

void handover_fini(struct handover *handover)
{
    carry_over_fini(&handover->carry);
    map_free_values(&handover->held);
}
