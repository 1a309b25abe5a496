/* SPDX-License-Identifier: BSD-3-Clause */
/* Carries out requests on near parts, for this rank and on the service thread for others.
 *
 * A request is one packet: the struct, its strips, and its operands. A reply is the struct and the
 * bytes that were asked for. One rank's requests are served in their order, and so are answered in
 * it: a lock may have to wait, but its sender sends nothing else meanwhile. */
#ifndef WINDOW_TARGET_H
#define WINDOW_TARGET_H

#include "datatype/op.h"
#include "window/win.h"

enum win_verb {
    VERB_PUT,
    VERB_GET,
    VERB_ACCUMULATE,
    VERB_SWAP, /* its operands are the new value, and the one to compare with */
    VERB_FLUSH,
    VERB_LOCK,
    VERB_UNLOCK,
    VERB_RETRY /* a neighbour has released the lock in shared memory */
};

struct win_request {
    int context; /* the receiver's */
    int rank;    /* the sender's */
    enum win_verb verb;
    enum op_index op;
    enum datatype_index element;
    bool wants_reply;        /* with the former bytes, if it has strips */
    bool wants_confirmation; /* an empty reply */
    bool is_exclusive;
    size_t strip_count, bytes;
};

struct win_reply {
    int context; /* the receiver's */
    int rank;    /* the sender's */
    /* An extra reply, which precedes any that was asked for: the memory is not attached. */
    bool reports_miss;
    alignas(8) char end[];
};

/* Memory that grows, and is used again for each packet. Initially zero. */
struct scratch {
    char *bytes;
    size_t capacity;
};

/* Makes room for |bytes|, and keeps the contents. */
char *scratch_reserve(struct scratch *scratch, size_t bytes);

/* Carries out a request that has strips. |result| gets the former bytes, unless it is NULL. Returns
 * false, and does nothing, if the memory is not attached. */
bool target_access(const struct win *win, const struct part *part,
                   const struct win_request *request, const struct strip *strips,
                   const char *operands, char *result);
/* The service_f for windows. */
void target_serve(struct packet *packet);

#endif
