/* SPDX-License-Identifier: BSD-3-Clause */
/* The entries form a hash trie, which grows without moving any. It has offsets for pointers, since
 * each process maps it at another address. This file is also part of the hook, so it calls nothing
 * but string functions. */
#include "base/open_record.h"

#include <string.h>

enum {
    ALIGNMENT = alignof(struct open_entry),
    FIRST_ENTRY = (sizeof(struct open_record) + ALIGNMENT - 1) / ALIGNMENT * ALIGNMENT
};

/* The bits of an entry's |progress|. */
enum {
    HAS_BEGUN = 1,
    IS_USED = 2,
    AWAITS_OVERWRITE = 4,
    AWAITS_APPEND = 8,
    IS_EXEMPT = 16,
    IS_LACK = 32,
    MAY_HIDE_WRITES = 64, /* although it has no writer now */
    WAS_EDITED = 128,
    HAS_PURPOSE = 256 /* and the bits above it, by enum open_purpose */
};

void open_record_init(struct open_record *record, uint32_t site, uint32_t site_count)
{
    record->site = site;
    record->site_count = site_count < OPEN_RECORD_SITES_MAX ? site_count : OPEN_RECORD_SITES_MAX;
    record->lowest_rank = UINT32_MAX;
    record->links_version = 1;
    record->capacity_bytes = record->limit_bytes = OPEN_RECORD_BYTES_MIN;
    record->used_bytes = FIRST_ENTRY;
}

bool open_record_empty(struct open_record *record)
{
    record->turn++;
    if (record->busy_count > 0 || record->used_bytes > record->limit_bytes ||
        record->used_bytes < FIRST_ENTRY)
        return false;
    memset((char *)record + FIRST_ENTRY, 0, record->used_bytes - FIRST_ENTRY);
    memset((void *)record->roots, 0, sizeof(record->roots));
    record->used_bytes = FIRST_ENTRY;
    record->tick = record->task_count = 0;
    for (uint32_t site = 0; site < record->site_count; site++)
        record->clock[site] = 0;
    record->lowest_rank = UINT32_MAX;
    record->gap = OPEN_GAP_NONE;
    if (atomic_exchange(&record->has_gap_program, false))
        memset(record->gap_program, 0, sizeof(record->gap_program));
    return true;
}

void open_record_sign_in(struct open_record *record, uint32_t rank)
{
    uint32_t lowest = record->lowest_rank;
    while (rank < lowest && !atomic_compare_exchange_weak(&record->lowest_rank, &lowest, rank))
        continue;
    record->task_count++;
}

void open_record_learn(struct open_record *record, uint32_t site, uint32_t tick)
{
    if (site >= record->site_count)
        return;
    uint32_t known = record->clock[site];
    while (known < tick && !atomic_compare_exchange_weak(&record->clock[site], &known, tick))
        continue;
    if (known < tick)
        record->version++;
}

void open_record_note_gap(struct open_record *record, enum open_gap gap, const char *program)
{
    uint32_t none = OPEN_GAP_NONE;
    if (!atomic_exchange(&record->has_gap_program, true)) {
        for (size_t i = 0; program[i] && i < sizeof(record->gap_program) - 1; i++)
            record->gap_program[i] = program[i];
    }
    if (atomic_compare_exchange_strong(&record->gap, &none, gap))
        record->change_count++;
}

/* ---- entries ---- */

static size_t head_bytes(const struct open_record *record)
{
    return sizeof(struct open_entry) + sizeof(uint32_t) * OPEN_CLOCKS * record->site_count;
}

uint64_t open_record_hash(uint64_t seed, const char *name, size_t length)
{
    constexpr uint64_t odd = 0x9e3779b97f4a7c15;
    uint64_t hash = (seed ^ length << 48) * odd, word = 0;
    for (; length >= sizeof(word); name += sizeof(word), length -= sizeof(word)) {
        __builtin_memcpy(&word, name, sizeof(word));
        hash = (hash ^ word) * odd;
        hash ^= hash >> 32;
    }
    for (word = 0; length > 0; length--)
        word = word << 8 | (unsigned char)*name++;
    hash = (hash ^ word) * odd;
    hash = (hash ^ hash >> 32) * odd;
    return hash ^ hash >> 32;
}

