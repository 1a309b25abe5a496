/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads releases from the daemons' reports, and describes this installation. */
#include "console/common/versions.h"

#include "base/each.h"
#include "base/map.h"
#include "base/version.h"
#include "console/common/console.h"
#include "console/common/inquire.h"
#include "console/common/out.h"
#include "system/self.h"

#include <limits.h>
#include <stdio.h>

/* ---- all hosts ---- */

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
    const char *release = facts_text(daemon, "version", "");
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
    struct facts daemon = {0};
    self_program(program, sizeof(program));
    read_installed_by(program, installed_by, sizeof(installed_by));
    out_text("release", "", PVM_RELEASE);
    out_text("program", "", program);
    out_text("installed_by", "", installed_by);
    if (!out_is_json())
        out_explain("console " PVM_RELEASE ", %s (%s)", program, installed_by);
    const char *report = console->tid > 0 ? inquire_quietly("host", console->tid) : "";
    if (facts_next(&daemon, &report))
        describe_daemon(&daemon);
    facts_fini(&daemon);
}
