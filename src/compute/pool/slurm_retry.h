/* SPDX-License-Identifier: BSD-3-Clause */
/* Whether a failed submission is tried again. Pure.
 *
 * Only two failures are known to pass: a silent Slurm comes back, and a limit on submitted jobs
 * lifts when other jobs end. All others get a limited time, since sites use their own words. */
#ifndef POOL_SLURM_RETRY_H
#define POOL_SLURM_RETRY_H

#include <stdbool.h>
#include <stdint.h>

enum slurm_fact {
    SLURM_NOT_ASKED, /* the submission has failed before it could reach Slurm */
    SLURM_IS_SILENT,
    SLURM_HAS_OTHER_JOBS, /* of the user */
    SLURM_HAS_NO_JOB
};

/* The numbers travel to tasks (wire/demand.h), so they never change. */
enum slurm_retry : uint8_t {
    SLURM_RETRY_NONE, /* no submission has failed */
    SLURM_RETRY_ENDLESS,
    SLURM_RETRY_LIMITED,
    SLURM_RETRY_OVER
};

/* The failures of one request in a row. It begins as zeros. */
struct slurm_failures {
    enum slurm_fact fact; /* the caller sets it after each failure */
    bool was_granted;     /* and this, if such a request has had nodes before */
    uint32_t pause_s;     /* until the next try */
    uint64_t give_up_s;   /* 0 = never */
    char remark[128];     /* for the user, to follow the error */
};

enum slurm_retry slurm_retry_judge(struct slurm_failures *failures, const char *error,
                                   uint64_t now_s);

#endif
