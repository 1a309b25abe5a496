/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The command runs: the list, one run, and the table of verbs.
 *
 * A run that reports (jobs/run_report.h) is asked and steered from here, by messages. The verbs of
 * a detached run go through its journal instead, and also work without a daemon. For them the
 * console runs `pvm-run --runs NAME VERB`, reads the answer (runs/results/answer.h) and the reports
 * (jobs/stored_run.h) from a pipe, and prints them. The console outlives that child, so the object
 * of --json is whole even if Ctrl-C ends the verb.
 */
#include "console/commands/cmds.h"

#include "base/each.h"
#include "base/json.h"
#include "base/word_list.h"
#include "console/commands/python_jobs.h"
#include "console/common/inquire.h"
#include "console/common/run_text.h"
#include "jobs/job_ranges.h"
#include "runs/verbs/survey.h"
#include "runs/verbs/verbs.h"
#include "run/protocol/ask.h"
#include "wire/holders.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { LOOK_US = 2000000, ORDER_US = 5000000 };
enum { STATUS_FAILED_MAX = 101, STATUS_TROUBLE = 255 }; /* as of pvm run */

struct runs_call {
    struct console *console;
    struct viewer *viewer;
    const char *name;     /* as the user typed it */
    uint64_t id;          /* 0 = any run of that name */
    struct seen_run *run; /* NULL if no run of that name reports */
    int argc;             /* argv[0] is the verb */
    char **argv;
    bool is_one_of_several; /* its answer is a row */
};

/* False without a daemon, or if the daemon waits for a majority and so would not answer. */
static bool has_daemon(const struct console *console)
{
    return console->tid > 0 &&
           !strstr(inquire_quietly("absent", pvm_tidtohost(console->tid)), "waits 1");
}

/* ---- detached runs ---- */

/* Our daemon is asked first, because a mailbox waits for the master, which may just have gone. */
static bool is_detached(const char *name)
{
    char box[256];
    str_format(box, sizeof(box), HOLDERS_RUN "%s", name);
    return machine_lists("absent", "runs", name, false) || pvm_recvinfo(box, 0, PvmMboxDefault) > 0;
}

static void note_error(const struct runs_call *call, const char *error)
{
    out_error(error);
    if (call->is_one_of_several && *error)
        out_text("error", "", error);
}

/* Moves the words of runs/results/answer.h from |reports| into the object. */
static void take_answer(const struct runs_call *call, struct strbuf *reports)
{
    struct rd in = rd_init(strbuf_text(reports), reports->length);
    struct strbuf rest = {.failed = reports->failed};
    const char *members = stored_run_read_word(&in);
    json_insert(out_json(), NULL, members, strlen(members));
    out_say("%s", stored_run_read_word(&in));
    note_error(call, stored_run_read_word(&in));
    if (rd_left(&in) > 0)
        strbuf_add(&rest, (const char *)in.at, rd_left(&in));
    strbuf_fini(reports);
    *reports = rest;
}

/* Runs `pvm-run --runs`, and returns as helper_call(). |reports| gets the stored runs, which are
 * checked here. A verb without --json prints to the user directly, and gives no report. */
static int call_helper(const struct runs_call *call, struct strbuf *reports)
{
    struct word_list words = {0};
    struct stored_run run;
    char number[16];
    const bool has_answer = call->name && out_is_json();
    const int user_fd = has_answer ? dup(STDOUT_FILENO) : -1;
    char *first[] = {HELPER_ROLE, VERBS_OPTION, VERBS_JSON, number};
    int status = 1;
    str_format(number, sizeof(number), "%d", user_fd);
    fflush(stdout);
    if (word_list_add_all(&words, first, has_answer ? 4 : 2) < 0 ||
        (call->name && word_list_add(&words, call->name) < 0) ||
        word_list_add_all(&words, call->argv, call->argc) < 0)
        out_refuse("no memory; close other programs");
    else
        status = helper_call(call->console, words.count, words.words,
                             call->argc && !has_answer ? NULL : reports);
    word_list_fini(&words);
    if (user_fd >= 0)
        close(user_fd);
    if (has_answer && reports->length > 0)
        take_answer(call, reports);
    else if (has_answer && status != VERBS_NO_RUN)
        note_error(call, "pvm-run has ended without an answer");
    struct rd in = rd_init(reports->text, reports->length);
    while (stored_run_read(&in, &run))
        continue;
    if (rd_ok(&in) && !reports->failed)
        return status;
    out_refuse("the answer of pvm-run cannot be read; install that of this release beside pvm");
    strbuf_fini(reports);
    return 1;
}

