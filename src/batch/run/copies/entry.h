/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Takes a task into its folder, before the program runs (base/folder_service.h). A daemon starts it
 * for each task that has FOLDER_VARIABLE. So a late host, a replacement, a compute node and a
 * spawned child need nothing of their own.
 *
 * A path in the user's folder, or in any host's copy, becomes one in this copy if it is the spawn's
 * directory, a part of a variable, the program or its script.
 */
#ifndef RUN_COPIES_ENTRY_H
#define RUN_COPIES_ENTRY_H

/* Executes the command |argv| + 1. Returns a status only after printing why it cannot. */
int entry_main(char **argv);

#endif
