/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Reads the files of a mount. The kernel caches none of them, so each read comes here, and asks the
 * server. Only a sequential reader gets a lease, under which the agent reads ahead.
 *
 * The kernel refuses a shared map of such a file. PVM's recorder then asks the agent
 * (system/fuse_device.h), and makes a private one under a lease. Anything else fails the run.
 */
#ifndef FS_DIRECTORY_CONTENTS_H
#define FS_DIRECTORY_CONTENTS_H

#include "fs/directory/appends.h"

/* Or an open directory, whose |bytes| are its listing. */
struct open_file {
    uint64_t handle, node;
    struct strbuf bytes; /* from the offset |begin| on */
    uint64_t begin, asked_end;
    uint64_t generation; /* changes when the bytes are dropped */
    uint64_t next_offset, sequential_bytes;
    bool reads_ahead, has_end;
    bool is_mapped;
    bool was_withheld; /* at its opening */
    struct append append;
    uint64_t inode, mount_id; /* of served_find_mount(); the latter is 0 without a flock() */
    bool was_unlocked;        /* by what seemed its last close() */
};

struct open_file *contents_open(struct mount *mount, uint64_t handle, uint64_t node);
void contents_close(struct mount *mount, uint64_t handle);
/* |request| is a VERB_READ. */
void contents_read(struct mount *mount, fuse_req_t fuse, const struct request *request);
/* |request| is a VERB_LEASE, with FLAG_WRITES for a map that may be written. */
void contents_map(struct mount *mount, fuse_req_t fuse, const struct request *request);
void contents_take_recall(struct mount *mount, const struct reply *recall);

#endif