/* Returns as helper_call(); VERBS_NO_RUN if this computer knows no such run. */
static int act_on_detached(const struct runs_call *call)
{
    struct strbuf reports = {0};
    struct stored_run run;
    /* A task ends with its daemon, and a verb may wait for days. So leave the machine first. */
    if (!call->console->is_interactive && call->console->tid > 0) {
        viewer_close(call->viewer);
        pvm_exit();
        call->console->tid = 0;
    }
    const int status = call_helper(call, &reports);
    struct rd in = rd_init(reports.text, reports.length);
    if (stored_run_read(&in, &run))
        run_print_stored(&run);
    strbuf_fini(&reports);
    return status;
}

/* The first of |names| that is no detached run, or NULL. */
static const char *find_unknown(struct console *console, char **names, int count)
{
    struct strbuf reports = {0};
    struct stored_run run;
    const char *unknown = NULL;
    const bool has_list = call_helper(&(struct runs_call){.console = console}, &reports) == 0;
    for (int i = 0; i < count && has_list && !unknown; i++) {
        struct rd in = rd_init(reports.text, reports.length);
        unknown = names[i];
        while (unknown && stored_run_read(&in, &run))
            if (str_equal(run.name, names[i]))
                unknown = NULL;
    }
    strbuf_fini(&reports);
    return unknown;
}

/* A detached run of the same name comes first. */
static bool is_python_job(struct console *console, const char *name)
{
    return has_daemon(console) && python_job_exists(name) &&
           find_unknown(console, (char *[]){(char *)name}, 1);
}

static int remove_python_job(const struct runs_call *call)
{
    char text[512];
    const bool is_forced = call->argc == 2 && str_equal(call->argv[1], "--force");
    const char *refusal = call->argc > 1 && !is_forced ? "remove takes only --force"
                                                       : python_job_remove(call->name, is_forced);
    if (!refusal)
        return 0;
    str_format(text, sizeof(text), "the Python job %s is not removed: %s", call->name, refusal);
    out_refuse("%s", text);
    note_error(call, text);
    return STATUS_TROUBLE;
}

static int act_on_ended_python_job(const struct runs_call *call)
{
    if (call->argc == 0) {
        python_job_print(call->name);
        return 0;
    }
    out_refuse("%s is a Python job that has ended; run its script again to get its results, or to "
               "resume it",
               call->name);
    return STATUS_TROUBLE;
}

static int explain_not_detached(const struct runs_call *call, const char *name)
{
    char text[512];
    str_format(text, sizeof(text), "there is no detached run \"%.200s\"; `pvm runs` lists them",
               name);
    out_refuse("%s", text);
    note_error(call, text);
    return STATUS_TROUBLE;
}

/* ---- orders ---- */

static int explain_failure(int status)
{
    out_refuse("cannot ask the runs: %s", pvm_text(status));
    return 1;
}

/* False for a job whose input the run may not have read yet. */
static bool has_had_turn(const struct run_report *report, uint64_t job)
{
    bool has_later = job <= report->done;
    ARRAY_EACH(recent, report->recent.items, report->recent.count)
        has_later |= job <= recent->id;
    ARRAY_EACH(running, report->running_jobs.items, report->running_jobs.count)
        has_later |= job <= running->id;
    return has_later;
}

static int send_order(const struct runs_call *call, uint64_t job)
{
    struct strbuf words = {0};
    if (!str_equal(call->argv[0], "set"))
        return viewer_order(call->viewer, call->run, run_order_parse(call->argv[0]), job, ORDER_US);
    for (int i = 1; i < call->argc; i++)
        strbuf_addf(&words, "%s ", call->argv[i]);
    const int result = viewer_set(call->viewer, call->run, strbuf_text(&words), ORDER_US);
    strbuf_fini(&words);
    return result;
}

