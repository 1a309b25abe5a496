/* SPDX-License-Identifier: BSD-3-Clause */
/* Splits command lines by the rules in line.h. It expands neither aliases nor variables. */
#include "console/common/line.h"

#include "base/mem.h"

#include <stdbool.h>
#include <string.h>

void words_join(struct strbuf *text, int count, char *const *words)
{
    for (int i = 0; i < count; i++)
        strbuf_addf(text, "%s%s", i > 0 ? " " : "", words[i]);
}

static int is_blank(char c)
{
    return c && strchr(" \t\r\n\f\v", c);
}

/* Reads the word at *at into |word|, which has room for the rest of the line, and advances *at.
 * Returns an unmatched quote or backslash, or 0. */
static char word_read(const char **at, char *word)
{
    const char *from = *at;
    while (*from && !is_blank(*from)) {
        const char mark = *from;
        if (mark == '"' || mark == '\'') {
            const char *end = strchr(from + 1, mark);
            const size_t length = end ? (size_t)(end - from) - 1 : strlen(from + 1);
            memcpy(word, from + 1, length);
            word += length;
            *word = '\0';
            if (!end)
                return mark;
            from = end + 1;
            continue;
        }
        *word = '\0';
        if (mark == '\\' && *++from == '\0')
            return mark;
        *word++ = *from++;
    }
    *word = '\0';
    *at = from;
    return 0;
}

static enum line_result words_read(const char *line, char *scratch, struct word_list *words,
                                   char *unmatched)
{
    for (;;) {
        while (is_blank(*line))
            line++;
        if (*line == '\0' || *line == '#')
            return LINE_OK;
        const char mark = word_read(&line, scratch);
        if (mark) {
            *unmatched = mark;
            return LINE_UNMATCHED;
        }
        if (word_list_add(words, scratch) < 0)
            return LINE_NO_MEMORY;
    }
}

enum line_result line_split(const char *line, struct word_list *words, char *unmatched)
{
    *words = (struct word_list){0};
    char *scratch = mem_alloc(strlen(line) + 1);
    if (!scratch)
        return LINE_NO_MEMORY;
    const enum line_result result = words_read(line, scratch, words, unmatched);
    mem_free(scratch);
    if (result != LINE_OK)
        word_list_fini(words);
    return result;
}

enum line_result line_split_typed(const char *line, struct word_list *words, size_t *start)
{
    *words = (struct word_list){0};
    char *scratch = mem_alloc(strlen(line) + 1);
    enum line_result result = scratch ? LINE_OK : LINE_NO_MEMORY;
    const char *at = line;
    for (bool is_last = false; result == LINE_OK && !is_last;) {
        while (is_blank(*at))
            at++;
        *start = (size_t)(at - line);
        if (*at == '#')
            result = LINE_UNMATCHED;
        is_last = word_read(&at, scratch) || *at == '\0';
        if (word_list_add(words, scratch) < 0)
            result = LINE_NO_MEMORY;
    }
    mem_free(scratch);
    if (result != LINE_OK)
        word_list_fini(words);
    return result;
}

void line_quote(struct strbuf *text, const char *word)
{
    for (const char *at = word; *at; at++) {
        if (is_blank(*at) || strchr("\"'\\", *at) || (*at == '#' && at == word))
            strbuf_add(text, "\\", 1);
        strbuf_add(text, at, 1);
    }
}
