/* SPDX-License-Identifier: BSD-3-Clause */
/* The end of a job's output, for reports and messages about its failure. */
#ifndef RUN_CONTROLLER_LAST_OUTPUT_H
#define RUN_CONTROLLER_LAST_OUTPUT_H

#include "run/protocol/job.h"

/* Keeps the ends of standard output and error for reports. */
void last_output_keep(struct job *job, uint32_t stream, struct rd bytes);
/* The part from standard error. It is borrowed. */
struct strbuf last_output_errors(const struct job *job);
/* Appends the last few lines that the job wrote to standard error, as one line. */
void last_output_complaint(const struct job *job, struct strbuf *text);
/* Appends how the job has failed, with its last line. */
void last_output_describe(const struct job *job, struct strbuf *text);

#endif