/* Returns nullptr unless a whole entry is at the offset |at|, and ends before |end|. */
static struct open_entry *entry_at(const struct open_record *record, size_t at, size_t end)
{
    if (at % ALIGNMENT != 0 || at + head_bytes(record) >= end)
        return nullptr;
    struct open_entry *entry = (void *)((char *)record + at);
    const size_t size_bytes = entry->size_bytes;
    return size_bytes > head_bytes(record) + entry->name_length && size_bytes <= end - at ? entry
                                                                                          : nullptr;
}

/* An entry is taken by setting its size, so that the next one can always be found. Its writer may
 * die before it has moved |used_bytes|, so the others help with that. Returns its offset, or 0. */
static uint32_t take_room(struct open_record *record, size_t end, uint32_t size_bytes)
{
    for (;;) {
        uint32_t at = record->used_bytes, taken_bytes = 0;
        if ((size_t)at + size_bytes >= end)
            return 0;
        struct open_entry *entry = (void *)((char *)record + at);
        const uint32_t begin = at;
        const bool is_ours = atomic_compare_exchange_strong(&entry->size_bytes, &taken_bytes,
                                                            size_bytes);
        atomic_compare_exchange_strong(&record->used_bytes, &at,
                                       begin + (is_ours ? size_bytes : taken_bytes));
        if (is_ours)
            return begin;
    }
}

struct search {
    const char *name;
    size_t length;
    uint32_t hash, rest;    /* |rest| chooses the next children */
    _Atomic uint32_t *link; /* to the next entry on the way */
};

static struct search begin_search(const struct open_record *record, const char *name, size_t length)
{
    const uint32_t hash = (uint32_t)open_record_hash(0, name, length);
    return (struct search){name, length, hash, hash / OPEN_RECORD_ROOTS,
                           (_Atomic uint32_t *)&record->roots[hash % OPEN_RECORD_ROOTS]};
}

/* Returns nullptr at an empty link, or at one that leads beyond |end|. */
static struct open_entry *follow_links(const struct open_record *record, size_t end,
                                       struct search *search)
{
    for (uint32_t at; (at = *search->link); search->rest /= 4) {
        struct open_entry *entry = entry_at(record, at, end);
        if (!entry || (entry->hash == search->hash && entry->name_length == search->length &&
                       memcmp(open_entry_name(record, entry), search->name, search->length) == 0))
            return entry;
        search->link = &entry->children[search->rest % 4];
    }
    return nullptr;
}

struct open_entry *open_record_find(struct open_record *record, size_t mapped_bytes,
                                    const char *name, size_t length)
{
    struct search search = begin_search(record, name, length);
    struct open_entry *entry = follow_links(record, mapped_bytes, &search);
    if (entry)
        return entry;
    const size_t size_bytes = (head_bytes(record) + length + ALIGNMENT) / ALIGNMENT * ALIGNMENT;
    const size_t capacity_bytes = record->capacity_bytes;
    const uint32_t at = take_room(record,
                                  mapped_bytes < capacity_bytes ? mapped_bytes : capacity_bytes,
                                  (uint32_t)size_bytes);
    if (!at)
        return nullptr;
    struct open_entry *added = (void *)((char *)record + at);
    added->hash = search.hash;
    added->name_length = (uint32_t)length;
    memcpy((char *)open_entry_name(record, added), name, length);
    for (uint32_t other = 0; !atomic_compare_exchange_strong(search.link, &other, at); other = 0) {
        if (!entry_at(record, other, mapped_bytes))
            return nullptr;
        entry = follow_links(record, mapped_bytes, &search);
        if (entry)
            return entry;
    }
    return added;
}

