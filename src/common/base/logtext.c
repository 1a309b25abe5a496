/* SPDX-License-Identifier: BSD-3-Clause */
/* Finds lines in the text of a log file. */
#include "base/logtext.h"

#include <string.h>

const char *logtext_tail(const char *text, size_t length, uint64_t lines)
{
    const char *start = lines ? text + length : text;
    for (; start > text && lines > 0; lines--) {
        start--; /* over the newline that ends this line */
        while (start > text && start[-1] != '\n')
            start--;
    }
    return start;
}

const char *logtext_without_tid(const char *line)
{
    const char *end = strchr(line, ']');
    return end && end[1] == ' ' ? end + 2 : line;
}
