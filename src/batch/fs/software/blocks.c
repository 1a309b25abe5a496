/* SPDX-License-Identifier: BSD-3-Clause */
/* A file ends with a digest of its block, since nothing is synced and a crash may damage it. */
#include "fs/software/blocks.h"

#include "base/each.h"
#include "base/mem.h"
#include "fs/software/messages.h"
#include "os/cache.h"
#include "os/digest.h"
#include "run/software/borrowed.h"
#include "run/util/tree.h"
#include "settings/places.h"
#include "system/file.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

constexpr uint64_t MEMORY_BYTES_MAX = 64 << 20;
constexpr uint64_t DISK_BYTES_MAX = UINT64_C(16) << 30; /* and half of the disk's free space */
constexpr uint64_t TRIM_EVERY_BYTES = 256 << 20;

struct block {
    struct list link;
    uint64_t key;
    struct strbuf bytes; /* as in the file */
};

void blocks_open(struct blocks *blocks, const char *owner)
{
    char name[PATH_BYTES];
    struct strbuf refusals = {};
    *blocks = (struct blocks){};
    list_init(&blocks->by_use);
    path_format(name, SOFTWARE_CACHE "/%016" PRIx64, path_key(owner));
    if (places_find(PLACE_COPIES, name, blocks->directory) ||
        places_make(PLACE_COPIES, &(size_t){0}, name, 0, blocks->directory, &refusals))
        cache_hold(blocks->directory, true);
    else
        *blocks->directory = '\0';
    strbuf_fini(&refusals);
}

/* ---- memory ---- */

static struct block *keep_block(struct blocks *blocks, uint64_t key, struct strbuf bytes)
{
    while (blocks->loaded_bytes > MEMORY_BYTES_MAX) {
        struct block *oldest = LIST_FIRST_ENTRY(struct block, &blocks->by_use, link);
        blocks->loaded_bytes -= oldest->bytes.capacity;
        list_remove(&oldest->link);
        strbuf_fini(&oldest->bytes);
        mem_free(map_remove(&blocks->loaded, oldest->key));
    }
    struct block *block = entry_make(&blocks->loaded, key, sizeof(*block));
    *block = (struct block){.key = key, .bytes = bytes};
    list_push_back(&blocks->by_use, &block->link);
    blocks->loaded_bytes += bytes.capacity;
    return block;
}

/* ---- the disk ---- */

static const char *path_of(const struct blocks *blocks, uint64_t key, char path[PATH_BYTES])
{
    return path_format(path, "%s/%016" PRIx64, blocks->directory, key);
}

static bool is_intact(const struct strbuf *bytes)
{
    if (bytes->length < sizeof(struct digest))
        return false;
    const size_t length = bytes->length - sizeof(struct digest);
    const struct digest digest = digest_of_bytes(bytes->text, length);
    return memcmp(bytes->text + length, &digest, sizeof(digest)) == 0;
}

static struct block *load_block(struct blocks *blocks, uint64_t key)
{
    char path[PATH_BYTES];
    struct strbuf bytes = {};
    if (!*blocks->directory ||
        file_read(path_of(blocks, key, path), (size_t)2 * BLOCK_BYTES, &bytes) != 0 ||
        !is_intact(&bytes)) {
        strbuf_fini(&bytes);
        return nullptr;
    }
    utimensat(AT_FDCWD, path, nullptr, 0);
    return keep_block(blocks, key, bytes);
}

bool blocks_get(struct blocks *blocks, uint64_t key, struct rd *bytes)
{
    struct block *block = map_get(&blocks->loaded, key);
    if (!block && !(block = load_block(blocks, key)))
        return false;
    list_move_back(&blocks->by_use, &block->link);
    *bytes = rd_init(block->bytes.text, block->bytes.length - sizeof(struct digest));
    return true;
}

void blocks_put(struct blocks *blocks, uint64_t key, struct rd bytes)
{
    char path[PATH_BYTES];
    struct strbuf whole = {};
    if (map_get(&blocks->loaded, key))
        return;
    const struct digest digest = digest_of_bytes(bytes.at, rd_left(&bytes));
    text_add_rest(&whole, bytes);
    text_add(&whole, &digest, sizeof(digest));
    keep_block(blocks, key, whole);
    if (!*blocks->directory)
        return;
    (void)file_replace(path_of(blocks, key, path), whole.text, whole.length, 0);
    blocks->added_bytes += whole.length;
    if (blocks->added_bytes >= TRIM_EVERY_BYTES)
        blocks_trim(blocks);
}

/* ---- the bound ---- */

struct stored {
    uint64_t key, used_ns, size_bytes;
};

struct census {
    struct stored *items;
    size_t count, capacity;
    uint64_t size_bytes;
};

static void count_block(void *context, const char *path, const char *name,
                        const struct stat *status)
{
    struct census *census = context;
    char *end;
    const struct stored stored = {strtoull(name, &end, 16), file_mtime_ns(status),
                                  (uint64_t)status->st_blocks * 512};
    if (*end || end - name != 2 * sizeof(stored.key))
        return;
    need_memory(MEM_GROW(&census->items, &census->capacity, census->count + 1) == 0);
    census->items[census->count++] = stored;
    census->size_bytes += stored.size_bytes;
}

static int compare_uses(const void *one, const void *other)
{
    const struct stored *first = one, *second = other;
    if (first->used_ns == second->used_ns)
        return 0;
    return first->used_ns < second->used_ns ? -1 : 1;
}

void blocks_trim(struct blocks *blocks)
{
    char path[PATH_BYTES];
    struct census census = {};
    if (blocks->added_bytes == 0)
        return;
    blocks->added_bytes = 0;
    file_each(blocks->directory, count_block, &census);
    const uint64_t room_bytes = tree_free_bytes(blocks->directory) / 2 + census.size_bytes / 2;
    const uint64_t bound_bytes = MIN_OF(room_bytes, DISK_BYTES_MAX);
    if (census.items && census.size_bytes > bound_bytes)
        qsort(census.items, census.count, sizeof(*census.items), compare_uses);
    ARRAY_EACH(stored, census.items, census.count) {
        if (census.size_bytes > bound_bytes && unlink(path_of(blocks, stored->key, path)) == 0)
            census.size_bytes -= stored->size_bytes;
    }
    cache_record(blocks->directory, "", census.size_bytes);
    cache_trim_large(blocks->directory, 0);
    mem_free(census.items);
}
