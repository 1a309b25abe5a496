/* SPDX-License-Identifier: BSD-3-Clause */
/* The *marks* of one sender and one receiver say which message was the last of each tag. A receiver
 * that has them knows whether a message with some tag is still to come (client/fence.h). */
#ifndef CLIENT_MARKS_H
#define CLIENT_MARKS_H

#include "client/label.h"
#include "wire/rw.h"

enum { MARKS_MAX = 4 };

struct mark {
    uint64_t last; /* the sequence of the message */
    uint32_t label;
    /* Only the sender uses the rest. */
    uint32_t handed_for; /* the root of a reduction that will learn of it, or 0 */
    uint64_t turn;
    bool is_dealt;    /* the daemon gave this message to all receivers of its turn at once */
    bool is_closed;   /* its closing fence is sent */
    bool is_reported; /* and has arrived */
};

struct marks {
    size_t count;
    struct mark items[MARKS_MAX]; /* oldest first */
};

/* Replaces the mark of the same label, and those that are no older. Without room, the two oldest
 * become one for any tag. */
void marks_add(struct marks *marks, const struct mark *mark);

enum { NAME_BYTES_MAX = 24 };

/* A mark on the wire. */
struct name {
    uint32_t source;
    uint32_t receiver; /* without its host */
    uint32_t wait_id;  /* of its closing fence */
    uint32_t label;
};

/* A name leaves out what it shares with the one |before|, which starts as zeros and is updated. So
 * it mostly takes four bytes, and two lists can be joined. */
void name_write(struct wr *wr, struct name *before, const struct name *name);
/* Replaces |name| by the next. Returns false at the end, or if the rest is invalid. */
bool name_read(struct rd *rd, struct name *name);

#endif
