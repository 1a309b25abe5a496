/* SPDX-License-Identifier: BSD-3-Clause */
/* The command runs: the list, one run, and the table of verbs. */
#include "console/commands/cmds.h"
#include "console/common/run_text.h"
#include "console/commands/runs_detached.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

enum { LOOK_US = 2000000, ORDER_US = 5000000 };

static int explain_failure(int status)
{
    out_explain("cannot ask the runs: %s", pvm_text(status));
    return 1;
}

static bool parse_job(const char *word, uint64_t *job)
{
    char *end;
    errno = 0;
    *job = strtoull(word, &end, 10);
    if (*word >= '0' && *word <= '9' && !*end && errno == 0 && *job != RUN_ALL_JOBS)
        return true;
    out_explain("\"%s\" is not the number of a job; `pvm runs NAME` shows these", word);
    return false;
}

static int give_order(const struct runs_call *call, uint64_t job)
{
    struct seen_run *run = call->run;
    const char *verb = call->argv[0];
    const int status = viewer_order(call->viewer, run, run_order_parse(verb), job, ORDER_US);
    if (status < 0)
        return explain_failure(status);
    if (run->contact == CONTACT_SILENT)
        out_explain("%s does not answer; it will %s when it goes on", call->name, verb);
    else if (run->report.is_refused)
        out_explain("%s cannot %s: %s", call->name, verb, run->report.reply);
    else
        out_say("%s: %s\n", call->name, run->report.reply);
    return run->contact == CONTACT_SILENT || run->report.is_refused;
}

/* For the whole run, or for each job that is named. */
static int verb_order(const struct runs_call *call)
{
    uint64_t job;
    int status = 0;
    for (int i = 1; i < call->argc; i++)
        if (!parse_job(call->argv[i], &job))
            return 1;
    for (int i = 1; i < call->argc && parse_job(call->argv[i], &job); i++)
        status |= give_order(call, job);
    return call->argc == 1 ? give_order(call, RUN_ALL_JOBS) : status;
}

static const struct runs_verb verbs[] = {
    {"pause", verb_order, 0},   {"resume", verb_order, 0}, {"cancel", verb_order, ANY},
    {"retry", verb_order, ANY}, {"follow", NULL, ANY},     {"wait", NULL, ANY},
    {"fetch", NULL, ANY},       {"add", NULL, ANY},        {"remove", NULL, ANY}};

const char *runs_verb_name(int index)
{
    return (size_t)index < ARRAY_LEN(verbs) ? verbs[index].name : NULL;
}

static const struct runs_verb *verb_find(const char *name)
{
    for (size_t i = 0; i < ARRAY_LEN(verbs); i++)
        if (str_equal(verbs[i].name, name))
            return &verbs[i];
    return NULL;
}

static int explain_no_verb(const char *word)
{
    struct strbuf names = {0};
    for (size_t i = 0; i < ARRAY_LEN(verbs); i++)
        strbuf_addf(&names, "%s%s", i ? "|" : "", verbs[i].name);
    out_explain("runs has no verb \"%s\"; write `pvm runs NAME %s`", word, strbuf_text(&names));
    strbuf_fini(&names);
    return 1;
}

static int explain_no_daemon(const struct console *console)
{
    out_explain(console->tid > 0 ? "this host waits for most of the others; see `pvm status`"
                                 : "no daemon is running");
    return 1;
}

static int act_without_report(const struct runs_call *call, bool can_ask)
{
    const struct viewer *viewer = call->viewer;
    const char *name = call->name;
    struct strbuf twins = {0};
    int status = NOT_DETACHED;
    for (size_t i = 0; i < viewer->count; i++)
        if (str_equal(viewer->runs[i]->entry.name, name))
            strbuf_addf(&twins, "%s%s", twins.length ? ", " : "", viewer->runs[i]->name);
    if (twins.length == 0 && (status = runs_call_detached(call)) != NOT_DETACHED)
        return status;
    if (twins.length > 0)
        out_explain("several runs are called %s; name one of %s", name, twins.text);
    else if (verb_find(name))
        out_explain("the run's name comes first: `pvm runs NAME %s`", name);
    else if (!can_ask)
        explain_no_daemon(call->console);
    else
        out_explain("there is no run \"%s\"; `pvm runs` lists those that have not ended", name);
    strbuf_fini(&twins);
    return 1;
}

static int show_all(struct console *console, struct viewer *viewer)
{
    if (!runs_can_ask(console))
        return runs_list_detached(console, viewer) ? 0 : explain_no_daemon(console);
    const int status = viewer_look(viewer, false, LOOK_US);
    if (status < 0)
        return explain_failure(status);
    for (size_t i = viewer->count; i-- > 0;)
        if (viewer->runs[i]->contact == CONTACT_GONE)
            viewer_forget(viewer, viewer->runs[i]);
    runs_print(viewer);
    if (!runs_list_detached(console, viewer) && viewer->count == 0)
        out_head("no runs\n");
    return 0;
}

static int show_one(const struct runs_call *call)
{
    const int status = viewer_order(call->viewer, call->run, ORDER_NONE, RUN_ALL_JOBS, LOOK_US);
    if (status < 0)
        return explain_failure(status);
    run_print(call->run);
    return 0;
}

/* The look waits for nobody, so that one silent run does not hold up the orders for another. */
static int act_on_one(struct runs_call *call)
{
    const struct runs_verb *verb = call->argc > 0 ? verb_find(call->argv[0]) : NULL;
    if (call->argc > 0 && !verb)
        return explain_no_verb(call->argv[0]);
    const bool can_ask = runs_can_ask(call->console);
    if (verb && !verb->function && out_is_json()) {
        out_explain("%s has no --json; give that to `pvm run --detach`", verb->name);
        return 1;
    }
    if (!can_ask || (verb && !out_is_json() && runs_is_detached(call->name)))
        return act_without_report(call, can_ask);
    const int status = viewer_look(call->viewer, false, 0);
    if (status < 0)
        return explain_failure(status);
    call->run = viewer_find(call->viewer, call->name);
    if (!call->run)
        return act_without_report(call, true);
    if (verb && !verb->function) {
        out_explain("%s is only for a run of `pvm run --detach`, which %s is not", verb->name,
                    call->name);
        return 1;
    }
    if (verb && call->argc - 1 > verb->words_max) {
        out_explain("too many words after %s; see `pvm help runs`", verb->name);
        return 1;
    }
    return verb ? verb->function(call) : show_one(call);
}

int command_runs(struct console *console, int argc, char **argv)
{
    struct viewer viewer = {0};
    int status;
    if (argc == 1)
        status = show_all(console, &viewer);
    else
        status = act_on_one(
            &(struct runs_call){console, &viewer, argv[1], NULL, argc - 2, argv + 2});
    viewer_close(&viewer);
    return status;
}
