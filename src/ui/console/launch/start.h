/* SPDX-License-Identifier: BSD-3-Clause */
/* Starts the tasks of a launch. The calls block, and return how many tasks have started. If some
 * have not, they print the cause, and the first error follows in |tids|. */
#ifndef CONSOLE_LAUNCH_START_H
#define CONSOLE_LAUNCH_START_H

#include "console/launch/launch.h"

/* Tasks that start together, and are numbered from 0. */
struct start {
    struct launch_part *parts;
    size_t part_count;
    uint32_t first_part;    /* its number among all parts that the launch has started */
    struct spans computers; /* of all its ranks */
};

/* Starts |launch->parts|. */
int start_first_tasks(const struct console *console, struct launch *launch, int *tids);
/* Starts further tasks beside those. They get no standard input. */
int start_more_tasks(const struct console *console, const struct launch *launch,
                     const struct start *start, int *tids);
/* Frees the array, and what its parts hold. */
void start_free_parts(struct launch_part *parts, size_t count);

/* These print why a program cannot start: its file is not executable, or its name is a command. */
void start_explain_unfit(const char *path);
void start_explain_late_command(const char *name);

#endif
