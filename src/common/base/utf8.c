/* SPDX-License-Identifier: BSD-3-Clause */
/* Looks at single bytes, and converts nothing. */
#include "base/utf8.h"

#include "base/str.h"

#include <string.h>

constexpr int CONTINUATION_BYTES_MAX = 3;

const char *utf8_skip_mark(const char *text)
{
    return str_has_prefix(text, UTF8_MARK) ? text + strlen(UTF8_MARK) : text;
}

const char *utf8_text_problem(const void *bytes, size_t length)
{
    if (length > 0 && memchr(bytes, '\0', length))
        return "it has a NUL byte, as text in UTF-16 does; save it as UTF-8";
    return nullptr;
}

size_t utf8_cut(const char *text, size_t offset)
{
    for (int i = 0; i < CONTINUATION_BYTES_MAX && offset > 0; i++) {
        if (((unsigned char)text[offset] & 0xc0) != 0x80)
            break;
        offset--;
    }
    return offset;
}
