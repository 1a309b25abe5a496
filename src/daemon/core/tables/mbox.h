/* SPDX-License-Identifier: BSD-3-Clause */
/* Mailboxes (API-63 to API-69): messages stored under a class name and an index. Only log commands
 * change them, so they are equal on all hosts. Rules and error codes are those of PVM 3.4. Requests
 * are in core/replicated/mbox_request.h.
 *
 * A body is an encoded message, opaque here and counted by reference. Its entry holds it, and so
 * does each task that took it, until that task's daemon confirms: the daemon may receive a snapshot
 * instead of the command. A long body arrives and stays in pieces, one command each. All hosts
 * count memory against the limits below in the same way; exceeding one gives PvmNoMem.
 *
 * A return value of -1 means that this host is out of memory. Its copy then differs from the
 * others, so the daemon must stop. */
#ifndef CORE_TABLES_MBOX_H
#define CORE_TABLES_MBOX_H

#include "base/buf.h"
#include "base/list.h"
#include "base/name_map.h"
#include "wire/msgs.h"

enum {
    MBOX_BODIES_BYTES_MAX = 512 * 1024 * 1024,
    /* names and items; a snapshot writes them in one step */
    MBOX_TABLES_BYTES_MAX = 32 * 1024 * 1024,
    MBOX_ITEM_BYTES = 64 /* charged for each entry, class, waiter and taken record */
};

/* CST-8 */
enum mbox_flag {
    MBOX_PERSISTENT = 1,
    MBOX_MULTI_INSTANCE = 2,
    MBOX_OVERWRITABLE = 4,
    MBOX_FIRST_AVAIL = 8,
    MBOX_READ_AND_DELETE = 16,
    MBOX_WAIT_FOR_INFO = 32,
    MBOX_DIRECT_SHIFT = 10
};

struct mbox_body {
    struct list link;      /* in mboxes.bodies, ascending number */
    uint64_t number;
    uint32_t references;
    size_t length;         /* when it is whole */
    struct slices pieces;  /* at least one */
    uint32_t uploader;     /* the task that is still sending it; 0 = it is whole */
    uint32_t upload;       /* its request */
    struct list owned;     /* in mboxes.owners, while it is an upload or the entry of a live task */
    struct mbox_class *class; /* of that entry */
    int32_t index;            /* likewise */
};

struct mbox_entry {
    int32_t index;
    uint32_t owner; /* tid; 0 = it ended */
    uint32_t flags;
    struct mbox_body *body;
};

struct mbox_class {
    struct list link;      /* in mboxes.classes, in the order of creation */
    struct name_link by_name;
    struct mbox_entry *entries; /* ascending index, at least one */
    size_t count;
    size_t capacity;
    char *name;
};

/* Identifies a request in the short lane (core/tables/applied.h). */
struct mbox_asker {
    uint64_t epoch;
    uint64_t number;
    uint32_t tid;
};

/* A task that waits for an entry to come. */
struct mbox_waiter {
    struct list link;      /* in mboxes.waiters, oldest first */
    struct mbox_asker asker;
    int32_t index;
    uint32_t flags;
    char *name;
};

/* The result of a deleting or waiting read, kept until the reader's daemon confirms it. */
struct mbox_taken {
    struct list link;      /* in mboxes.taken, oldest first */
    uint64_t epoch;
    uint64_t number;
    int32_t status;        /* the index, or an error and no body */
    struct mbox_body *body;
};

struct mboxes {
    struct list classes;
    struct list bodies;
    struct list waiters;
    struct list taken;
    uint64_t last_body;
    struct map by_name;    /* of the classes: base/name_map.h */
    struct map owners;     /* tid -> struct list of bodies */
    struct map uploads;    /* (tid, request) -> struct mbox_body */
    uint64_t table_bytes;  /* charged against the limits */
    uint64_t body_bytes;
    size_t entry_count;
    uint64_t changes;      /* counts changes of entries; not replicated */
};

