/* SPDX-License-Identifier: BSD-3-Clause */
/* Why the last call failed: see the header. */
#include "client/reason.h"

#include "client/state.h"

#include <string.h>

enum { REASON_BYTES = 2048, REASONS_BYTES_MAX = 64 * 1024 };

static bool has_line(const char *lines, const char *line, size_t length)
{
    for (const char *end; (end = strchr(lines, '\n')); lines = end + 1) {
        if ((size_t)(end - lines) == length && memcmp(lines, line, length) == 0)
            return true;
    }
    return false;
}

void reason_lines_add(struct strbuf *lines, const char *text)
{
    while (*text && lines->length < REASONS_BYTES_MAX) {
        const size_t length = strcspn(text, "\n");
        if (length > 0 && !has_line(strbuf_text(lines), text, length))
            strbuf_addf(lines, "%.*s\n", (int)length, text);
        text += length + (text[length] == '\n');
    }
}

static void drop_others(struct reasons *reasons, int code)
{
    if (!reasons->is_gathering || (reasons->code != 0 && reasons->code != code))
        strbuf_fini(&reasons->lines);
    reasons->code = code;
}

static void gather(struct reasons *reasons, int code, const char *text)
{
    drop_others(reasons, code);
    reasons->is_gathering = true;
    reason_lines_add(&reasons->lines, text);
}

int reason_give_args(struct client *client, int code, const char *format, va_list args)
{
    char text[REASON_BYTES];
    str_format_args(text, sizeof(text), format, args);
    gather(&client->thread->reasons, code, text);
    return code;
}

int reason_give(struct client *client, int code, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    reason_give_args(client, code, format, args);
    va_end(args);
    return code;
}

void reasons_take(struct client *client, const char *lines)
{
    if (*lines)
        gather(&client->thread->reasons, 0, lines);
}

void reasons_settle(struct client *client, int code)
{
    drop_others(&client->thread->reasons, code);
    client->thread->reasons.is_gathering = false;
}

const char *reasons_text(const struct client *client)
{
    return strbuf_text(&client->thread->reasons.lines);
}
