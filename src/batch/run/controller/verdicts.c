/* SPDX-License-Identifier: BSD-3-Clause */
/* Passes evidence to the judge, and words the consequences. */
#include "run/controller/verdicts.h"

#include "os/clock.h"

#include <inttypes.h>

static uint64_t find_start_here_us(const void *context)
{
    const struct verdicts *verdicts = context;
    return remotes_first_start_us(verdicts->remotes, verdicts->queue, verdicts->plan,
                                  plan_sees_folder);
}

void verdicts_init(struct verdicts *verdicts, const struct result_store *store,
                   struct host_folders *folders, const struct map *remotes,
                   const struct pvmjobs *queue)
{
    const struct snapshot *snapshot = &folders->snapshot;
    *verdicts = (struct verdicts){.plan = snapshot->plan,
                                  .store = store,
                                  .display = folders->display,
                                  .folders = folders,
                                  .remotes = remotes,
                                  .queue = queue,
                                  .stale = {.plan = snapshot->plan,
                                            .copies = &folders->copies,
                                            .find_start_here_us = find_start_here_us,
                                            .context = verdicts,
                                            .run_us = snapshot->run_us}};
}

/* ---- watching ---- */

static bool is_apart(const struct plan *plan, const struct site *site)
{
    if (site->hello.computer == plan->computer)
        return site->has_copy;
    return !plan_sees_folder(plan, site) || !plan_shares_home(plan, site);
}

/* A job in the user's directory may collide with one on a host that has yet to say hello. */
static bool may_have_host_apart(struct verdicts *verdicts, bool may_come)
{
    if (verdicts->has_host_apart)
        return true;
    MAP_EACH(const struct remote, remote, verdicts->remotes) {
        if (!remote->site.hello.computer || remote->owes_proof)
            may_come = true;
        else if (is_apart(verdicts->plan, &remote->site))
            verdicts->has_host_apart = true;
    }
    return may_come || verdicts->has_host_apart;
}

/* The console of a launch watches its own tasks. Jobs in temporary directories need a record even
 * on the user's computer, so that their appends can be joined. */
static enum watching choose_watching(struct verdicts *verdicts, const struct site *site,
                                     bool may_come)
{
    const struct plan *plan = verdicts->plan;
    const struct options *options = plan->options;
    if (!verdicts->store->judge || options->is_nonall || words_have(&options->per_host, "*"))
        return WATCH_NOTHING;
    if (options->launch)
        return WATCH_LAUNCH;
    const bool is_wanted = may_have_host_apart(verdicts, may_come);
    if (is_apart(plan, site))
        return WATCH_ALL;
    return is_wanted || plan_uses_scratch(plan, site) ? WATCH_DIRECTORY : WATCH_NOTHING;
}

static void send_watching(const struct verdicts *verdicts, struct remote *remote)
{
    const struct strbuf *patterns = &verdicts->plan->options->per_host;
    struct wr body = {};
    if (remote->watching >= WATCH_ALL) {
        const struct strbuf *brief = judge_brief(verdicts->store->judge);
        wr_u32(&body, (uint32_t)patterns->length);
        wr_bytes(&body, strbuf_text(patterns), patterns->length);
        wr_bytes(&body, strbuf_text(brief), brief->length);
    }
    record_put_written(sender_tail(&remote->site.sender), RECORD_WATCH, remote->watching, &body);
}

void verdicts_prepare(struct verdicts *verdicts, struct remote *remote, struct job *job,
                      bool may_come)
{
    const enum watching watching = choose_watching(verdicts, &remote->site, may_come);
    if (watching != remote->watching) {
        if (remote->watching == WATCH_NOTHING)
            verdicts->stale.last_host_us = clock_wall_us();
        remote->watching = watching;
        send_watching(verdicts, remote);
    }
    if (remote->site.has_copy && !verdicts->plan->root)
        job->judged.edited_count = stale_look(&verdicts->stale);
}

/* ---- verdicts ---- */

