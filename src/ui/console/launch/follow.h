/* SPDX-License-Identifier: BSD-3-Clause */
/* The loop of `pvm PROGRAM`: gives the first task standard input, writes the output of all, passes
 * signals on, and ends the tasks after a failure if the options or console/launch/stuck.h say
 * so. */
#ifndef CONSOLE_LAUNCH_FOLLOW_H
#define CONSOLE_LAUNCH_FOLLOW_H

#include "console/launch/launch.h"

/* Returns the exit status when the tasks and their output have ended. Sets launch->end_signal
 * and launch->has_loss. If the latter is true at the call, the tasks are killed at once. */
int follow(struct console *console, struct launch *launch, int *tids, int count);

#endif
