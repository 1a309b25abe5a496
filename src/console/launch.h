/* SPDX-License-Identifier: BSD-3-Clause */
/* `pvm [-np TASKS] PROGRAM ARGUMENT...`: the form that replaces mpirun in a batch script.
 *
 * The tasks get the console's directory and environment, and their output is printed without
 * labels. Unlike under mpirun, a task that fails ends no other. */
#ifndef CONSOLE_LAUNCH_H
#define CONSOLE_LAUNCH_H

#include "console/console.h"
#include "console/paths.h"

struct launch {
    char program[SPAWN_WHERE_BYTES_MAX];
    char **argv;       /* after the program; NULL = this form was not used */
    const char *count; /* NULL = as many as the Slurm job has */
};

/* Returns true and fills |launch| if the NULL-terminated |words| have this form. Outside of a job
 * it needs the count. */
bool launch_parse(struct launch *launch, char **words);
/* Starts all tasks as a job of the console, or none. Returns 0, or 1 after printing why not. */
int launch_start(struct console *console, struct launch *launch);
/* Terminates the tasks of the console's jobs. */
void launch_stop(const struct console *console);

#endif