void verdicts_adopt_loss(struct verdicts *verdicts, struct remote *remote, const char *text)
{
    text_fail(&remote->verdict, "%s", text);
    text_cut(&verdicts->last_loss, 0);
    text_addf(&verdicts->last_loss, "%s", text);
}

/* The failure of a job that still runs would come late, and --quiet would not show it at all. */
static void fail_job(struct verdicts *verdicts, struct job *job, const char *text, bool is_running)
{
    const struct options *options = verdicts->plan->options;
    if (!verdicts->has_told && (is_running || (options->is_quiet && !options->locator))) {
        display_say(verdicts->display, "%s", text);
        verdicts->has_told = true;
    }
    text_fail(&job->judged.failure, "%s", text);
}

static void keep_verdict(const struct verdicts *verdicts, const struct remote *remote, uint64_t job,
                         enum verdict verdict, const char *text)
{
    if (verdicts->store->keep_verdict)
        verdicts->store->keep_verdict(verdicts->store->self, remote, job, verdict, text);
}

static bool take_evidence(struct verdicts *verdicts, struct remote *remote, struct job *job,
                          struct record record)
{
    const struct result_store *store = verdicts->store;
    const bool is_running = rd_u8(&record.body) != 0;
    struct findings findings = {};
    struct strbuf text = {};
    enum verdict verdict = judge_evidence(store->judge, remote->site.name, record.body, &findings);
    if (verdict == VERDICT_BAD_READ && verdicts->plan->options->launch)
        verdict = VERDICT_BAD; /* its tasks may have run on any host */
    verdicts_describe(record.number, &findings, &text);
    text_append(&verdicts->hints, &findings.hints);
    if (verdict != VERDICT_GOOD)
        keep_verdict(verdicts, remote, record.number, verdict, strbuf_text(&text));
    if (verdict != VERDICT_BAD_READ && findings.deferred.length > 0)
        store->keep_evidence(store->self, remote, record.number, text_reader(&findings.deferred));
    if (verdict == VERDICT_BAD_READ)
        verdicts_adopt_loss(verdicts, remote, strbuf_text(&text));
    else if (verdict == VERDICT_BAD && job)
        fail_job(verdicts, job, strbuf_text(&text), is_running);
    findings_fini(&findings);
    strbuf_fini(&text);
    return verdict == VERDICT_BAD_READ;
}

static enum staleness judge_versions(struct verdicts *verdicts, const struct remote *remote,
                                     const struct job *job, struct used_files files,
                                     char name[PATH_BYTES])
{
    const struct plan *plan = verdicts->plan;
    const struct host_folders *folders = verdicts->folders;
    if (plan->options->workdir)
        return STALE_NOT;
    if (plan->root)
        return job->is_in_place && !folders->is_outdated
                   ? stale_judge_in_place(&verdicts->stale, files, &folders->opened, name)
                   : STALE_NOT;
    const struct stale_job attempt = {.binding = &job->binding,
                                      .site = &remote->site,
                                      .files = files,
                                      .edited_count = job->judged.edited_count,
                                      .has_jobs_here = folders->has_jobs_here};
    return job->is_in_place ? STALE_NOT : stale_judge_sent(&verdicts->stale, &attempt, name);
}

static void describe_stale(const struct verdicts *verdicts, const struct job *job, const char *name,
                           struct strbuf *text)
{
    text_addf(text, "job %" PRIu64 " used ", job->binding.number);
    if (verdicts->plan->root)
        text_addf(text,
                  "a newer %s on %s than the jobs on other hosts, because it has changed since the "
                  "run sent it; `retry` and `resume` send your changes",
                  name, job->host);
    else
        text_addf(text,
                  "its copy on %s after %s had changed here; change it between two runs, or "
                  "pass --per-host '%s' if any version will do",
                  job->host, name, name);
}

