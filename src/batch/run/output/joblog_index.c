/* SPDX-License-Identifier: BSD-3-Clause */
/* A sorted array of the jobs in a log. */
#include "run/output/joblog_index.h"

#include "base/hash.h"
#include "base/mem.h"

#include <stdlib.h>
#include <string.h>

enum { OUTPUT_BYTES_MAX = (1 << 30) - 1 };

/* ---- keys ---- */

/* The characters that mean something else to a shell than their quoted selves, inside |quote|. ?
 * and [ are not among them: GNU parallel logs them bare where they are text, as in a URL. */
static const char *active_characters(char quote)
{
    if (quote == '\'')
        return "";
    return quote == '"' ? "$`" : "$` \t\n|&;<>()*";
}

static bool is_escape(const char *at, char quote)
{
    return *at == '\\' && at[1] && (!quote || (quote == '"' && strchr("$`\"\\", at[1])));
}

uint64_t joblog_index_key(const char *command)
{
    uint64_t key = HASH_BEGIN;
    char quote = 0;
    for (const char *at = command; *at; at++) {
        if (is_escape(at, quote)) {
            at++;
        } else if (quote ? *at == quote : *at == '\'' || *at == '"') {
            quote = (char)(quote ? 0 : *at);
            continue;
        } else if (strchr(active_characters(quote), *at)) {
            key = hash_bytes(key, "", 1);
            key = hash_bytes(key, &quote, 1);
        }
        key = hash_bytes(key, at, 1);
    }
    return key;
}

/* ---- entries ---- */

struct joblog_entry joblog_entry_of(uint64_t key, uint64_t number, uint64_t output_bytes,
                                    bool has_failed)
{
    return (struct joblog_entry){.key = key,
                                 .number = number,
                                 .output_bytes = (unsigned)MIN_OF(output_bytes, OUTPUT_BYTES_MAX),
                                 .has_failed = has_failed};
}

void joblog_index_add(struct joblog_index *index, struct joblog_entry entry)
{
    need_memory(MEM_GROW(&index->entries, &index->capacity, index->count + 1) == 0);
    entry.order = (uint32_t)index->count;
    index->entries[index->count++] = entry;
}

static bool is_before(const struct joblog_entry *entry, uint64_t key, uint64_t number)
{
    return entry->key != key ? entry->key < key : entry->number < number;
}

static int compare_entries(const void *first, const void *second)
{
    const struct joblog_entry *a = first, *b = second;
    if (a->key == b->key && a->number == b->number)
        return a->order < b->order ? -1 : 1;
    return is_before(a, b->key, b->number) ? -1 : 1;
}

void joblog_index_seal(struct joblog_index *index)
{
    struct joblog_entry *entries = index->entries;
    size_t kept = 0;
    if (index->count > 0)
        qsort(entries, index->count, sizeof(*entries), compare_entries);
    for (size_t i = 0; i < index->count; i++) {
        if (kept > 0 && !is_before(&entries[kept - 1], entries[i].key, entries[i].number))
            kept--;
        entries[kept] = entries[i];
        entries[kept++].order = 0;
    }
    index->count = kept;
}

void joblog_index_fini(struct joblog_index *index)
{
    mem_free(index->entries);
    index->entries = NULL;
}

static size_t first_from(const struct joblog_index *index, uint64_t key, uint64_t number)
{
    size_t low = 0, high = index->count;
    while (low < high) {
        const size_t middle = low + (high - low) / 2;
        if (is_before(&index->entries[middle], key, number))
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

static bool has_key(const struct joblog_index *index, size_t at, uint64_t key)
{
    return at < index->count && index->entries[at].key == key;
}

struct joblog_entry *joblog_index_find(const struct joblog_index *index, uint64_t key,
                                       uint64_t number)
{
    const size_t at = first_from(index, key, number);
    const bool is_there = has_key(index, at, key) && index->entries[at].number == number;
    return is_there ? &index->entries[at] : NULL;
}

struct joblog_entry *joblog_index_find_free(struct joblog_index *index, uint64_t key,
                                            uint64_t failures_until)
{
    const size_t first = first_from(index, key, 0);
    if (!has_key(index, first, key))
        return NULL;
    uint32_t *passed = &index->entries[first].order;
    while (has_key(index, first + *passed, key) && index->entries[first + *passed].is_taken)
        ++*passed;
    const bool is_alone = !has_key(index, first + 1, key);
    for (size_t i = first + *passed; has_key(index, i, key); i++) {
        struct joblog_entry *entry = &index->entries[i];
        if (!entry->is_taken && (is_alone || !entry->has_failed || entry->number <= failures_until))
            return entry;
    }
    return NULL;
}

void joblog_index_take(struct joblog_index *index, struct joblog_entry *entry)
{
    if (!entry->is_taken)
        index->taken_count++;
    entry->is_taken = true;
}

bool joblog_index_has_number(const struct joblog_index *index, uint64_t number)
{
    for (size_t i = 0; i < index->count; i++)
        if (index->entries[i].number == number)
            return true;
    return false;
}
