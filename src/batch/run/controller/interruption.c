/* SPDX-License-Identifier: BSD-3-Clause */
/* Looks at the jobs that the workers have. */
#include "run/controller/interruption.h"

#include "os/clock.h"

uint64_t interruption_oldest_us(const struct dispatch *dispatch)
{
    const uint64_t now = clock_wall_us();
    const uint64_t start_us = remotes_first_start_us(&dispatch->workers, dispatch->queue,
                                                     dispatch->plan, NULL);
    return now - MIN_OF(start_us, now);
}

bool interruption_has_work_away(const struct dispatch *dispatch)
{
    const bool holds_results = remotes_keep_results(&dispatch->workers);
    return remotes_first_start_us(&dispatch->workers, dispatch->queue, dispatch->plan,
                                  holds_results ? NULL : plan_uses_scratch) != NEVER;
}

void interruption_begin(struct dispatch *dispatch)
{
    dispatch_stop(dispatch);
    dispatch->is_interrupted = true;
    MAP_EACH(struct remote, remote, &dispatch->workers)
        remote_cancel_jobs(remote, dispatch->queue);
}

/* Fails the job for |reason|. If a worker has the job, it returns the job, or sends a result that
 * replaces this failure. */
static void give_up_job(struct dispatch *dispatch, struct job *job, const char *reason)
{
    job->is_given_up = true;
    job->result.exit_status = text_fail(&job->result.reason, "%s", reason);
    pvmjobs_cancel(dispatch->queue, job->binding.number);
}

bool interruption_cancel_job(struct dispatch *dispatch, uint64_t id, enum reason_code code,
                             const char *reason)
{
    const struct pvmjobs_status *status = pvmjobs_find(dispatch->queue, id);
    if (!status || status->state > PVMJOBS_RUNNING)
        return false;
    struct job *job = status->job.data;
    struct remote *remote = map_get(&dispatch->workers, status->worker);
    if (status->state != PVMJOBS_WAITING)
        record_put(sender_tail(&remote->site.sender), RECORD_CANCEL, id, NULL, 0);
    if (!job->host)
        job->host = NO_HOST_NAME;
    if (job->result.reason.length == 0)
        job->result.is_cancelled = code == REASON_JOB_CANCELLED;
    give_up_job(dispatch, job, reason);
    return true;
}

void interruption_give_up_hosts(struct dispatch *dispatch)
{
    const struct options *options = dispatch->options;
    for (size_t i = 0; options->is_nonall && i < options->host_list.count; i++) {
        const struct pvmjobs_status *status = pvmjobs_find(dispatch->queue, i + 1);
        if (dispatch->host_states.states[i] == HOST_WORKS || !status ||
            status->state != PVMJOBS_WAITING)
            continue;
        struct job *job = status->job.data;
        job->host = options->host_list.hosts[i].name.text;
        give_up_job(dispatch, job, "the host is missing or cannot run the job");
    }
}
