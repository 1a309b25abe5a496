/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A file, folder or link that arrives from another host. It is written under a hidden name beside
 * its place, and so appears whole or not at all. Calls return 0, or -1 with errno.
 */
#ifndef RUN_FILES_ARRIVAL_H
#define RUN_FILES_ARRIVAL_H

#include "run/protocol/protocol.h"

struct arrival {
    struct file_note note; /* the caller sets it before arrival_begin() */
    struct strbuf path, draft;
    struct strbuf target; /* of a link */
    int fd;               /* 0 = none */
};

/* Makes the folders that lead to |path|. A folder is complete with this call. */
int arrival_begin(struct arrival *arrival, const char *path);
int arrival_add(struct arrival *arrival, const void *bytes, size_t length);
int arrival_end(struct arrival *arrival);
/* After the end: puts it in its place, instead of any file that is there. */
int arrival_replace(struct arrival *arrival);
/* After the end: puts it at |path| unless a file is there. Returns 1 if that file has the same
 * content, and fails with EEXIST if it has another. */
int arrival_offer(struct arrival *arrival, const char *path);
/* After the end: true if the file at its place has the same content, or with |may_be_longer| begins
 * with it. */
bool arrival_is_there(const struct arrival *arrival, bool may_be_longer);
/* After the end: gives its time to the file at its place. */
void arrival_touch(const struct arrival *arrival);
/* Removes the draft, and leaves |arrival| ready for the next. */
void arrival_fini(struct arrival *arrival);

#endif
