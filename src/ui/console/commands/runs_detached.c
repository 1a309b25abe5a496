/* SPDX-License-Identifier: BSD-3-Clause */
/* Starts `pvm-run --runs`. */
#include "console/commands/runs_detached.h"

#include "base/mem.h"
#include "console/commands/cmds.h"
#include "run/detached/verbs.h"
#include "wire/holders.h"

#include <stdio.h>
#include <string.h>

bool runs_can_ask(const struct console *console)
{
    char *report;
    if (console->tid <= 0)
        return false;
    return pvm_inquire("absent", pvm_tidtohost(console->tid), 0, &report) < 0 ||
           !strstr(report, "waits 1");
}

bool runs_is_detached(const char *name)
{
    char box[256];
    str_format(box, sizeof(box), HOLDERS_RUN "%s", name);
    return pvm_recvinfo(box, 0, PvmMboxDefault) > 0;
}

/* The words are |first| and then |count| of |rest|. */
static int call_helper(struct console *console, const char *first, char *const *rest, size_t count)
{
    if (out_is_json())
        return NOT_DETACHED;
    char **argv = (char **)mem_calloc(count + 4, sizeof(*argv));
    if (!argv) {
        out_explain("no memory; close other programs");
        return 1;
    }
    argv[0] = "run";
    argv[1] = VERBS_OPTION;
    argv[2] = (char *)first;
    for (size_t i = 0; i < count; i++)
        argv[3 + i] = rest[i];
    fflush(stdout);
    const int status = helper_run(console, (int)count + 3, argv);
    mem_free((void *)argv);
    return status == VERBS_NO_RUN ? NOT_DETACHED : status;
}

bool runs_list_detached(struct console *console, const struct viewer *viewer)
{
    char **names = (char **)mem_calloc(viewer->count + 1, sizeof(*names));
    size_t count = 0;
    for (size_t i = 0; names && i < viewer->count; i++)
        if (viewer->runs[i]->report.home.is_detached)
            names[count++] = (char *)viewer->runs[i]->entry.name;
    const int status = call_helper(console, "--", names, count);
    mem_free((void *)names);
    return status != NOT_DETACHED;
}

/* A command that waits for days must not end with this host's daemon. */
int runs_call_detached(const struct runs_call *call)
{
    if (!call->console->is_interactive && call->console->tid > 0) {
        viewer_close(call->viewer);
        pvm_exit();
        call->console->tid = 0;
    }
    return call_helper(call->console, call->name, call->argv, (size_t)call->argc);
}
