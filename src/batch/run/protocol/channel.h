/* SPDX-License-Identifier: BSD-3-Clause */
/* Records over the socket between controller and gateway. Only channel_finish() blocks. */
#ifndef RUN_PROTOCOL_CHANNEL_H
#define RUN_PROTOCOL_CHANNEL_H

#include "run/protocol/protocol.h"

#include <poll.h>

struct channel {
    int fd;
    struct strbuf out; /* records are put here */
    size_t out_offset; /* so many of its bytes are written */
    struct strbuf in;
    size_t in_offset;
    bool has_failed; /* channel_say() has sent a RECORD_FATAL */
};

/* Writes as much as the socket takes, and returns the events to wait for. */
struct pollfd channel_flush(struct channel *channel);
/* Writes everything, unless the other end is closed. */
void channel_finish(struct channel *channel);
/* Reads once. False if the other end sends no more. */
bool channel_read(struct channel *channel);
/* The next record, valid until channel_read(); false if none is complete. */
bool channel_next(struct channel *channel, struct record *record);
void channel_close(struct channel *channel);
/* Sends a RECORD_NOTE or RECORD_FATAL. */
void channel_say(struct channel *channel, enum record_type type, const char *format, ...)
    PRINTF_LIKE(3, 4);

#endif
