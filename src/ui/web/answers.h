/* SPDX-License-Identifier: BSD-3-Clause */
/* Writes the model as JSON for the page; page/types.d.ts describes the form. Threads of the server
 * call these functions, without the lock. */
#ifndef WEB_ANSWERS_H
#define WEB_ANSWERS_H

#include "base/str.h"

#include <stdbool.h>

/* The changes after |serial|. |chosen| lists the tids of the Time view. After a pause it waits up
 * to 0.4 s for the hosts. */
void answer_now(uint64_t serial, const char *view, const char *chosen, struct strbuf *json);
/* The panel of a task. It asks the task, and may block. Returns false if the task is unknown. */
bool answer_task(int tid, struct strbuf *json);
void answer_timeline(struct strbuf *json);

#endif
