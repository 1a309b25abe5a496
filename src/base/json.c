/* SPDX-License-Identifier: BSD-3-Clause */
/* Escapes and unescapes JSON strings. */
#include "base/json.h"

#include <string.h>

/* The length of the UTF-8 sequence at |text| (RFC 3629, section 4), or 0 if it is invalid. */
static size_t utf8_length(const unsigned char *text)
{
    static const struct {
        unsigned char first, last; /* range of the first byte */
        unsigned char second_min, second_max;
        unsigned char length;
    } forms[] = {
        {0x00, 0x7f, 0, 0, 1},       {0xc2, 0xdf, 0x80, 0xbf, 2}, {0xe0, 0xe0, 0xa0, 0xbf, 3},
        {0xe1, 0xec, 0x80, 0xbf, 3}, {0xed, 0xed, 0x80, 0x9f, 3}, {0xee, 0xef, 0x80, 0xbf, 3},
        {0xf0, 0xf0, 0x90, 0xbf, 4}, {0xf1, 0xf3, 0x80, 0xbf, 4}, {0xf4, 0xf4, 0x80, 0x8f, 4}};
    size_t form = 0;
    while (form < ARRAY_LEN(forms) && (text[0] < forms[form].first || text[0] > forms[form].last))
        form++;
    if (form == ARRAY_LEN(forms))
        return 0;
    for (size_t i = 1; i < forms[form].length; i++) {
        const unsigned char low = i == 1 ? forms[form].second_min : 0x80;
        const unsigned char high = i == 1 ? forms[form].second_max : 0xbf;
        if (text[i] < low || text[i] > high)
            return 0;
    }
    return forms[form].length;
}

static void add_one(struct strbuf *sb, const char *at, size_t length)
{
    const unsigned char c = (unsigned char)*at;
    if (length == 0)
        strbuf_addf(sb, "\\ufffd");
    else if (c == '"' || c == '\\')
        strbuf_addf(sb, "\\%c", c);
    else if (c == '\n')
        strbuf_addf(sb, "\\n");
    else if (c == '\t')
        strbuf_addf(sb, "\\t");
    else if (c < 0x20 || c == 0x7f)
        strbuf_addf(sb, "\\u%04x", c);
    else
        strbuf_add(sb, at, length);
}

void json_add_text(struct strbuf *sb, const char *text)
{
    strbuf_add(sb, "\"", 1);
    while (*text) {
        const size_t length = utf8_length((const unsigned char *)text);
        add_one(sb, text, length);
        text += length ? length : 1;
    }
    strbuf_add(sb, "\"", 1);
}

/* ---- reading ---- */

/* Four hex digits at |text|, or -1. */
static int code_unit(const char *text)
{
    uint8_t bytes[2];
    return str_from_hex(bytes, sizeof(bytes), text) ? -1 : bytes[0] << 8 | bytes[1];
}

/* Appends a character of the basic plane. Surrogates become U+FFFD. */
static void add_code_point(struct strbuf *sb, int code)
{
    char bytes[3];
    if (code >= 0xd800 && code <= 0xdfff)
        code = 0xfffd;
    if (code < 0x80) {
        bytes[0] = (char)code;
        strbuf_add(sb, bytes, code ? 1 : 0);
    } else if (code < 0x800) {
        bytes[0] = (char)(0xc0 | code >> 6);
        bytes[1] = (char)(0x80 | (code & 0x3f));
        strbuf_add(sb, bytes, 2);
    } else {
        bytes[0] = (char)(0xe0 | code >> 12);
        bytes[1] = (char)(0x80 | (code >> 6 & 0x3f));
        bytes[2] = (char)(0x80 | (code & 0x3f));
        strbuf_add(sb, bytes, 3);
    }
}

/* Decodes the escape after a backslash. Returns its last character, or NULL if it is invalid. */
static const char *read_escape(const char *at, struct strbuf *sb)
{
    static const char letters[] = "\"\\/bfnrt";
    static const char meant[] = "\"\\/\b\f\n\r\t";
    const char *letter = *at ? strchr(letters, *at) : NULL;
    if (letter) {
        strbuf_add(sb, &meant[letter - letters], 1);
        return at;
    }
    const int code = *at == 'u' ? code_unit(at + 1) : -1;
    if (code < 0)
        return NULL;
    const int low = code >> 10 == 0x36 && str_has_prefix(at + 5, "\\u") ? code_unit(at + 7) : 0;
    if (low < 0xdc00 || low > 0xdfff) {
        add_code_point(sb, code);
        return at + 4;
    }
    const int wide = 0x10000 + ((code & 0x3ff) << 10 | (low & 0x3ff)); /* a pair of surrogates */
    const char bytes[] = {(char)(0xf0 | wide >> 18), (char)(0x80 | (wide >> 12 & 0x3f)),
                          (char)(0x80 | (wide >> 6 & 0x3f)), (char)(0x80 | (wide & 0x3f))};
    strbuf_add(sb, bytes, sizeof(bytes));
    return at + 10;
}

const char *json_read_text(const char *json, struct strbuf *sb)
{
    if (*json != '"')
        return NULL;
    for (const char *at = json + 1; at && *at; at++) {
        if (*at == '"')
            return at + 1;
        if (*at != '\\')
            strbuf_add(sb, at, 1);
        else if (!(at = read_escape(at + 1, sb)))
            return NULL;
    }
    return NULL;
}
