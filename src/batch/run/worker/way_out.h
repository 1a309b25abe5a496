/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The user's absolute paths in a job's variables and command, which lead out of a copy.
 *
 * In a variable the folder's path is replaced by the copy's. Words of the command and inputs are
 * often printed or stored, where another path would be a wrong result. So they stay as they are,
 * and the copy is mounted at the user's path instead, where the host allows that.
 */
#ifndef RUN_WORKER_WAY_OUT_H
#define RUN_WORKER_WAY_OUT_H

#include "run/worker/workplace.h"

/* If the copy has the user's file |path|, writes its name as "./NAME" and returns true. */
bool way_out_name_in_copy(const struct workplace *place, const char *path, char name[PATH_BYTES]);
/* Keeps the paths of the user's venv and conda environment in the variables. */
void way_out_keep_environments(struct workplace *place);
/* True if |job| may have written to another place that its command names. */
bool way_out_has_changed(const struct workplace *place, const struct binding *job,
                         const struct result *result);
/* Returns the environment of a job that runs in |folder|. If that is not the place's own, it points
 * into the word list |moved|, and the caller frees both. */
char **way_out_move_variables(const struct workplace *place, const char *folder,
                              struct strbuf *moved);

#endif
