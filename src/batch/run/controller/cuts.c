/* SPDX-License-Identifier: BSD-3-Clause */
/* Turns the verdict on a cut into a call of the queue. */
#include "run/controller/cuts.h"

#include "os/clock.h"
#include "run/controller/notes.h"

void cuts_begin(const struct pvmjobs *queue, struct remote *remote, uint64_t cause,
                struct display *display)
{
    const size_t jobs = pvmjobs_worker_jobs(queue, remote->id, NULL, 0);
    const char *sequel =
        display->options->tries > 1
            ? "each goes on with its files, but what it has printed so far is dropped"
            : "each starts anew, and what it has written in a copy goes to .pvm-replaced; with "
              "--retries it would find these files";
    struct strbuf names = {0};
    notes_name_jobs(queue, remote->id, &names);
    if (!remote->cause && jobs > 0)
        display_say(display, "%s: Slurm takes this node from %zu job%s; %s%s", remote->site.name,
                    jobs, jobs == 1 ? "" : "s", sequel, names.text);
    strbuf_fini(&names);
    remote->cause = (enum slurm_end_cause)cause;
}

enum tenure_verdict cuts_judge(const struct remote *remote, uint64_t job_us)
{
    const struct taken taken = {.end.cause = remote->cause, .is_first = true};
    return tenure_judge(&remote->tenure, &taken, job_us, clock_wall_us());
}

enum sequel cuts_take(struct pvmjobs *queue, struct remote *remote, struct job *job)
{
    const enum tenure_verdict verdict = cuts_judge(remote, job->assigned_us);
    struct result *result = &job->result;
    if (verdict == TENURE_GOES_ON || (verdict == TENURE_LOST && job->odd_cuts++ < LOSS_RETRIES)) {
        pvmjobs_returned(queue, remote->id, job->binding.number);
        return SEQUEL_RETRY;
    }
    if (verdict == TENURE_TOO_LONG) {
        strbuf_fini(&result->reason);
        const bool is_warned = clock_wall_us() < tenure_limit_us(&remote->tenure);
        result->exit_status = text_fail(
            &result->reason,
            "it needs longer than an allocation lasts%s; raise time= of "
            "its host, or --retries if it saves its state",
            is_warned ? " up to the signal that salloc= orders" : "");
    }
    if (!pvmjobs_result(queue, remote->id, job->binding.number, false, result->run_us))
        return SEQUEL_RETRY;
    remote->has_failed_long_job |= verdict == TENURE_TOO_LONG;
    return SEQUEL_FINAL;
}
