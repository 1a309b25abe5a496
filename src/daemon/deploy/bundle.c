/* SPDX-License-Identifier: BSD-3-Clause */
/* The layout of a bundle and the rules of its cache. */
#include "deploy/bundle.h"

#include "base/ranks.h"
#include "base/str.h"
#include "base/version.h"

#include <stdlib.h>
#include <string.h>

#define MAGIC "pvm-bundle-3 "
#define DIGITS "0123456789"
#define PROCESSOR_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ_-" DIGITS
#define NAME_CHARACTERS PROCESSOR_CHARACTERS ".+"
#define PRIVATE "pvm"
#define NONE "none "
#define LIBC "libc "
#define AGENTS "agents "

#define FOR_RANKS(name)                                                                            \
    {                                                                                              \
        "lib-", "/" RANKS_LIBRARIES "/" name, "lib/" RANKS_LIBRARIES "/" name                      \
    }

const struct bundle_member bundle_members[BUNDLE_MEMBERS] = {
    {"pvmd-", "", "pvmd"},
    {"pvm-run-", "", "pvm-run"},
    {"lib-", "/libpvm3.so.3", "lib/libpvm3.so.3"},
    {"lib-", "/libgpvm3.so.3", "lib/libgpvm3.so.3"},
    {"lib-", "/libfpvm3.so.3", "lib/libfpvm3.so.3"},
    {"lib-", "/pvm3/libpvm3seal.so", "lib/pvm3/libpvm3seal.so"},
    {"pvm-", "", "pvm"},
    {"pvm-fs-", "", "pvm-fs"},
    FOR_RANKS("libpvm-rank.so"),
    FOR_RANKS("libpvm-opens.so"),
#define MAIN(name) FOR_RANKS(name),
#define COMPANION(name) FOR_RANKS(name),
#define STUB(name) FOR_RANKS(RANKS_STUBS "/" name),
#include "base/rank_libraries.def"
#undef MAIN
#undef COMPANION
#undef STUB
};

bool bundle_name_processor(char name[BUNDLE_PROCESSOR_BYTES], const char *system,
                           const char *machine)
{
    const bool is_linux = str_equal(system, "Linux");
    str_format(name, BUNDLE_PROCESSOR_BYTES, "%s%s%s", is_linux ? "" : system, is_linux ? "" : "-",
               machine);
    const size_t length = strspn(name, PROCESSOR_CHARACTERS);
    return *machine && !name[length] && length < BUNDLE_PROCESSOR_BYTES - 1;
}

int bundle_add_need(struct bundle *bundle, const char *name, size_t length)
{
    if (bundle->need_count == BUNDLE_NEEDS_MAX || length <= strlen(PRIVATE) ||
        length >= BUNDLE_NAME_BYTES || strspn(name, NAME_CHARACTERS) < length)
        return -1;
    struct bundle_need *need = &bundle->needs[bundle->need_count++];
    *need = (struct bundle_need){0};
    memcpy(need->name, name, length);
    return 0;
}

void bundle_make_private(char *name)
{
    memcpy(name, PRIVATE, strlen(PRIVATE));
}

bool bundle_next_part(const struct bundle *bundle, struct bundle_part *part)
{
    while (part->next < BUNDLE_MEMBERS && bundle->member_bytes[part->next] == 0)
        part->next++;
    if (part->next == BUNDLE_MEMBERS + bundle->need_count)
        return false;
    const size_t i = part->next++;
    part->offset += part->bytes;
    if (i < BUNDLE_MEMBERS) {
        part->bytes = bundle->member_bytes[i];
        str_copy(part->path, sizeof(part->path), bundle_members[i].unpacked);
    } else {
        const struct bundle_need *need = &bundle->needs[i - BUNDLE_MEMBERS];
        part->bytes = need->bytes;
        str_format(part->path, sizeof(part->path), "lib/%s", need->name);
        bundle_make_private(part->path + strlen("lib/"));
    }
    const char *slash = strchr(part->path, '/');
    if (i >= BUNDLE_FIRST_MPI && i < BUNDLE_MEMBERS)
        part->run_path = "$ORIGIN:$ORIGIN/../..";
    else if (!slash)
        part->run_path = "$ORIGIN/lib";
    else
        part->run_path = strchr(slash + 1, '/') ? "$ORIGIN/.." : "$ORIGIN";
    return true;
}

size_t bundle_bytes(const struct bundle *bundle)
{
    size_t bytes = BUNDLE_INDEX_BYTES;
    for (size_t i = 0; i < BUNDLE_MEMBERS; i++)
        bytes += bundle->member_bytes[i];
    for (size_t i = 0; i < bundle->need_count; i++)
        bytes += bundle->needs[i].bytes;
    return bytes;
}

/* With needs, the shell first makes a copy of all parts. */
size_t bundle_disk_bytes(const struct bundle *bundle)
{
    const size_t parts = bundle_bytes(bundle) - BUNDLE_INDEX_BYTES;
    return bundle_bytes(bundle) + (bundle->need_count ? 2 : 1) * parts - bundle->member_bytes[0];
}

