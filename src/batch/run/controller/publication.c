/* SPDX-License-Identifier: BSD-3-Clause */
/* The functions of struct pvmjobs_run_config for the controller. */
#include "run/controller/publication.h"

#include "base/mem.h"
#include "os/clock.h"
#include "publish/post.h"

#include <inttypes.h>
#include <string.h>

enum { KEPT_BYTES_MAX = 16 << 20, KEPT_JOB_BYTES = 128 /* beside its input */ };

static const struct options *options_of(const struct publication *publication)
{
    return publication->dispatch->output->options;
}

static const char *say(struct publication *publication, const char *format, ...) PRINTF_LIKE(2, 3);
static const char *say(struct publication *publication, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    text_cut(&publication->text, 0);
    strbuf_addf_args(&publication->text, format, args);
    va_end(args);
    return strbuf_text(&publication->text);
}

/* ---- jobs ---- */

static const char *command_of(struct publication *publication, const struct job *job)
{
    text_cut(&publication->text, 0);
    template_show(&options_of(publication)->template, &job->binding, &publication->text);
    return strbuf_text(&publication->text);
}

static void describe(void *context, uint64_t worker, struct pvmjobs_note *note)
{
    struct publication *publication = context;
    const struct job *job = pvmjobs_find(publication->dispatch->queue, note->id)->job.data;
    (void)worker;
    note->host = job->host;
    note->command = command_of(publication, job);
}

static void keep(struct publication *publication, const struct binding *binding)
{
    const size_t bytes = KEPT_JOB_BYTES + binding->values.length;
    void *items = publication->kept;
    if (!publication->publisher->config.can_retry || publication->obey ||
        publication->kept_bytes + bytes > KEPT_BYTES_MAX)
        return;
    need_memory(mem_grow(&items, &publication->kept_capacity, publication->kept_count + 1,
                         sizeof(*binding)) == 0);
    publication->kept = items;
    publication->kept_bytes += bytes;
    struct binding *copy = &publication->kept[publication->kept_count++];
    *copy = (struct binding){.number = binding->number};
    text_add(&copy->values, binding->values.text, binding->values.length);
}

static void note_end(struct publication *publication, const struct job *job,
                     enum pvmjobs_state state)
{
    struct pvmjobs_note note = {
        .id = job->binding.number, .run_us = job->result.run_us, .host = job->host};
    struct strbuf how = {0}, lines = {0};
    if (job->result_at_us) /* -k holds results back */
        note.ago_us = clock_now_ns() / 1000 - job->result_at_us;
    if (state != PVMJOBS_SUCCEEDED) {
        if (state == PVMJOBS_LOST)
            text_addf(&how, "lost with its host");
        else
            result_describe(&job->result, &how);
        for (size_t i = 0; i < job->last_output.length; i++) {
            const char *byte = &job->last_output.text[i];
            text_add(&lines, *byte ? byte : "\\x00", *byte ? 1 : 4);
        }
        note.failure = how.text;
        note.last_lines = lines.text;
    }
    if (note.failure || publisher_is_watched(publication->publisher))
        note.command = command_of(publication, job);
    publisher_note(publication->publisher, &note);
    strbuf_fini(&how);
    strbuf_fini(&lines);
}

static void take_aside(void *context, struct job *job, bool is_aside)
{
    struct publication *publication = context;
    if (job->is_noted == is_aside)
        return;
    job->is_noted = is_aside;
    if (is_aside) {
        publication->aside_count++;
        note_end(publication, job, PVMJOBS_FAILED);
    } else {
        publication->aside_count--;
        tally_retried(&publication->publisher->tally, job->binding.number);
    }
}

static void take_end(void *context, const struct pvmjobs_status *status)
{
    struct publication *publication = context;
    struct job *job = status->job.data;
    if (status->state == PVMJOBS_CANCELLED && !job->is_given_up) {
        take_aside(publication, job, false);
        return;
    }
    if (job->is_noted)
        publication->aside_count--;
    else
        note_end(publication, job, status->state);
    job->is_noted = false;
    if (status->state != PVMJOBS_SUCCEEDED)
        keep(publication, &job->binding);
    if (!publication->obey)
        strbuf_fini(&job->last_output);
}

static const char *explain_wait(struct publication *publication)
{
    say(publication, "its jobs wait for resources that other runs have; each needs ");
    needs_describe(&options_of(publication)->needs, &publication->text);
    return strbuf_text(&publication->text);
}

