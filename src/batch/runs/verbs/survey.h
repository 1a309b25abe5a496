/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * `pvm runs -H` and `pvm clean`, which the console leaves to pvm-run. Both ask a query server on
 * this computer and on each named host (runs/query/run_client.h) for the runs that it knows, and
 * merge the answers. The first then notes the runs here, with the logins that have led to them. The
 * second hands them to each computer, which judges its folders by them.
 */
#ifndef RUNS_VERBS_SURVEY_H
#define RUNS_VERBS_SURVEY_H

#include "base/str.h"

#define SURVEY_FIND "--find-runs"
#define SURVEY_CLEAN "--clean=" /* and the sum of its enum sweep_flag */

/* |argv| is one of these, followed by pairs "-H FILE" and "-S A,B". The second prints the reports
 * of runs/clean/sweep.h. Before each thing stand its host, "" for this computer, and the login.
 * Returns 1 if a host was not reached, else 0. */
int survey_main(char **argv);

#endif
