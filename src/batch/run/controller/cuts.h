/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Jobs that Slurm has cut (pool/taken.h), by the rules of jobs/tenure.h. Such a job goes back to
 * the queue. Only with --retries does its next attempt get its files: a job that knows no
 * checkpoints would take half a file for a whole one. Its host is never to blame.
 *
 * A cut that is no routine, as by scancel, may be the job's own doing. So a job has only as
 * many of these as it may have losses.
 */
#ifndef RUN_CONTROLLER_CUTS_H
#define RUN_CONTROLLER_CUTS_H

#include "run/controller/health.h"
#include "run/controller/remote.h"

enum { LOSS_RETRIES = 9 }; /* then the job itself probably brings its hosts down */

/* Takes a RECORD_TAKEN, and tells the user. */
void cuts_begin(const struct pvmjobs *queue, struct remote *remote, uint64_t cause,
                struct display *display);
/* Judges the end of |remote| at this moment, for a job that it has got at |job_us|. */
enum tenure_verdict cuts_judge(const struct remote *remote, uint64_t job_us);
/* Takes the place of pvmjobs_result(). */
enum sequel cuts_take(struct pvmjobs *queue, struct remote *remote, struct job *job);

#endif
