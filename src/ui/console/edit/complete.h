/* SPDX-License-Identifier: BSD-3-Clause */
/* Word completion for the line editor and for shells. It may block to ask the daemon for hosts and
 * tasks. */
#ifndef CONSOLE_EDIT_COMPLETE_H
#define CONSOLE_EDIT_COMPLETE_H

#include "base/str.h"
#include "console/edit/candidates.h"
#include "console/common/console.h"

struct completion {
    struct word_list words;       /* of the line; the last one is being typed, and may be empty */
    size_t start;                 /* of that word in the line */
    struct candidates candidates; /* sorted, and without quotes */
};

/* Finds the candidates for the last word of |line|, which ends at the cursor. The line of a shell
 * may begin with options of pvm itself, and gets no files. Free with completion_fini(). */
void complete(const struct console *console, const char *line, bool is_of_shell,
              struct completion *completion);
void completion_fini(struct completion *completion);
/* Appends the text that takes the place of the last word. False if that would add nothing. */
bool completion_text(const struct completion *completion, struct strbuf *text);

#endif
