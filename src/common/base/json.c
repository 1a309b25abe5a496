/* SPDX-License-Identifier: BSD-3-Clause */
/* Escapes and unescapes JSON strings. */
#include "base/json.h"

#include <string.h>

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
        const size_t length = str_utf8_length(text);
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
