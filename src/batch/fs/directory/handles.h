/* SPDX-License-Identifier: BSD-3-Clause */
/* The open files of a mount, with their locks and leases. Each is really open at the server, whose
 * kernel thus orders the calls of all hosts and of its own programs. */
#ifndef FS_DIRECTORY_HANDLES_H
#define FS_DIRECTORY_HANDLES_H

#include "fs/directory/messages.h"
#include "fs/directory/nodes.h"

enum { FAILURE_BUSY = -1 }; /* beside the errno values, for OUTCOME_BUSY */

enum lease { LEASE_NONE, LEASE_HELD, LEASE_RECALLED };

struct handle {
    uint64_t number;
    struct node *node;
    int fd;
    enum lease lease;
    uint64_t next_lease_us;   /* the earliest, so that a waiting writer gets its turn */
    off_t append_end;         /* of the last one */
    uint64_t withheld_us;     /* since when its file may not be read, or 0: fs/directory/scope.h */
    uint64_t rewritten_bytes; /* of such a file, from its beginning on */
};

/* Begins as zeros, but for |nodes|. */
struct handles {
    struct nodes *nodes;
    struct map open;
    struct map owners; /* by node and owner: the descriptor of its locks */
    struct strbuf bytes;
};

/* The flags of open() for those of a request. A lease then gives EAGAIN, and makes nobody wait. */
int handles_open_flags(uint32_t flags);
/* Takes |fd| over. Returns 0 or an errno value, as the next does. */
int handles_add(struct handles *handles, uint64_t number, struct node *node, int fd);
/* For the verbs from FIRST_HANDLE_VERB on. The reply's data last until the next call. */
int handles_serve(struct handles *handles, const struct request *request, struct reply *reply);
/* Returns a handle whose lease a writer waits for, and marks it as recalled; or nullptr. */
const struct handle *handles_find_recall(struct handles *handles);

#endif
