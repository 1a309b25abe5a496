/* SPDX-License-Identifier: BSD-3-Clause */
/* One line names the first few hosts. */
#include "run/mirror/progress.h"

#include "run/util/system.h"

#include <string.h>

#define ADVICE                                                                                     \
    "To send less, list entries in .pvmignore, or name the files with --transfer and --basefile"

enum {
    MIB = 1 << 20,
    GIB = 1 << 30,
    LARGE_BYTES = 8 * MIB,
    LINE_BYTES = 160,
    FIRST_PAUSE_US = 5 * US_PER_S,
    LAST_PAUSE_US = 60 * US_PER_S
};

const char *size_text(uint64_t bytes, char text[SIZE_TEXT_BYTES])
{
    if (bytes < GIB)
        str_format(text, SIZE_TEXT_BYTES, "%.1f MiB", (double)bytes / MIB);
    else
        str_format(text, SIZE_TEXT_BYTES, "%.1f GiB", (double)bytes / GIB);
    return text;
}

bool transfer_is_large(struct transfer_count count)
{
    return count.total_bytes >= LARGE_BYTES;
}

const char *transfer_announcement(const char *host, uint64_t bytes, char line[TRANSFER_LINE_BYTES])
{
    str_format(line, TRANSFER_LINE_BYTES, "sending %s to %s; later runs send only changes. " ADVICE,
               size_text(bytes, (char[SIZE_TEXT_BYTES]){0}), host);
    return line;
}

void transfer_describe(struct strbuf *line, const char *host, const char *verb,
                       struct transfer_count count)
{
    char done[SIZE_TEXT_BYTES], total[SIZE_TEXT_BYTES];
    if (!transfer_is_large(count) || line->length > LINE_BYTES)
        return;
    text_addf(line, "%s%s %s %s of %s", line->length > 0 ? ", " : "sending this directory: ", host,
              verb, size_text(count.done_bytes, done), size_text(count.total_bytes, total));
}

bool transfer_timer_tick(struct transfer_timer *timer, const struct strbuf *line)
{
    const bool has_begun = timer->due_us != 0;
    if (line->length == 0)
        timer->due_us = 0;
    if (line->length == 0 || now_us() < timer->due_us)
        return false;
    timer->pause_us = has_begun ? MIN_OF(2 * timer->pause_us, LAST_PAUSE_US) : FIRST_PAUSE_US;
    timer->due_us = now_us() + timer->pause_us;
    return has_begun;
}
