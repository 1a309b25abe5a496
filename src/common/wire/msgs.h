/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Control messages and log commands as C structs, expanded from wire/msgs.def: one struct per
 * message, one union of all, and encode, decode, describe.
 *
 * A decoded message points into the arena given, and into nothing else: it lives as long as the
 * arena.
 */
#ifndef WIRE_MSGS_H
#define WIRE_MSGS_H

#include "base/arena.h"
#include "base/str.h"
#include "wire/records.h"
#include "wire/rw.h"

/* All live parts of a virtual machine have this number: daemons, node agents, libraries and
 * workers. Raise it when anything that they exchange changes (docs/dev/protocol.md, "The number").
 * The build reads this line. */
#define PROTOCOL_VERSION 16

/* |could_meet| of TM_BARRIER. */
enum { WIRE_MEETS_IN_MEMORY = 1 };

/* A |kind| of TM_BARRIER: has a host passed the barrier whose rounds the members had begun? */
enum { WIRE_BARRIER_VERDICT = 5 };

/* |kind| of TM_VIEW. */
enum wire_view_call { WIRE_VIEW_CHECK, WIRE_VIEW_AGREE };

enum wire_seat_state {
    WIRE_SEAT_FREE, /* and its last member does not concern the asker */
    WIRE_SEAT_TAKEN,
    WIRE_SEAT_LEFT, /* by pvm_lvgroup() or pvm_exit() */
    WIRE_SEAT_LOST,
    WIRE_SEAT_GONE /* perhaps lost, but not to be waited for: after a snapshot, or long ago */
};
/* Begins a sentence with REASON_WAITING (wire/reason.h). */
#define WIRE_REASON_WAITING "waiting: "

enum {
    WIRE_TEXT_BYTES_MAX = 1024 * 1024,
    WIRE_MESSAGE_BYTES_MAX = 16 * 1024 * 1024,
    WIRE_MBOX_BYTES_MAX = 256 * 1024 * 1024,     /* a message in a mailbox, with its head */
    WIRE_MBOX_PIECE_BYTES_MAX = 2 * 1024 * 1024, /* of it in one request */
    WIRE_MBOX_NAME_BYTES_MAX = 4096
};

#define WIRE_MESSAGE(TYPE, message, number)                                                       \
    struct wire_##message {                                                                       \
        MSG_##message(WIRE_FIELD)                                                                 \
    };
MSG_TABLE(WIRE_MESSAGE)

enum message_type {
    MESSAGE_NONE = 0,
#define WIRE_NUMBER(TYPE, message, number) TYPE = number,
    MSG_TABLE(WIRE_NUMBER)
#undef WIRE_NUMBER
};

struct message {
    enum message_type type;
    union {
#define WIRE_MEMBER(TYPE, message, number) struct wire_##message message;
        MSG_TABLE(WIRE_MEMBER)
#undef WIRE_MEMBER
    };
};

/* Appends |message| to |wr|; a string with more than WIRE_TEXT_BYTES_MAX bytes, or no memory, makes
 * the writer bad. NULL texts are written as "". */
void message_encode(struct wr *wr, const struct message *message);
#define MESSAGE_NO_MEMORY (-2)
/* Decodes exactly |length| bytes. Returns 0, MESSAGE_NO_MEMORY, or -1 if they are invalid. After a
 * failure *message has the type MESSAGE_NONE. */
int message_decode(const void *bytes, size_t length, struct arena *arena, struct message *message);
/* "DM_SPAWN", or "?" */
const char *message_name(enum message_type type);

#endif
