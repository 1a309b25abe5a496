/* SPDX-License-Identifier: BSD-3-Clause */
/* The file has the layout of an answer, with the idle runs in place of the failure. A damaged
 * listing has another key, and so is replaced. A failed one is stored as empty, so that the check
 * brings its failure too. */
#include "fs/software/listings.h"

#include "run/util/tree.h"
#include "system/file.h"

/* Each stored listing costs her computer time at each start. */
enum { IDLE_RUNS_MAX = 10 };

static struct listing *listing_of(struct listings *listings, const char *path)
{
    struct listing *listing = entry_make(&listings->by_path, path_key(path), sizeof(*listing));
    if (listing->path.length == 0)
        text_addf(&listing->path, "%s", path);
    return listing;
}

/* Returns nullptr at the end. */
static struct listing *take_listing(struct listings *listings, struct rd *bytes, uint32_t *number)
{
    const char *path = peer_take_text(bytes);
    *number = rd_u32(bytes);
    const uint32_t length = rd_count(bytes, 1);
    const uint8_t *entries = rd_bytes(bytes, length);
    if (!rd_ok(bytes))
        return nullptr;
    struct listing *listing = listing_of(listings, path);
    text_cut(&listing->entries, 0);
    text_add_rest(&listing->entries, rd_init(entries, length));
    return listing;
}

void listings_open(struct listings *listings, const char *file)
{
    struct strbuf stored = {};
    struct wr question = {};
    uint32_t idle_runs;
    str_copy(listings->file, sizeof(listings->file), file);
    (void)file_read(file, SIZE_MAX, &stored);
    wr_u8(&question, SOFTWARE_LIST);
    struct rd rest = text_reader(&stored);
    for (struct listing *listing; (listing = take_listing(listings, &rest, &idle_runs));) {
        listing->idle_runs = (uint8_t)(idle_runs + 1);
        peer_put_text(&question, strbuf_text(&listing->path));
        wr_u64(&question, listing_key(listing->entries.text, listing->entries.length));
    }
    strbuf_fini(&stored);
    listings->is_checked = listings->by_path.count == 0;
    if (listings->is_checked)
        wr_fini(&question);
    else
        peer_send(listings->server, &question);
}

const struct listing *listings_get(struct listings *listings, const char *path)
{
    struct wr question = {};
    struct listing *listing = map_get(&listings->by_path, path_key(path));
    if (listing) {
        listing->idle_runs = 0;
        return listings->is_checked && !listing->is_asked ? listing : nullptr;
    }
    listing_of(listings, path)->is_asked = true;
    wr_u8(&question, SOFTWARE_LIST);
    peer_put_text(&question, path);
    wr_u64(&question, 0);
    peer_send(listings->server, &question);
    return nullptr;
}

/* The check is the first question, and so has the first answer. */
void listings_take(struct listings *listings, struct rd answer)
{
    uint32_t failure;
    listings->is_checked = true;
    for (struct listing *listing; (listing = take_listing(listings, &answer, &failure));) {
        listing->failure = (int)failure;
        listing->is_asked = false;
    }
}

void listings_store(const struct listings *listings)
{
    struct wr bytes = {};
    MAP_EACH(const struct listing, listing, &listings->by_path) {
        if (listing->is_asked || listing->idle_runs >= IDLE_RUNS_MAX)
            continue;
        peer_put_text(&bytes, strbuf_text(&listing->path));
        wr_u32(&bytes, listing->idle_runs);
        wr_u32(&bytes, (uint32_t)listing->entries.length);
        wr_bytes(&bytes, listing->entries.text, listing->entries.length);
    }
    if (*listings->file && !bytes.bad)
        (void)file_replace(listings->file, bytes.bytes, bytes.length, 0);
    wr_fini(&bytes);
}
