/* SPDX-License-Identifier: BSD-3-Clause */
/* Sends and receives the part of one member in an operation with a root (API-76, API-77). A part
 * is an ordinary message with the program's tag in the context of groups. It begins with the
 * group's id and a status. A negative status is an error, and is followed by the tid that caused
 * it. A positive status marks the type of the items (part_mark()).
 *
 * A call deals with each partner exactly once, whatever fails: it sends its part or its error, and
 * it takes or forgoes theirs. So nobody is left waiting, and calls never mix (client/parts.h). A
 * call that is refused for its arguments counts as not made, as in PVM 3.4. */
#ifndef LIBGPVM_PART_H
#define LIBGPVM_PART_H

#include "collective/stamp.h"
#include "libgpvm/items.h"

enum { FEW = 64, FEW_BYTES = FEW * sizeof(double) };
enum { REASON_BYTES = 512 };
enum { PART_COMBINED = 1, PART_LABEL_ALONE };

typedef void (*operator_f)(int *type, void *x, void *y, int *count, int *info);

/* The first error of an operation. */
struct failure {
    int status;
    int tid; /* the member that caused it, or 0 */
};

/* Precedes the items of a part under libgpvm/open_tree.h. Such a part begins as the error
 * PvmMismatch, which is what a receiver without that tree gets. */
struct label {
    int collector; /* tid; 0 = the part has no label */
    unsigned ticket;
};

/* Describes the messages of one operation. */
struct transfer {
    int group;
    int tag;
    int count;
    int type;
    unsigned stamp;
    size_t bytes; /* of the items */
    struct surroundings *around;
    struct failure *failure;
    operator_f combine;  /* one that may get any range of the items, or NULL */
    char *combined;      /* its first operand */
    struct label *label; /* to send or to fill, or NULL; |count| 0 sends it alone */
};

static inline int part_mark(const struct transfer *transfer)
{
    return 1 + transfer->type;
}

/* Sends |status|, and the |items| if it is 0. Returns 0 or the error of the send. */
int part_send(const struct transfer *transfer, int tid, int status, void *items);
/* Receives from |tid|; |items| may be NULL. Returns 0, the sender's status or a local error.
 * With |combine| it may return PART_COMBINED, and has then used |items| only as spare memory.
 * With |label| it may return PART_LABEL_ALONE. */
int part_receive(const struct transfer *transfer, int tid, void *items);
/* As those two, with a short cut for few items. part_take() records its error as the failure. */
int part_give(const struct transfer *transfer, int tid, int status, void *items);
int part_take(const struct transfer *transfer, int tid, void *items);
/* Combines the part |y| into |x|, unless |function| is NULL. Returns its |info|. */
int part_combine(const struct transfer *transfer, operator_f function, void *x, void *y);

/* Sends the |status| of a failed call in place of a part. */
void part_call_off(const struct transfer *transfer, int tid, int status);
/* Drops the part of |tid| for a failed call, without waiting for it. Returns false if |tid| has
 * ended its call, and so waits for no verdict. */
bool part_forgo(const struct transfer *transfer, int tid);

/* Only the root of a gather knows whether a member that has gone has given its part. So a member
 * that sees a gap sends its part with STAMP_ASKS, and waits for a *verdict*: 0 if the root takes
 * the part, or the root's error. If no verdict comes, part_await_verdict() returns |otherwise|. */
void part_send_verdict(const struct transfer *transfer, int tid, int status);
int part_await_verdict(const struct transfer *transfer, int tid, int otherwise);

#endif
