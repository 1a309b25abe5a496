/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads releases from the daemons' reports, and describes this installation. */
#include "console/common/versions.h"

#include "base/each.h"
#include "base/mem.h"
#include "base/version.h"
#include "console/common/console.h"
#include "console/common/inquire.h"
#include "console/common/out.h"
#include "system/self.h"

#include <limits.h>
#include <stdio.h>

/* Its daemons do not report a version. */
static const char first_release[] = "0.1.0";

/* Initialises |facts| in any case. */
static bool ask_host_of(int tid, const char *topic, struct facts *facts)
{
    const char *report = tid > 0 ? inquire_quietly(topic, tid) : "";
    facts_init(facts);
    return facts_next(facts, &report);
}

/* ---- all hosts ---- */

void versions_read(struct versions *versions, const char *report)
{
    struct map *all = &versions->by_host;
    bool differ = false;
    map_init(all);
    FACTS_EACH(facts, report) {
        char *release = mem_strdup(facts_text(&facts, "version", first_release));
        if (release && map_put(all, (uint64_t)facts_tid(&facts, "tid"), release) == 0)
            differ |= !str_equal(release, all->entries[0].value);
        else
            mem_free(release);
    }
    if (!differ)
        versions_fini(versions);
}

void versions_ask(struct versions *versions, const struct console *console)
{
    struct facts own;
    if (!ask_host_of(console->tid, "mixed", &own)) /* the first release */
        versions_read(versions, inquire_quietly("host", 0));
    else
        versions_read(versions,
                      facts_number(&own, "mixed", 0) > 0 ? inquire_quietly("versions", 0) : "");
    facts_fini(&own);
}

/* Puts the tids of the hosts in |report| into |hosts|. Returns false if not all were asked. */
static bool read_answered(const char *report, struct map *hosts)
{
    bool is_alone = false, has_failed = false;
    FACTS_EACH(facts, report) {
        has_failed |= map_put(hosts, (uint64_t)facts_tid(&facts, "tid"), hosts) != 0;
        is_alone = hosts->count == 1 && str_equal(facts_text(&facts, "role", ""), "waits");
    }
    if (is_alone)
        out_explain("this host reaches no majority, so daemons and tasks of other hosts may "
                    "remain; run `pvm halt` there");
    return hosts->count > 0 && !is_alone && !has_failed;
}

void versions_explain_silent(void)
{
    struct pvmhostinfo *hosts = NULL;
    struct map answered = {0};
    int count = 0;
    const int report = pvm_setopt(PvmAutoErr, 0);
    const int status = pvm_config(&count, NULL, &hosts);
    pvm_setopt(PvmAutoErr, report);
    if (status >= 0 && count > 1 && read_answered(inquire_quietly("versions", 0), &answered)) {
        ARRAY_EACH(host, hosts, count)
            if (!map_get(&answered, (uint64_t)host->hi_tid))
                out_explain("host %s does not answer, so its daemon and tasks may remain; if so, "
                            "kill that pvmd",
                            host->hi_name);
    }
    map_fini(&answered);
}

void versions_fini(struct versions *versions)
{
    map_free_values(&versions->by_host);
}

const char *versions_of(const struct versions *versions, int host_tid)
{
    const char *release = map_get(&versions->by_host, (uint64_t)host_tid);
    return release ? release : "?";
}

void versions_explain_no_status(int tid)
{
    static bool is_explained;
    struct facts host;
    if (is_explained)
        return;
    is_explained = ask_host_of(tid, "host", &host) && !facts_text(&host, "version", NULL);
    if (is_explained)
        out_explain("host \"%s\" runs PVM %s, which does not report exit statuses; `pvm ps -ae` "
                    "shows them", facts_text(&host, "host", "?"), first_release);
    facts_fini(&host);
}

/* ---- this host ---- */

/* Leaves |text| alone unless the package has left a line beside the |program|. */
static void read_installed_by(const char *program, char *text, int bytes)
{
    char path[PATH_MAX];
    const char *slash = strrchr(program, '/');
    if (!slash)
        return;
    str_format(path, sizeof(path), "%.*s/../lib/pvm3/installed_by", (int)(slash - program),
               program);
    FILE *file = fopen(path, "r");
    if (!file)
        return;
    if (fgets(text, bytes, file))
        text[strcspn(text, "\r\n")] = '\0';
    fclose(file);
}

static void describe_daemon(struct facts *daemon)
{
    const char *release = facts_text(daemon, "version", first_release);
    const char *program = facts_text(daemon, "program", "");
    out_text("daemon_release", "", release);
    out_text("daemon_program", "", program);
    if (out_is_json())
        return;
    out_explain("daemon %s%s%s", release, *program ? ", " : "", program);
    if (!str_equal(release, PVM_RELEASE))
        out_explain("this daemon is %s, this console " PVM_RELEASE "; both work together; to "
                    "update the daemon, `halt` and start again", release);
}

void versions_describe(const struct console *console)
{
    char program[PATH_MAX] = "", installed_by[256] = "built from source; make install";
    struct facts daemon;
    self_program(program, sizeof(program));
    read_installed_by(program, installed_by, sizeof(installed_by));
    out_text("release", "", PVM_RELEASE);
    out_text("program", "", program);
    out_text("installed_by", "", installed_by);
    if (!out_is_json())
        out_explain("console " PVM_RELEASE ", %s (%s)", program, installed_by);
    if (ask_host_of(console->tid, "host", &daemon))
        describe_daemon(&daemon);
    facts_fini(&daemon);
}
