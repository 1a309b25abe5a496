/* SPDX-License-Identifier: BSD-3-Clause */
/* Further calls of the job queue (pvmjobs.h) for pvm run. The library does not export them. */
#ifndef JOBS_STEERING_H
#define JOBS_STEERING_H

#include "pvmjobs.h"

/* Calls |ended| as soon as the state of a job is final, long before a PVMJOBS_DONE that keeps the
 * order. It must not change the queue. */
void pvmjobs_observe(struct pvmjobs *queue,
                     void (*ended)(void *context, const struct pvmjobs_status *status),
                     void *context);
/* Undoes pvmjobs_worker_drain(). */
void pvmjobs_worker_resume(struct pvmjobs *queue, uint64_t worker);
/* Changes its number of slots, also to 0. It keeps the jobs that it has. An unknown worker is
 * ignored. */
void pvmjobs_worker_resize(struct pvmjobs *queue, uint64_t worker, uint32_t slots);
/* Assigns no job to |worker| while it has |count|, its backlog included. 0 = no limit. An unknown
 * worker is ignored. */
void pvmjobs_worker_ration(struct pvmjobs *queue, uint64_t worker, uint32_t count);
/* A delayed worker gets no job for an unknown time, so no retry waits for it. Unlike a drained
 * worker it still counts. An unknown worker is ignored. */
void pvmjobs_worker_delay(struct pvmjobs *queue, uint64_t worker, bool is_delayed);
/* True if it is delayed, or if pvmjobs_withhold() means it. */
bool pvmjobs_worker_is_withheld(const struct pvmjobs *queue, uint64_t worker);
/* Assigns no job while the workers have |count| together, and fills no backlog. 0 = no limit. */
void pvmjobs_limit(struct pvmjobs *queue, size_t count);
/* True if |worker| would get a job if it had a free slot. */
bool pvmjobs_has_job_for(const struct pvmjobs *queue, uint64_t worker);

/* |worker| has job |id| from an earlier queue. False unless the job is waiting. */
bool pvmjobs_adopt(struct pvmjobs *queue, uint64_t worker, uint64_t id);

/* As pvmjobs_result() for a failure, but the job stays in the queue, outside all counts but |jobs|,
 * until one of the next two calls. Cancelling it is pvmjobs_settle(). */
void pvmjobs_set_aside(struct pvmjobs *queue, uint64_t worker, uint64_t id, uint64_t run_us);
/* The failure counts, and is final. A job that is not set aside is ignored. */
void pvmjobs_settle(struct pvmjobs *queue, uint64_t id);
/* The failure does not count, and the job is the next for |worker|, or for any if that is 0 or
 * drains. False for a job that is not set aside. */
bool pvmjobs_repeat(struct pvmjobs *queue, uint64_t id, uint64_t worker);

#endif
