/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Takes a task into its host's copy of the user's folder, before the program runs
 * (base/folder_service.h). The first task of a host starts the agent, and the others wait for it
 * at a locked file beside the daemon's socket. So a late host, a replacement and a compute node
 * need nothing of their own.
 */
#ifndef RUN_COPIES_ENTRY_H
#define RUN_COPIES_ENTRY_H

/* Executes the command |argv| + 1. Returns a status only after printing why it cannot. */
int entry_main(char **argv);

#endif
