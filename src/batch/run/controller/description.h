/* SPDX-License-Identifier: BSD-3-Clause */
/* The descriptions of a run's programs (base/program.h), for which the controller asks its gateway.
 * The gateway answers before it forwards a probe, so no worker's hello overtakes it. */
#ifndef RUN_CONTROLLER_DESCRIPTION_H
#define RUN_CONTROLLER_DESCRIPTION_H

#include "run/plan/plan.h"

/* Begins as zeros. */
struct description {
    struct strbuf bytes[PLAN_PROGRAMS]; /* empty = none */
    bool is_asked;                      /* clear it to have the programs described anew */
    unsigned open_count;                /* of questions */
};

/* Puts the questions into |out|, unless they were asked or the programs are each host's own. */
void description_ask(struct description *description, const struct plan *plan, struct strbuf *out);
/* RECORD_PROGRAM. */
void description_take(struct description *description, const struct record *record);
bool description_is_awaited(const struct description *description);
/* The gateway is gone. The next gateway is asked again only if an answer is missing. */
void description_interrupt(struct description *description);
void description_fini(struct description *description);

#endif
