/* SPDX-License-Identifier: BSD-3-Clause */
/* Checks the names, and looks at the runs once a second. */
#include "console/tasks/drain.h"

#include "base/str.h"
#include "console/common/out.h"

#include <string.h>

static bool is_among(const char *name, char **names, int count)
{
    for (int i = 0; i < count; i++)
        if (str_equal(names[i], name))
            return true;
    return false;
}

/* A deletion that would fail must do so before the wait. */
static bool can_delete(char **names, int count)
{
    struct pvmhostinfo *hosts;
    int host_count = 0, staying = 0;
    if (pvm_config(&host_count, NULL, &hosts) < 0)
        return false;
    for (int i = 0; i < count; i++) {
        int found = 0;
        while (found < host_count && !str_equal(hosts[found].hi_name, names[i]))
            found++;
        if (found == host_count)
            return !explain_no_host(names[i]);
    }
    for (int i = 0; i < host_count; i++)
        staying += !is_among(hosts[i].hi_name, names, count);
    if (staying == 0)
        out_refuse("no host would be left; `halt` ends the virtual machine");
    return staying > 0;
}

/* |told| has the former lines, behind a line end. */
static void tell_news(struct strbuf *told, const char *lines)
{
    for (const char *line = lines, *end; (end = strchr(line, '\n')); line = end + 1) {
        struct strbuf whole = {0};
        strbuf_addf(&whole, "\n%.*s\n", (int)(end - line), line);
        if (!strstr(strbuf_text(told), strbuf_text(&whole)))
            out_explain("%.*s", (int)(end - line), line);
        strbuf_fini(&whole);
    }
    strbuf_fini(told);
    strbuf_addf(told, "\n%s", lines);
}

static bool at_once(const struct console *console)
{
    return true;
}

/* Returns 0, a PVM error, or 1 after a signal. */
static int await(struct console *console, struct pvmjobs_drain *drain)
{
    struct strbuf told = {0};
    enum wait_result result = WAIT_LATE;
    int awaited = 0;
    while (result == WAIT_LATE) {
        const char *lines;
        awaited = pvmjobs_drain_look(drain, &lines);
        if (awaited < 0)
            break;
        tell_news(&told, lines);
        result = console_wait_until(console, awaited ? NULL : at_once, 1);
    }
    strbuf_fini(&told);
    if (result == WAIT_LOST)
        return PvmSysErr;
    return awaited < 0 ? awaited : result != WAIT_IDLE;
}

struct pvmjobs_drain *drain_hosts(struct console *console, char **names, int count)
{
    struct pvmjobs_drain *drain = NULL;
    if (!can_delete(names, count))
        return NULL;
    if (!console->is_interactive)
        signals_end_on_interrupt();
    int status = pvmjobs_drain_open(&drain, names, count);
    if (status == 0)
        status = await(console, drain);
    if (status == 0)
        return drain;
    out_refuse("delete: %s; no host was deleted, and all take jobs again",
               status < 0 ? pvm_text(status) : "interrupted");
    pvmjobs_drain_close(drain);
    return NULL;
}