static bool has_progress(const struct open_record *record, const struct open_entry *entry,
                         uint32_t bit)
{
    return entry->progress & bit && open_entry_name(record, entry)[entry->name_length] == '\0';
}

static size_t readable_bytes(const struct open_record *record)
{
    const uint32_t used_bytes = record->used_bytes;
    return used_bytes <= record->limit_bytes ? used_bytes : 0;
}

const struct open_entry *open_record_lookup(const struct open_record *record, const char *name)
{
    struct search search = begin_search(record, name, strlen(name));
    const struct open_entry *entry = follow_links(record, readable_bytes(record), &search);
    return entry && has_progress(record, entry, IS_USED) ? entry : nullptr;
}

static const struct open_entry *next_with(const struct open_record *record,
                                          const struct open_entry *entry, uint32_t bit)
{
    do {
        const size_t at = entry ? (size_t)((const char *)entry - (const char *)record) +
                                      entry->size_bytes
                                : FIRST_ENTRY;
        entry = entry_at(record, at, readable_bytes(record));
    } while (entry && !has_progress(record, entry, bit));
    return entry;
}

const struct open_entry *open_record_next(const struct open_record *record,
                                          const struct open_entry *entry)
{
    return next_with(record, entry, IS_USED);
}

const struct open_entry *open_record_next_changed(const struct open_record *record,
                                                  const struct open_entry *entry, uint32_t since)
{
    if (record->change_count == since)
        return nullptr;
    do
        entry = open_record_next(record, entry);
    while (entry && entry->change_count <= since);
    return entry;
}

/* ---- missing software ---- */

const char *open_record_next_lack(const struct open_record *record, enum open_lack kind,
                                  const struct open_entry **entry)
{
    constexpr size_t kind_at = sizeof(OPEN_LACK_PREFIX) - 1;
    while ((*entry = next_with(record, *entry, IS_LACK))) {
        const char *name = open_entry_name(record, *entry);
        if ((*entry)->name_length > kind_at && name[kind_at] == (char)kind)
            return name + kind_at + 1;
    }
    return nullptr;
}

void open_entry_mark_lack(struct open_entry *entry)
{
    entry->progress |= IS_LACK;
}

/* ---- events ---- */

void open_entry_begin(struct open_entry *entry, uint32_t flags, struct open_file_state state)
{
    if (atomic_fetch_or(&entry->progress, HAS_BEGUN) & HAS_BEGUN)
        return;
    entry->first = entry->state = state;
    if (flags)
        entry->flags |= flags;
}

void open_entry_restart(struct open_entry *entry)
{
    entry->flags = 0;
    entry->progress &= ~(uint32_t)HAS_BEGUN;
}

void open_entry_exempt(struct open_entry *entry)
{
    entry->progress |= IS_EXEMPT;
}

void open_entry_note_purpose(struct open_entry *entry, enum open_purpose purpose)
{
    entry->progress |= (uint32_t)HAS_PURPOSE << purpose;
}

bool open_entry_was_missed(const struct open_entry *entry, enum open_purpose purpose)
{
    return entry->flags & OPEN_HAS_MISSED && entry->progress & (uint32_t)HAS_PURPOSE << purpose;
}

bool open_entry_was_edited(const struct open_entry *entry)
{
    return entry->progress & WAS_EDITED;
}

void open_entry_note_hidden_writer(struct open_entry *entry)
{
    entry->progress |= MAY_HIDE_WRITES;
}

bool open_entry_has_begun(const struct open_entry *entry)
{
    return entry->progress & HAS_BEGUN;
}

bool open_entry_awaits_write(const struct open_entry *entry)
{
    return entry->progress & (AWAITS_OVERWRITE | AWAITS_APPEND);
}

/* The entry has its number before the record does, so no reader passes it by. */
static void announce(struct open_record *record, struct open_entry *entry)
{
    uint32_t count = record->change_count;
    do
        entry->change_count = count + 1;
    while (!atomic_compare_exchange_weak(&record->change_count, &count, count + 1));
}

