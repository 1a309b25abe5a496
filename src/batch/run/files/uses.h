/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads from a job's record how it has used the files that it changed, as sets of enum use_flag.
 * run/storing/writers_rule.h judges them. */
#ifndef RUN_FILES_USES_H
#define RUN_FILES_USES_H

#include "base/open_record.h"
#include "run/files/baseline.h"
#include "run/files/sender.h"

/* Begins as zeros, but for |record|. Without one, all sets are empty. */
struct uses {
    const struct open_record *record;
    struct map sources; /* the entries of the files that were read, by size, and by size and name */
    struct strbuf patterns; /* word list: the wildcards that the job has tried to remove */
    bool has_sources, has_patterns;
};

/* For the changed file |path|, which has |status|. |known| is what the job found there, or NULL. */
unsigned uses_of_file(struct uses *uses, const char *path, const struct stat *status,
                      const struct known *known);
/* For a file outside the job's tree, whose earlier state is not known. */
unsigned uses_of_outside_file(struct uses *uses, const char *path, const struct stat *status);
/* For the file that the job has removed from its |tree|. */
unsigned uses_of_removed(const struct uses *uses, const struct baseline *tree,
                         const struct known *known);
/* For a job in the user's directory itself: gives |sender| a FILE_USED for each file that the job
 * has changed, unless it has only overwritten it. */
void uses_send_in_place(struct uses *uses, struct sender *sender);
void uses_fini(struct uses *uses);

#endif
