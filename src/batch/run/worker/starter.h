/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A starter is a script that a job runs in place of one program of its copy of the folder.
 *
 * The user's bytes of a program find their libraries by LD_LIBRARY_PATH. If two libraries have one
 * name, no path is right for all programs of a job, and a run path may beat it. So the starter sets
 * the path for its program alone, and asks the loader what that would load. If it is another file
 * than the user's, the patched program of the cache runs (base/program.h). Only the starter can
 * decide this, because the job may have built the program or a library anew by then.
 */
#ifndef RUN_WORKER_STARTER_H
#define RUN_WORKER_STARTER_H

#include "base/program.h"
#include "run/worker/workplace.h"

/* After the starter's path: the folder of links to the libraries that the copy lacks. */
#define STARTER_LINKS ".lib"

/* Returns the user's path of |library|, if that lies in the run's folder; else NULL. */
const char *library_in_folder(const struct workplace *place, const struct program_file *library);
/* True if a library of |copy| has the name of another, or of one of the system. */
bool starter_has_namesakes(const struct folder_copy *copy);
/* Writes the script |path|. The copy has the program as |name|, and the cache as |cached|.
 * |folders| are as for LD_LIBRARY_PATH: the user's paths of folders of the copy, and the links. */
void starter_write(struct workplace *place, const struct program *described, const char *name,
                   const char *cached, const char *folders, const char *path);

#endif
