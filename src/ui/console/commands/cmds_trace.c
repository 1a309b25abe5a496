/* SPDX-License-Identifier: BSD-3-Clause */
/* The command trace: sets the event mask, buffer size and level of detail for tasks spawned here
 * (CON-22). The library stores all three and passes them to children. */
#include "console/commands/cmds.h"

#include "base/check.h"
#include "base/str.h"
#include "console/tasks/record.h"
#include "tracer/mask.h"

#include <pvmtev.h>
#include <stdlib.h>
#include <string.h>

enum { EVENTS = TEV_MAX + 1, COLUMNS = 4 };

const char *event_name(int index)
{
    return index < EVENTS ? pvmtevinfo[index].name : NULL;
}

void trace_usual(void)
{
    Pvmtmask mask;
    mask_for_xpvm(mask);
    pvm_settmask(PvmTaskChild, mask);
}

/* ---- showing ---- */

/* These are made by daemons and tools, whatever the mask says. */
static bool is_hidden(int event)
{
    return event == TEV_NEWTASK || event == TEV_ENDTASK || event == TEV_SPNTASK ||
           event == TEV_TIMING || event == TEV_PROFILING;
}

static int names_compare(const void *a, const void *b)
{
    return strcmp(pvmtevinfo[*(const int *)a].name, pvmtevinfo[*(const int *)b].name);
}

/* Alphabetically down the columns. */
static void mask_print(void)
{
    int events[EVENTS];
    int count = 0;
    Pvmtmask mask;
    pvm_gettmask(PvmTaskChild, mask);
    for (int i = 0; i < EVENTS; i++)
        if (!is_hidden(i))
            events[count++] = i;
    qsort(events, (size_t)count, sizeof(events[0]), names_compare);
    const int rows = (count + COLUMNS - 1) / COLUMNS;
    for (int i = 0; i < rows * COLUMNS; i++) {
        const int at = i % COLUMNS * rows + i / COLUMNS;
        const char *end = i % COLUMNS == COLUMNS - 1 ? "\n" : " ";
        if (at < count)
            out_head(" %c %-15s%s", TEV_MASK_CHECK(mask, events[at]) ? '*' : ' ',
                     pvmtevinfo[events[at]].name, end);
        else
            out_head("%s", end);
    }
    out_list("events");
    for (int i = 0; i < count && out_is_json(); i++)
        if (TEV_MASK_CHECK(mask, events[i]))
            out_text(NULL, "", pvmtevinfo[events[i]].name);
    out_list_end();
}

/* ---- arguments ---- */

static int detail_set(const char *word)
{
    const int now = pvm_getopt(PvmTraceOptions), wanted = word ? trace_option_parse(word) : 0;

    if (wanted)
        pvm_setopt(PvmTraceOptions, wanted);
    else if (word)
        out_say("\nError:  Unknown Trace Option \"%s\"\n\n", word);
    else if (now >= PvmTraceFull && now <= PvmTraceCount)
        out_text("opt", "\nTrace Options set to \"%s\"\n\n", trace_option_name(now));
    return word && !wanted;
}

static int buffer_set(const char *word)
{
    if (word)
        return pvm_setopt(PvmTraceBuffer, loose_number(word)) == PvmBadParam;
    out_number("buf", "\nTrace Buffering set to %d bytes\n\n", pvm_getopt(PvmTraceBuffer));
    return 0;
}

/* "send" or "pvm_send"; "*" = all. */
static int event_set(const char *word, bool is_on)
{
    Pvmtmask mask;

    pvm_gettmask(PvmTaskChild, mask);
    const bool found = mask_change(mask, word, is_on);
    pvm_settmask(PvmTaskChild, mask);
    if (!found)
        out_say("no such event \"%s\"\n", word);
    return !found;
}

int command_trace(struct console *console, int argc, char **argv)
{
    bool is_on = true;
    int status = 0;
    if (record_is_command(argc, argv))
        return record_run(console, argc, argv);
    if (argc == 1)
        mask_print();
    for (int i = 1; i < argc; i++) {
        const char *word = argv[i];
        const bool is_buffer = str_equal(word, "buf");
        if (str_equal(word, "+") || str_equal(word, "-"))
            is_on = *word == '+';
        else if (str_equal(word, "xpvm"))
            trace_usual();
        else if (is_buffer || str_equal(word, "opt")) {
            const char *value = argv[i + 1];
            status |= is_buffer ? buffer_set(value) : detail_set(value);
            i += value != NULL;
        } else {
            status |= event_set(word, is_on);
        }
    }
    return status;
}
