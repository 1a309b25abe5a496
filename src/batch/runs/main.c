/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * pvm-run, the program behind `pvm run`: as the controller of a run, or in one of the internal
 * roles of the table below.
 * Reading order, in run: protocol.h, controller.h, result_store.h, attached.h, dispatch.h,
 * gateway.h, worker.h. For --detach then: README.md, launch.h, replica.h, primary.h,
 * journal_store.h, reattach.h, run_client.h, fetch.h.
 */
#include "base/folder_service.h"
#include "base/json.h"
#include "base/mounted.h"
#include "base/names.h"
#include "base/version.h"
#include "libpvm/private.h"
#include "os/signals.h"
#include "run/controller/attached.h"
#include "run/controller/host_folders.h"
#include "run/copies/agent.h"
#include "run/copies/entry.h"
#include "run/copies/service.h"
#include "run/copies/visit.h"
#include "run/files/rollback.h"
#include "run/input/command.h"
#include "run/input/descriptor.h"
#include "run/launch/standby_feed.h"
#include "run/options/host_options.h"
#include "run/protocol/live_run.h"
#include "run/util/same_path.h"
#include "run/loader/load.h"
#include "run/worker/probe.h"
#include "run/worker/worker.h"
#include "runs/query/remote_query.h"
#include "runs/replica/replica.h"
#include "runs/results/fetch.h"
#include "runs/verbs/after.h"
#include "runs/verbs/launch.h"
#include "runs/verbs/packer.h"
#include "runs/verbs/survey.h"
#include "runs/verbs/verbs.h"
#include "settings/settings.h"
#include "system/open_hook.h"

#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <poll.h>
#include <pvm3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static void print_command(const struct options *options, const struct binding *job)
{
    struct strbuf line = {0}, event = {0};
    if (!options->is_json)
        template_expand(&options->template, strbuf_text(&options->tag), job, &line);
    template_show(&options->template, job, &line);
    if (options->is_json) {
        json_addf(&event, "{event:'command' job:%" PRIu64 " input:[", job->number);
        WORDS_EACH(value, &job->values)
            json_addf(&event, "%s", value);
        json_addf(&event, "] command:%s}", line.text);
        need_memory(!event.failed);
    }
    puts(options->is_json ? event.text : line.text);
    strbuf_fini(&event);
    strbuf_fini(&line);
}

static void dry_run(struct feed *feed, struct output *output)
{
    const struct options *options = output->options;
    struct binding job;
    struct block *block;
    enum input_result result = INPUT_ERROR;
    while (!ferror(stdout) && (result = feed_next(feed, &job, &block)) <= INPUT_WAIT) {
        if (result == INPUT_WAIT) {
            poll(&(struct pollfd){feed_descriptor(feed), POLLIN, 0}, 1, -1);
            feed_read(feed);
            continue;
        }
        if (!resume_skips(&output->resume, &job, block)) {
            job.slot = 1;
            print_command(options, &job);
        }
        strbuf_fini(&job.values);
        block_free(block);
    }
    resume_summarise(&output->resume, result == INPUT_END);
    if (fflush(stdout) != 0 || ferror(stdout))
        fail_to_write(output->error, "standard output");
}

static bool reads_standard_input(const struct options *options)
{
    return !*options->sources && !options->arg_files.length && !options->copies &&
           !options->is_once && !options->retries_failed;
}

static bool reads_terminal(const struct options *options)
{
    return reads_standard_input(options) && isatty(STDIN_FILENO);
}

#define ONCE_REMEDY                                                                                \
    "put the redirection or pipe into the command, as in --once './program <FILE', or add "        \
    "</dev/null if the input is not for the job"

/* A failed write is an error to report, not the end of the process. */
static void ignore_write_signals(void)
{
    signal_ignore(SIGPIPE);
    signal_ignore(SIGXFSZ);
}

static void wait_for_run(const char *name)
{
    struct strbuf error = {0};
    verbs_main((char *[]){(char *)name, "wait", NULL}, &error);
    if (error.length > 0)
        fprintf(stderr, "pvm run: %s\n", error.text);
    strbuf_fini(&error);
}