static void summarise(void *context, struct pvmjobs_summary *summary)
{
    struct publication *publication = context;
    const struct dispatch *dispatch = publication->dispatch;
    const struct pvmjobs_counts counts = pvmjobs_count(dispatch->queue);
    const uint64_t total = publication->has_read_all ? 0 : feed_total(publication->feed);
    summary->done += counts.skipped;
    summary->total = MAX_OF(total, publication->feed->count);
    summary->is_total_final = publication->has_read_all || total > 0;
    summary->is_stopping = dispatch->is_stopping ||
                           (summary->has_ended && !publication->has_read_all);
    summary->is_detached = publication->home.is_detached;
    summary->standby = publication->home.standby;
    summary->results = publication->home.results;
    if (publication->is_cancelled)
        summary->remark = "it was cancelled";
    else if (dispatch->is_halted)
        summary->remark = "--halt-on-error has stopped it";
    else if (publication->remark)
        summary->remark = publication->remark;
    else if (dispatch->tell_wait_us && dispatch->tell_wait_us <= now_us())
        summary->remark = explain_wait(publication);
    else if (counts.waiting > 0 && counts.workers == 0)
        summary->remark = "it waits for a host";
}

/* ---- orders ---- */

static void take_retried(void *context, uint64_t id)
{
    struct publication *publication = context;
    struct job *job = pvmjobs_find(publication->dispatch->queue, id)->job.data;
    display_retry(publication->dispatch->output->display, job);
    take_aside(publication, job, false);
}

static const char *retry(struct publication *publication, uint64_t id)
{
    struct dispatch *dispatch = publication->dispatch;
    const size_t before = publication->kept_count, aside_before = publication->aside_count;
    bool is_held = false;
    if (options_have_blocks(options_of(publication)))
        return "it does not keep the blocks of failed jobs; use --log and --resume-failed";
    if (!publication->publisher->config.can_retry)
        return "the jobs of -n and --nonall run once; start the run again";
    health_retry(&dispatch->health, id, take_retried, publication);
    publication->kept_count = 0;
    for (size_t i = 0; i < before; i++) {
        const struct binding job = publication->kept[i];
        const bool is_meant = id == PVMJOBS_ALL || id == job.number;
        if (!is_meant || pvmjobs_find(dispatch->queue, job.number)) {
            is_held |= is_meant;
            publication->kept[publication->kept_count++] = job;
            continue;
        }
        publication->kept_bytes -= KEPT_JOB_BYTES + job.values.length;
        tally_retried(&publication->publisher->tally, job.number);
        dispatch_retry(dispatch, job);
    }
    if (publication->kept_count < before || publication->aside_count < aside_before)
        return NULL;
    if (is_held)
        return "with -k a failure counts when the jobs before it have ended; try again then";
    const struct pvmjobs_status *status = pvmjobs_find(dispatch->queue, id);
    if (id == PVMJOBS_ALL ? aside_before > 0
                          : status && ((const struct job *)status->job.data)->is_noted)
        return "that is queued again already, to see whether a host is to blame";
    if (publication->publisher->tally.failed > before + aside_before)
        return "it has kept the inputs of its first failures only; use --log and --resume-failed";
    return id == PVMJOBS_ALL ? "no job has failed"
                             : say(publication, "job %" PRIu64 " has not failed", id);
}

static const char *obey(void *context, enum pvmjobs_order order, uint64_t id)
{
    struct publication *publication = context;
    struct dispatch *dispatch = publication->dispatch;
    if (publication->obey)
        return publication->obey(publication, order, id);
    if (order == PVMJOBS_CANCEL && id == PVMJOBS_ALL) {
        publication->is_cancelled = true;
        dispatch_stop(dispatch);
        return NULL;
    }
    if (order == PVMJOBS_CANCEL)
        return dispatch_cancel(dispatch, id)
                   ? NULL
                   : say(publication, "job %" PRIu64 " neither runs nor is next in line", id);
    if (dispatch->is_stopping)
        return "it is stopping, and starts no further job";
    if (order == PVMJOBS_RETRY)
        return retry(publication, id);
    if (dispatch->is_paused != (order == PVMJOBS_PAUSE))
        display_say(dispatch->output->display, "%s by `pvm runs`",
                    order == PVMJOBS_PAUSE ? "paused" : "resumed");
    dispatch_pause(dispatch, order == PVMJOBS_PAUSE);
    return NULL;
}

