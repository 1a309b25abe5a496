/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * How much of its journal a controller may rely on. Only safe bytes are shown to the user, and only
 * then do workers forget them.
 *
 * The card of a run names the hosts whose copies have all safe bytes, and only these may lead. A
 * new controller names itself alone. Its standby asks for one piece after another, which confirms
 * the bytes before. When it has caught up it enters the card, and from then on a byte is safe when
 * it has confirmed that. A lost standby leaves the card before more bytes become safe.
 */
#ifndef DURABLE_COPIES_H
#define DURABLE_COPIES_H

#include <stdbool.h>
#include <stdint.h>

enum copies_state {
    COPIES_ALONE,
    COPIES_JOINING, /* the standby is getting the last piece, and |safe| waits for it */
    COPIES_PAIRED
};

/* Begins as zeros. */
struct copies {
    enum copies_state state;
    uint64_t written, safe;
};

/* The items of one worker (durable/retention.h). Begins as zeros; the caller raises |count|. */
struct receipt {
    uint64_t count, told_count;
    uint64_t marked_count, marked_length; /* so many are safe when the journal is this far */
};

/* The controller's file has |length| bytes now. */
void copies_wrote(struct copies *copies, uint64_t length);
/* The standby has been sent all up to |end|. */
void copies_sent(struct copies *copies, uint64_t end);
/* The standby has |length| bytes. True if it is to enter the card now. */
bool copies_confirmed(struct copies *copies, uint64_t length);
/* The standby is gone, and the card names the controller alone. */
void copies_parted(struct copies *copies);
/* The counted items have had their effect on a journal of |length|, written or not. Returns how
 * many the worker may forget, if that is news; else 0. */
uint64_t copies_acknowledge(const struct copies *copies, struct receipt *receipt, uint64_t length);

#endif