/* Returns as controller_run() does. */
static int start_run(char **argv, struct options *options, struct strbuf *error)
{
    struct display display;
    struct plan plan = {0};
    struct output output = {.options = options,
                            .display = &display,
                            .error = error,
                            .variables = &plan.variables.named};
    struct host_options hosts = {0};
    struct feed feed = {0};
    struct strbuf input_error = {0};
    struct wr predecessors = {0};
    struct locator started = {0};
    int status = 0, waits = 0;
    if (same_path_is_inside()) /* not even the workers of this host see our folder */
        options->has_same_path = options->copies_folder = true;
    display_init(&display, options);
    if (options_among_inputs(options))
        display_say(&display,
                    "%s stands after :::, so it is an input and not an option; write "
                    "options before the command, or -- there to hide this warning",
                    options_among_inputs(options));
    host_options_open(&hosts, options, error);
    if (options->detaches && spec_problem(options))
        text_fail(error, "--detach: %s", spec_problem(options));
    else if (reads_terminal(options))
        text_fail(error, "no inputs; list them after :::, or give them by < FILE or a pipe; "
                         "--once runs a program once");
    else if (options->launch && descriptor_is_input_meant())
        text_fail(error, "a detached program does not get standard input; put the input into a "
                         "file of this directory, and write `--input FILE` before the program");
    else if (options->is_once && descriptor_is_input_meant())
        text_fail(error, "the job of --once does not get standard input; " ONCE_REMEDY);
    else if (geteuid() == 0 && !settings_is_on(SETTING_PVM_ALLOW_ROOT) && !options->is_dry)
        text_fail(error, "PVM does not run as root unless PVM_ALLOW_ROOT=1 is set");
    else if (options->is_dry ||
             (waits = after_prepare(options, wait_for_run, &predecessors, error)) >= 0)
        command_prepare(options, &display, error);
    if (predecessors.length > 0) /* their results are older than this run */
        display.started_us = now_us();
    const bool has_feed = error->length == 0 &&
                          feed_open(&feed, options, &display, &output.resume, &input_error) == 0;
    if (has_feed)
        command_warn_of_syntax(options, &display);
    const bool is_ready = has_feed && plan_init(&plan, options, error) == 0 &&
                          output_open(&output) == 0;
    if (is_ready && !options->is_dry && options->detaches) {
        ignore_write_signals();
        output_close(&output);
        if (waits)
            after_warn_of_program(&plan);
        if (launch_run(argv, &plan, &feed, written_reader(&predecessors), &started, &input_error,
                       error) == 0 &&
            predecessors.length > 0)
            after_update_new(&started); /* a predecessor may have ended during the launch */
    } else if (is_ready && !options->is_dry) {
        ignore_write_signals();
        status = attached_run(&plan, &feed, &output);
        if (status == 0 && feed.count == 0 && error->length + input_error.length == 0 &&
            reads_standard_input(options) && !options_have_blocks(options) && !options->skips_empty)
            display_say(&display, "%s, and -r hides this message",
                        options->template.words.length == 0
                            ? "no program is named, and standard input has no commands; `pvm run "
                              "--help` has examples"
                            : "nothing ran, because standard input has no inputs; --once runs the "
                              "command once, `::: a b` gives inputs");
    } else {
        if (is_ready && options->hosts.length + options->hostfiles.length > 0)
            host_folders_show(&plan, &display);
        if (is_ready)
            dry_run(&feed, &output);
        output_close(&output);
    }
    if (is_ready && options->is_once && descriptor_has_input())
        fputs("pvm run: standard input has data that the job does not get; " ONCE_REMEDY "\n",
              stderr);
    text_fail(error, "%s", strbuf_text(&input_error));
    strbuf_fini(&input_error);
    display_fini(&display);
    wr_fini(&predecessors);
    plan_fini(&plan);
    feed_close(&feed);
    host_options_close(&hosts);
    return status;
}

static int obey_options(char **argv, struct options *options, struct strbuf *error)
{
    struct strbuf text = {0};
    if (options->wants_version)
        text_addf(&text, "pvm-run " PVM_VERSION_WORDS "\n");
    else if (options->wants_help || options->wants_all_help ||
             (!options->template.words.length && reads_terminal(options)))
        options_help(&text, options->wants_all_help);
    else
        return start_run(argv, options, error);
    fputs(text.text, stdout);
    strbuf_fini(&text);
    return 0;
}

/* The parser has not seen the options behind a wrong one. */
static bool asks_json(char **argv)
{
    while (*argv && !is_source_mark(*argv) && !is_one_of(*argv, NAMES("--", "--json")))
        argv++;
    return *argv && str_equal(*argv, "--json");
}

