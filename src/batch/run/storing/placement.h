/* SPDX-License-Identifier: BSD-3-Clause */
/* Puts each file of a job where run/storing/writers_rule.h and placement_rule.h decide.
 * The calls concern the file in |receiver|. Those with a number return -1 with errno on failure. */
#ifndef RUN_STORING_PLACEMENT_H
#define RUN_STORING_PLACEMENT_H

#include "run/storing/unpacking.h"

/* Before the job's first file, when |failed| is open. */
void placement_begin(struct unpacking *unpacking);
/* After the job's last file. */
void placement_end(const struct unpacking *unpacking);
/* Writes the path for which the file is received, or returns false if it goes nowhere. */
bool placement_find(struct unpacking *unpacking, char path[PATH_BYTES]);
int placement_make_folder(struct unpacking *unpacking, const char *path);
/* Gives the whole draft its name or another. */
int placement_store(struct unpacking *unpacking);
/* After the job's last file: makes |path| a name of the file |other|, if the two are equal. */
void placement_link(const struct unpacking *unpacking, const char *path, const char *other);
/* For a FILE_REMOVED. */
void placement_remove(struct unpacking *unpacking);

/* True if this process has stored a file that a job wrote as |name|. */
bool placement_has_name(const char *name);
/* True if it has stored this very file, in this state. */
bool placement_has_file(const struct stat *status);
/* True if the file that |job| wrote as |name| has not got that name, or lost it to another job.
 * Appends that were joined have their name. */
bool placement_has_clash(uint64_t job, const char *name);

#endif
