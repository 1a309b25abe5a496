/* SPDX-License-Identifier: BSD-3-Clause */
/* The listings of the user's software, as a host receives and stores them: any bytes are safe, and
 * an entry reads back as it was written. No name leads out of its directory. */
#include "base/check.h"
#include "fs/software/listings.h"

#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void read_entries(struct rd bytes)
{
    const uint8_t *start = bytes.at;
    struct wr again = {};
    for (struct entry entry; entry_take(&bytes, &entry);) {
        CHECK(*entry.name && !strchr(entry.name, '/'));
        entry_put(&again, &entry);
    }
    CHECK(again.length == 0 || memcmp(again.bytes, start, again.length) == 0);
    wr_fini(&again);
}

/* Returns the number of listings. */
static size_t read_answer(struct rd answer)
{
    struct listings listings = {};
    listings_take(&listings, answer);
    const size_t count = listings.by_path.count;
    MAP_EACH(struct listing, listing, &listings.by_path) {
        read_entries(text_reader(&listing->entries));
        strbuf_fini(&listing->path);
        strbuf_fini(&listing->entries);
    }
    map_free_values(&listings.by_path);
    return count;
}

/* Few made-up inputs have a valid length, so each is also tried behind one. */
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct wr answer = {};
    peer_put_text(&answer, "/usr");
    wr_u32(&answer, 0);
    wr_u32(&answer, (uint32_t)size);
    wr_bytes(&answer, data, size);
    read_answer(rd_init(data, size));
    CHECK(read_answer(written_reader(&answer)) == 1);
    wr_fini(&answer);
    return 0;
}