static void tell_error(const char *error, bool is_json)
{
    struct strbuf event = {0};
    fprintf(stderr, "pvm run: %s\n", error);
    json_addf(&event, "{event:'error' error:%s}", error);
    if (is_json)
        puts(strbuf_text(&event));
    strbuf_fini(&event);
}

/* Ends a command of the user. A negative |status| is the signal by which the process is to die. */
static int finish(int status, struct strbuf *error, bool is_json)
{
    if (status < 0) {
        sigaction(-status, &(struct sigaction){.sa_handler = SIG_DFL}, NULL);
        raise(-status);
    }
    if (error->length > 0) {
        tell_error(error->text, is_json);
        status = EXIT_TROUBLE;
    }
    strbuf_fini(error);
    return status;
}

/* ---- roles ---- */

/* Each of these gets the arguments of pvm-run from the role's option on. */

static int as_user(char **words)
{
    struct options options = {0};
    struct strbuf error = {0};
    int status = 0;
    if (options_parse(&options, words + 1, &error) == 0)
        status = obey_options(words + 1, &options, &error);
    else
        options.is_json |= asks_json(words + 1);
    status = finish(status, &error, options.is_json);
    options_fini(&options);
    return status;
}

static int as_verb(char **words)
{
    struct strbuf error = {0};
    const int status = verbs_main(words + 1, &error);
    return finish(status, &error, false);
}

static int as_watched_program(char **words)
{
    return open_hook_main(words + 1);
}

static int as_loader(char **words)
{
    return load_main(words[0], words + 1);
}

static int as_borrower(char **words)
{
    return borrow_main(words + 1);
}

static int as_visitor(char **words)
{
    return visit_main(words[1]);
}

static int as_mounter(char **words)
{
    return same_path_execute(words[1], words + 2);
}

static int as_folder_agent(char **words)
{
    return agent_main();
}

static int as_folder_service(char **words)
{
    return service_main(words + 1);
}

static int as_rollback(char **words)
{
    return rollback_main();
}

static int as_probe(char **words)
{
    return probe_main(words + 1);
}

static int as_worker(char **words)
{
    return worker_main((int)strtol(words[1], NULL, 10), false, NULL);
}

static int as_worker_of_copy(char **words)
{
    return worker_main((int)strtol(words[1], NULL, 10), true, NULL);
}

/* The tasks of a detached run get its name, its id and one more word. */
static uint64_t id_of_run(char **words)
{
    return strtoull(words[2], NULL, 16);
}

static int as_worker_of_run(char **words)
{
    struct locator locator = {.id = id_of_run(words)};
    str_copy(locator.name, sizeof(locator.name), words[1]);
    return worker_main((int)strtol(words[3], NULL, 10), false, &locator);
}

static int as_replica(char **words)
{
    return replica_main(words[1], id_of_run(words), str_equal(words[0], ROLE_STANDBY), words[3]);
}

static int as_fetcher(char **words)
{
    return fetcher_main(words[1], id_of_run(words));
}

static int as_packer(char **words)
{
    return packer_main(words[1], id_of_run(words), wait_for_run);
}

static int as_query_task(char **words)
{
    return query_task_main(words[1], id_of_run(words), words[3]);
}

static int as_standby_feed(char **words)
{
    return standby_feed_main(strtoull(words[1], NULL, 16), words[2], words[3]);
}

/* How far the process is prepared for a role. Each level includes those before it. */
enum preparation {
    SETUP_NONE,    /* the user's program inherits the process as it is */
    SETUP_PROCESS, /* standard streams are open, and no signal is blocked */
    SETUP_COMMAND, /* its tasks do not enter the directory of an enclosing --copy-folder */
    SETUP_TASK,    /* a failed write is an error, and not a signal */
    SETUP_WORKER   /* large transfers take a direct route */
};

enum { ANY = INT_MAX };

