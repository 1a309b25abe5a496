/* SPDX-License-Identifier: BSD-3-Clause */
/* Remembers the lines that were told, up to a limit. */
#include "run/controller/notes.h"

#include "base/loader.h"
#include "run/controller/last_output.h"

#include <inttypes.h>
#include <signal.h>
#include <string.h>

enum { NOTES_TOLD_MAX = 20, NAMED_JOBS_MAX = 64 };

void notes_tell(struct notes *notes, struct display *display, const char *host,
                const struct record *note)
{
    const size_t count = words_count(&notes->told);
    struct strbuf line = {0};
    text_addf(&line, "%s: %.*s", host, (int)rd_left(&note->body), (const char *)note->body.at);
    if (note->number) {
        display_remark(display, notes->has_remark ? "" : line.text);
        notes->has_remark = true;
    } else if (count < NOTES_TOLD_MAX && !words_have(&notes->told, line.text)) {
        words_add(&notes->told, line.text);
        display_say(display, "%s", line.text);
        if (count + 1 == NOTES_TOLD_MAX)
            display_say(display, "further such warnings are not shown");
    }
    strbuf_fini(&line);
}

/* srun takes the job's size as that of each task, and only a wrapper could divide it. */
static void tell_srun_size(struct notes *notes, struct display *display, const struct job *job)
{
    static const char advice[] =
        "srun gives each task all processors of the job; for N tasks under "
        "--cpus N, write `srun -n N -c 1`";
    const char *errors = job->has_errors ? strbuf_text(&job->last_output) : "";
    const char *step = strstr(errors, "srun: error: Unable to create step");
    if (step && strstr(step, "More processors requested than permitted"))
        notes_tell(notes, display, job->host,
                   &(struct record){.body = rd_init(advice, sizeof(advice) - 1)});
}

void notes_tell_refusal(struct notes *notes, struct display *display, const struct job *job)
{
    struct strbuf text = {0};
    tell_srun_size(notes, display, job);
    enum loader_verdict verdict = loader_judge(job->has_errors ? strbuf_text(&job->last_output)
                                                               : "");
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

void notes_fini(struct notes *notes)
{
    strbuf_fini(&notes->told);
}
