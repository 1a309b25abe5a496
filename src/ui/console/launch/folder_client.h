/* SPDX-License-Identifier: BSD-3-Clause */
/* --copy-folder: the console's side of base/folder_service.h. The calls block. Those with a result
 * return false after printing what has failed, and true if folder_client_open() was not called. */
#ifndef CONSOLE_LAUNCH_FOLDER_CLIENT_H
#define CONSOLE_LAUNCH_FOLDER_CLIENT_H

#include <stdbool.h>

/* Sets the variable for the tasks of |command|, which ends with NULL. |left_out| may be NULL. */
bool folder_client_open(char **command, const char *left_out);
/* Before a checkpoint counts as stored. */
bool folder_client_fetch(void);
/* Before a restart, which repeats the work of lost hosts. */
bool folder_client_sync(void);
bool folder_client_close(void);

#endif