/* Released controllers, daemons and Python packages use these spellings, so they never change. */
static const struct role {
    const char *option; /* the first argument; a value is attached to one that ends with '=' */
    int least, most;    /* further arguments */
    enum preparation setup;
    int (*main)(char **words);
} roles[] = {
    {USER_WORDS_OPTION, 0, ANY, SETUP_COMMAND, as_user},
    {VERBS_OPTION, 0, ANY, SETUP_COMMAND, as_verb},
    {SURVEY_FIND, 0, ANY, SETUP_COMMAND, survey_main},
    {SURVEY_CLEAN, 0, ANY, SETUP_COMMAND, survey_main},
    {PROBE_OPTION, PROBE_ARGUMENTS_MIN, ANY, SETUP_COMMAND, as_probe},

    {LOAD_OPTION, 3, ANY, SETUP_NONE, as_loader},
    {LOAD_PLAN_OPTION, 3, ANY, SETUP_NONE, as_loader},
    {LOAD_LIBRARY_OPTION, 3, ANY, SETUP_NONE, as_loader},
    {OPEN_HOOK_OPTION, 4, ANY, SETUP_NONE, as_watched_program},
    {BORROW_OPTION, 2, 2, SETUP_COMMAND, as_borrower},

    {VISIT_OPTION, 1, 1, SETUP_PROCESS, as_visitor},
    {MOUNTED_OPTION, 2, ANY, SETUP_PROCESS, as_mounter},
    {AGENT_OPTION, 0, 0, SETUP_COMMAND, as_folder_agent},
    {FOLDER_SERVICE_OPTION, 0, ANY, SETUP_COMMAND, as_folder_service},
    {ROLLBACK_OPTION, 0, 0, SETUP_TASK, as_rollback},

    {"--worker", 1, 1, SETUP_WORKER, as_worker},
    {"--worker-of-copy", 1, 1, SETUP_WORKER, as_worker_of_copy},

    {ROLE_WORKER, 3, 3, SETUP_WORKER, as_worker_of_run},
    {ROLE_CONTROLLER, 3, 3, SETUP_TASK, as_replica},
    {ROLE_STANDBY, 3, 3, SETUP_TASK, as_replica},
    {ROLE_FETCHER, 3, 3, SETUP_TASK, as_fetcher},
    {ROLE_PACKER, 3, 3, SETUP_TASK, as_packer},
    {ROLE_QUERY_TASK, 3, 3, SETUP_TASK, as_query_task},
    {FEED_OPTION, 3, 3, SETUP_WORKER, as_standby_feed},
};

/* A released console does not mark the user's words, and the user has a --load too. The loader's
 * settings are this program's path, or contain tabs. */
static bool is_users_load(char **words)
{
    return str_equal(words[0], LOAD_OPTION) && !strchr(words[1], '\t') &&
           !(strchr(words[1], '/') && access(words[1], X_OK) == 0);
}

/* Returns the role that the |count| |words| select, or NULL. */
static const struct role *find_role(int count, char **words)
{
    for (size_t i = 0; count > 0 && i < ARRAY_LEN(roles); i++) {
        const struct role *role = &roles[i];
        const bool is_named = strchr(role->option, '=') ? str_has_prefix(words[0], role->option)
                                                        : str_equal(words[0], role->option);
        if (is_named && count - 1 >= role->least && count - 1 <= role->most)
            return is_users_load(words) ? NULL : role;
    }
    return NULL;
}

static int prepare_process(enum preparation setup)
{
    sigset_t none;
    if (setup == SETUP_NONE)
        return 0;
    /* Some parents leave standard streams closed or signals blocked. */
    for (int fd = 0; fd <= STDERR_FILENO; fd++)
        if (fcntl(fd, F_GETFD) < 0 && open("/dev/null", O_RDWR) < 0)
            return -1;
    sigemptyset(&none);
    sigprocmask(SIG_SETMASK, &none, NULL);
    pvm_setopt(PvmAutoErr, 0);
    pvm_setopt(PvmRoute, PvmDontRoute);
    if (setup >= SETUP_COMMAND)
        unsetenv(FOLDER_VARIABLE);
    if (setup >= SETUP_TASK)
        ignore_write_signals();
    if (setup >= SETUP_WORKER)
        pvmi_route_only_bulk();
    return 0;
}

int main(int argc, char **argv)
{
    /* A daemon selects this role by a variable, because the arguments are the task's command. */
    if (argc > 1 && getenv(FOLDER_ENTRY) && !str_equal(argv[1], USER_WORDS_OPTION))
        return entry_main(argv);
    const struct role *role = find_role(argc - 1, argv + 1);
    if (prepare_process(role ? role->setup : SETUP_COMMAND) < 0)
        return EXIT_TROUBLE;
    return role ? role->main(argv + 1) : as_user(argv);
}
