/* SPDX-License-Identifier: BSD-3-Clause */
/* `pvm trace --out FILE -- PROGRAM ARGUMENT...` runs a program as a task. It writes the PVM calls
 * of that task and its descendants as a timeline (include/pvmtrc.h) for Perfetto or Chrome. */
#ifndef CONSOLE_TASKS_RECORD_H
#define CONSOLE_TASKS_RECORD_H

#include <stdbool.h>

struct console;

/* True if the arguments are such a command. */
bool record_is_command(int argc, char **argv);
/* Blocks until all those tasks have ended. Returns the program's exit status, or 1 after printing
 * why it could not run or the file is incomplete. */
int record_run(struct console *console, int argc, char **argv);

#endif
