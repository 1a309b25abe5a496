/* SPDX-License-Identifier: BSD-3-Clause */
/* Writes and reads the values of PVMOWNER and PVMLOGIN. */
#include "base/owner.h"

#include "base/setting.h"

#include <string.h>

void owner_format(struct strbuf *text, const struct owner *owner)
{
    strbuf_addf(text, "0x%x %s %s %s %s", (unsigned)owner->tid,
                owner->parts_streams ? "apart" : "joined", owner->computer, owner->traits,
                owner->directory);
}

/* Copies the text before the next |end|, and moves *|at| behind that. */
static bool take_word(const char **at, char end, char *word, size_t size_bytes)
{
    const char *found = strchr(*at, end);
    if (!found || (size_t)(found - *at) >= size_bytes)
        return false;
    str_format(word, size_bytes, "%.*s", (int)(found - *at), *at);
    *at = found + 1;
    return true;
}

static bool take_number(const char **at, char end, int64_t *number)
{
    char word[16];
    return take_word(at, end, word, sizeof(word)) && str_to_i64(word, number) == 0 && *number > 0 &&
           *number <= INT32_MAX;
}

bool owner_parse(struct owner *owner, const char *text)
{
    char streams[8];
    int64_t tid;
    if (!text || !take_number(&text, ' ', &tid) ||
        !take_word(&text, ' ', streams, sizeof(streams)) ||
        !take_word(&text, ' ', owner->computer, sizeof(owner->computer)) ||
        !take_word(&text, ' ', owner->traits, sizeof(owner->traits)))
        return false;
    owner->tid = (uint32_t)tid;
    owner->parts_streams = str_equal(streams, "apart");
    owner->directory = text;
    return true;
}

bool owner_is_one_of_several(char *(*variable)(const char *name))
{
    int64_t count;
    const char *text = variable(setting_name(SETTING_PVM_COUNT));
    return variable(setting_name(SETTING_PVMEPID)) && text && str_to_i64(text, &count) == 0 &&
           count > 1;
}

void owner_login_add(struct strbuf *text, const char *variable)
{
    strbuf_addf(text, "%zu:%s", strlen(variable), variable);
}

const char *owner_login_next(const char **at, size_t *length)
{
    int64_t count;
    if (!take_number(at, ':', &count) || memchr(*at, '\0', (size_t)count))
        return NULL;
    *length = (size_t)count;
    *at += count;
    return *at - count;
}
