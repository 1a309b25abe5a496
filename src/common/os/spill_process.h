/* SPDX-License-Identifier: BSD-3-Clause */
/* The helper process of os/spill.h, and what it exchanges with its owner over two sockets. */
#ifndef OS_SPILL_PROCESS_H
#define OS_SPILL_PROCESS_H

#include "system/waitset.h"

enum {
    SPILL_NUMBERS = 1024, /* a helper's descriptors are below this */
    SPILL_OWN_FDS = 8,    /* at most so many of them are its own */
    SPILL_BUFFER_BYTES = 256 * 1024
};

/* The first four are answered by an int32_t: the result, or errno negated. */
enum spill_verb {
    SPILL_TAKE,   /* the descriptor that comes with it; the result is its number */
    SPILL_READ,   /* up to |argument| bytes into the buffer */
    SPILL_WRITE,  /* |argument| bytes of the buffer */
    SPILL_UNREAD, /* FIONREAD */
    SPILL_WATCH,  /* for the events in |argument| */
    SPILL_CLOSE,
    SPILL_ARM /* permits one notice, so that the helper never blocks in sending it */
};

struct spill_request {
    uint32_t verb;
    int32_t fd; /* as the helper numbers it */
    uint32_t argument;
};

/* Watched descriptors that are ready. */
struct spill_notice {
    uint32_t count;
    uint32_t fds[WAITSET_EVENTS_MAX];
};

/* In the child of fork(), with all signals blocked. Closes all other descriptors, and serves
 * |requests| until the owner closes it. |buffer| is shared with the owner. */
_Noreturn void spill_process_run(int requests, int notices, uint8_t *buffer);

#endif
