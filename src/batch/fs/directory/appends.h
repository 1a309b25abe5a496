/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Keeps each append of a program in one piece, although the kernel passes a long one on in several.
 * The agent gathers these, and the server writes them by one call.
 *
 * That needs the length of the program's call, and has a limit. Otherwise the pieces go one by one,
 * and the run fails if another append comes between them.
 */
#ifndef FS_DIRECTORY_APPENDS_H
#define FS_DIRECTORY_APPENDS_H

#include "fs/directory/calls.h"

/* Of one open file. Begins as zeros. */
struct append {
    pid_t thread;
    struct strbuf gathered;
    uint64_t awaited_bytes;
    bool may_go_on; /* the last request may not have ended the call of |thread| */
};

/* |request| is a VERB_WRITE. */
void appends_write(struct mount *mount, fuse_req_t fuse, struct append *append,
                   struct request request);
/* Sends what remains of a call that has ended early, to the file of |request|. */
void appends_end(struct mount *mount, struct append *append, struct request request);

#endif
