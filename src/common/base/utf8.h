/* SPDX-License-Identifier: BSD-3-Clause */
/* The rules for the user's text. It is taken to be UTF-8, but bytes that are invalid there pass
 * unchanged, since they may be part of a file's name. file_read_text() applies them to a file. */
#ifndef BASE_UTF8_H
#define BASE_UTF8_H

#include <stddef.h>

/* The byte order mark, with which some editors begin a file. */
#define UTF8_MARK "\xef\xbb\xbf"

/* Returns |text| without that mark. */
const char *utf8_skip_mark(const char *text);
/* Returns a static message, with its remedy, if these bytes are not text; else nullptr. */
const char *utf8_text_problem(const void *bytes, size_t length);
/* Returns |offset|, or less so that a cut there splits no character. It reads |text[offset]|. */
size_t utf8_cut(const char *text, size_t offset);

#endif
