/* SPDX-License-Identifier: BSD-3-Clause */
/* Gathers on the user's computer what the witnesses have to know of it. */
#ifndef RUN_VERDICT_BRIEFING_H
#define RUN_VERDICT_BRIEFING_H

#include "run/verdict/facts.h"

void briefing_make(struct brief *brief, const struct judge_plan *plan);
/* Sets the |entries| of her directory. */
void briefing_list_entries(struct brief *brief);

#endif
