/* SPDX-License-Identifier: BSD-3-Clause */
/* --copy-folder: a child of the console holds the copies (run/controller/hold.h). Both calls block,
 * and return false after the cause was printed. */
#ifndef CONSOLE_LAUNCH_FOLDER_COPIES_H
#define CONSOLE_LAUNCH_FOLDER_COPIES_H

#include "console/launch/launch.h"

/* Gives each present host a copy unless it shares the folder, and sets |launch->folders|. */
bool folder_copies_open(struct launch *launch);
/* Brings the changes back. Call it also if the first call has failed. */
bool folder_copies_close(struct launch *launch);

#endif
