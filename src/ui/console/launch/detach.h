/* SPDX-License-Identifier: BSD-3-Clause */
/* `pvm --detach ... PROGRAM` hands its command to `pvm run` (run/protocol/launch_job.h), whose job
 * is then a second console. */
#ifndef CONSOLE_LAUNCH_DETACH_H
#define CONSOLE_LAUNCH_DETACH_H

#include "console/launch/launch.h"

/* True if the job could not find |path|, which may be NULL, in its copy of the directory. */
bool detach_leaves_folder(const char *path);
/* Call after launch_prepare(). Returns only after printing an error. */
void detach_execute(struct launch *launch, int daemon_argc, char **daemon_argv);

/* ---- in the second console; elsewhere these calls do nothing ---- */

/* Call when it has enrolled. It clears up after an earlier attempt, and locks the folder. */
void detach_enter(struct launch *launch);
/* Call once the number of ranks is known, so that a later attempt starts as many. */
void detach_register(const struct launch *launch);
/* Call when no task is left. */
void detach_leave(void);
/* While the folder is locked, its files may not be those of its checkpoint, and are not fetched. */
void detach_lock_folder(bool is_locked);
/* Call after a rollback. Says once where its backups are, since they do not go to the user. */
void detach_tell_backups(void);

#endif
