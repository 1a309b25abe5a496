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
#ifndef CORE_REPLICATED_MBOX_H
#define CORE_REPLICATED_MBOX_H

#include "base/buf.h"
#include "base/list.h"
#include "base/map.h"
#include "wire/msgs.h"

#include <stdbool.h>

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
    MBOX_ONE_PIECE = 64, /* internal, for reads: the library cannot fetch pieces */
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
};

struct mbox_entry {
    int32_t index;
    uint32_t owner; /* tid; 0 = it ended */
    uint32_t flags;
    struct mbox_body *body;
};

struct mbox_class {
    struct list link;      /* in mboxes.classes, in the order of creation */
    struct mbox_class *same_hash; /* the next whose name has the same hash */
    struct mbox_entry *entries; /* ascending index, at least one */
    size_t count;
    size_t capacity;
    char *name;
};

/* Identifies a request in the short lane (core/replicated/applied.h). */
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
    struct map by_name;    /* hash of a name -> struct mbox_class */
    struct map owners;     /* tid -> struct list of bodies */
    struct map uploads;    /* (tid, request) -> struct mbox_body */
    uint64_t table_bytes;  /* charged against the limits */
    uint64_t body_bytes;
    size_t entry_count;
    uint64_t changes;      /* counts changes of entries; not replicated */
};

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
/* The classes whose names match (API-66), pointing into |mboxes| and |arena|. 0, -1 without
 * memory. */
int mboxes_list(const struct mboxes *mboxes, const char *pattern, struct arena *arena,
                struct wire_mbox_class_list *classes);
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
const struct mbox_class *mboxes_class(const struct mboxes *mboxes, const char *name);

/* The taken record of that request, or NULL; and whether the request is waiting. */
const struct mbox_taken *mboxes_taken(const struct mboxes *mboxes, uint64_t epoch,
                                      uint64_t number);
bool mboxes_waits(const struct mboxes *mboxes, uint64_t epoch, uint64_t number);

/* Write and read the mailbox fields of a snapshot. Saved fields point into |mboxes| and |arena|.
 * Both return 0, or -1 without memory or for an invalid snapshot. */
int mboxes_save(const struct mboxes *mboxes, struct arena *arena, struct wire_cmd_state *state);
int mboxes_restore(struct mboxes *mboxes, const struct wire_cmd_state *state,
                   const struct slices *pieces);
/* Adds the pieces of all bodies, which |state| only counts. 0, -1 without memory. */
int mboxes_save_pieces(const struct mboxes *mboxes, struct slices *pieces);
uint64_t mboxes_hash(const struct mboxes *mboxes);

/* True if |pattern| matches a substring of |name| (API-66). '*' matches anything. "\*" is a literal
 * star, except at the start or right after a wildcard. "" matches every name. */
bool mbox_pattern_matches(const char *pattern, const char *name);

#endif
