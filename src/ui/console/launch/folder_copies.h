/* SPDX-License-Identifier: BSD-3-Clause */
/* The directories of the tasks on hosts that do not share the user's. Each start with such hosts
 * has a service of its own (base/folder_service.h). So at a restart the files come back, are taken
 * back to the commit here, and go out again. The calls return false after printing the cause. */
#ifndef CONSOLE_LAUNCH_FOLDER_COPIES_H
#define CONSOLE_LAUNCH_FOLDER_COPIES_H

#include "console/launch/launch.h"

/* Call it before the checkpoint is opened. */
void folder_copies_prepare(struct launch *launch);
/* With --copy-folder, gives each present host a copy unless it shares the folder, and sets
 * |launch->folders|. Otherwise a host gets its directory when its first task starts. */
bool folder_copies_open(struct launch *launch);
/* The same for the host |name|, on which tasks are to start while others run. With
 * --share-folder, a failure is printed at the end, and folder_copies_check() ends the run. */
bool folder_copies_add_host(struct launch *launch, const char *name);
/* Call it often while the tasks run; it alone does not block. False after a bad verdict. */
bool folder_copies_check(void);
/* Call it when the tasks have ended. After a loss no files need to travel if all hosts are still
 * there and share the directory. It then keeps the service for the next start, and returns true.
 * Else call folder_copies_close(). */
bool folder_copies_pause(struct launch *launch);
/* For a pause that no start follows; else it does nothing. */
void folder_copies_end_pause(void);
/* Brings the changes back, when the tasks have ended with |status|. A lost copy is no failure if
 * the job restarts. Files that the tasks have shared may be one: console/launch/shared_files.h. */
bool folder_copies_close(struct launch *launch, int status);

#endif
