/* SPDX-License-Identifier: BSD-3-Clause */
/* Sends and receives the part of one member in an operation with a root (API-76, API-77), as every
 * release does. It is an ordinary message with the program's tag in the context of groups. Each
 * receive names its sender, so successive calls never mix and a dead member is noticed. A message
 * begins with the group's id, which exposes stale messages, and with a status, so a member that
 * fails does not leave others waiting. After an error comes the tid that caused it; a success is
 * the mark of the items' type. Earlier builds send neither, and ignore both. */
#ifndef LIBGPVM_PART_H
#define LIBGPVM_PART_H

#include "libgpvm/items.h"

enum { FEW = 64, FEW_BYTES = FEW * sizeof(double) };

/* The first error of an operation. */
struct failure {
    int status;
    int tid;       /* the member that caused it, or 0 */
    bool sees_gap; /* this task has found a gap itself, and explained it */
};

/* Describes the messages of one operation. */
struct transfer {
    int group;
    int tag;
    int count;
    int type;
    size_t bytes; /* of the items */
    struct surroundings *around;
    bool is_lent; /* members on the root's host may fetch the items from its memory */
    struct failure *failure;
};

static inline int part_mark(const struct transfer *transfer)
{
    return 1 + transfer->type;
}

/* Sends |status|, and the |items| if it is 0. Returns 0 or the error of the send. */
int part_send(const struct transfer *transfer, int tid, int status, void *items);
/* Receives from |tid|; |items| may be NULL. Returns 0, the sender's status or a local error. */
int part_receive(const struct transfer *transfer, int tid, void *items);
/* The same two, with a short cut for few items. The second records its error as the failure. */
int part_give(const struct transfer *transfer, int tid, int status, void *items);
int part_take(const struct transfer *transfer, int tid, void *items);

/* Precedes a reduction along another tree, on which the members have agreed in a barrier. One with
 * a short part has skipped that barrier, and may meet it in its next call. So each member still
 * sends a sign to its usual |parent|, unless that is 0, and takes those of its usual |children|, of
 * which any may be 0. A part in the place of a sign is an error, as is the reverse. */
int part_sign_in(const struct transfer *transfer, int parent, const int *children, int count);

#endif
