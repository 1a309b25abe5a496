/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads and writes records (carry/record.h) on two descriptors, from the event loop. It never
 * blocks, and handles many records in each system call. */
#ifndef PVMD_CARRY_STREAM_H
#define PVMD_CARRY_STREAM_H

#include "os/loop.h"

#include <stddef.h>

/* Neither callback may destroy the stream that calls it, except as |ended| says. */
struct record_handler {
    void *context;
    void (*datagram)(void *context, const uint8_t *bytes, size_t length);
    /* The input has ended, or holds an invalid record. May destroy the stream. */
    void (*ended)(void *context, bool is_invalid);
};

struct record_stream;

/* Takes over both descriptors, also on failure. NULL without memory. */
struct record_stream *record_stream_create(struct loop *loop, int input, int output,
                                           const struct record_handler *handler);
/* Accepts NULL. */
void record_stream_destroy(struct record_stream *stream);
/* Reads some of the input. Returns true if it did and the stream goes on. */
bool record_stream_read(struct record_stream *stream);
/* Queues a copy. A full queue drops it; the link then sends its contents again. */
void record_stream_add(struct record_stream *stream, const uint8_t *bytes, size_t length);
/* Writes what the output takes now; the rest follows by itself. */
void record_stream_flush(struct record_stream *stream);
/* Flushes, and closes the output. The input stays open. */
void record_stream_finish(struct record_stream *stream);

#endif
