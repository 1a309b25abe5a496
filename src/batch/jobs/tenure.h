/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The time of one worker in an allocation of a host with slurm=: when it is idle, and what its end
 * means for its jobs. `pvm run` and Python's executors both follow these rules. No I/O, no clock.
 *
 * The end of an allocation uses up no retry. But a job that has had all of one may never end, so
 * each further allocation costs it a retry.
 */
#ifndef JOBS_TENURE_H
#define JOBS_TENURE_H

#include "pool/taken.h"

#include <stdint.h>

/* After so long an idle worker ends, which returns its node. A script pauses between its calls. */
enum { TENURE_IDLE_S_OF_RUN = 3, TENURE_IDLE_S_OF_EXECUTOR = 10 };

enum tenure_use {
    TENURE_UNUSED,
    TENURE_AWAITED, /* it has no job, but some wait */
    TENURE_USED     /* it has a job, or holds something that would end with it */
};

enum tenure_verdict {
    TENURE_LOST,    /* as on any other host */
    TENURE_GOES_ON, /* in the next allocation */
    TENURE_TOO_LONG /* the job has had a whole allocation */
};

struct tenure {
    uint64_t began_us, life_us; /* a life of 0 is not known */
    uint64_t ready_us;          /* when it was first not awaited; 0 = never */
    uint64_t needed_us;         /* when it was last not unused */
};

/* For a worker that is seen first. |life_s| is that of wire/demand.h. */
struct tenure tenure_begin(uint32_t life_s, uint64_t now_us);
/* Call about twice a second. */
void tenure_note(struct tenure *tenure, enum tenure_use use, uint64_t now_us);
bool tenure_is_idle(const struct tenure *tenure, uint32_t idle_s, uint64_t now_us);
/* The earliest time at which the time limit may end the worker, or UINT64_MAX. */
uint64_t tenure_limit_us(const struct tenure *tenure);
/* A job that began at |job_us| was cut, or has ended with its worker. |taken| is all zeros if
 * nobody has told of it. */
enum tenure_verdict tenure_judge(const struct tenure *tenure, const struct taken *taken,
                                 uint64_t job_us, uint64_t now_us);

#endif