/* False unless the order was followed. In a range, a job that has had its turn may refuse. */
static bool give_order(const struct runs_call *call, uint64_t job, bool is_in_range, int *status)
{
    struct seen_run *run = call->run;
    const char *verb = call->argv[0];
    const int result = send_order(call, job);
    if (result >= 0 && run->contact != CONTACT_SILENT && !run->report.is_refused) {
        out_say("%s: %s\n", call->name, run->report.reply);
        return true;
    }
    if (result < 0)
        explain_failure(result);
    else if (run->contact == CONTACT_SILENT)
        out_refuse("%s does not answer; it will %s when it answers again", call->name, verb);
    else if (is_in_range && run->contact == CONTACT_ANSWERS && has_had_turn(&run->report, job))
        return false;
    else
        out_refuse("%s cannot %s: %s", call->name, verb, run->report.reply);
    *status = 1;
    return false;
}

/* A range ends with the run's last job, and passes over those to which the order does not apply. */
static uint64_t order_range(const struct runs_call *call, struct job_range range, int *status)
{
    const struct run_report *report = &call->run->report;
    const bool cancels = run_order_parse(call->argv[0]) == ORDER_CANCEL;
    uint64_t count = 0;
    int failure = 0;
    if (range.is_single)
        return give_order(call, range.first, false, status) ? 1 : 0;
    for (uint64_t job = range.first; job <= MIN_OF(range.last, report->total) && !failure; job++) {
        if (!cancels && !has_had_turn(report, job))
            break;
        if (give_order(call, job, true, &failure))
            count++;
    }
    *status |= failure;
    return count;
}

/* For the whole run, or for each job that is named. */
static int order_run(const struct runs_call *call)
{
    struct word_list words = {0};
    uint64_t count = 0;
    int status = 0;
    if (call->argc == 1 || str_equal(call->argv[0], "set"))
        return give_order(call, RUN_ALL_JOBS, false, &status) ? 0 : 1;
    if (word_list_add_all(&words, call->argv + 1, call->argc - 1) < 0)
        status = explain_failure(PvmNoMem);
    const char *wrong = status ? NULL : job_ranges_check(words.words);
    if (wrong)
        out_refuse("\"%s\" is not the number of a job; " JOB_RANGES_FORM, wrong);
    if (!wrong && !status) {
        struct job_ranges ranges = {.words = words.words};
        viewer_order(call->viewer, call->run, ORDER_NONE, RUN_ALL_JOBS, LOOK_US);
        for (struct job_range range; job_ranges_next(&ranges, &range);)
            count += order_range(call, range, &status);
        if (count == 0 && status == 0)
            out_refuse("%s cannot %s any of those jobs; `pvm runs %s` shows its state", call->name,
                       call->argv[0], call->name);
    }
    word_list_fini(&words);
    return count == 0 ? 1 : status;
}

static const struct runs_verb {
    const char *name;
    bool is_order; /* else it is for detached runs alone */
    int words_max; /* after the verb */
} verbs[] = {{"pause", true, 0},    {"resume", true, 0},    {"cancel", true, ANY},
             {"retry", true, ANY},  {"follow", false, ANY}, {"wait", false, ANY},
             {"fetch", false, ANY}, {"add", false, ANY},    {"remove", false, ANY},
             {"jobs", false, ANY},  {"drop", false, ANY},   {"set", true, ANY}};

/* ---- the command ---- */

const char *runs_verb_name(int index)
{
    return (size_t)index < ARRAY_LEN(verbs) ? verbs[index].name : NULL;
}

static const struct runs_verb *find_verb(const char *name)
{
    ARRAY_EACH(verb, verbs, ARRAY_LEN(verbs))
        if (str_equal(verb->name, name))
            return verb;
    return NULL;
}

static int explain_no_verb(const char *word)
{
    struct strbuf names = {0};
    for (size_t i = 0; i < ARRAY_LEN(verbs); i++)
        strbuf_addf(&names, "%s%s", i ? "|" : "", verbs[i].name);
    out_refuse("runs has no verb \"%s\"; write `pvm runs NAME %s`", word, strbuf_text(&names));
    strbuf_fini(&names);
    return 1;
}

static int explain_order_of_words(const char *verb)
{
    out_refuse("the run's name comes first: `pvm runs NAME %s`", verb);
    return 1;
}

static int explain_no_daemon(bool is_waiting)
{
    out_refuse(is_waiting ? "this host waits for most of the others; see `pvm status`"
                          : "no daemon is running");
    return 1;
}

