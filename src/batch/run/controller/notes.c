/* SPDX-License-Identifier: BSD-3-Clause */
/* The display removes repeated warnings; this file only removes similar ones. */
#include "run/options/variables.h"
#include "run/controller/notes.h"

#include "base/hash.h"
#include "base/loader.h"
#include "run/output/last_output.h"
#include "run/util/tree.h"

#include <ctype.h>
#include <inttypes.h>
#include <signal.h>
#include <string.h>

enum { NOTES_TOLD_MAX = 20, NAMED_JOBS_MAX = 64 };

static uint64_t hash_without_digits(const char *text)
{
    uint64_t hash = HASH_BEGIN;
    for (; *text; text++)
        if (!isdigit((unsigned char)*text))
            hash = hash_bytes(hash, text, 1);
    return hash;
}

/* Each worker reports only the first job with a certain problem, and one example is enough. */
static bool is_further_example(struct notes *notes, const char *text)
{
    return str_has_prefix(text, "job ") && !set_add(&notes->shapes, hash_without_digits(text));
}

void notes_tell(struct notes *notes, struct display *display, const char *host,
                const struct record *note)
{
    char line[2 * PATH_BYTES];
    struct strbuf body = record_text(note);
    const char *text = strbuf_text(&body);
    if (note->number) {
        str_format(line, sizeof(line), "%s: %s", host, text);
        display_remark(display, notes->has_remark ? "" : line);
        notes->has_remark = true;
    } else if (map_get_flags(&notes->texts, path_key(text))) {
        display_warn(display, host, text);
    } else if (notes->texts.count < NOTES_TOLD_MAX && !is_further_example(notes, text)) {
        set_add(&notes->texts, path_key(text));
        display_warn(display, host, text);
        if (notes->texts.count == NOTES_TOLD_MAX)
            display_say(display, "further such warnings are not shown");
    }
    strbuf_fini(&body);
}

/* srun takes the job's size as that of each task, and only a wrapper could divide it. */
static void tell_srun_size(struct notes *notes, struct display *display, const struct job *job)
{
    static const char advice[] =
        "srun gives each task all processors of the job; for N tasks under "
        "--cpus N, write `srun -n N -c 1`";
    const struct strbuf errors = last_output_errors(job);
    const char *step = strstr(strbuf_text(&errors), "srun: error: Unable to create step");
    if (step && strstr(step, "More processors requested than permitted"))
        notes_tell(notes, display, job->host,
                   &(struct record){.body = rd_init(advice, sizeof(advice) - 1)});
}

void notes_tell_refusal(struct notes *notes, struct display *display, const struct job *job)
{
    struct strbuf text = {0};
    tell_srun_size(notes, display, job);
    const struct strbuf errors = last_output_errors(job);
    enum loader_verdict verdict = loader_judge(strbuf_text(&errors));
    if (job->result.signal == SIGILL)
        verdict = LOADER_LACKS_INSTRUCTION;
    if (verdict == LOADER_ACCEPTS)
        return;
    text_addf(&text, "a program of a job cannot run: %s", loader_explain(verdict));
    if (verdict == LOADER_LACKS_LIBRARY || verdict == LOADER_LACKS_LIBC)
        text_addf(&text, "; or name it in the command, so that all its libraries are sent");
    notes_tell(notes, display, job->host, &(struct record){.body = text_reader(&text)});
    strbuf_fini(&text);
}

void notes_tell_withheld(struct notes *notes, struct display *display, const struct job *job,
                         const struct strbuf *variables)
{
    struct strbuf text = {0};
    variables_tell_withheld(variables, &text);
    if (text.length > 0)
        notes_tell(notes, display, job->host, &(struct record){.body = text_reader(&text)});
    strbuf_fini(&text);
}

