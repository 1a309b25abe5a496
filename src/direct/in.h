/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What one task receives from another on a direct route: bytes in, messages out. The body of a long
 * message is opened right into its place.
 */
#ifndef DIRECT_IN_H
#define DIRECT_IN_H

#include "direct/record.h"
#include "wire/msg_desc.h"

#include <stdbool.h>

enum direct_in_result {
    DIRECT_IN_NONE = 0,      /* more bytes are needed */
    DIRECT_IN_MESSAGE = 1,   /* |desc|: valid until direct_in_next(), which comes after it was
                                taken or will give it again */
    DIRECT_IN_WELCOME = 5,   /* this is the right place */
    DIRECT_IN_READY = 2,     /* the other side listens */
    DIRECT_IN_TOLD = 3,      /* |told| may have changed */
    DIRECT_IN_BYE = 4,       /* as TOLD; nothing comes any more, and it asks what was taken */
    DIRECT_IN_BAD = -1,      /* not genuine, or against the rules: to be closed */
    DIRECT_IN_NO_MEMORY = -2 /* nothing changed: call again later */
};

struct direct_in {
    struct record_seal seal;
    uint64_t id;
    direct_room_f room;
    struct msg_desc desc;
    bool has_desc;
    struct slice *body; /* of a long message: pieces of DIRECT_PIECE_BYTES, the last shorter */
    size_t body_count;  /* those that are there */
    size_t body_filled; /* bytes */
    uint8_t *target;    /* memory of the program, in which the body lies instead; or NULL */
    struct slice landed;
    bool is_open;   /* a long message has begun and is not whole */
    uint64_t taken; /* messages, since the connection began: called off ones count */
    uint64_t told;  /* so many of the other direction were taken, it says */

    uint8_t *bytes; /* came, and not opened yet: [start, end) */
    size_t start, end, capacity;
};

/* For what |side| sends. 0 or -1 without memory. */
int direct_in_init(struct direct_in *in, const struct direct_secret *secret, enum direct_side side,
                   direct_room_f room);
void direct_in_fini(struct direct_in *in);

/* Where the next bytes are to be put, and how many at most; NULL without memory. Not while a
 * message that direct_in_next() gave was not taken. */
uint8_t *direct_in_room(struct direct_in *in, size_t *length);
void direct_in_came(struct direct_in *in, size_t length);
enum direct_in_result direct_in_next(struct direct_in *in);
/* A long message has begun to come, and nothing of its body: that may lie at |memory| of the
 * program, until the message is taken. */
bool direct_in_begins(const struct direct_in *in);
void direct_in_aim(struct direct_in *in, uint8_t *memory);
/* The program has its memory back: what has come is copied out. 0; -1 without memory, and then the
 * connection is of no use any more. */
int direct_in_reclaim(struct direct_in *in);
/* The message that direct_in_next() gave was taken. */
void direct_in_took(struct direct_in *in);
/* The connection ended here: a message was cut in two, or a record. */
bool direct_in_is_torn(const struct direct_in *in);

#endif
