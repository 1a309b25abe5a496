/* SPDX-License-Identifier: BSD-3-Clause */
/* Follows the runs of the virtual machine (publish/viewer.h), and keeps those that have ended.
 *
 * A run sends its last report only to those who asked lately. So a thread goes on asking, less
 * often, while no page looks. Without a run it sleeps until one appears. All functions but
 * runs_start() need the lock. */
#ifndef WEB_RUNS_H
#define WEB_RUNS_H

#include "base/str.h"
#include "health/survey.h"

void runs_start(void);
/* Appends the JSON member "runs", with the changes after |serial|. */
void runs_add(uint64_t serial, struct strbuf *json);
/* Returns the runs for a survey, which the caller frees with mem_free(). */
struct surveyed_run *runs_survey(size_t *count);
uint64_t runs_running_jobs(void);
/* Forgets the run |id|. Returns false unless it has ended. */
bool runs_dismiss(uint64_t id);

#endif
