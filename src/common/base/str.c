/* SPDX-License-Identifier: BSD-3-Clause */
/* Bounded formatting, number conversion and growing strings. */
#include "base/str.h"

#include "base/mem.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

size_t str_format_args(char *dst, size_t size_bytes, const char *format, va_list args)
{
    CHECK(size_bytes > 0);
    int wanted = vsnprintf(dst, size_bytes, format, args);
    if (wanted < 0) {
        dst[0] = '\0';
        return 0;
    }
    return MIN_OF((size_t)wanted, size_bytes - 1);
}

size_t str_format(char *dst, size_t size_bytes, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    size_t length = str_format_args(dst, size_bytes, format, args);
    va_end(args);
    return length;
}

int str_copy(char *dst, size_t size_bytes, const char *src)
{
    size_t length = strlen(src);
    size_t fits = MIN_OF(length, size_bytes - 1);
    memcpy(dst, src, fits);
    dst[fits] = '\0';
    return fits == length ? 0 : -1;
}

int str_equal(const char *a, const char *b)
{
    return strcmp(a, b) == 0;
}

int str_has_prefix(const char *text, const char *prefix)
{
    return strncmp(text, prefix, strlen(prefix)) == 0;
}

int str_has_any_prefix(const char *text, const char *const *prefixes)
{
    while (*prefixes && !str_has_prefix(text, *prefixes))
        prefixes++;
    return *prefixes != NULL;
}

size_t str_list_length(const char *const *list)
{
    size_t length = 0;
    while (list && list[length])
        length++;
    return length;
}

int str_to_i64(const char *text, int64_t *value)
{
    if (text[0] == '\0' || text[0] == ' ')
        return -1;
    char *end;
    long long parsed = strtoll(text, &end, 0);
    if (*end != '\0' || end == text)
        return -1;
    *value = parsed;
    return 0;
}

void str_to_hex(char *dst, const uint8_t *bytes, size_t size_bytes)
{
    static const char digits[] = "0123456789abcdef";
    for (size_t i = 0; i < size_bytes; i++) {
        dst[2 * i] = digits[bytes[i] >> 4];
        dst[2 * i + 1] = digits[bytes[i] & 15];
    }
    dst[2 * size_bytes] = '\0';
}

static int hex_digit(char c)
{
    if (c >= '0' && c <= '9')
        return c - '0';
    if (c >= 'a' && c <= 'f')
        return c - 'a' + 10;
    if (c >= 'A' && c <= 'F')
        return c - 'A' + 10;
    return -1;
}

int str_from_hex(uint8_t *bytes, size_t size_bytes, const char *text)
{
    for (size_t i = 0; i < size_bytes; i++) {
        int high = hex_digit(text[2 * i]);
        int low = high < 0 ? -1 : hex_digit(text[2 * i + 1]);
        if (low < 0)
            return -1;
        bytes[i] = (uint8_t)(high * 16 + low);
    }
    return 0;
}

size_t str_utf8_length(const char *at)
{
    const unsigned char *text = (const unsigned char *)at;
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

void strbuf_init(struct strbuf *sb)
{
    *sb = (struct strbuf){0};
}

void strbuf_fini(struct strbuf *sb)
{
    mem_free(sb->text);
    strbuf_init(sb);
}

void strbuf_add(struct strbuf *sb, const char *text, size_t length)
{
    if (sb->failed || MEM_GROW(&sb->text, &sb->capacity, sb->length + length + 1) < 0) {
        sb->failed = 1;
        return;
    }
    memcpy(sb->text + sb->length, text, length);
    sb->length += length;
    sb->text[sb->length] = '\0';
}

void strbuf_addf(struct strbuf *sb, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    strbuf_addf_args(sb, format, args);
    va_end(args);
}

void strbuf_addf_args(struct strbuf *sb, const char *format, va_list args)
{
    va_list again;
    va_copy(again, args);
    int wanted = vsnprintf(NULL, 0, format, args);
    if (wanted < 0 || sb->failed ||
        MEM_GROW(&sb->text, &sb->capacity, sb->length + (size_t)wanted + 1) < 0) {
        sb->failed = 1;
    } else {
        vsnprintf(sb->text + sb->length, (size_t)wanted + 1, format, again);
        sb->length += (size_t)wanted;
    }
    va_end(again);
}

const char *strbuf_text(const struct strbuf *sb)
{
    return sb->text ? sb->text : "";
}
