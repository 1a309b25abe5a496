/* SPDX-License-Identifier: BSD-3-Clause */
/* The steps of collective calls on files. Each returns an error class, which is an error in all
 * ranks or in none, so that no rank waits for one that has given up. */
#ifndef CALLS_FILE_TOGETHER_H
#define CALLS_FILE_TOGETHER_H

#include "fileio/file.h"

/* Waits for all ranks, and fails if one of them has an |error|. */
int together_check(struct comm *comm, int error);
/* The same, and sets |flag| if any rank has set its own. */
int together_any(struct comm *comm, int error, bool *flag);
/* The same as the first, and fails unless they all have the same |value|, which the user knows
 * as |what|. */
int together_agree(struct comm *comm, int error, int64_t value, const char *what);
/* As file_ask(), but only the first rank makes the request, and all get its result. */
int together_ask(struct file *file, enum store_verb verb, int64_t number, int64_t *result);
/* Gives all ranks the first rank's |reply|. */
int together_reply(struct file *file, struct store_reply *reply);

#endif
