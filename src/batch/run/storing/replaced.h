/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The one place where a run takes a name from a file of the user's. The file itself is never
 * removed or overwritten. It gets another name first:
 *
 *     .pvm-replaced/TIME/changed/NAME   a job has written it anew
 *     .pvm-replaced/TIME/removed/NAME   a job has removed it
 *     .pvm-replaced/TIME/failed/NAME    a job has written it in an attempt that was repeated
 *     .pvm-replaced/TIME/synced/NAME    a sync or checkpoint brought it, and its copy changes it
 *     .pvm-replaced/NAME.earlierN       a job has written that name without seeing the file
 *     NAME.earlierN                     it stays in sight, also if .pvm-replaced cannot take it
 *
 * TIME is the start of the run in UTC. These folders are entries of a cache (os/cache.h), so later
 * runs keep them within its bounds. The other two kinds stay for ever.
 *
 * TIME and .pvm-replaced/NAME.earlierN are links into the place of run/storing/backup_place.h, if
 * there is one. An entry stays if the user moves its link (run/storing/backup_expiry.h).
 */
#ifndef RUN_STORING_REPLACED_H
#define RUN_STORING_REPLACED_H

#include "run/util/file.h"

enum replaced_kind {
    /* The run itself has stored the old file, and the new one begins with all its bytes, or is
     * its KIN_OWN. It gets no other name, or a log would be kept in each of its states. */
    REPLACED_GROWN,
    REPLACED_CHANGED,
    REPLACED_REMOVED,
    REPLACED_ATTEMPT,
    REPLACED_SYNCED,
    REPLACED_UNSEEN,
    REPLACED_BESIDE
};

struct replacement {
    enum replaced_kind kind;
    const char *path;
    const struct stat *seen; /* the old file, as the caller has judged it */
    const char *draft;       /* gets the name, and must be on the disk already; NULL = none does */
    uint64_t run_us;         /* the start of the run since 1970; 0 = this process is the run */
    char kept[PATH_BYTES];   /* is set to the new name of the old file */
    bool is_touched;         /* is set if a writer has opened that file in the last moment */
};

/* A folder is only removed, if it is empty. Returns 0, or -1 with errno and the old file in its
 * place. EBUSY means that a process of this computer writes the file, or has just done so. */
int replaced_move(struct replacement *replacement);
/* Only sets |kept| to a free name, and makes its folders. 0, or -1 with errno. */
int replaced_choose_name(struct replacement *replacement);
/* Copies the file |path| to a name of REPLACED_CHANGED, before it is rewritten in its place. */
int replaced_keep_copy(const char *path);
/* From now on this process also moves files that are open. A viewer of a database has it open for
 * writing, and a checkpoint needs its files under their names. */
void replaced_ignore_openers(void);
/* Removes all files of REPLACED_SYNCED that no process may still write. */
void replaced_drop_synced(void);
/* Removes the oldest files of REPLACED_SYNCED above a bound, since a program can sync for ever. */
void replaced_trim_synced(void);
/* Appends a |line| to the file TIME/LIST. Returns false on failure. */
bool replaced_add_line(uint64_t run_us, const char *list, const char *line);
/* Writes and returns the |path| of that file. */
const char *replaced_list_path(uint64_t run_us, const char *list, char path[PATH_BYTES]);
/* Appends a sentence on the files that the run has removed, if there are any. */
void replaced_describe_removed(uint64_t run_us, struct strbuf *text);
/* Continues |error| with the size of the backups and the command that frees them, if the errno
 * |failure| means a full disk. */
void replaced_blame_backups(int failure, struct strbuf *error);
/* Appends a sentence if backups lie in the folder itself, but only once for each folder. */
void replaced_describe_place(struct strbuf *text);

#endif
