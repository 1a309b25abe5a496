/* SPDX-License-Identifier: BSD-3-Clause */
/* Compaction (section 5.1). Each member takes its own snapshots, and keeps a short tail of the
 * compacted entries for followers that lag a little. */
#include "log/state.h"

#include "base/mem.h"

enum { STATE_STEP_BYTES = 64 * 1024 };

struct image *image_create(uint64_t index)
{
    struct image *image = mem_calloc(1, sizeof(*image));
    if (!image)
        return NULL;
    image->references = 1;
    image->index = index;
    return image;
}

void image_drop(struct image *image)
{
    if (!image || --image->references > 0)
        return;
    wr_fini(&image->state);
    slices_fini(&image->attachments);
    mem_free(image);
}

static size_t state_bytes(const struct log *log)
{
    return log->snapshot.image ? log->snapshot.image->state.length : 0;
}

uint64_t log_attached_bytes(const struct log *log)
{
    return log->snapshot.image ? log->snapshot.image->attachments.bytes : 0;
}

static uint64_t entries_max(const struct log *log)
{
    return log->config.entries_max ? log->config.entries_max : LOG_ENTRIES_MAX;
}

/* The index before the tail. */
static uint64_t tail_begin(const struct log *log)
{
    uint64_t index = log->applied_index;
    uint64_t bytes = 0;
    const uint64_t tail = MIN_OF(LOG_TAIL, entries_max(log) / 4);
    while (index > log->base_index && log->applied_index - index < tail &&
           bytes + entry_at(log, index)->length <= LOG_TAIL_BYTES)
        bytes += entry_at(log, index--)->length;
    return index;
}

/* The lowest index, |index| at most, from which a follower can go on with entries. */
static uint64_t least_needed(const struct log *log, uint64_t index)
{
    MAP_EACH(const struct follower, follower, &log->followers) {
        const uint64_t has = MAX_OF(follower->sending.index, follower->match_index);
        if (!follower->is_paused && has && has >= log->base_index)
            index = MIN_OF(index, has);
    }
    return index;
}

/* The log grows while a large snapshot is sent. Keeps the entries that followers need, up to the
 * snapshot's size; otherwise each transfer would be outdated when it ends. */
static void forget_entries(struct log *log)
{
    const uint64_t snapshot_bytes = state_bytes(log) + log_attached_bytes(log);
    uint64_t index = tail_begin(log);
    const uint64_t needed = snapshot_bytes > parts_bytes(log) ? least_needed(log, index) : index;
    log->spared_count = 0;
    log->spared_bytes = 0;
    for (; index > needed && log->spared_bytes < snapshot_bytes; index--) {
        log->spared_count++;
        log->spared_bytes += entry_at(log, index)->length;
    }
    entries_forget(log, index);
}

int log_compact(struct log *log, const void *state, size_t length,
                const struct slices *attachments)
{
    uint64_t voters_index;
    struct image *image = image_create(log->applied_index);
    if (!image)
        return -1;
    wr_bytes(&image->state, state, length);
    if (image->state.bad || (attachments && slices_add(&image->attachments, attachments->items,
                                                       attachments->count) < 0)) {
        image_drop(image);
        return -1;
    }
    log->snapshot.voters = *entries_voters(log, log->applied_index, &voters_index);
    log->snapshot.voters_index = voters_index;
    log->snapshot.term = entry_term(log, log->applied_index);
    log->snapshot.index = log->applied_index;
    image_drop(log->snapshot.image);
    log->snapshot.image = image;
    log->has_newcomer = false;
    forget_entries(log);
    return 0;
}

/* A longer state is written less often, so that its cost for each entry stays the same. */
bool log_wants_compaction(const struct log *log)
{
    const uint64_t count_max = entries_max(log) * (1 + state_bytes(log) / STATE_STEP_BYTES);
    return (log->count > log->spared_count + count_max ||
            log->bytes > log->spared_bytes + LOG_BYTES_MAX || log->has_newcomer) &&
           log->applied_index > log->snapshot.index;
}

void snapshot_install(struct log *log, const struct wire_dm_snapshot *from,
                      const struct log_voters *voters, struct image *image)
{
    image_drop(log->snapshot.image);
    log->snapshot = (struct snapshot){
        .image = image,
        .index = from->index,
        .term = from->index_term,
        .voters = *voters,
        .voters_index = from->voters_index,
    };
    entries_forget(log, MAX_OF(from->index, log_last_index(log)));
    log->base_index = log->commit_index = from->index;
    log->base_term = from->index_term;
    log->spared_count = 0;
    log->spared_bytes = 0;
    parts_forget(log, from->index);
    voters_changed(log);
}
