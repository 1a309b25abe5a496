/* SPDX-License-Identifier: BSD-3-Clause */
/* Checks Host and Origin, and reads the bodies of /login and /do. */
#include "web/request.h"

#include "base/json.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

static const char digits[] = "0123456789";

/* Returns the position after a loopback name, or NULL. */
static const char *skip_local_name(const char *at)
{
    if (strncasecmp(at, "localhost", 9) == 0)
        return at + 9;
    if (str_has_prefix(at, "[::1]"))
        return at + 5;
    if (!str_has_prefix(at, "127"))
        return NULL;
    at += 3;
    for (int part = 0; part < 3; part++) {
        const size_t length = *at == '.' ? strspn(at + 1, digits) : 0;
        if (length < 1 || length > 3 || strtol(at + 1, NULL, 10) > 255)
            return NULL;
        at += 1 + length;
    }
    return at;
}

bool request_host_is_local(const char *host)
{
    const char *port = host ? skip_local_name(host) : NULL;
    return port && (!*port || (*port == ':' && !port[1 + strspn(port + 1, digits)]));
}

bool request_is_same_origin(const char *host, const char *origin, const char *site)
{
    if (origin && !(str_has_prefix(origin, "http://") && strcasecmp(origin + 7, host) == 0))
        return false;
    return !site || str_equal(site, "same-origin") || str_equal(site, "none");
}

/* Skips blanks, then |text| if it follows. */
static bool skip(const char **at, const char *text)
{
    *at += strspn(*at, " \t\r\n");
    const bool follows = str_has_prefix(*at, text);
    *at += follows ? strlen(text) : 0;
    return follows;
}

static bool has_escaped_nul(const char *at, const char *end)
{
    for (; at < end; at += *at == '\\' ? 2 : 1)
        if (str_has_prefix(at, "\\u0000"))
            return true;
    return false;
}

static bool read_word(const char **at, struct word_list *words, struct strbuf *error)
{
    struct strbuf word = {0};
    bool is_added = false;
    skip(at, "");
    const char *end = json_read_text(*at, &word);
    if (end && has_escaped_nul(*at, end))
        strbuf_addf(error, "the word %.*s contains NUL; remove it", (int)(end - *at), *at);
    else if (words->count == REQUEST_WORDS_MAX)
        strbuf_addf(error, "more than %d words; split the command", REQUEST_WORDS_MAX);
    else if (end && !word.failed)
        is_added = word_list_add(words, strbuf_text(&word)) == 0;
    strbuf_fini(&word);
    if (is_added)
        *at = end;
    return is_added;
}

static bool read_value(const char **at, struct word_list *words, struct strbuf *error)
{
    if (!skip(at, "["))
        return read_word(at, words, error);
    while (read_word(at, words, error))
        if (!skip(at, ","))
            return skip(at, "]");
    return false;
}

int request_parse_body(const struct strbuf *body, const char *name, struct word_list *words,
                       struct strbuf *error)
{
    char quoted[32];
    const char *at = strbuf_text(body), *end = at + body->length;
    *words = (struct word_list){0};
    str_format(quoted, sizeof(quoted), "\"%s\"", name);
    if (skip(&at, "{") && skip(&at, quoted) && skip(&at, ":") && read_value(&at, words, error) &&
        skip(&at, "}") && skip(&at, "") && at == end)
        return 0;
    if (!error->length)
        strbuf_addf(error, "the body is invalid at `%.20s`; send JSON with the one member %s", at,
                    quoted);
    return -1;
}
