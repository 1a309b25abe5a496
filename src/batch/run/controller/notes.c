/* SPDX-License-Identifier: BSD-3-Clause */
/* Remembers the lines that were told, up to a limit. */
#include "run/controller/notes.h"

enum { NOTES_TOLD_MAX = 20 };

void notes_tell(struct notes *notes, struct display *display, const char *host, struct rd text)
{
    const size_t count = words_count(&notes->told);
    struct strbuf line = {0};
    text_addf(&line, "%s: %.*s", host, (int)rd_left(&text), (const char *)text.at);
    if (count < NOTES_TOLD_MAX && !words_have(&notes->told, line.text)) {
        words_add(&notes->told, line.text);
        display_say(display, "%s", line.text);
        if (count + 1 == NOTES_TOLD_MAX)
            display_say(display, "further such warnings are not shown");
    }
    strbuf_fini(&line);
}

void notes_fini(struct notes *notes)
{
    strbuf_fini(&notes->told);
}
