/* SPDX-License-Identifier: BSD-3-Clause */
/* Asks Slurm about the job that the console runs in, where no daemon can do so. */
#ifndef CONSOLE_STATUS_OWN_JOB_H
#define CONSOLE_STATUS_OWN_JOB_H

/* Prints the line of `status` about the time left, if there is a job with a limit. Waits for
 * squeue. */
void own_job_show(void);

#endif
