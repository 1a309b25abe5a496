/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The messages about the shared directory (fs/common/peer.h): requests of the agent, and replies in
 * their order. Both ends run Linux, so a failure is an errno value.
 *
 * A *node* is the server's number for a file that was looked up. A *handle* is the agent's number
 * for one opening of a file.
 */
#ifndef FS_DIRECTORY_MESSAGES_H
#define FS_DIRECTORY_MESSAGES_H

#include "fs/common/peer.h"

#include <sys/stat.h>

enum { ROOT_NODE = 1, TRANSFER_BYTES_MAX = 1 << 20 };

/* Each has a |node|, and is followed by the further members that it uses. */
enum verb {
    /* On a |name| in that directory. Those that find or make a file reply with node and status. */
    VERB_LOOKUP,
    VERB_CREATE,  /* mode; and as VERB_OPEN */
    VERB_MAKE,    /* mode: of a directory, pipe or socket */
    VERB_SYMLINK, /* other_name: its target, with FLAG_FROM_ROOT */
    VERB_LINK,    /* other_node: the file */
    VERB_UNLINK,
    VERB_RMDIR,
    VERB_RENAME, /* other_node, other_name, mode: the flags of renameat2(2) */
    /* On the node itself. */
    VERB_FORGET, /* size: so many of its look-ups */
    VERB_STATUS,
    VERB_CHANGE,    /* FLAG_SETS_*, mode, size, times; handle or 0. It replies with the status */
    VERB_ACCESS,    /* mode */
    VERB_READ_LINK, /* it replies with the text, and FLAG_FROM_ROOT */
    VERB_LIST,      /* it replies with the entries, and with its name as the text */
    VERB_SPACE,     /* it replies with the numbers of space_put(), after any OUTCOME_MOVED */
    VERB_FOLLOW,    /* name: the path of a directory in which the host has files of its own */
    VERB_SYNC_DIRECTORY,
    VERB_OPEN, /* a new handle, flags. It may reply with FLAG_IS_WITHHELD */
    /* On a |handle|. */
    VERB_READ,  /* offset, size, FLAG_LEASE */
    VERB_WRITE, /* offset, data, FLAG_APPENDS, FLAG_CONTINUES. It replies with the size, and
                   perhaps with FLAG_IS_DIVIDED and the file's name as the text */
    VERB_SYNC,
    VERB_ALLOCATE, /* mode, offset, size */
    VERB_LEASE,    /* it replies with FLAG_LEASE, and with the file's name as the text */
    VERB_END_LEASE,
    /* A lock has FLAG_READS, FLAG_WRITES, or neither for its end. A size of 0 has no limit. */
    VERB_LOCK,      /* owner, offset, size, FLAG_WAITS */
    VERB_TEST_LOCK, /* the same. It replies with the lock that is in the way */
    VERB_FLOCK,     /* FLAG_WAITS. It replies with the status */
    VERB_UNLOCK_OWNER,
    VERB_RELEASE,
    VERBS,
    FIRST_NODE_VERB = VERB_FORGET,
    FIRST_HANDLE_VERB = VERB_READ
};

enum message_flag {
    FLAG_READS = 1 << 0,
    FLAG_WRITES = 1 << 1,
    FLAG_TRUNCATES = 1 << 2,
    FLAG_EXCLUDES = 1 << 3,
    FLAG_SYNCS = 1 << 4,
    FLAG_APPENDS = 1 << 5,
    FLAG_WAITS = 1 << 6,
    FLAG_LEASE = 1 << 7,     /* asked for or held: the file stays as it is until OUTCOME_RECALL */
    FLAG_FROM_ROOT = 1 << 8, /* the target of a link continues the directory's absolute path */
    FLAG_SETS_MODE = 1 << 9,
    FLAG_SETS_SIZE = 1 << 10,
    FLAG_SETS_ATIME = 1 << 11,
    FLAG_SETS_MTIME = 1 << 12,
    FLAG_SETS_ATIME_NOW = 1 << 13,
    FLAG_SETS_MTIME_NOW = 1 << 14,
    FLAG_CONTINUES = 1 << 15,  /* it belongs right behind the last append of its handle */
    FLAG_IS_DIVIDED = 1 << 16, /* but another has come between */
    FLAG_IS_WITHHELD = 1 << 17 /* the file may not be read: fs/directory/scope.h */
};

struct request {
    uint64_t number; /* 0 = it gets no reply */
    enum verb verb;
    uint32_t flags, mode;
    uint64_t node, other_node, handle, owner, offset, size;
    struct timespec times[2];
    const char *name, *other_name; /* nullptr = "" */
    struct rd data;
};

enum outcome {
    OUTCOME_DONE,     /* also unasked, as the server's first message */
    OUTCOME_FAILED,   /* as on a local disk. In that first message the text says why */
    OUTCOME_FAULT,    /* the same, but data are lost or missing. The text names the file */
    OUTCOME_HIDDEN,   /* the same, by fs/directory/scope.h. The texts name the file and the cause */
    OUTCOME_BUSY,     /* a lease or a lock is in the way, so ask again */
    OUTCOME_PER_HOST, /* the names are the host's own. The texts name their directories */
    OUTCOME_RECALL,   /* unasked: send VERB_END_LEASE. |node| is the handle; the text its name */
    OUTCOME_MOVED,    /* unasked: the data are the pairs of fs/directory/moves.h */
    OUTCOMES
};

/* Names of files begin below the directory, whose own is "". */
struct reply {
    uint64_t number;
    enum outcome outcome;
    int failure;
    uint32_t flags;
    uint64_t node, offset, size;
    struct stat status;
    const char *text, *other_text; /* nullptr = "" */
    struct rd data;
};

struct listed {
    const char *name;
    uint64_t inode;
    uint32_t kind; /* the S_IFMT of a mode */
};

/* The readers borrow from |message|, and return false if that is damaged. */
void request_put(struct wr *message, const struct request *request);
bool request_read(struct rd message, struct request *request);
void reply_put(struct wr *message, const struct reply *reply);
bool reply_read(struct rd message, struct reply *reply);
void listed_put(struct wr *listing, const struct listed *entry);
/* False at the end too. */
bool listed_take(struct rd *listing, struct listed *entry);

struct statvfs;
void space_put(struct wr *data, const struct statvfs *space);
void space_read(struct rd data, struct statvfs *space);

#endif
