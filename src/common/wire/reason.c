/* SPDX-License-Identifier: BSD-3-Clause */
/* Lists of reasons, and the sentences of journals that have no codes. */
#include "wire/reason.h"

#include "base/check.h"
#include "base/each.h"

#include <string.h>

/* There is room for the refusal of every host that a virtual machine can have. */
enum { LINES_BYTES_MAX = 64 * 1024, REFUSALS_BYTES_MAX = 8 * 1024 * 1024 };

/* As PVM 4.2.0 and earlier have stored them. */
static const struct stored_text {
    enum reason_code code;
    const char *start, *words;
} stored_texts[] = {
    {REASON_RUN_CANCELLED, "it was cancelled", ""},
    {REASON_RUN_HALTED, "--halt-on-error has stopped it", ""},
    {REASON_JOB_CANCELLED, "cancelled by `pvm runs`", ""},
    {REASON_DROP_FAILED, "drop ", " has failed: "},
};

enum reason_code reason_code_of(uint64_t code, const char *text)
{
    if (code != REASON_UNCODED)
        return code <= UINT8_MAX ? (enum reason_code)code : REASON_OTHER;
    ARRAY_EACH(row, stored_texts, ARRAY_LEN(stored_texts)) {
        if (text && str_has_prefix(text, row->start) && strstr(text, row->words))
            return row->code;
    }
    return REASON_OTHER;
}

/* ---- lists ---- */

static bool has_line(const char *lines, const char *line, size_t length)
{
    for (const char *end; (end = strchr(lines, '\n')); lines = end + 1) {
        if ((size_t)(end - lines) == length && memcmp(lines, line, length) == 0)
            return true;
    }
    return false;
}

/* Adds the first line of |text|, and returns the rest. */
static const char *add_line(struct reason_lines *lines, enum reason_code code, const char *text)
{
    const size_t length = strcspn(text, "\n");
    const size_t bytes_max = reason_refuses_host(code) ? REFUSALS_BYTES_MAX : LINES_BYTES_MAX;
    if (length > 0 && lines->text.length < bytes_max &&
        !has_line(strbuf_text(&lines->text), text, length)) {
        strbuf_addf(&lines->text, "%.*s\n", (int)length, text);
        strbuf_add(&lines->codes, &(char){(char)code}, 1);
    }
    return text[length] ? text + length + 1 : text + length;
}

void reason_lines_add(struct reason_lines *lines, enum reason_code code, const char *text)
{
    while (*text)
        text = add_line(lines, code, text);
}

void reason_lines_add_all(struct reason_lines *lines, const struct reason_lines *more)
{
    const char *text = strbuf_text(&more->text);
    for (size_t i = 0; *text; i++)
        text = add_line(lines, reason_lines_code(more, i), text);
}

enum reason_code reason_lines_code(const struct reason_lines *lines, size_t index)
{
    return index < lines->codes.length ? (uint8_t)lines->codes.text[index] : REASON_UNCODED;
}

void reason_lines_fini(struct reason_lines *lines)
{
    strbuf_fini(&lines->text);
    strbuf_fini(&lines->codes);
}
