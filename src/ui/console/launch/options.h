/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads the options of `pvm PROGRAM`, which console/common/launch_options.def lists. All |words|
 * end with NULL. */
#ifndef CONSOLE_LAUNCH_OPTIONS_H
#define CONSOLE_LAUNCH_OPTIONS_H

#include "console/launch/launch.h"

/* Takes one option from the start of |words|. Returns the number of its words, or 0. */
int launch_take_option(struct launch *launch, char **words);
/* Takes the options at the start of |words|, and returns the rest. Sets |is_certain| if one of them
 * cannot be meant for a daemon. */
char **launch_take_options(struct launch *launch, char **words, bool *is_certain);
/* Returns the number in -n 2, -np 2, -n2 or -np2, or NULL. Except after -np 2, a further word must
 * follow, because without a program -n gives the daemon's name. */
const char *launch_count_in(char **words);
/* True if |words| begin with the daemon's option -n, and its name looks like a number of tasks. */
bool launch_looks_like_count(char **words);

#endif
