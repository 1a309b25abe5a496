/* SPDX-License-Identifier: BSD-3-Clause */
/* `pvm runs NAME VERB` for a detached run. The console leaves that to `pvm-run --runs`. */
#ifndef RUNS_VERBS_VERBS_H
#define RUNS_VERBS_VERBS_H

#include "base/str.h"

#define VERBS_OPTION "--runs"
/* The console puts this before the user's words of `pvm run`, so that none selects a role. */
#define USER_WORDS_OPTION "--user-words"
#define VERBS_JSON "--answer" /* with the descriptor of the user's output: runs/results/answer.h */
/* For the page: a word instead of the name, and a verb. */
#define VERBS_STORED "--stored" /* lists the runs without a look into virtual machines */
#define VERBS_HISTORY "history" /* adds the run's history to its report */

enum { VERBS_NO_RUN = 254 }; /* the exit status if no such run is known; the console says so */

/* |argv| is the name, perhaps with a verb and its words. Without a verb, or without a name too, it
 * writes reports (runs/verbs/summary.h). VERBS_JSON may come before the name. Returns the exit
 * status, or sets |error|. */
int verbs_main(char **argv, struct strbuf *error);

#endif
