/* SPDX-License-Identifier: BSD-3-Clause */
/* Stores the files that came back with a job, by the rule of run/storing/placement_rule.h. A file
 * that the job has removed from a copy is removed here, if it is still as the job was sent it. */
#ifndef RUN_STORING_RETURNED_H
#define RUN_STORING_RETURNED_H

#include "run/storing/placement.h"

#define CONFLICT_REASON "its files conflict with others"

/* A failure sets to->error. Does nothing if to->error is set already. Returns true if a file
 * conflicts with what others have written. */
bool returned_store(const struct destination *to, const struct job *job);

#endif