static bool is_ordered(const struct open_record *record, const struct open_entry *entry)
{
    return record->site_count > 0 && *open_entry_name(record, entry) != '/';
}

static uint32_t next_tick(struct open_record *record, bool has_order)
{
    const uint32_t tick = ++record->tick;
    if (tick == UINT32_MAX)
        open_record_note_gap(record, OPEN_GAP_TOO_MANY, "");
    if (has_order)
        open_record_learn(record, record->site, tick);
    return tick;
}

static void set_mark(const struct open_record *record, struct open_entry *entry,
                     enum open_mark mark, struct open_moment now)
{
    if (now.tick < entry->moments[mark].tick)
        return;
    for (size_t site = 0; mark < OPEN_CLOCKS && site < record->site_count; site++)
        entry->clocks[(size_t)mark * record->site_count + site] = record->clock[site];
    entry->moments[mark] = now;
}

static bool has_learnt_since(const struct open_record *record, const struct open_entry *entry,
                             enum open_mark mark)
{
    const uint32_t *then = entry->clocks + (size_t)mark * record->site_count;
    for (size_t site = 0; entry->moments[mark].tick && site < record->site_count; site++) {
        if (site != record->site && then[site] != record->clock[site])
            return true;
    }
    return false;
}

static const struct {
    uint32_t flags;
    enum open_mark mark;
} meanings[OPEN_EVENTS] = {
    [OPEN_READS] = {OPEN_HAS_READ, OPEN_LAST_USE},
    [OPEN_EXECUTES] = {OPEN_HAS_READ | OPEN_HAS_EXECUTED, OPEN_LAST_USE},
    [OPEN_LOOKS] = {OPEN_HAS_LOOKED, OPEN_LAST_LOOK},
    [OPEN_MISSES] = {OPEN_HAS_MISSED, OPEN_LAST_MISS},
    [OPEN_MEASURES] = {OPEN_HAS_MEASURED, OPEN_LAST_USE},
    [OPEN_FINDS_NOTHING] = {OPEN_HAS_FOUND_NOTHING, OPEN_LAST_USE},
    [OPEN_REMOVES_NOTHING] = {OPEN_HAS_REMOVED_NOTHING, OPEN_LAST_MISS},
    [OPEN_LOCKS] = {OPEN_HAS_LOCKED, OPEN_LAST_USE},
    [OPEN_LOCKS_ALONE] = {OPEN_HAS_LOCKED | OPEN_HAS_LOCKED_ALONE, OPEN_LAST_USE},
    [OPEN_EXCLUDES] = {OPEN_HAS_EXCLUDED, OPEN_LAST_USE},
    [OPEN_MAY_WRITE] = {0, OPEN_LAST_USE},
    [OPEN_MAY_APPEND] = {OPEN_HAS_APPENDED, OPEN_LAST_USE},
    [OPEN_CREATES] = {OPEN_HAS_CREATED, OPEN_LAST_USE},
    [OPEN_EMPTIES] = {OPEN_HAS_CREATED | OPEN_HAS_EMPTIED | OPEN_HAS_OVERWRITTEN, OPEN_LAST_USE},
    [OPEN_OVERWRITES] = {OPEN_HAS_WRITTEN | OPEN_HAS_OVERWRITTEN, OPEN_LAST_USE},
    [OPEN_APPENDS] = {OPEN_HAS_WRITTEN | OPEN_HAS_APPENDED, OPEN_LAST_USE},
    [OPEN_ADDS] = {0, OPEN_LAST_USE},
    [OPEN_REPLACES] = {OPEN_HAS_WRITTEN | OPEN_HAS_REPLACED, OPEN_LAST_USE},
    [OPEN_MAKES_DIRECTORY] = {OPEN_HAS_CREATED | OPEN_HAS_MADE_DIRECTORY, OPEN_LAST_USE},
    [OPEN_REMOVES] = {OPEN_HAS_REMOVED, OPEN_REMOVED},
    [OPEN_RENAMES] = {OPEN_HAS_REMOVED | OPEN_HAS_RENAMED | OPEN_HAS_READ, OPEN_REMOVED},
    [OPEN_CHANGES_MODE] = {OPEN_HAS_CHANGED_MODE, OPEN_LAST_USE},
    [OPEN_BEGINS_READING] = {OPEN_HAS_READ, OPEN_LAST_USE},
    [OPEN_ENDS_READING] = {OPEN_HAS_READ, OPEN_LAST_USE},
    [OPEN_BEGINS_WRITING] = {0, OPEN_LAST_USE},
    [OPEN_ENDS_WRITING] = {0, OPEN_LAST_USE},
    [OPEN_CLOSES_WRITER] = {0, OPEN_LAST_USE},
    [OPEN_LISTS] = {OPEN_HAS_LISTED, OPEN_LAST_LISTING},
    [OPEN_WALKS] = {OPEN_HAS_LISTED | OPEN_HAS_WALKED, OPEN_LAST_LISTING},
    [OPEN_SEARCHES] = {OPEN_HAS_SEARCHED, OPEN_LAST_SEARCH},
};