void bundle_index_write(const struct bundle *bundle, char index[BUNDLE_INDEX_BYTES])
{
    const size_t size = BUNDLE_INDEX_BYTES;
    memset(index, 0, size);
    size_t at = str_format(index, size, MAGIC "%s", bundle->processor);
    for (size_t i = 0; i < BUNDLE_MEMBERS; i++)
        at += str_format(index + at, size - at, " %zu", bundle->member_bytes[i]);
    for (const struct bundle_need *need = bundle->needs; need < bundle->needs + bundle->need_count;
         need++)
        at += str_format(index + at, size - at, " %s %zu", need->name, need->bytes);
}

/* Reads a blank and the size of a part of |bundle|. Returns the rest, or NULL. */
static const char *parse_size(const struct bundle *bundle, const char *text, size_t *size)
{
    const size_t digits = *text == ' ' ? strspn(text + 1, DIGITS) : 0;
    const unsigned long long bytes = strtoull(text, NULL, 10);
    if (digits == 0 || bytes > BUNDLE_BYTES_MAX || bytes + bundle_bytes(bundle) > BUNDLE_BYTES_MAX)
        return NULL;
    *size = (size_t)bytes;
    return text + 1 + digits;
}

static int parse_index(struct bundle *bundle, const char *text)
{
    *bundle = (struct bundle){0};
    if (!str_has_prefix(text, MAGIC))
        return -1;
    text += strlen(MAGIC);
    size_t length = strspn(text, PROCESSOR_CHARACTERS);
    if (length == 0 || length >= sizeof(bundle->processor))
        return -1;
    memcpy(bundle->processor, text, length);
    text += length;
    for (size_t i = 0; text && i < BUNDLE_MEMBERS; i++)
        text = parse_size(bundle, text, &bundle->member_bytes[i]);
    while (text && *text == ' ') {
        length = strcspn(++text, " ");
        if (bundle_add_need(bundle, text, length) < 0)
            return -1;
        text = parse_size(bundle, text + length, &bundle->needs[bundle->need_count - 1].bytes);
    }
    for (struct bundle_part part = {0}; bundle->need_count && bundle_next_part(bundle, &part);)
        if (part.bytes == 0 || part.bytes % BUNDLE_BLOCK_BYTES)
            return -1;
    return !text || *text || bundle->member_bytes[0] == 0 ? -1 : 0;
}

int bundle_index_read(struct bundle *bundle, const char *file, size_t file_bytes)
{
    const bool is_found = file_bytes >= BUNDLE_INDEX_BYTES && file[file_bytes - 1] == '\0' &&
                          parse_index(bundle, file + file_bytes - BUNDLE_INDEX_BYTES) == 0 &&
                          bundle_bytes(bundle) == file_bytes;
    return is_found ? 0 : -1;
}

/* The daemon's answer to --version is "pvmd RELEASE, compatible with ...". Its other strings with
 * these words have no release. Only the first two numbers can come with another protocol. */
bool bundle_is_stale(const char *file, size_t file_bytes, char release[BUNDLE_RELEASE_BYTES])
{
    static const char head[] = "pvmd ", tail[] = ", compatible with PVM";
    const char *end = file + file_bytes;
    char series[] = PVM_RELEASE;
    strrchr(series, '.')[1] = '\0';
    for (const char *at = file; (at = memchr(at, *head, (size_t)(end - at))); at++) {
        if (!str_has_prefix(at, head))
            continue;
        const char *number = at + strlen(head);
        const size_t length = strspn(number, DIGITS ".");
        if (length > 0 && str_has_prefix(number + length, tail)) {
            str_format(release, BUNDLE_RELEASE_BYTES, "%.*s", (int)length, number);
            return !str_has_prefix(release, series);
        }
    }
    return false;
}

static bool begins_with_hash(const char *text, char following)
{
    return strspn(text, DIGITS "abcdef") == BUNDLE_HASH_DIGITS &&
           text[BUNDLE_HASH_DIGITS] == following;
}

int bundles_add(struct bundles *bundles, const char *line)
{
    if (str_has_prefix(line, NONE)) {
        str_copy(bundles->problem, sizeof(bundles->problem), line + strlen(NONE));
        return 0;
    }
    if (str_has_prefix(line, LIBC)) {
        str_copy(bundles->libc_processor, sizeof(bundles->libc_processor), line + strlen(LIBC));
        return 0;
    }
    if (str_has_prefix(line, AGENTS)) {
        str_copy(bundles->agents_command, sizeof(bundles->agents_command), line + strlen(AGENTS));
        return 0;
    }
    if (bundles->count == BUNDLES_MAX || !begins_with_hash(line, ' ') ||
        parse_index(&bundles->items[bundles->count], line + BUNDLE_HASH_DIGITS + 1) < 0)
        return -1;
    memcpy(bundles->items[bundles->count++].hash, line, BUNDLE_HASH_DIGITS);
    return 0;
}

bool bundle_is_hash(const char *name)
{
    return begins_with_hash(name, '\0');
}

bool bundle_is_expired(const char *name, int64_t age_s)
{
    return bundle_is_hash(name) && age_s > 30 * S_PER_DAY;
}
