/* SPDX-License-Identifier: BSD-3-Clause */
/* Joins the output of several tasks into one stream, without adding a byte or splitting a line.
 *
 * The unfinished line of each task is held until its end comes. The caller may have one shown
 * earlier, such as a prompt; the lines of the others then wait for its end. Bytes beyond
 * LINES_MEMORY_BYTES go to a temporary file. */
#ifndef CONSOLE_TASKS_LINES_H
#define CONSOLE_TASKS_LINES_H

#include "base/str.h"

#include <stdbool.h>

enum { LINES_MEMORY_BYTES = 65536 };

/* A zeroed one is empty. */
struct held {
    uint64_t file_bytes; /* the older ones; if not 0, |fd| is open */
    int fd;
    bool lacks_file;          /* all further bytes stay in memory */
    bool is_lasting;          /* the line has begun before a commit, or was shown in part */
    uint64_t committed_bytes; /* the first ones, which a commit has flushed */
    struct strbuf text;
};

/* Zero it, and set the first three fields. */
struct lines {
    void (*write)(void *context, const char *bytes, size_t length);
    void *context;
    bool is_terminal;          /* no line waits: a person wants to see it now */
    const struct held *writer; /* its line was shown in part */
    struct held waiting;
    bool has_lost; /* memory ran out, or a temporary file could not be read */
};

/* Takes bytes of the task whose unfinished line is |held|. Each line gets |label| in front. */
void lines_add(struct lines *lines, struct held *held, const char *label, const char *bytes,
               size_t length);
/* Writes the unfinished line now, unless another one is open. */
void lines_show(struct lines *lines, struct held *held);
/* Writes the rest of a task and frees |held|. */
void lines_end(struct lines *lines, struct held *held, bool adds_newline);
/* Frees |held|, of which nothing was shown, without writing it. */
void lines_drop(struct held *held);
/* Drops the bytes that came after the task's last commit. Only lines_end() may follow. */
void lines_drop_uncommitted(struct held *held);

/* Adds |bytes| to |kept|, and drops its oldest lines beyond |max_bytes|. A NUL becomes SUB. */
void lines_keep_last(struct strbuf *kept, const char *bytes, size_t length, size_t max_bytes);

static inline uint64_t held_bytes(const struct held *held)
{
    return held->file_bytes + held->text.length;
}

#endif
