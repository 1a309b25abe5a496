/* SPDX-License-Identifier: BSD-3-Clause */
/* Word completion for the line editor and for shells. It may block to ask the daemon for hosts and
 * tasks. */
#ifndef CONSOLE_COMPLETE_H
#define CONSOLE_COMPLETE_H

#include "console/console.h"

enum { COMPLETE_WORD_BYTES_MAX = 256 };

struct candidates {
    size_t count;
    size_t capacity;
    char **words; /* owned; each begins with the typed prefix */
};

/* Finds the candidates for the last word of |line|, which ends at the cursor, and sets *typed to
 * that word's length. A line with quotes or backslashes has none. Free with candidates_fini(). */
void complete(const struct console *console, const char *line, struct candidates *candidates,
              size_t *typed);
void candidates_fini(struct candidates *candidates);
/* Returns the length of the longest common prefix. */
size_t candidates_common(const struct candidates *candidates);

#endif
