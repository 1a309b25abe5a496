/* SPDX-License-Identifier: BSD-3-Clause */
/* A channel whose buffer is much larger than its socket's. */
#include "run/protocol/channel.h"

#include "os/fds.h"
#include "tap.h"

#include <string.h>
#include <sys/socket.h>

enum { RECORD_BYTES = 50001, QUEUED = 160, RECORDS = 2 * QUEUED };

static void put_record(struct channel *channel, uint64_t number)
{
    static char body[RECORD_BYTES];
    memset(body, (int)number, sizeof(body));
    record_put(&channel->out, RECORD_BATCH, number, body, sizeof(body));
}

static bool is_record(const struct record *record, uint64_t number)
{
    const uint8_t *body = record->body.at;
    return record->number == number && rd_left(&record->body) == RECORD_BYTES &&
           body[0] == (uint8_t)number && memcmp(body, body + 1, RECORD_BYTES - 1) == 0;
}

static void open_channels(struct channel *near, struct channel *far)
{
    int ends[2];
    CHECK(socketpair(AF_UNIX, SOCK_STREAM, 0, ends) == 0);
    fd_prepare(ends[0]);
    fd_prepare(ends[1]);
    *near = (struct channel){.fd = ends[0]};
    *far = (struct channel){.fd = ends[1]};
}

/* A flush that shortens the buffer has moved all that is still in it. */
static void a_long_queue_moves_fewer_bytes_than_it_writes(void)
{
    struct channel near, far;
    struct record record;
    uint64_t put = 0, taken = 0, wrong = 0, moved_bytes = 0;
    open_channels(&near, &far);
    while (taken < RECORDS) {
        while (put < RECORDS && put < taken + QUEUED)
            put_record(&near, put++);
        const size_t before = near.out.length;
        channel_flush(&near);
        moved_bytes += near.out.length < before ? near.out.length : 0;
        CHECK(channel_read(&far));
        while (channel_next(&far, &record))
            wrong += !is_record(&record, taken++);
    }
    EQUAL(wrong, 0, "the records come whole and in order");
    OK(moved_bytes <= (uint64_t)RECORDS * RECORD_BYTES, "few bytes are moved");
    OK(!(channel_flush(&near).events & POLLOUT), "nothing is left to write");
    channel_close(&near);
    channel_close(&far);
}

int main(void)
{
    TEST(a_long_queue_moves_fewer_bytes_than_it_writes);
    return tap_done();
}
