/* SPDX-License-Identifier: BSD-3-Clause */
/* The part of `pvm runs` that pvm-run does: all about detached runs but their live reports. It has
 * no JSON, so with --json these calls find no run. */
#ifndef CONSOLE_COMMANDS_RUNS_DETACHED_H
#define CONSOLE_COMMANDS_RUNS_DETACHED_H

#include "console/commands/runs_verbs.h"

enum { NOT_DETACHED = -1 };

/* False without a daemon, or if that waits for a majority and so would not answer. */
bool runs_can_ask(const struct console *console);
/* True if this virtual machine has a detached run of the name. */
bool runs_is_detached(const char *name);
/* Lists the detached runs that |viewer| lacks. False if there is none. */
bool runs_list_detached(struct console *console, const struct viewer *viewer);
/* Returns the exit status, or NOT_DETACHED if this computer knows no detached run of the name. */
int runs_call_detached(const struct runs_call *call);

#endif
