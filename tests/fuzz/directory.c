/* SPDX-License-Identifier: BSD-3-Clause */
/* The messages of the shared directory: any bytes are safe, and what is accepted reads back as it
 * was written. No name in a request leads out of its directory. */
#include "base/check.h"
#include "fs/directory/messages.h"

#include <string.h>
#include <sys/statvfs.h>

enum { NUMBER_BYTES = 8 };

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void expect_equal(struct wr *first, struct wr *second)
{
    CHECK(first->length == second->length &&
          memcmp(first->bytes, second->bytes, first->length) == 0);
    wr_fini(first);
    wr_fini(second);
}

static void read_request(struct rd message)
{
    struct request request;
    struct wr first = {}, second = {};
    if (!request_read(message, &request))
        return;
    CHECK(request.verb >= FIRST_NODE_VERB ||
          (*request.name && !strchr(request.name, '/') && !str_equal(request.name, "..")));
    request_put(&first, &request);
    CHECK(request_read(written_reader(&first), &request));
    request_put(&second, &request);
    expect_equal(&first, &second);
}

static void read_reply(struct rd message)
{
    struct reply reply;
    struct wr first = {}, second = {};
    if (!reply_read(message, &reply))
        return;
    reply_put(&first, &reply);
    CHECK(reply_read(written_reader(&first), &reply));
    reply_put(&second, &reply);
    expect_equal(&first, &second);
}

/* Few made-up inputs have a valid type, so each is also tried behind one. */
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct rd bytes = rd_init(data, size);
    struct wr typed = {};
    wr_bytes(&typed, (uint8_t[NUMBER_BYTES]){}, NUMBER_BYTES);
    wr_u8(&typed, (uint8_t)(size % VERBS));
    wr_u16(&typed, size / VERBS % 2);
    wr_bytes(&typed, data, size);
    wr_u16(&typed, 0);
    read_request(bytes);
    read_request(written_reader(&typed));
    read_reply(bytes);
    read_reply(written_reader(&typed));
    space_read(bytes, &(struct statvfs){});
    for (struct listed entry; listed_take(&bytes, &entry);)
        CHECK(!strchr(entry.name, '/'));
    wr_fini(&typed);
    return 0;
}
