/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads and words the paths between hosts. */
#include "console/status/reach.h"

#include "base/mem.h"
#include "console/common/inquire.h"
#include "console/common/out.h"
#include "publish/host_table.h"

#include <poll.h>
#include <pvm3.h>
#include <string.h>

enum { RETURN_TRIES = 100, RETURN_PAUSE_MS = 100 }; /* as long as a login may take */

char *reach_paths(int tid)
{
    const char *report = inquire_quietly("paths", pvm_tidtohost(tid));
    return *report ? mem_strdup(report) : NULL;
}

static bool is_about(struct facts *facts, const char *name)
{
    return str_equal(facts_text(facts, "host", ""), name);
}

void reach_path_of(const char *paths, const char *name, char text[PATH_TEXT_BYTES])
{
    str_copy(text, PATH_TEXT_BYTES, "udp");
    FACTS_EACH(facts, paths)
        if (is_about(&facts, name))
            path_describe(&facts, text);
}

bool reach_lists(const char *report, const char *name)
{
    bool is_listed = false;
    FACTS_EACH(facts, report)
        if ((is_listed = is_about(&facts, name)))
            break;
    return is_listed;
}

bool reach_is_lost(const char *paths, const char *name)
{
    bool is_lost = false;
    FACTS_EACH(facts, paths)
        is_lost |= is_about(&facts, name) && facts_number(&facts, "lost", -1) >= 0;
    return is_lost;
}

static int tid_if_it_answers(char *name)
{
    const int errors = pvm_setopt(PvmAutoErr, 0);
    const int tid = pvm_mstat(name) == PvmOk ? host_table_tid(name) : 0;
    pvm_setopt(PvmAutoErr, errors);
    return MAX_OF(tid, 0);
}

int reach_await(int tid, char *name, char text[PATH_TEXT_BYTES])
{
    int host = 0;
    for (int tries = 0; !host && tries < RETURN_TRIES; tries++) {
        poll(NULL, 0, RETURN_PAUSE_MS);
        char *paths = reach_paths(tid);
        reach_path_of(paths, name, text);
        host = reach_is_lost(paths, name) ? 0 : tid_if_it_answers(name);
        mem_free(paths);
    }
    return host;
}

void reach_explain_pairs(const char *hosts)
{
    FACTS_EACH(facts, hosts) {
        for (const char *names = facts_text(&facts, "unreached", ""); *names;) {
            char name[PATH_TEXT_BYTES];
            const size_t length = strcspn(names, " ");
            str_format(name, sizeof(name), "%.*s", (int)length, names);
            names += names[length] ? length + 1 : length;
            if (reach_lists(hosts, name))
                out_explain("%s does not reach %s, directly or through one other host, so its "
                            "messages wait; open PVM_PORTS between them, or add both from one "
                            "computer",
                            facts_text(&facts, "host", "-"), name);
        }
    }
}

void reach_explain(void)
{
    reach_explain_pairs(inquire_quietly("versions", 0));
}