static int act_without_report(const struct runs_call *call, bool can_ask, bool needs_detached)
{
    const struct viewer *viewer = call->viewer;
    const char *name = call->name;
    const bool was_enrolled = call->console->tid > 0; /* act_on_detached() may leave */
    struct strbuf twins = {0};
    int status = VERBS_NO_RUN;
    for (size_t i = 0; i < viewer->count; i++)
        if (str_equal(viewer->runs[i]->entry.name, name))
            strbuf_addf(&twins, "%s%s", twins.length ? ", " : "", viewer->runs[i]->name);
    if (twins.length == 0 && (status = act_on_detached(call)) != VERBS_NO_RUN)
        return status < 0 ? 128 - status : status;
    if (twins.length > 0)
        out_refuse("several runs are called %s; name one of %s", name, twins.text);
    else if (find_verb(name))
        explain_order_of_words(name);
    else if (needs_detached)
        explain_not_detached(call, name);
    else if (!can_ask)
        explain_no_daemon(was_enrolled);
    else
        out_refuse("there is no run \"%s\"; `pvm runs` lists those that have not ended", name);
    strbuf_fini(&twins);
    return needs_detached ? STATUS_TROUBLE : 1;
}

static int show_all(struct console *console, struct viewer *viewer, bool has_hosts)
{
    struct strbuf reports = {0};
    const bool can_ask = has_daemon(console);
    const int status = can_ask ? viewer_look(viewer, false, LOOK_US) : 0;
    if (status < 0)
        return explain_failure(status);
    viewer_forget_gone(viewer);
    const bool has_failed = call_helper(&(struct runs_call){.console = console}, &reports) != 0;
    const bool is_empty = viewer->count == 0 && reports.length == 0 && !has_failed;
    if (is_empty && !can_ask && console->tid > 0 && !has_hosts)
        return explain_no_daemon(true);
    if (has_failed)
        out_error("the detached runs cannot be listed");
    size_t job_count = can_ask && runs_are_live_last() ? python_jobs_print() : 0;
    runs_print(viewer, rd_init(reports.text, reports.length));
    if (can_ask && !runs_are_live_last())
        job_count = python_jobs_print();
    if (is_empty && job_count == 0)
        out_head("no runs\n");
    strbuf_fini(&reports);
    return has_failed && !can_ask;
}

static int show_one(const struct runs_call *call)
{
    const int status = viewer_order(call->viewer, call->run, ORDER_NONE, RUN_ALL_JOBS, LOOK_US);
    if (status < 0)
        return explain_failure(status);
    run_print(call->run);
    return 0;
}

/* NAME@ID, with all digits of the id, means one run whatever others have its name. Cuts the id off,
 * and returns it; or returns 0. */
static uint64_t take_id(char *name)
{
    enum { ID_DIGITS = 16 };
    char *mark = strrchr(name, '@');
    if (!mark || strlen(mark + 1) != ID_DIGITS || strspn(mark + 1, "0123456789abcdef") != ID_DIGITS)
        return 0;
    *mark = '\0';
    return strtoull(mark + 1, NULL, 16);
}

static bool is_stored(struct console *console, uint64_t id)
{
    struct strbuf reports = {0};
    struct stored_run run;
    bool is_found = false;
    call_helper(&(struct runs_call){.console = console}, &reports);
    for (struct rd in = rd_init(reports.text, reports.length); stored_run_read(&in, &run);)
        is_found |= run.report.id == id;
    strbuf_fini(&reports);
    return is_found;
}

static struct seen_run *find_reporting(const struct runs_call *call)
{
    if (!call->id)
        return viewer_find(call->viewer, call->name);
    ARRAY_EACH(run, call->viewer->runs, call->viewer->count)
        if ((*run)->entry.id == call->id)
            return *run;
    return NULL;
}

