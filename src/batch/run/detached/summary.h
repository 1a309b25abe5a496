/* SPDX-License-Identifier: BSD-3-Clause */
/* Prints the state of detached runs from their locators and journals, also where none of them
 * runs. */
#ifndef RUN_DETACHED_SUMMARY_H
#define RUN_DETACHED_SUMMARY_H

#include "run/detached/replay.h"

/* A line for each locator on this computer whose name is not among |others|, which end with NULL.
 * False if there is none. */
bool summary_list(char *const *others);
/* Reads the journal, and tells the state, the places and the failures. 0 or -1. */
int summary_show(struct replay *replay);
/* Lists the failed jobs on standard error. */
void summary_complain(struct run_client *client);

#endif