/* Reads at most NAMED_JOBS_MAX of the |jobs|. */
static void add_numbers(const uint64_t *jobs, size_t count, struct strbuf *text)
{
    text_addf(text, " (job%s", count == 1 ? "" : "s");
    for (size_t i = 0; i < MIN_OF(count, NAMED_JOBS_MAX); i++)
        text_addf(text, "%s %" PRIu64, i > 0 ? "," : "", jobs[i]);
    text_addf(text, "%s)", count > NAMED_JOBS_MAX ? " and more" : "");
}

void notes_name_jobs(const struct pvmjobs *queue, uint64_t worker, struct strbuf *text)
{
    uint64_t jobs[NAMED_JOBS_MAX];
    add_numbers(jobs, pvmjobs_worker_jobs(queue, worker, jobs, NAMED_JOBS_MAX), text);
}

void notes_tell_loss(struct display *display, const struct pvmjobs *queue, uint64_t worker,
                     const char *host)
{
    const size_t count = pvmjobs_worker_jobs(queue, worker, NULL, 0);
    struct strbuf names = {0};
    notes_name_jobs(queue, worker, &names);
    display_say(display, "%s: lost; %zu job%s back in the queue%s", host, count,
                count == 1 ? " is" : "s are", names.text);
    strbuf_fini(&names);
}

static void tell_rest(struct display *display, const struct health_event *event)
{
    struct strbuf repeats = {0};
    if (event->count > 0) {
        text_addf(&repeats, ", so its failed jobs run again");
        add_numbers(event->jobs, event->count, &repeats);
    }
    display_host(display, "rest", event->host, "jobs", event->count, NULL);
    display_say(display,
                "%s gets no jobs for %" PRIu64 " min: they fail there and succeed "
                "elsewhere%s; check its files and programs",
                event->host, event->rest_us / US_PER_S / 60, strbuf_text(&repeats));
    if (event->counted > 0)
        display_say(display,
                    "%" PRIu64 " earlier failures on %s have already counted and do not run "
                    "again, though the host may be to blame; repeat those jobs",
                    event->counted, event->host);
    strbuf_fini(&repeats);
}

void notes_tell_health(struct display *display, const struct health_event *event,
                       const struct job *job)
{
    struct strbuf said = {0};
    if (event->kind == HEALTH_REST) {
        tell_rest(display, event);
        return;
    }
    if (event->kind == HEALTH_SLOW) {
        display_say(display,
                    "%s has failed %" PRIu64 " jobs in a row, far more than %s, so it gets one job "
                    "at a time until one succeeds; if the inputs are right, check its files and "
                    "programs",
                    event->host, event->count, event->better);
        return;
    }
    last_output_complaint(job, &said);
    display_retry(display, job);
    if (event->kind == HEALTH_TRIAL)
        display_say(display,
                    "%s has failed %" PRIu64 " in a row, so job %" PRIu64 " runs again on "
                    "another host%s%s",
                    event->host, event->count, event->job, said.length > 0 ? "; it said: " : "",
                    strbuf_text(&said));
    strbuf_fini(&said);
}

void notes_set_exclusion(struct notes *notes, const char *host, const char *reason)
{
    struct strbuf kept = {0};
    for (const char *name = words_next(&notes->excluded, NULL), *text; name;
         name = words_next(&notes->excluded, text)) {
        text = words_next(&notes->excluded, name);
        if (str_equal(name, host))
            continue;
        words_add(&kept, name);
        words_add(&kept, text);
    }
    if (reason) {
        words_add(&kept, host);
        words_add(&kept, reason);
    }
    strbuf_fini(&notes->excluded);
    notes->excluded = kept;
}

size_t notes_list_excluded(const struct notes *notes, struct pvmjobs_note *hosts, size_t count_max)
{
    size_t count = 0;
    for (const char *name = words_next(&notes->excluded, NULL), *text; name && count < count_max;
         name = words_next(&notes->excluded, text)) {
        text = words_next(&notes->excluded, name);
        hosts[count++] = (struct pvmjobs_note){.host = name, .failure = text};
    }
    return count;
}

void notes_fini(struct notes *notes)
{
    strbuf_fini(&notes->excluded);
    map_fini(&notes->texts);
    map_fini(&notes->shapes);
}
