/* SPDX-License-Identifier: BSD-3-Clause */
/* A *part* is an entry at the top of the folder, with all below it. */
#include "run/plan/read_only_advice.h"

#include "run/options/script.h"
#include "run/storing/placement.h"
#include "run/util/tree.h"

#include <inttypes.h>
#include <string.h>

enum { MUCH_BYTES = 200 << 20, FILE_BYTES_MIN = 4096, NAMED_MAX = 20 };

static uint64_t copied_bytes(const struct plan *plan, const struct inventory_entry *entry)
{
    const bool is_copied = entry->kind == INVENTORY_FILE && !read_only_has(&plan->read_only, entry);
    return is_copied ? MAX_OF(entry->size_bytes, FILE_BYTES_MIN) : 0;
}

/* A new file shows in the time of its folder. */
static bool was_written(const struct plan *plan, const struct inventory_entry *entry)
{
    struct stat status;
    return placement_has_name(entry->name) || stat(entry->name, &status) < 0 ||
           file_ctime_ns(&status) / NS_PER_US >= plan->began_us;
}

/* The bytes of the part that begins with |entry|, or 0 unless jobs have only read it. */
static uint64_t measure_input(const struct plan *plan, const struct strbuf *inventory,
                              const struct map *opened, struct inventory_entry entry)
{
    const char *part = entry.name;
    uint64_t bytes = 0;
    bool is_opened = false;
    do {
        if (entry.kind != INVENTORY_LINK && was_written(plan, &entry))
            return 0;
        bytes += copied_bytes(plan, &entry);
        is_opened |= map_get_flags(opened, path_key(entry.name)) != 0;
    } while (inventory_next(inventory, &entry) && path_lies_in(entry.name, part));
    return is_opened ? bytes : 0;
}

static void add_option(struct strbuf *options, const char *name)
{
    text_addf(options, " --read-only ");
    script_quote(options, name);
}

/* Jobs often copy a part as a template, and edit its small files, which must stay writable. So only
 * the files of at least |large_bytes| are named, if they make up most of the part's |bytes|.
 * Returns the bytes that it has named. */
static uint64_t name_input(const struct plan *plan, const struct strbuf *inventory,
                           struct inventory_entry entry, uint64_t bytes, uint64_t large_bytes,
                           struct strbuf *options)
{
    const char *part = entry.name;
    const size_t start = options->length;
    uint64_t named_bytes = 0;
    do {
        if (copied_bytes(plan, &entry) < large_bytes)
            continue;
        named_bytes += copied_bytes(plan, &entry);
        add_option(options, entry.name);
    } while (inventory_next(inventory, &entry) && path_lies_in(entry.name, part));
    if (named_bytes >= bytes - bytes / 10)
        return named_bytes;
    text_cut(options, start);
    add_option(options, part);
    return bytes;
}

void read_only_advise(const struct plan *plan, const struct strbuf *inventory,
                      const struct map *opened, uint64_t copy_count, struct strbuf *advice)
{
    struct strbuf options = {0};
    uint64_t tree_bytes = 0, saved_bytes = 0;
    INVENTORY_EACH(entry, inventory)
        tree_bytes += copied_bytes(plan, &entry);
    if (tree_bytes * copy_count < MUCH_BYTES)
        return;
    const uint64_t large_bytes = tree_bytes / NAMED_MAX;
    INVENTORY_EACH(entry, inventory) {
        if (strchr(entry.name, '/') || entry.kind == INVENTORY_OUTSIDE)
            continue;
        const uint64_t bytes = measure_input(plan, inventory, opened, entry);
        if (bytes >= large_bytes)
            saved_bytes += copy_count *
                           name_input(plan, inventory, entry, bytes, large_bytes, &options);
    }
    if (saved_bytes >= MUCH_BYTES)
        text_addf(advice,
                  "the slots have copied %" PRIu64 " MiB that the jobs have only read; with "
                  "`pvm run%s ...` they share these files, and a job's `cp` of one is "
                  "read-only too",
                  saved_bytes >> 20, options.text);
    strbuf_fini(&options);
}