/* Returns the flags that |event| gives to an entry with the flags |old|. */
static uint32_t flags_of(enum open_event event, uint32_t old)
{
    constexpr uint32_t clearing = OPEN_HAS_CREATED | OPEN_HAS_REPLACED | OPEN_HAS_REMOVED;
    const bool is_unchanged = !(old & (clearing | OPEN_HAS_WRITTEN));
    uint32_t flags = meanings[event].flags;
    if (flags & OPEN_HAS_READ && is_unchanged)
        flags |= OPEN_HAS_READ_FIRST;
    if (flags & OPEN_HAS_READ && old & OPEN_EXISTED && !(old & clearing))
        flags |= OPEN_HAS_READ_OLD;
    if (event == OPEN_LOOKS && is_unchanged)
        flags |= OPEN_HAS_LOOKED_FIRST;
    if (event == OPEN_MISSES && !is_unchanged)
        flags = 0;
    if ((event == OPEN_CREATES || event == OPEN_ADDS || event == OPEN_MAKES_DIRECTORY) &&
        is_unchanged)
        flags |= OPEN_IS_NEW;
    return flags;
}

static void note_change(const struct open_record *record, struct open_entry *entry,
                        enum open_event event, struct open_moment now)
{
    if (!entry->moments[OPEN_CHANGED].tick)
        set_mark(record, entry, OPEN_CHANGED, now);
    set_mark(record, entry, OPEN_LAST_CHANGE, now);
    if (event == OPEN_CHANGES_MODE)
        return;
    entry->moments[OPEN_REMOVED].tick = 0;
    if (meanings[event].flags & (OPEN_HAS_CREATED | OPEN_HAS_REPLACED))
        set_mark(record, entry, OPEN_LAST_BEGIN, now);
    if (meanings[event].flags & OPEN_HAS_CREATED)
        entry->state = (struct open_file_state){};
    else if (open_entry_awaits_write(entry))
        entry->progress &= ~(uint32_t)(AWAITS_OVERWRITE | AWAITS_APPEND);
}

static void count_openings(struct open_entry *entry, enum open_event event)
{
    switch (event) {
    case OPEN_MAY_WRITE:
    case OPEN_MAY_APPEND:
        entry->progress |= event == OPEN_MAY_WRITE ? AWAITS_OVERWRITE
                                                   : AWAITS_APPEND | MAY_HIDE_WRITES;
        [[fallthrough]];
    case OPEN_REPLACES:
        entry->write_count++;
        break;
    case OPEN_BEGINS_READING:
        entry->reader_count++;
        break;
    case OPEN_ENDS_READING:
        entry->reader_count--;
        break;
    case OPEN_BEGINS_WRITING:
        entry->writer_count++;
        break;
    case OPEN_ENDS_WRITING:
        entry->progress |= MAY_HIDE_WRITES;
        [[fallthrough]];
    case OPEN_CLOSES_WRITER:
        entry->writer_count--;
        break;
    default:
        break;
    }
}

