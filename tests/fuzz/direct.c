/* SPDX-License-Identifier: BSD-3-Clause */
/* Fuzzes the reader of a direct route with unsealed records. Accepted messages must be consistent,
 * and no memory may leak. The first byte sets the size of each read. */
#include "base/check.h"
#include "direct/in.h"

#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static struct buf *room(size_t wanted)
{
    return buf_create(wanted);
}

static void check_message(struct direct_in *in)
{
    const struct msg_desc *desc = &in->desc;
    size_t length = desc->bytes ? desc->length : 0;
    CHECK(desc->sequence != 0 && (desc->bytes || desc->piece_count > 0));
    for (size_t i = 0; i < desc->piece_count; i++)
        length += desc->pieces[i].length;
    CHECK(length == desc->length);
    direct_in_consume(in);
}

/* False: the connection would be closed here. */
static bool read_all(struct direct_in *in)
{
    for (;;) {
        const enum direct_in_result result = direct_in_next(in);
        if (result == DIRECT_IN_NONE)
            return true;
        if (result < 0)
            return false;
        if (result == DIRECT_IN_MESSAGE)
            check_message(in);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct direct_secret secret = {.mode = SEAL_OFF, .id = 1};
    struct direct_in in;
    if (size < 1 || direct_in_init(&in, &secret, DIRECT_CALLER, room) < 0)
        return 0;
    const size_t step = data[0] ? data[0] : SIZE_MAX;
    bool is_open = true;
    for (size_t at = 1; at < size && is_open;) {
        size_t space;
        uint8_t *place = direct_in_room(&in, &space);
        CHECK(place && space > 0);
        size_t length = MIN_OF(MIN_OF(size - at, step), space);
        memcpy(place, data + at, length);
        direct_in_filled(&in, length);
        at += length;
        is_open = read_all(&in);
    }
    direct_in_fini(&in);
    CHECK(buf_live_count() == 0);
    return 0;
}
