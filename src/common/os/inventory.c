/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads and filters an inventory. inventory_listing.c makes it. */
#include "os/inventory.h"

#include "base/each.h"
#include "base/hash.h"
#include "base/program.h"
#include "os/ignore.h"
#include "os/inventory_format.h"
#include "system/clock.h"
#include "system/folder_mark.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#define LIST_END "//" /* in a bare inventory; older journals have names before it */

bool inventory_is_current(const struct inventory_entry *entry, const char *path,
                          struct stat *status)
{
    if ((entry->kind == INVENTORY_LINK ? lstat : stat)(path, status) < 0)
        return false;
    return entry->kind == INVENTORY_FOLDER || entry->kind == INVENTORY_OUTSIDE ||
           (entry->size_bytes == (uint64_t)status->st_size &&
            entry->mtime_ns == (uint64_t)timespec_ns(status->st_mtim));
}

void inventory_set_digest(struct strbuf *inventory, const struct inventory_entry *entry,
                          struct digest digest)
{
    char digits[DIGEST_TEXT_BYTES];
    memcpy(inventory->text + (entry->name - inventory->text) - sizeof(digits),
           digest_format(digest, digits), DIGEST_DIGITS);
}

/* ---- reading ---- */

static const char *second_string(const struct strbuf *inventory)
{
    const size_t start = strlen(strbuf_text(inventory)) + 1;
    return start < inventory->length ? inventory->text + start : "";
}

static size_t entries_start(const struct strbuf *inventory)
{
    return strlen(strbuf_text(inventory)) + strlen(second_string(inventory)) + 2;
}

const char *inventory_left_out(const struct strbuf *inventory)
{
    const char *text = second_string(inventory);
    const char *list_end = *text == '/' ? strstr(text, LIST_END) : NULL;
    return list_end ? list_end + strlen(LIST_END) : text;
}

bool inventory_lacks_patterns(const struct strbuf *inventory)
{
    return str_has_prefix(strbuf_text(inventory), IGNORE_UNREADABLE);
}

bool inventory_is_bare(const struct strbuf *inventory)
{
    return *second_string(inventory) == '/';
}

uint64_t inventory_bytes(const struct strbuf *inventory)
{
    uint64_t bytes = 0;
    INVENTORY_EACH(entry, inventory)
        bytes += entry.kind == INVENTORY_FILE ? entry.size_bytes : 0;
    return bytes;
}

bool inventory_exceeds(const struct strbuf *inventory, struct inventory_size limit)
{
    struct inventory_size size = {.bytes = inventory_bytes(inventory)};
    INVENTORY_EACH(entry, inventory)
        size.count++;
    return is_above(size, limit);
}

/* Reads a blank and a hexadecimal number, and returns their end. A run passes over its inventory
 * many times, which is too often for strtoull(3). */
static const char *read_number(const char *at, uint64_t *number)
{
    uint64_t value = 0;
    if (*at == ' ')
        at++;
    for (; isxdigit((unsigned char)*at); at++) {
        const unsigned digit = (*at & 0xf) + (*at >> 6) * 9; /* letters have bit 6 */
        value = value << 4 | digit;
    }
    *number = value;
    return at;
}

bool inventory_next(const struct strbuf *inventory, struct inventory_entry *entry)
{
    uint64_t *const numbers[] = {&entry->permissions, &entry->size_bytes, &entry->mtime_ns};
    const size_t start = entry->end ? entry->end : entries_start(inventory);
    if (start >= inventory->length)
        return false;
    const char *at = inventory->text + start;
    entry->kind = (enum inventory_kind)at[0];
    at++;
    for (size_t i = 0; i < ARRAY_LEN(numbers); i++)
        at = read_number(at, numbers[i]);
    at = digest_parse(*at == ' ' ? at + 1 : at, &entry->digest);
    if (*at != ' ' || at + strlen(at) >= inventory->text + inventory->length)
        return false;
    entry->name = at + 1;
    entry->target = at + strlen(at) + 1;
    entry->end = (size_t)(entry->target - inventory->text) + strlen(entry->target) + 1;
    return true;
}

