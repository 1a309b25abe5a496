/* SPDX-License-Identifier: BSD-3-Clause */
/* An address has its numbers, the mark, the source and the names, each before a SEPARATOR. */
#include "base/folder_service.h"

#include "base/hash.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define SEPARATOR "\x1f"

enum { HEAD_WORDS = 3 };

static const char *next_word(const char *word)
{
    return word + strlen(word) + 1;
}

void folder_address_format(const struct folder_address *address, struct strbuf *value)
{
    const struct strbuf *names = &address->names;
    strbuf_addf(value, "%d %" PRIu64 " %d %d %d %d %d %s" SEPARATOR "%s" SEPARATOR "%s" SEPARATOR,
                address->tid, address->job, address->has_same_path, address->is_copy,
                address->is_named_only, address->is_shared, (int)address->watching,
                address->software ? address->software : "", address->mark, address->source);
    for (const char *name = names->text; name < names->text + names->length; name = next_word(name))
        strbuf_addf(value, "%s" SEPARATOR, name);
}

bool folder_address_parse(struct folder_address *address, const char *value)
{
    size_t count = 0;
    *address = (struct folder_address){0};
    for (const char *end; value && (end = strchr(value, *SEPARATOR)); value = end + 1)
        strbuf_addf(count++ < HEAD_WORDS ? &address->words : &address->names, "%.*s%c",
                    (int)(end - value), value, 0);
    if (count <= HEAD_WORDS || address->words.failed || address->names.failed)
        return false;
    char *at = address->words.text;
    address->mark = next_word(at);
    address->source = next_word(address->mark);
    address->tid = (int)strtol(at, &at, 10);
    address->job = strtoull(at, &at, 10);
    address->has_same_path = strtol(at, &at, 10) != 0;
    address->is_copy = strtol(at, &at, 10) != 0;
    address->is_named_only = strtol(at, &at, 10) != 0;
    address->is_shared = strtol(at, &at, 10) != 0;
    address->watching = (enum folder_watching)strtol(at, &at, 10);
    address->software = at + strspn(at, " ");
    return *address->source == '/' && *address->names.text == '/';
}

uint64_t folder_address_key(const struct folder_address *address)
{
    struct folder_address lasting = *address;
    struct strbuf value = {0};
    lasting.watching = FOLDER_WATCHES_NONE;
    folder_address_format(&lasting, &value);
    const uint64_t key = hash_text(HASH_BEGIN, strbuf_text(&value));
    strbuf_fini(&value);
    return key;
}

void folder_address_fini(struct folder_address *address)
{
    strbuf_fini(&address->names);
    strbuf_fini(&address->words);
}

static const char *rest_behind(const char *folder, const char *path)
{
    const size_t length = strlen(folder);
    const bool is_inside = *folder == '/' && str_has_prefix(path, folder) &&
                           (!path[length] || path[length] == '/');
    return is_inside ? path + length : NULL;
}

static const char *find_rest(const struct folder_address *address, const char *path)
{
    const struct strbuf *names = &address->names;
    const char *rest = rest_behind(address->source, path);
    for (const char *top = path; !rest && (top = strstr(top, FOLDER_COPY_TOP)); top++)
        rest = rest_behind(names->text, top + strlen(FOLDER_COPY_TOP));
    for (const char *name = names->text; !rest && name < names->text + names->length;
         name = next_word(name))
        rest = rest_behind(name, path);
    return rest;
}

const char *folder_address_rest(const char *value, const char *path)
{
    struct folder_address address;
    const char *rest = folder_address_parse(&address, value) ? find_rest(&address, path) : NULL;
    folder_address_fini(&address);
    return rest;
}
