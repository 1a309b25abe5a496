/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * One version on its way into a mirror. Its wish needs up to three readings:
 *
 * 1. The version may be there, but unchecked. If its digest is right, nothing has to come.
 * 2. An earlier transfer may have left a part. That is taken over, and only the rest has to come.
 * 3. A similar file, the base, gives the signature, so only other chunks have to come.
 */
#ifndef RUN_MIRROR_INCOMING_H
#define RUN_MIRROR_INCOMING_H

#include "run/mirror/chunker.h"
#include "run/mirror/messages.h"
#include "run/mirror/mirror.h"

enum incoming_state {
    INCOMING_NEW,
    INCOMING_CHECKING,
    INCOMING_ABSENT,
    INCOMING_RESUMING,
    INCOMING_SIGNING,
    INCOMING_WISHED,
    INCOMING_DONE,
    INCOMING_CHANGED /* it has come with another content, or has gone on the user's computer */
};

struct incoming {
    struct inventory_entry entry;
    enum incoming_state state;
    bool takes_any_size;   /* else a file that has grown since its listing comes as it was listed */
    struct hasher *hasher; /* of its bytes so far; most files wait without one */
    char *base;            /* a path, or NULL */
    size_t wish_bytes;
};

/* All versions of a download share this. One is signed at a time, and one is written. */
struct incoming_context {
    struct mirror mirror;
    struct mirror_stock stock;
    uint64_t offer;
    struct chunker chunker;
    struct wr signature;
    uint64_t signed_bytes, base_bytes;
    bool has_open_part;
    int part_fd;
};

/* How many of its bytes were read or have come. */
uint64_t incoming_bytes(const struct incoming *file);
void incoming_fini(struct incoming *file);
/* Does some of step 1, which ends with INCOMING_DONE or INCOMING_ABSENT. */
void incoming_check(struct incoming *file, struct incoming_context *context, int64_t *budget_bytes);
/* Does some of steps 2 and 3, which end with the wish in |batch|. */
void incoming_prepare(struct incoming *file, struct incoming_context *context,
                      int64_t *budget_bytes, struct strbuf *batch);
/* Takes a message of the answer. 0, or -1 with errno. ENOENT says that another process has taken
 * the part or the base away. */
int incoming_take(struct incoming *file, struct incoming_context *context,
                  const struct mirror_message *message);
/* Gives up the work on all versions. Their parts stay. */
void incoming_interrupt(struct incoming_context *context);

#endif
