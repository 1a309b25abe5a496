/* SPDX-License-Identifier: BSD-3-Clause */
/* Asks tasks what they wait for while a page looks, for the rules of health/waits.h.
 *
 * A question wakes its task, so at most 20 are asked each second. The tasks for which another task
 * waits go first. Then the longest and the shortest waits take turns, so that thousands of idle
 * tasks do not hide a new deadlock. */
#ifndef WEB_WAITS_H
#define WEB_WAITS_H

#include "base/facts.h"

/* Appends a record of the inquiry "wait" as JSON members, for a rank with the words of `why`. */
void waits_add_members(struct strbuf *json, struct facts *wait);
/* Starts the threads that keep the tasks' waits, model.barriers and model.teams up to date. */
void waits_start(void);

#endif