/* The look waits for nobody, so that one silent run does not hold up the orders for another. */
static int act_on_one(struct runs_call *call)
{
    const struct runs_verb *verb = call->argc > 0 ? find_verb(call->argv[0]) : NULL;
    if (call->argc > 0 && !verb)
        return find_verb(call->name) ? explain_order_of_words(call->name)
                                     : explain_no_verb(call->argv[0]);
    const bool can_ask = has_daemon(call->console), needs_detached = verb && !verb->is_order;
    if (call->id ? is_stored(call->console, call->id)
                 : !can_ask || (verb && is_detached(call->name)))
        return act_without_report(call, can_ask, needs_detached);
    const bool is_python = is_python_job(call->console, call->name);
    if (is_python && verb && str_equal(verb->name, "remove"))
        return remove_python_job(call);
    const int status = viewer_look(call->viewer, false, 0);
    if (status == PvmSysErr) /* the daemon of a laptop that has just woken may be joining anew */
        return act_without_report(call, false, needs_detached);
    if (status < 0)
        return explain_failure(status);
    call->run = find_reporting(call);
    if (!call->run && call->id) {
        out_refuse("that run %s has ended; `pvm runs` lists the others", call->name);
        return 1;
    }
    if (!call->run && is_python)
        return act_on_ended_python_job(call);
    if (!call->run)
        return act_without_report(call, true, needs_detached);
    if (needs_detached) {
        out_refuse("%s is only for a run of `pvm run --detach`, which %s is not", verb->name,
                   call->name);
        return STATUS_TROUBLE;
    }
    if (verb && call->argc - 1 > verb->words_max) {
        out_refuse("too many words after %s; see `pvm help runs`", verb->name);
        return 1;
    }
    return verb ? order_run(call) : show_one(call);
}

/* ---- several runs ---- */

/* The number of names before wait or remove, or else 1. */
static int count_names(int argc, char **argv)
{
    for (int i = 2; i < argc; i++)
        if (find_verb(argv[i]))
            return str_equal(argv[i], "wait") || str_equal(argv[i], "remove") ? i - 1 : 1;
    return 1;
}

/* Moves Python's jobs to the front, since act_on_detached() leaves the virtual machine that has
 * them. Returns how many. */
static int sort_python_jobs(struct console *console, char **names, int count)
{
    int found = 0;
    for (int i = 0; i < count; i++) {
        char *name = names[i];
        if (!is_python_job(console, name))
            continue;
        for (int place = i; place > found; place--)
            names[place] = names[place - 1];
        names[found++] = name;
    }
    return found;
}

/* Acts on one run after the other, and sums their statuses as pvm run counts failed jobs. A wrong
 * name is refused first, since the wait for the runs before it may take days. */
static int act_on_several(struct runs_call *call, char **names, int count)
{
    const bool waits = str_equal(call->argv[0], "wait");
    const char *unknown = waits ? find_unknown(call->console, names, count) : NULL;
    int total = 0, status = 0;
    if (unknown)
        return explain_not_detached(call, unknown);
    const int python_count = waits ? 0 : sort_python_jobs(call->console, names, count);
    call->is_one_of_several = true;
    out_list("answers");
    for (int i = 0; i < count && status >= 0; i++) {
        call->name = names[i];
        if (out_is_json())
            json_addf(out_json(), "{name:%s", call->name);
        status = i < python_count ? remove_python_job(call) : act_on_detached(call);
        status = status == VERBS_NO_RUN ? explain_not_detached(call, call->name) : status;
        if (out_is_json())
            json_addf(out_json(), "status:%d}", status < 0 ? 128 - status : status);
        total = MAX_OF(total, status) == STATUS_TROUBLE ? STATUS_TROUBLE
                                                        : MIN_OF(total + status, STATUS_FAILED_MAX);
    }
    out_list_end();
    return status < 0 ? 128 - status : total;
}

int command_runs(struct console *console, int argc, char **argv)
{
    struct viewer viewer = {0};
    const int given = argc;
    int status = survey_run(console, SURVEY_FIND, &argc, argv, NULL);
    if (status == SURVEY_REFUSED)
        return 1;
    /* A detached run can be reached without our daemon, so the loss of that is not yet an error. */
    const int report = pvm_setopt(PvmAutoErr, 0);
    const int count = count_names(argc, argv);
    if (argc == 1 && status != 0)
        out_error("not all of those hosts were reached");
    if (argc == 1) {
        status |= show_all(console, &viewer, given > 1);
    } else {
        struct runs_call call = {.console = console,
                                 .viewer = &viewer,
                                 .name = argv[1],
                                 .id = count == 1 ? take_id(argv[1]) : 0,
                                 .argc = argc - 1 - count,
                                 .argv = argv + 1 + count};
        status = count > 1 ? act_on_several(&call, argv + 1, count) : act_on_one(&call);
    }
    viewer_close(&viewer);
    pvm_setopt(PvmAutoErr, report);
    return status;
}
