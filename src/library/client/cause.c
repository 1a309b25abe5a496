/* SPDX-License-Identifier: BSD-3-Clause */
/* Compares, joins and encodes causes. */
#include "client/cause.h"

#include "base/each.h"
#include "base/mem.h"
#include "wire/tid.h"

static bool entry_covers(struct cause_entry entry, struct cause_entry other)
{
    return entry.time >= other.time && (entry.source == other.source || entry.source == CAUSE_ALL ||
                                        entry.source == (other.source & TID_HOST));
}

bool cause_covers(const struct cause *cause, uint32_t source, uint64_t time)
{
    for (size_t i = 0; i < cause->count; i++)
        if (entry_covers(cause->entries[i], (struct cause_entry){source, time}))
            return true;
    return false;
}

bool cause_includes(const struct cause *cause, const struct cause *other)
{
    ARRAY_EACH(entry, other->entries, other->count) {
        if (!cause_covers(cause, entry->source, entry->time))
            return false;
    }
    return true;
}

/* Returns false if there is no room. */
static bool insert(struct cause *cause, struct cause_entry entry)
{
    size_t kept = 0;
    for (size_t i = 0; i < cause->count; i++)
        if (!entry_covers(entry, cause->entries[i]))
            cause->entries[kept++] = cause->entries[i];
    if (kept == CAUSE_ENTRIES_MAX)
        return false;
    cause->entries[kept] = entry;
    cause->count = kept + 1;
    return true;
}

/* Keeps only the bits of each source that are in |mask|. */
static void coarsen(struct cause *cause, uint32_t mask)
{
    const struct cause fine = *cause;
    cause->count = 0;
    ARRAY_EACH(entry, fine.entries, fine.count) {
        if (!cause_covers(cause, entry->source & mask, entry->time))
            insert(cause, (struct cause_entry){entry->source & mask, entry->time});
    }
}

bool cause_add(struct cause *cause, uint32_t source, uint64_t time)
{
    bool has_changed = false;
    for (uint32_t mask = TID_HOST; !cause_covers(cause, source, time); mask = CAUSE_ALL) {
        if (insert(cause, (struct cause_entry){source, time}))
            return true;
        coarsen(cause, mask);
        has_changed = true;
    }
    return has_changed;
}

bool cause_join(struct cause *cause, const struct cause *other)
{
    bool has_changed = false;
    ARRAY_EACH(entry, other->entries, other->count)
        has_changed |= cause_add(cause, entry->source, entry->time);
    return has_changed;
}

void cause_write(struct wr *wr, const struct cause *cause)
{
    ARRAY_EACH(entry, cause->entries, cause->count) {
        wr_u32(wr, entry->source);
        wr_u64(wr, entry->time);
    }
}

void cause_read(struct rd *rd, struct cause *cause)
{
    for (;;) {
        const uint32_t source = rd_u32(rd);
        const uint64_t time = rd_u64(rd);
        if (!rd_ok(rd))
            return;
        cause_add(cause, source, time);
    }
}

void shared_cause_drop(struct shared_cause *shared)
{
    if (shared && --shared->references == 0)
        mem_free(shared);
}
