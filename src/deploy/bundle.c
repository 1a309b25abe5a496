/* SPDX-License-Identifier: BSD-3-Clause */
/* The layout of a bundle and the rules of its cache. */
#include "deploy/bundle.h"

#include "base/str.h"

#include <stdlib.h>
#include <string.h>

#define MAGIC "pvm-bundle-1 "
#define DIGITS "0123456789"

const struct bundle_member bundle_members[BUNDLE_MEMBERS] = {
    {"pvmd-", "", "pvmd"},
    {"pvm-run-", "", "pvm-run"},
    {"lib-", "/libpvm3.so.3", "lib/libpvm3.so.3"},
    {"lib-", "/libgpvm3.so.3", "lib/libgpvm3.so.3"},
    {"lib-", "/libfpvm3.so.3", "lib/libfpvm3.so.3"},
    {"lib-", "/pvm3/libpvm3seal.so", "lib/pvm3/libpvm3seal.so"},
};

size_t bundle_bytes(const struct bundle *bundle)
{
    size_t bytes = BUNDLE_INDEX_BYTES;
    for (size_t i = 0; i < BUNDLE_MEMBERS; i++)
        bytes += bundle->member_bytes[i];
    return bytes;
}

size_t bundle_disk_bytes(const struct bundle *bundle)
{
    return 2 * bundle_bytes(bundle) - bundle->member_bytes[0] - BUNDLE_INDEX_BYTES;
}

void bundle_index_write(const struct bundle *bundle, char index[BUNDLE_INDEX_BYTES])
{
    memset(index, 0, BUNDLE_INDEX_BYTES);
    size_t at = str_format(index, BUNDLE_INDEX_BYTES, MAGIC "%s", bundle->processor);
    for (size_t i = 0; i < BUNDLE_MEMBERS; i++)
        at += str_format(index + at, BUNDLE_INDEX_BYTES - at, " %zu", bundle->member_bytes[i]);
}

static int parse_index(struct bundle *bundle, const char *text)
{
    *bundle = (struct bundle){0};
    if (!str_has_prefix(text, MAGIC))
        return -1;
    text += strlen(MAGIC);
    const size_t length = strspn(text, "abcdefghijklmnopqrstuvwxyz_" DIGITS);
    if (length == 0 || length >= sizeof(bundle->processor))
        return -1;
    memcpy(bundle->processor, text, length);
    text += length;
    for (size_t i = 0; i < BUNDLE_MEMBERS; i++) {
        const size_t digits = *text == ' ' ? strspn(text + 1, DIGITS) : 0;
        const unsigned long long bytes = strtoull(text, NULL, 10);
        if (digits == 0 || bytes > BUNDLE_BYTES_MAX - bundle_bytes(bundle))
            return -1;
        bundle->member_bytes[i] = (size_t)bytes;
        text += 1 + digits;
    }
    return *text || bundle->member_bytes[0] == 0 ? -1 : 0;
}

int bundle_index_read(struct bundle *bundle, const char *file, size_t file_bytes)
{
    if (file_bytes < BUNDLE_INDEX_BYTES || file[file_bytes - 1] != '\0' ||
        parse_index(bundle, file + file_bytes - BUNDLE_INDEX_BYTES) < 0)
        return -1;
    return bundle_bytes(bundle) == file_bytes ? 0 : -1;
}

static bool begins_with_hash(const char *text, char following)
{
    return strspn(text, DIGITS "abcdef") == BUNDLE_HASH_DIGITS &&
           text[BUNDLE_HASH_DIGITS] == following;
}

int bundles_add(struct bundles *bundles, const char *line)
{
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
    return bundle_is_hash(name) && age_s > 30 * BUNDLE_DAY_S;
}

bool bundle_is_leftover(const char *name, int64_t age_s)
{
    return str_has_prefix(name, "new.") && age_s > BUNDLE_DAY_S;
}