#define MBOX_TAKEN_OF(pos) LIST_ENTRY(pos, struct mbox_taken, link)

void mboxes_init(struct mboxes *mboxes);
void mboxes_fini(struct mboxes *mboxes);

/* Stores a message and sets |*status| to its index or an error. put->index >= 0 demands that index
 * and gives PvmDenied if it is in use (pvm_insert); with -1 the flags decide. Waiters that it
 * serves move to the end of mboxes->taken. Returns 0, or -1 without memory.
 *
 * The first piece of a long message reserves room for all, and the last creates the entry; until
 * then |*status| is 0. An error drops the earlier pieces. */
int mboxes_put(struct mboxes *mboxes, const struct wire_cmd_mbox_put *put, int32_t *status);

/* The outcome of mboxes_recv(). */
enum mbox_read {
    MBOX_READ,   /* *body: valid until the next change; *status: the index where it was found */
    MBOX_FAILED, /* *status */
    MBOX_TOOK,   /* it is the last of mboxes->taken: to be confirmed */
    MBOX_WAITS,
    MBOX_NO_MEMORY
};
enum mbox_read mboxes_recv(struct mboxes *mboxes, const struct mbox_asker *asker, const char *name,
                           int32_t index, uint32_t flags, const struct mbox_body **body,
                           int32_t *status);
/* Returns the index, PvmBadParam, PvmNotFound or PvmDenied. */
int32_t mboxes_delete(struct mboxes *mboxes, uint32_t tid, const char *name, int32_t index);
/* Removes persistent entries whose owner ended or is one of |tids|; "" = of all classes, -1 = all
 * indices. */
void mboxes_reset(struct mboxes *mboxes, const char *name, int32_t index,
                  const struct wire_u32s *tids);
/* Drops the entries, uploads and waits of |tid|. Persistent entries only lose their owner. */
void mboxes_task_ended(struct mboxes *mboxes, uint32_t tid);
/* The same for all tasks of a removed host; also drops its taken records. */
void mboxes_host_gone(struct mboxes *mboxes, uint32_t number, uint64_t epoch);
/* Drops the taken record of request |number| of daemon |epoch|. */
void mboxes_confirm(struct mboxes *mboxes, uint64_t epoch, uint64_t number);

/* NULL: there is none. Valid until the next change. */
struct mbox_class *mboxes_class(const struct mboxes *mboxes, const char *name);

/* The taken record of that request, or NULL; and whether the request is waiting. */
const struct mbox_taken *mboxes_taken(const struct mboxes *mboxes, uint64_t epoch,
                                      uint64_t number);
bool mboxes_waits(const struct mboxes *mboxes, uint64_t epoch, uint64_t number);

/* ---- for restoring a snapshot: these check no limits and return NULL or -1 on failure ---- */

/* An empty body with one reference, the caller's. |number| must exceed all others. */
struct mbox_body *mbox_body_create(struct mboxes *mboxes, uint64_t number, size_t length);
/* The rest of |body| is to come from |tid|. Takes a reference of its own. */
int mbox_upload_begin(struct mboxes *mboxes, struct mbox_body *body, uint32_t tid, uint32_t upload);
void mbox_body_drop(struct mboxes *mboxes, struct mbox_body *body);
/* Appends an empty class. */
struct mbox_class *mbox_class_create(struct mboxes *mboxes, const char *name);
/* Takes over the reference to the body. */
int mbox_entry_insert(struct mboxes *mboxes, struct mbox_class *class,
                      const struct mbox_entry *entry);
struct mbox_waiter *mbox_waiter_create(struct mboxes *mboxes, const struct mbox_asker *asker,
                                       const char *name, int32_t index, uint32_t flags);
/* Takes a reference of its own to |body|. */
struct mbox_taken *mbox_taken_create(struct mboxes *mboxes, uint64_t epoch, uint64_t number,
                                     int32_t status, struct mbox_body *body);

#endif
