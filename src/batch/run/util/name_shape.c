/* SPDX-License-Identifier: BSD-3-Clause */
/* A word is a run of letters. All bytes above ASCII count as letters. */
#include "run/util/name_shape.h"

#include "base/hash.h"

#include <string.h>

enum { INPUT_WORDS_MAX = 20000 };

static bool is_letter(char byte)
{
    return (byte >= 'a' && byte <= 'z') || (byte >= 'A' && byte <= 'Z') ||
           (unsigned char)byte > 127;
}

/* Moves |text| behind its next word, and sets the |hash| of that. False at the end. */
static bool next_word(const char **text, uint64_t *hash)
{
    while (**text && !is_letter(**text))
        ++*text;
    const char *start = *text;
    while (is_letter(**text))
        ++*text;
    *hash = hash_bytes(HASH_BEGIN, start, (size_t)(*text - start));
    return *text > start;
}

void name_shape_add_inputs(struct map *inputs, const struct strbuf *values)
{
    uint64_t word;
    WORDS_EACH(value, values)
        for (const char *rest = value; inputs->count < INPUT_WORDS_MAX && next_word(&rest, &word);)
            set_add(inputs, word);
}

uint64_t name_shape(const struct map *inputs, const char *name)
{
    uint64_t shape = HASH_BEGIN, word;
    for (const char *slash = name; (slash = strchr(slash, '/')); slash++)
        shape = hash_number(shape, '/');
    while (next_word(&name, &word))
        if (!map_get_flags(inputs, word))
            shape = hash_number(shape, word);
    return shape;
}
