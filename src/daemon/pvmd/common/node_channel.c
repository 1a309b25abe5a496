/* SPDX-License-Identifier: BSD-3-Clause */
/* Frames, queues and decodes the messages between a daemon and a node agent. */
#include "pvmd/common/node_channel.h"

#include "base/mem.h"
#include "os/stream.h"
#include "pvmd/common/tunnel.h"

#include <unistd.h>

/* NM_START holds a whole spawn request and a little more. */
enum { LENGTH_BYTES = 4, BODY_BYTES_MAX = 2 * WIRE_MESSAGE_BYTES_MAX };

struct node_channel {
    struct node_channel_handler handler;
    struct stream *stream;
    struct loop_timer *turn;
    bool is_broken;
};

static size_t frame_bytes(const uint8_t *header)
{
    struct rd rd = rd_init(header, LENGTH_BYTES);
    const uint32_t length = rd_u32(&rd);
    return length <= BODY_BYTES_MAX ? LENGTH_BYTES + length : 0;
}

static void got_frame(void *context, struct slice raw)
{
    struct node_channel *channel = context;
    struct message message;
    struct arena arena = {0};
    if (message_decode(raw.data + LENGTH_BYTES, raw.length - LENGTH_BYTES, &arena, &message) < 0)
        channel->is_broken = true;
    if (!channel->is_broken)
        channel->handler.message(channel->handler.context, &message);
    arena_fini(&arena);
}

static void got_closed(void *context, const char *why)
{
    struct node_channel *channel = context;
    channel->is_broken = true;
}

static void got_taken(void *context, uint64_t bytes, struct stream_mark mark)
{
}

static void want_turn(void *context)
{
    struct node_channel *channel = context;
    loop_timer_set(channel->turn, 0);
}

static void take_turn(void *context)
{
    struct node_channel *channel = context;
    if (stream_turn(channel->stream))
        want_turn(channel);
    if (channel->is_broken)
        channel->handler.broken(channel->handler.context);
    else if (channel->handler.drained && !stream_queued_bytes(channel->stream))
        channel->handler.drained(channel->handler.context);
}

struct node_channel *node_channel_open(struct loop *loop,
                                       const struct node_channel_handler *handler, int *tunnel_fd)
{
    struct node_channel *channel = mem_calloc(1, sizeof(*channel));
    const struct stream_handler stream = {.context = channel,
                                          .header_bytes = LENGTH_BYTES,
                                          .frame_bytes = frame_bytes,
                                          .frame = got_frame,
                                          .closed = got_closed,
                                          .taken = got_taken,
                                          .ready = want_turn};
    int ends[2];
    if (!channel || tunnel_socketpair(ends) < 0) {
        mem_free(channel);
        return NULL;
    }
    channel->handler = *handler;
    channel->turn = loop_timer_open(loop, take_turn, channel);
    channel->stream = channel->turn ? stream_create(loop, ends[0], &stream) : NULL;
    if (!channel->stream) {
        fds_close(ends, 2);
        node_channel_close(channel);
        return NULL;
    }
    *tunnel_fd = ends[1];
    return channel;
}

void node_channel_close(struct node_channel *channel)
{
    if (!channel)
        return;
    stream_destroy(channel->stream);
    loop_timer_close(channel->turn);
    mem_free(channel);
}

void node_channel_send(struct node_channel *channel, const struct message *message)
{
    uint8_t length[LENGTH_BYTES];
    struct wr wr = {0}, header;
    if (!channel)
        return;
    message_encode(&wr, message);
    wr_init_fixed(&header, length, sizeof(length));
    wr_u32(&header, (uint32_t)wr.length);
    struct slice body = wr.bad ? (struct slice){0} : slice_copy(wr.bytes, wr.length);
    if (!body.buf ||
        stream_send(channel->stream, length, sizeof(length), body, (struct stream_mark){0}) < 0)
        channel->is_broken = true;
    slice_drop(&body);
    wr_fini(&wr);
    want_turn(channel);
}

uint64_t node_channel_queued_bytes(const struct node_channel *channel)
{
    return channel ? stream_queued_bytes(channel->stream) : 0;
}
