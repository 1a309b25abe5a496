/* SPDX-License-Identifier: BSD-3-Clause */
/* The options that the console hands to a daemon. A daemon takes them only at its start, so with
 * one that runs already they are an error unless it has the same settings. */
#ifndef CONSOLE_COMMANDS_DAEMON_OPTIONS_H
#define CONSOLE_COMMANDS_DAEMON_OPTIONS_H

#include "settings/daemon_option.h"

/* True if the value of the option |word| is the next argument. */
bool daemon_option_has_value(const char *word);
/* Asks the daemon of |tid| for its settings. Returns false after printing the first option of
 * |argv| that it lacks. If the command |starts_tasks|, variables that ask for nodes count too. */
bool daemon_options_hold(int tid, int argc, char **argv, bool starts_tasks);

#endif
