/* SPDX-License-Identifier: BSD-3-Clause */
/* Accesses, locks and flushes the parts of a window. The callers have checked the arguments and the
 * epoch. An access has read its operands when it returns, and on a near part it is complete. */
#ifndef WINDOW_ORIGIN_H
#define WINDOW_ORIGIN_H

#include "runtime/request.h"
#include "window/target.h"

struct access {
    enum win_verb verb;
    struct op *op;            /* of VERB_ACCUMULATE */
    struct datatype *element; /* the predefined datatype that must not be cut */
    size_t bytes;             /* of the stream at the target */
    int rank;
    ptrdiff_t at; /* in the target's part */
    struct datatype *target_type;
    /* A type is NULL if the access has no such items. */
    const void *operands;
    struct datatype *operand_type;
    size_t operand_bytes; /* twice |bytes| for VERB_SWAP, else at most |bytes| */
    void *results;
    struct datatype *result_type;
};

/* Lets other ranks reach this rank's part, if any of them needs that. Returns 0 or an errno value.
 */
int origin_open(struct win *win);

/* Completes |request|, which may be NULL, when the results have arrived. */
void origin_access(struct win *win, const struct access *access, struct request *request);
/* Returns when the lock is held. */
void origin_lock(struct win *win, int rank, enum hold hold);

/* These two only send their requests, so that those to many ranks overlap. */
void origin_begin_flush(struct win *win, int rank);
void origin_begin_unlock(struct win *win, int rank);
/* Waits for the replies to all requests so far. */
void origin_await(struct win *win, int rank);
/* Completes all accesses at their targets. */
void origin_flush_all(struct win *win);

#endif
