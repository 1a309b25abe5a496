/* SPDX-License-Identifier: BSD-3-Clause */
/* Splits command lines by the rules in line.h. It expands neither aliases nor variables. */
#include "console/common/line.h"

#include "base/mem.h"

#include <stdbool.h>
#include <string.h>

#define BLANKS " \t\r\n\f\v"

void words_join(struct strbuf *text, int count, char *const *words)
{
    for (int i = 0; i < count; i++)
        strbuf_addf(text, "%s%s", i > 0 ? " " : "", words[i]);
}

/* Reads the word at *at into |word|, which has room for the rest of the line, and advances *at.
 * Returns an unmatched quote or backslash, or 0. */
static char word_read(const char **at, char *word)
{
    char open = 0;

    for (; **at && (open || !strchr(BLANKS, **at)); ++*at) {
        if (**at == open)
            open = 0;
        else if (!open && (**at == '"' || **at == '\'' || (**at == '\\' && !(*at)[1])))
            open = **at;
        else if (!open && **at == '\\')
            *word++ = *++*at;
        else
            *word++ = **at;
    }
    *word = '\0';
    return open;
}

enum line_result line_split(const char *line, struct word_list *words, char *unmatched)
{
    *words = (struct word_list){0};
    char *scratch = mem_alloc(strlen(line) + 1);
    enum line_result result = scratch ? LINE_OK : LINE_NO_MEMORY;

    while (result == LINE_OK && *(line += strspn(line, BLANKS)) && *line != '#') {
        *unmatched = word_read(&line, scratch);
        if (*unmatched)
            result = LINE_UNMATCHED;
        else if (word_list_add(words, scratch) < 0)
            result = LINE_NO_MEMORY;
    }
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
        at += strspn(at, BLANKS);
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
        if (strchr(BLANKS "\"'\\", *at) || (*at == '#' && at == word))
            strbuf_add(text, "\\", 1);
        strbuf_add(text, at, 1);
    }
}
