/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads single facts from reports and mailboxes. */
#include "run/protocol/ask.h"

#include "base/each.h"
#include "base/report.h"

#include <pvm3.h>
#include <string.h>

#pragma weak pvm_inquire /* the console also starts with the original's library */

bool machine_ask(const char *topic, bool own, const char *field, struct strbuf *value)
{
    struct report_line line;
    char *report;
    text_cut(value, 0);
    if (pvm_inquire((char *)topic, own ? pvm_tidtohost(pvm_mytid()) : 0, 0, &report) < 0)
        return false;
    for (const char *at = report; report_next(&at, &line);) {
        const int quote = line.length >= 2 && *line.value == '"' ? 1 : 0; /* bytes on each side */
        if (str_equal(line.name, field))
            text_addf(value, " %.*s ", (int)line.length - 2 * quote, line.value + quote);
    }
    return value->length > 0;
}

bool machine_lists(const char *topic, const char *field, const char *word, bool fallback)
{
    struct strbuf value = {0}, wanted = {0};
    bool is_listed = fallback;
    text_addf(&wanted, " %s ", word);
    if (machine_ask(topic, true, field, &value))
        is_listed = strstr(value.text, wanted.text);
    strbuf_fini(&value);
    strbuf_fini(&wanted);
    return is_listed;
}

void machine_list_boxes(const char *prefix, struct strbuf *names)
{
    struct pvmmboxinfo *boxes;
    int count = 0;
    pvm_getmboxinfo((char *)prefix, &count, &boxes);
    ARRAY_EACH(each, boxes, count)
        if (str_has_prefix(each->mi_name, prefix))
            words_add(names, each->mi_name + strlen(prefix));
}

bool machine_has_entry(const char *box)
{
    int count = 0;
    return pvm_getmboxinfo((char *)box, &count, NULL) == 0 && count > 0;
}