static bool take_used(struct verdicts *verdicts, struct remote *remote, struct job *job,
                      struct used_files files)
{
    char name[PATH_BYTES];
    struct strbuf text = {};
    struct used_file file;
    job->judged.has_changed = files.has_gap;
    for (struct used_files rest = files; used_files_next(&rest, &file);)
        job->judged.has_changed |= file.is_changed;
    if (remote->verdict.length > 0)
        return false;
    stale_note_changes(&verdicts->stale, files);
    const enum staleness staleness = judge_versions(verdicts, remote, job, files, name);
    job->judged.is_cleared = staleness == STALE_NOT;
    if (staleness == STALE_ONCE)
        describe_stale(verdicts, job, name, &job->judged.outdated);
    if (staleness != STALE_FOR_GOOD)
        return false;
    describe_stale(verdicts, job, name, &text);
    keep_verdict(verdicts, remote, job->binding.number, VERDICT_BAD_READ, text.text);
    verdicts_adopt_loss(verdicts, remote, text.text);
    strbuf_fini(&text);
    return true;
}

bool verdicts_take(struct verdicts *verdicts, struct remote *remote, struct job *job,
                   const struct record *record)
{
    if (record->type == RECORD_USED)
        return job && take_used(verdicts, remote, job, used_files_read(record->body));
    return verdicts->store->judge && remote->verdict.length == 0 &&
           take_evidence(verdicts, remote, job, *record);
}

/* ---- results ---- */

bool verdicts_discard(const struct remote *remote, const struct job *job)
{
    return job->judged.outdated.length > 0 ||
           (remote->verdict.length > 0 && !job->judged.is_cleared);
}

/* Returns why |job| cannot run again, or nullptr. */
static const char *find_obstacle(const struct verdicts *verdicts, const struct job *job)
{
    if (job->is_given_up || options_pin_jobs(verdicts->plan->options))
        return "";
    if (job->is_printed)
        return "its output is already printed, and ";
    if (job->is_in_place && job->judged.has_changed)
        return "it has changed your directory, and ";
    return nullptr;
}

bool verdicts_repeat(const struct verdicts *verdicts, const struct remote *remote, struct job *job)
{
    const struct judged_attempt *judged = &job->judged;
    const struct strbuf *cause = &judged->failure;
    const char *obstacle = "";
    if (verdicts_discard(remote, job)) {
        job->has_stored_files = true; /* so that the worker drops them */
        cause = judged->outdated.length > 0 ? &judged->outdated : &remote->verdict;
        obstacle = find_obstacle(verdicts, job);
    }
    if (!obstacle || cause->length == 0)
        return !obstacle;
    strbuf_fini(&job->result.reason);
    job->result.is_cancelled = job->result.is_cut = false;
    job->result.signal = 0;
    char own[PATH_BYTES];
    const bool is_own = str_has_prefix(cause->text,
                                       path_format(own, "job %" PRIu64 " ", job->binding.number));
    job->result.exit_status = text_fail(&job->result.reason, "%s%s%s", obstacle,
                                        is_own ? "it " : "",
                                        cause->text + (is_own ? strlen(own) : 0));
    job->has_bad_verdict = true;
    return false;
}

void verdicts_forget(struct job *job)
{
    strbuf_fini(&job->judged.outdated);
    strbuf_fini(&job->judged.failure);
    job->judged = (struct judged_attempt){};
}

void verdicts_tell_hints(struct verdicts *verdicts)
{
    WORDS_EACH(hint, &verdicts->hints)
        display_say(verdicts->display, "%s", hint);
    strbuf_fini(&verdicts->hints);
}

void verdicts_describe(uint64_t job, const struct findings *findings, struct strbuf *text)
{
    WORDS_EACH(message, &findings->messages) {
        if (message == findings->messages.text)
            text_addf(text, "job %" PRIu64 " %s", job, message);
        else
            text_addf(text, ". It also %s", message);
    }
}

void verdicts_fini(struct verdicts *verdicts)
{
    stale_fini(&verdicts->stale);
    strbuf_fini(&verdicts->hints);
    strbuf_fini(&verdicts->last_loss);
}
