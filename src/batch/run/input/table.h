/* SPDX-License-Identifier: BSD-3-Clause */
/* Cuts the bytes of an input file into lines, and lines into columns. No I/O. */
#ifndef RUN_INPUT_TABLE_H
#define RUN_INPUT_TABLE_H

#include "run/options/separator.h"

#include <regex.h>

enum { LINE_BYTES_MAX = 4 << 20 };

/* Lines end with LF, CR LF or CR, and a byte order mark is dropped; with a |delimiter| they end
 * with that and are kept as they are. Begins as zeros; the owner frees |buffer|. */
struct lines {
    const char *delimiter; /* may be NULL; empty for NUL */
    bool has_ended; /* set by the caller: no more bytes come */
    bool is_in_cell; /* set by the caller: the end of the last line is inside quotes */
    char end;        /* of the last line, until the next call: LF, CR or 0 */
    const char *first_end, *other_end; /* names of the kinds of line ends that have come */
    uint64_t other_number;             /* of the first line with |other_end| */
    struct strbuf buffer;
    size_t offset;   /* of the next line */
    uint64_t number; /* of the last line */
};

void lines_add(struct lines *lines, const void *bytes, size_t length);
/* The next line, valid until lines_add(). NULL if none is complete, or with *|problem| set. */
const char *lines_next(struct lines *lines, const char **problem);
/* The lines that are still in the buffer, without the empty ones. */
uint64_t lines_left(const struct lines *lines);

struct columns {
    char character; /* the separator, unless |has_pattern|; 0 = a line is one column */
    bool has_pattern, has_quotes;
    bool trims_left, trims_right; /* set by columns_init() if there is a separator */
    regex_t pattern;
    struct span refused; /* these two as in struct separator */
    bool captures;
};

/* |separator| is NULL, a character, or a regular expression as run/options/separator.h takes it.
 * Commas and semicolons imply |is_csv|. 0, or -1 if it is invalid. */
int columns_init(struct columns *columns, const char *separator, bool is_csv);
void columns_fini(struct columns *columns);
/* Appends the columns of |line|, trimmed, to the word list |values|. NULL, or the problem. */
const char *columns_split(const struct columns *columns, const char *line, struct strbuf *values);
/* True if a quoted cell goes on after |line|; |was_open| says the same of the line before. */
bool columns_are_open(const struct columns *columns, const char *line, bool was_open);
/* True if a cell of |line| is in quotes. */
bool columns_are_quoted(const struct columns *columns, const char *line);

#endif
