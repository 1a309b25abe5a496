/* SPDX-License-Identifier: BSD-3-Clause */
/* The service's use of run/verdict/judge.h. Its findings go into the answer. */
#ifndef RUN_COPIES_VERDICTS_H
#define RUN_COPIES_VERDICTS_H

#include "run/copies/host_copy.h"

/* Makes the judge, and the record of the service's own computer. Failures go into the answer. */
void verdicts_open(struct hub *hub);
/* From now on the tasks in the user's own directory are watched too. */
void verdicts_watch_all(struct hub *hub);
/* Takes a report of |copy|'s site, or with nullptr of the service's own. It was asked for at
 * |asked_us| since 1970. */
void verdicts_take_report(struct hub *hub, struct host_copy *copy, struct rd bytes,
                          uint64_t asked_us);
/* Answers a verdict of run/copies/sharing.h. */
void verdicts_answer_shared(struct hub *hub, const char *message);
void verdicts_read_own_site(struct hub *hub, bool has_ended);

#endif