/* ---- the gateway ---- */

static void send_report(void *context, struct address to, const void *bytes, size_t length)
{
    const struct publication *publication = context;
    struct wr body = {0};
    wr_u32(&body, (uint32_t)to.context);
    wr_u32(&body, (uint32_t)to.tag);
    wr_bytes(&body, bytes, length);
    record_put_written(publication->out, RECORD_REPORT, (uint64_t)to.tid, &body);
}

void publication_announce(const struct publication *publication)
{
    if (!publication->publisher)
        return;
    const struct pvmjobs_run_config *config = &publication->publisher->config;
    /* The drainers that an earlier gateway watched are out of sight. */
    drains_follow(&publication->publisher->drains, publication->dispatch->queue, config,
                  &(struct run_question){.order = ORDER_UNDRAIN, .job = RUN_ALL_JOBS}, NULL);
    record_put(publication->out, RECORD_ANNOUNCE, config->id, config->name, strlen(config->name));
}

void publication_take(struct publication *publication, const struct record *record)
{
    if (publication->publisher)
        publisher_serve(publication->publisher, (int32_t)record->number, record->body);
}

/* ---- begin and end ---- */

static bool is_script(const char *word, size_t length)
{
    static const char *const ends[] = {".py", ".sh", ".R", ".jl", ".pl", ".rb", ".js", ".m"};
    for (size_t i = 0; i < ARRAY_LEN(ends); i++)
        if (length > strlen(ends[i]) &&
            memcmp(word + length - strlen(ends[i]), ends[i], strlen(ends[i])) == 0)
            return true;
    return false;
}

static void add_command(const struct options *options, struct strbuf *text)
{
    WORDS_EACH(word, &options->template.words)
        text_addf(text, "%s%s", text->length ? " " : "", word);
}

/* The program without its folder, or the script that follows it. */
void publication_name(const struct options *options, struct strbuf *name)
{
    struct strbuf command = {0};
    add_command(options, &command);
    const char *word = strbuf_text(&command) + strspn(strbuf_text(&command), " \t\n");
    const char *second = word + strcspn(word, " ");
    second += *second == ' ';
    if (!is_script(word, strcspn(word, " ")) && is_script(second, strcspn(second, " ")))
        word = second;
    const char *end = word + strcspn(word, " \t\n;|&<>(){}$`'\"");
    for (const char *at = word; at < end; at++)
        if (*at == '/' || (*at == '-' && at == word))
            word = at + 1;
    if (options->name)
        text_addf(name, "%s", options->name);
    else if (word < end)
        text_add(name, word, (size_t)(end - word));
    else
        text_addf(name, "run");
    strbuf_fini(&command);
}

void publication_open(struct publication *publication)
{
    const struct options *options = options_of(publication);
    struct strbuf name = {0};
    publication_name(options, &name);
    add_command(options, &publication->text);
    const struct pvmjobs_run_config config = {
        .name = name.text,
        .command = publication->text.text,
        .kind = "run",
        .id = publication->id ? publication->id : post_new_id(),
        .can_cancel = true,
        .can_drain = true,
        .can_retry = !options_have_blocks(options) && !options_pin_jobs(options),
        .context = publication,
        .describe = describe,
        .summarise = summarise,
        .obey = obey};
    const struct publisher_shell shell = {now_us, send_report, publication};
    publication->publisher = publisher_open(publication->dispatch->queue, &config, &shell);
    need_memory(publication->publisher != NULL);
    pvmjobs_observe(publication->dispatch->queue, take_end, publication);
    publication->dispatch->observe_aside = take_aside;
    publication->dispatch->observer = publication;
    strbuf_fini(&name);
}

void publication_close(struct publication *publication)
{
    pvmjobs_observe(publication->dispatch->queue, NULL, NULL);
    publication->dispatch->observe_aside = NULL;
    publication->was_watched = publisher_is_watched(publication->publisher);
    publisher_end(publication->publisher);
    publisher_close(publication->publisher);
    publication->publisher = NULL;
    for (size_t i = 0; i < publication->kept_count; i++)
        strbuf_fini(&publication->kept[i].values);
    mem_free(publication->kept);
    strbuf_fini(&publication->text);
}