/* |is_now| is false for a change that happened at some time since the file was opened. */
static void note_event(struct open_record *record, struct open_entry *entry, enum open_event event,
                       bool is_now, uint64_t now_us)
{
    const uint32_t old = entry->flags;
    uint32_t flags = flags_of(event, old);
    const bool may_change = flags & (OPEN_ANY_CHANGE | OPEN_HAS_LOCKED_ALONE) ||
                            event == OPEN_MAY_WRITE || event == OPEN_MAY_APPEND;
    const bool is_first = !(entry->progress & IS_USED), has_order = is_ordered(record, entry);
    if (is_first && entry->progress & IS_EXEMPT && !may_change && event != OPEN_EXECUTES)
        return;
    const struct open_moment now = {next_tick(record, has_order), now_us};
    if (event == OPEN_MISSES && has_learnt_since(record, entry, OPEN_LAST_MISS))
        flags |= OPEN_HAS_EARLIER_MISS;
    const bool is_first_change = is_now && flags & OPEN_ANY_CHANGE && entry->writer_count == 0 &&
                                 !(old & (OPEN_ANY_CHANGE | OPEN_HAS_LOCKED_ALONE)) &&
                                 !entry->moments[OPEN_CHANGED].tick;
    if (is_first_change || (may_change && !entry->moments[OPEN_UNCHANGED].tick))
        set_mark(record, entry, OPEN_UNCHANGED, now);
    if (flags & OPEN_ANY_CHANGE)
        note_change(record, entry, event, now);
    if (flags & OPEN_CONTENT_CHANGE && is_now && open_entry_was_edited(entry))
        entry->progress &= ~(uint32_t)WAS_EDITED; /* it was found before its writer could note it */
    if (flags & OPEN_HAS_READ && !(old & (OPEN_HAS_EMPTIED | OPEN_HAS_REPLACED)))
        set_mark(record, entry, OPEN_LAST_READ, now);
    set_mark(record, entry, meanings[event].mark, now);
    set_mark(record, entry, OPEN_LAST_USE, now);
    count_openings(entry, event);
    if (flags & ~old)
        entry->flags |= flags;
    if (is_first) {
        entry->moments[OPEN_FIRST_USE] = now;
        entry->progress |= HAS_BEGUN | IS_USED;
    }
    if (is_first || flags & ~old || has_order)
        announce(record, entry);
}

void open_entry_note(struct open_record *record, struct open_entry *entry, enum open_event event,
                     uint64_t now_us)
{
    note_event(record, entry, event, true, now_us);
}

/* An editor may put a new file in the place of the one that is open. */
static bool is_edit(const struct open_record *record, const struct open_entry *entry,
                    struct open_file_state state)
{
    if (record->site_count == 0 || entry->flags & OPEN_CONTENT_CHANGE)
        return false;
    return state.inode != entry->state.inode ||
           (entry->writer_count == 0 && !(entry->progress & MAY_HIDE_WRITES));
}

void open_entry_compare(struct open_record *record, struct open_entry *entry,
                        struct open_file_state state, uint64_t now_us)
{
    const struct open_file_state *old = &entry->state;
    const bool is_same = state.size_bytes == old->size_bytes &&
                         (state.size_bytes == 0 || state.mtime_ns == old->mtime_ns);
    if (is_same || !open_entry_awaits_write(entry))
        return;
    if (is_edit(record, entry, state))
        entry->progress |= WAS_EDITED;
    enum open_event event = entry->progress & AWAITS_OVERWRITE ? OPEN_OVERWRITES : OPEN_APPENDS;
    if (state.size_bytes == 0)
        event = OPEN_EMPTIES;
    if (now_us) {
        note_event(record, entry, event, false, now_us);
    } else if (meanings[event].flags & ~entry->flags) {
        entry->flags |= meanings[event].flags;
        announce(record, entry);
    }
}
