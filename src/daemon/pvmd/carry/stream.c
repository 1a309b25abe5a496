/* SPDX-License-Identifier: BSD-3-Clause */
/* Buffers the records of one carrier. */
#include "pvmd/carry/stream.h"

#include "base/mem.h"
#include "carry/record.h"
#include "os/fds.h"
#include "system/descriptors.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

enum {
    READ_BYTES = 256 * 1024,
    WRITE_BYTES = 64 * 1024,          /* so many are written without waiting for the flush */
    QUEUE_BYTES_MAX = 3 * 1024 * 1024 /* more than the window of a link */
};

struct record_stream {
    struct record_handler handler;
    int input, output; /* -1 = closed */
    struct loop_watch *input_watch, *output_watch;
    bool is_blocked; /* the output is full */
    uint8_t *queue;
    size_t first, end, capacity;
    size_t partial_length;
    uint8_t partial[RECORD_BYTES_MAX];
};

/* ---- input ---- */

static bool input_end(struct record_stream *stream, bool is_invalid)
{
    loop_close_watched(&stream->input_watch, &stream->input);
    stream->handler.ended(stream->handler.context, is_invalid);
    return false;
}

bool record_stream_read(struct record_stream *stream)
{
    static uint8_t bytes[RECORD_BYTES_MAX + READ_BYTES];
    uint8_t *const fresh = bytes + RECORD_BYTES_MAX;
    if (stream->input < 0)
        return false;
    const ssize_t got = read(stream->input, fresh, READ_BYTES);
    if (got < 0 && fd_may_retry(errno))
        return false;
    if (got <= 0)
        return input_end(stream, false);
    memcpy(fresh - stream->partial_length, stream->partial, stream->partial_length);
    const uint8_t *at = fresh - stream->partial_length, *end = fresh + got, *datagram;
    enum record_result result;
    size_t length;
    while ((result = record_read(&at, end, &datagram, &length)) == RECORD_WHOLE)
        stream->handler.datagram(stream->handler.context, datagram, length);
    if (result == RECORD_INVALID)
        return input_end(stream, true);
    stream->partial_length = (size_t)(end - at);
    memcpy(stream->partial, at, stream->partial_length);
    return true;
}

static void input_ready(void *context, int events)
{
    record_stream_read(context);
}

/* ---- output ---- */

/* After an error the queue is dropped. The input then reports the end. */
static void write_queue(struct record_stream *stream)
{
    const ssize_t wrote = write(stream->output, stream->queue + stream->first,
                                stream->end - stream->first);
    if (wrote >= 0)
        stream->first += (size_t)wrote;
    else if (!fd_may_retry(errno))
        stream->first = stream->end;
    stream->is_blocked = stream->first < stream->end;
    loop_watch_set(stream->output_watch, stream->is_blocked ? LOOP_WRITABLE : 0);
    if (!stream->is_blocked)
        stream->first = stream->end = 0;
}

static void output_ready(void *context, int events)
{
    write_queue(context);
}

void record_stream_flush(struct record_stream *stream)
{
    if (stream->output >= 0 && !stream->is_blocked && stream->end > 0)
        write_queue(stream);
}

/* Moving the queue to the front must free half of it, so that the cost stays constant. */
static bool make_room(struct record_stream *stream, size_t length)
{
    const size_t queued = stream->end - stream->first;
    if (queued + length > QUEUE_BYTES_MAX)
        return false;
    if (stream->end + length > stream->capacity && stream->first >= queued && stream->first) {
        memmove(stream->queue, stream->queue + stream->first, queued);
        stream->first = 0;
        stream->end = queued;
    }
    return MEM_GROW(&stream->queue, &stream->capacity, stream->end + length) == 0;
}

void record_stream_add(struct record_stream *stream, const uint8_t *bytes, size_t length)
{
    if (stream->output < 0 || length > MESH_CARRIED_BYTES_MAX ||
        !make_room(stream, RECORD_HEADER_BYTES + length))
        return;
    record_header_write(stream->queue + stream->end, length);
    memcpy(stream->queue + stream->end + RECORD_HEADER_BYTES, bytes, length);
    stream->end += RECORD_HEADER_BYTES + length;
    if (stream->end >= WRITE_BYTES)
        record_stream_flush(stream);
}

void record_stream_finish(struct record_stream *stream)
{
    if (stream->output >= 0 && stream->end > 0)
        write_queue(stream);
    loop_close_watched(&stream->output_watch, &stream->output);
}

/* ---- the stream ---- */

struct record_stream *record_stream_create(struct loop *loop, int input, int output,
                                           const struct record_handler *handler)
{
    struct record_stream *stream = mem_calloc(1, sizeof(*stream));
    if (!stream) {
        fds_close((const int[]){input, output}, 2);
        return NULL;
    }
    stream->handler = *handler;
    stream->input = input;
    stream->output = output;
    fd_prepare(input);
    fd_prepare(output);
    descriptors_widen_pipe(input, READ_BYTES);
    descriptors_widen_pipe(output, READ_BYTES);
    stream->input_watch = loop_watch_input(loop, input, input_ready, stream);
    stream->output_watch = loop_watch_open(loop, output, output_ready, stream);
    if (!stream->input_watch || !stream->output_watch) {
        record_stream_destroy(stream);
        return NULL;
    }
    return stream;
}

void record_stream_destroy(struct record_stream *stream)
{
    if (!stream)
        return;
    loop_close_watched(&stream->input_watch, &stream->input);
    loop_close_watched(&stream->output_watch, &stream->output);
    mem_free(stream->queue);
    mem_free(stream);
}
