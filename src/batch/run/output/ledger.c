/* SPDX-License-Identifier: BSD-3-Clause */
/* A sorted array of the jobs in a log. */
#include "run/output/ledger.h"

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
    return quote == '\'' ? "" : quote == '"' ? "$`" : "$` \t\n|&;<>()*";
}

static bool is_escape(const char *at, char quote)
{
    return *at == '\\' && at[1] && (!quote || (quote == '"' && strchr("$`\"\\", at[1])));
}

uint64_t ledger_key(const char *command)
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

struct ledger_entry ledger_entry_of(uint64_t key, uint64_t number, uint64_t output_bytes,
                                    bool has_failed)
{
    return (struct ledger_entry){.key = key,
                                 .number = number,
                                 .output_bytes = (unsigned)MIN_OF(output_bytes, OUTPUT_BYTES_MAX),
                                 .has_failed = has_failed};
}

void ledger_add(struct ledger *ledger, struct ledger_entry entry)
{
    void *entries = ledger->entries;
    need_memory(mem_grow(&entries, &ledger->capacity, ledger->count + 1, sizeof(entry)) == 0);
    ledger->entries = entries;
    entry.order = (uint32_t)ledger->count;
    ledger->entries[ledger->count++] = entry;
}

static bool is_before(const struct ledger_entry *entry, uint64_t key, uint64_t number)
{
    return entry->key != key ? entry->key < key : entry->number < number;
}

static int compare(const void *first, const void *second)
{
    const struct ledger_entry *a = first, *b = second;
    if (a->key == b->key && a->number == b->number)
        return (a->order > b->order) - (a->order < b->order);
    return is_before(a, b->key, b->number) ? -1 : 1;
}

void ledger_seal(struct ledger *ledger)
{
    struct ledger_entry *entries = ledger->entries;
    size_t kept = 0;
    if (ledger->count > 0)
        qsort(entries, ledger->count, sizeof(*entries), compare);
    for (size_t i = 0; i < ledger->count; i++) {
        if (kept > 0 && !is_before(&entries[kept - 1], entries[i].key, entries[i].number))
            kept--;
        entries[kept] = entries[i];
        entries[kept++].order = 0;
    }
    ledger->count = kept;
}

void ledger_fini(struct ledger *ledger)
{
    mem_free(ledger->entries);
    ledger->entries = NULL;
}

static size_t first_from(const struct ledger *ledger, uint64_t key, uint64_t number)
{
    size_t low = 0, high = ledger->count;
    while (low < high) {
        const size_t middle = low + (high - low) / 2;
        if (is_before(&ledger->entries[middle], key, number))
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

static bool has_key(const struct ledger *ledger, size_t index, uint64_t key)
{
    return index < ledger->count && ledger->entries[index].key == key;
}

struct ledger_entry *ledger_find(const struct ledger *ledger, uint64_t key, uint64_t number)
{
    const size_t index = first_from(ledger, key, number);
    const bool is_there = has_key(ledger, index, key) && ledger->entries[index].number == number;
    return is_there ? &ledger->entries[index] : NULL;
}

struct ledger_entry *ledger_find_free(struct ledger *ledger, uint64_t key, uint64_t failures_until)
{
    const size_t first = first_from(ledger, key, 0);
    if (!has_key(ledger, first, key))
        return NULL;
    uint32_t *passed = &ledger->entries[first].order;
    while (has_key(ledger, first + *passed, key) && ledger->entries[first + *passed].is_taken)
        ++*passed;
    const bool is_alone = !has_key(ledger, first + 1, key);
    for (size_t i = first + *passed; has_key(ledger, i, key); i++) {
        struct ledger_entry *entry = &ledger->entries[i];
        if (!entry->is_taken && (is_alone || !entry->has_failed || entry->number <= failures_until))
            return entry;
    }
    return NULL;
}

void ledger_take(struct ledger *ledger, struct ledger_entry *entry)
{
    ledger->taken_count += !entry->is_taken;
    entry->is_taken = true;
}

bool ledger_has_number(const struct ledger *ledger, uint64_t number)
{
    for (size_t i = 0; i < ledger->count; i++)
        if (ledger->entries[i].number == number)
            return true;
    return false;
}
