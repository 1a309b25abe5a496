/* SPDX-License-Identifier: BSD-3-Clause */
/* Answers the kernel's requests for her software. One that lacks a listing or a block waits, and is
 * tried again after each message of the server. Nothing ever changes, so the kernel may keep all.
 *
 * Programs ignore many errors, so the holder hears of a failed request first (fs/common/holder.h).
 */
#ifndef FS_SOFTWARE_REQUESTS_H
#define FS_SOFTWARE_REQUESTS_H

#include "fs/common/session.h"
#include "fs/software/blocks.h"
#include "fs/software/own.h"

struct software_mount {
    struct peer server;
    struct tree tree;
    struct listings listings;
    struct own_view own;
    struct blocks blocks;
    struct map fetches;  /* by the key of a block that was asked for: 1 + its failure so far */
    struct list waiting; /* the requests */
    uid_t user;
    gid_t group;
};

/* Their context is a struct software_mount. */
extern const struct fuse_lowlevel_ops requests_operations;

void requests_take_message(struct software_mount *mount, struct rd message);
/* Ends the waits for a lost server, and those of killed callers. */
void requests_review(struct software_mount *mount);

#endif
