/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * One line of text to words, by the console's rules (CON-2): words are separated by blanks; " and
 * ' keep everything up to the same mark, backslashes too; elsewhere a backslash keeps the next
 * character; # at the start of a word begins a comment. Pure: no input or output. Aliases:
 * console/alias.h.
 */
#ifndef CONSOLE_LINE_H
#define CONSOLE_LINE_H

#include <stddef.h>

/* Without the newline. A request to a daemon cannot be longer. */
enum { LINE_BYTES_MAX = 4 * 1024 * 1024 };

enum line_result {
    LINE_OK,
    LINE_UNMATCHED, /* a quote without its partner, or a backslash at the very end */
    LINE_NO_MEMORY
};

/* Owned strings; word[count] is NULL. Without words |word| itself is NULL. */
struct words {
    int count;
    char **word;
    size_t capacity;
};

void words_init(struct words *words);
void words_fini(struct words *words);
/* Copies |text| to the end. LINE_OK, or LINE_NO_MEMORY and nothing changed. */
enum line_result words_add(struct words *words, const char *text);
/* The words from |first| on, with one blank between them; owned by the caller (mem_free), NULL
 * without memory. */
char *words_join(const struct words *words, int first);

/* Splits |line| into |words|, which is initialised here and left empty unless the result is
 * LINE_OK. *unmatched becomes the lonely mark for LINE_UNMATCHED. */
enum line_result line_split(const char *line, struct words *words, char *unmatched);

#endif
