/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Lets the user's bytes of a program find their libraries in a copy of the folder.
 *
 * Their folders join the LD_LIBRARY_PATH of the whole job, since a script may start the program
 * too. They are named from $ORIGIN, so that grep does not get the project's libpcre, nor release/m
 * the libraries of debug/m.
 *
 * But if two libraries have one name, a path may still lead to the wrong one, and a run path may
 * beat it. Then the command starts the program through a script, its starter. That puts the
 * program's own folders first, and asks the loader what it would load. If that is another library
 * than the user's, the patched program of the cache runs (base/program.h). Only the starter can
 * decide this, because the job may have built the program or a library anew by then.
 */
#ifndef RUN_WORKER_STARTER_H
#define RUN_WORKER_STARTER_H

#include "base/program.h"
#include "run/worker/workplace.h"

struct starter {
    struct workplace *place;
    const struct program *described;
    const char *name;      /* of the program in the copy */
    const char *cached;    /* the program's path in the cache */
    char path[PATH_BYTES]; /* of the script, in the scratch folder */
};

/* Writes and returns the path of file |index| of the program as it came. */
const char *starter_original(const struct starter *starter, size_t index, char path[PATH_BYTES]);
/* True if the program could meet a library outside the copy. */
bool starter_may_leave(const struct starter *starter);
/* Appends the folders for the whole job to |shared|. Returns true if the script is needed. */
bool starter_lead(struct starter *starter, struct strbuf *shared);
/* Writes the script. The command has the program as |word|. |variable| is the job's
 * LD_LIBRARY_PATH; the script does nothing if the job has put another folder first. */
void starter_write(const struct starter *starter, const char *word, const char *variable);

#endif