/* The flags of a name are one more than the end of the entry before it. */
int inventory_index(const struct strbuf *inventory, struct map *index)
{
    size_t start = 0;
    for (struct inventory_entry entry = {0}; inventory_next(inventory, &entry); start = entry.end)
        if (map_put_flags(index, hash_text(HASH_BEGIN, entry.name), (unsigned)start + 1) < 0)
            return -1;
    return 0;
}

bool inventory_find(const struct strbuf *inventory, const struct map *index, const char *name,
                    struct inventory_entry *entry)
{
    const unsigned flags = map_get_flags(index, hash_text(HASH_BEGIN, name));
    *entry = (struct inventory_entry){.end = flags - 1};
    return flags && inventory_next(inventory, entry);
}

const char *inventory_followed(const struct inventory_entry *entry, uint64_t *link_mtime_ns)
{
    if ((entry->kind != INVENTORY_FILE && entry->kind != INVENTORY_FOLDER) || *entry->target != '/')
        return NULL;
    if (link_mtime_ns)
        *link_mtime_ns = strtoull(entry->target + 1, NULL, 16);
    return strchr(entry->target + 1, '/');
}

bool inventory_follows_relative(const struct inventory_entry *entry)
{
    const char *real = inventory_followed(entry, NULL);
    return real && real[-1] == '.';
}

bool inventory_is_outside(const struct strbuf *inventory, const struct map *index, const char *name)
{
    char part[PATH_BYTES], *slash;
    struct inventory_entry entry;
    str_copy(part, sizeof(part), name);
    while (!inventory_find(inventory, index, part, &entry) && (slash = strrchr(part, '/')))
        *slash = '\0';
    return entry.kind == INVENTORY_OUTSIDE;
}

static bool is_bare_link(const struct strbuf *inventory, const struct inventory_entry *entry)
{
    struct inventory_entry next = *entry;
    return entry->kind == INVENTORY_OUTSIDE &&
           !(inventory_next(inventory, &next) && str_equal(next.name, entry->name));
}

bool inventory_has_bare_link(const struct strbuf *inventory)
{
    INVENTORY_EACH(entry, inventory)
        if (is_bare_link(inventory, &entry))
            return true;
    return false;
}

void inventory_choose_links(const struct strbuf *inventory, struct strbuf *chosen,
                            struct strbuf *unseen)
{
    char mark[FOLDER_MARK_BYTES], theirs[FOLDER_MARK_BYTES];
    const char *kept = NULL;
    size_t start = entries_start(inventory);
    strbuf_add(chosen, inventory->text, MIN_OF(start, inventory->length));
    for (struct inventory_entry entry = {0}; inventory_next(inventory, &entry); start = entry.end) {
        const char *real = entry.target + strcspn(entry.target, "/");
        if (kept && path_lies_in(entry.name, kept))
            continue;
        if (entry.kind == INVENTORY_OUTSIDE) {
            str_format(theirs, sizeof(theirs), "%.*s", (int)(real - entry.target), entry.target);
            folder_mark(real, mark);
            if (*mark && !folder_marks_differ(mark, theirs))
                kept = entry.name;
            else if (is_bare_link(inventory, &entry))
                strbuf_addf(unseen, "%s%c", entry.name, 0);
            else
                continue;
        }
        strbuf_add(chosen, inventory->text + start, entry.end - start);
    }
}

void inventory_make_bare(struct strbuf *inventory, const char *reason,
                         bool (*keeps)(void *context, const struct inventory_entry *entry),
                         void *context)
{
    struct strbuf bare = {0};
    size_t start = entries_start(inventory);
    strbuf_addf(&bare, "%c" LIST_END "%s%c", 0, reason, 0);
    for (struct inventory_entry entry = {0}; inventory_next(inventory, &entry); start = entry.end)
        if (keeps(context, &entry))
            strbuf_add(&bare, inventory->text + start, entry.end - start);
    bare.failed |= inventory->failed;
    strbuf_fini(inventory);
    *inventory = bare;
}
