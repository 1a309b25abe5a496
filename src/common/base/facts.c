/* SPDX-License-Identifier: BSD-3-Clause */
/* Splits a report into records and looks up their fields. */
#include "base/facts.h"

#include "base/json.h"

#include <stdlib.h>

void facts_fini(struct facts *facts)
{
    arena_fini(&facts->texts);
}

bool facts_next(struct facts *facts, const char **at)
{
    struct report_line line;
    facts->count = 0;
    arena_reset(&facts->texts);
    while (report_next(at, &line)) {
        if (line.name[0] && facts->count < FACTS_MAX)
            facts->lines[facts->count++] = line;
        else if (!line.name[0] && facts->count > 0)
            break;
    }
    return facts->count > 0;
}

static const struct report_line *line_find(const struct facts *facts, const char *name)
{
    for (size_t i = 0; i < facts->count; i++)
        if (str_equal(facts->lines[i].name, name))
            return &facts->lines[i];
    return NULL;
}

const char *facts_text(struct facts *facts, const char *name, const char *fallback)
{
    const struct report_line *line = line_find(facts, name);
    struct strbuf value = {0};
    if (!line)
        return fallback;
    const char *text = json_read_text(line->value, &value)
                           ? arena_strndup(&facts->texts, strbuf_text(&value), value.length)
                           : NULL;
    strbuf_fini(&value);
    return text ? text : fallback;
}

double facts_number(const struct facts *facts, const char *name, double fallback)
{
    const struct report_line *line = line_find(facts, name);
    return line && *line->value != '"' ? strtod(line->value, NULL) : fallback;
}

int facts_tid(struct facts *facts, const char *name)
{
    const char *text = facts_text(facts, name, "");
    return facts_next_tid(&text);
}

int facts_next_tid(const char **at)
{
    char *end;
    if (**at != 't')
        return 0;
    const unsigned long tid = strtoul(*at + 1, &end, 16);
    *at = *end ? end + 1 : end;
    return tid <= INT32_MAX ? (int)tid : 0;
}
