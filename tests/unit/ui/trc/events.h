/* SPDX-License-Identifier: BSD-3-Clause */
/* Events as one line of text each, for tests of what reads and writes them. */
#ifndef TESTS_TRC_EVENTS_H
#define TESTS_TRC_EVENTS_H

#include "base/str.h"
#include "tap.h"

#include "pvmtrc.h"

static inline void add_value(struct strbuf *text, const struct trc_field *field, int i)
{
    if (field->type == TRC_TEXT)
        strbuf_addf(text, "'%s'", field->texts[i]);
    else if (field->type == TRC_FLOAT || field->type == TRC_DOUBLE)
        strbuf_addf(text, "%.2f", field->reals[i]);
    else
        strbuf_addf(text, "%lld", field->ints[i]);
}

/* "send> 12.000005 t40001 MC=5 MDL=[1 2]"; > entered, < left. |argument| is a strbuf. */
static inline void tell_event(void *argument, const struct trc_event *event)
{
    struct strbuf *text = argument;
    strbuf_addf(text, "%s%s %lld.%06lld t%x", event->name,
                event->step == TRC_ENTERED ? ">" : event->step == TRC_LEFT ? "<" : "",
                event->time_us / 1000000, event->time_us % 1000000, (unsigned)event->tid);
    for (int i = 0; i < event->field_count; i++) {
        const struct trc_field *field = &event->fields[i];
        strbuf_addf(text, " %s=%s", field->name, field->is_array ? "[" : "");
        for (int value = 0; value < field->count; value++) {
            strbuf_addf(text, "%s", value > 0 ? " " : "");
            add_value(text, field, value);
        }
        strbuf_addf(text, "%s", field->is_array ? "]" : "");
    }
    strbuf_addf(text, "\n");
}

#endif
