/* SPDX-License-Identifier: BSD-3-Clause */
/* Parses the console's arguments, finds or starts a daemon, and enrols. */
#include "console/startup.h"

#include "base/names.h"
#include "base/owner.h"
#include "base/str.h"
#include "console/commands/cmds.h"
#include "console/commands/daemon_options.h"
#include "console/common/lastlog.h"
#include "console/common/shared_hosts.h"
#include "console/common/usage.h"
#include "console/launch/detach.h"
#include "console/launch/mpirun.h"
#include "console/launch/options.h"
#include "console/status/own_job.h"
#include "console/tasks/record.h"
#include "console/commands/syntax.h"
#include "libpvm/private.h"
#include "run/util/file.h"
#include "run/util/text.h"
#include "settings/settings.h"
#include "tracer/outfile.h"
#include "wire/reason.h"

#include <errno.h>
#include <poll.h>
#include <regex.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum { ENROL_TRIES = 10, ENROL_WAIT_MS = 100 };

/* ---- arguments ---- */

/* A hostfile may begin with #! or be named like a script. So a script must also have a line that no
 * hostfile may have: a word that is followed by a parenthesis, or by a word without `=`. */
static bool is_script(const char *path)
{
    static const char code[] =
        "^[ \t]*[[:alnum:]_.]+(\\(|[ \t]+[^=#,;[:space:]][^=[:space:]]*([[:space:]]|$))";
    const char *ending = strrchr(path, '.');
    const bool is_named_so = ending && is_one_of(ending, NAMES(".py", ".sh", ".R", ".jl", ".pl",
                                                               ".rb", ".js", ".m"));
    regex_t pattern;
    struct strbuf text = {0};
    if (!(is_named_so || file_is_program(path)) ||
        regcomp(&pattern, code, REG_EXTENDED | REG_NEWLINE | REG_NOSUB) != 0)
        return false;
    const bool has_code = read_file(path, &text) == 0 &&
                          regexec(&pattern, strbuf_text(&text), 0, NULL, 0) == 0;
    regfree(&pattern);
    strbuf_fini(&text);
    return has_code;
}

/* Checks a |word| that is not a command. Prints an error if it is not a hostfile either. */
static bool is_hostfile(const char *word)
{
    struct stat status;
    const int failure = stat(word, &status) == 0 ? 0 : errno;
    if (failure == ENOENT && !strpbrk(word, "/."))
        command_suggest(word, "is neither a command nor a hostfile");
    else if (failure == ENOENT)
        out_explain("there is no such program or hostfile: %s; check the path", word);
    else if (failure)
        out_explain("hostfile %s: %s; check the path, or start without a hostfile", word,
                    strerror(failure));
    else if (S_ISDIR(status.st_mode))
        command_suggest(word, "is a directory, not a command or a hostfile");
    else if ((status.st_mode & S_IXUSR) && file_is_program(word))
        out_explain("%s is a program, not a hostfile; write `-np N` before it for N tasks, `run` "
                    "for a job for each input, or `pvm spawn --follow %s%s` for one task",
                    word, strchr(word, '/') ? "" : "./", word);
    else if (getenv("SLURM_JOB_ID") && file_is_program(word))
        out_explain("%s is not an executable file; allow it with `chmod +x`", word);
    else if (S_ISREG(status.st_mode) && is_script(word))
        out_explain("%s is a script, not a hostfile; write `pvm -np N INTERPRETER %s` for N tasks, "
                    "or `pvm run INTERPRETER %s ::: INPUTS` for a job for each input",
                    word, word, word);
    else
        return true;
    return false;
}

#pragma weak pvmi_has_reason /* the original's library lacks it */

static bool has_reason(enum reason_code code)
{
    return pvmi_has_reason && pvmi_has_reason(code);
}

/* Only a daemon's options may stand before a program. Prints an error if words[0] is none. */
static bool may_precede_program(char **words)
{
    const char *word = *words;
    if (*word != '-')
        out_explain("the hostfile %s cannot go with a program; " LAUNCH_HOSTFILE_REMEDY, word);
    else if (!daemon_option_find(word))
        launch_explain_option(word);
    else if (launch_looks_like_count(words))
        out_explain("%s gives no number of tasks here; write `-np N` just before the program",
                    word);
    else
        return true;
    return false;
}

static bool all_may_precede_program(int count, char **words)
{
    for (int i = 0; i < count; i += daemon_option_has_value(words[i]) ? 2 : 1) {
        if (!may_precede_program(words + i))
            return false;
    }
    return true;
}

/* True if one of |words| is a program, and none before it is a command. */
static bool has_program(char **words)
{
    char path[SPAWN_WHERE_BYTES_MAX];
    for (; *words && !command_find(*words); words++) {
        if (daemon_option_has_value(*words) && words[1])
            words++;
        else if (paths_find(*words, path) && file_is_program(path) &&
                 (access(*words, F_OK) != 0 || file_is_program(*words)))
            return true;
    }
    return false;
}

/* Prints an error unless |words|, which follow the hostfile, are options. */
static bool ends_with_hostfile(const char *hostfile, char **words)
{
    for (; *words; words += words[1] && daemon_option_has_value(*words) ? 2 : 1) {
        if (**words == '-')
            continue;
        if (command_find(*words))
            out_explain("a command cannot follow the hostfile; write `pvm %s </dev/null` first, "
                        "and then `pvm %s`",
                        hostfile, *words);
        else
            out_explain("\"%s\" is a word too many; pvm takes only one hostfile, which is %s",
                        *words, hostfile);
        return false;
    }
    return true;
}

/* True if ::: has a meaning among the |words| of |command|, as in `runs NAME add ::: 1`. */
static bool reads_inputs(const struct command *command, char **words)
{
    for (; command->function == command_runs && *words; words++)
        if (str_equal(*words, "add"))
            return true;
    return command_is_helper(command) || command->function == command_complete;
}

/* Returns false if nothing is to be started. */
static bool read_mpirun(struct startup *startup, char **words)
{
    const enum mpirun_outcome outcome = mpirun_read(&startup->launch, words);
    startup->is_answered = outcome == MPIRUN_ANSWERED;
    return outcome == MPIRUN_READ && launch_prepare(&startup->launch);
}

/* Prints an error and returns false if the arguments are invalid. */
static bool read_arguments(struct startup *startup, int argc, char **argv)
{
    *startup = (struct startup){.daemon_argc = argc - 1, .daemon_argv = argv + 1};
    for (int i = 1; i < argc; i++) {
        if (launch_parse(&startup->launch, argv + i)) {
            startup->daemon_argc = i - 1;
            return all_may_precede_program(i - 1, argv + 1) && launch_prepare(&startup->launch);
        }
        if (command_is_mpirun(argv[i])) {
            startup->daemon_argc = i - 1;
            return all_may_precede_program(i - 1, argv + 1) && read_mpirun(startup, argv + i);
        }
        const struct command *command = command_find(argv[i]);
        if (!command && argv[i][0] == '-') {
            if (usage_suggest(argv[i]))
                return false;
            if (daemon_option_has_value(argv[i]))
                i++;
            continue;
        }
        if (!command) {
            /* A word that is no file may be the value of a misplaced option. */
            const bool blames_option = has_program(argv + i) || access(argv[i], F_OK) != 0;
            startup->hostfile = argv[i];
            if (launch_explain_inputs(argv + i) ||
                (blames_option && !all_may_precede_program(i - 1, argv + 1)) ||
                !is_hostfile(argv[i]))
                return false;
            if (has_program(argv + i + 1))
                return may_precede_program(argv + i); /* refuses the hostfile, with the remedy */
            return ends_with_hostfile(argv[i], argv + i + 1);
        }
        if (!reads_inputs(command, argv + i))
            (void)launch_explain_inputs(argv + i); /* a warning: the words may be meant */
        startup->daemon_argc = i - 1;
        startup->command_argc = argc - i;
        startup->command_argv = argv + i;
        break;
    }
    return true;
}

/* A host may be called p or p2, so such an option is not refused. */
static void warn_of_count(const struct startup *startup)
{
    for (int i = 0; i < startup->daemon_argc; i++) {
        if (launch_looks_like_count(startup->daemon_argv + i))
            out_explain("without a program, %s gives this host its name; if you mean tasks, type "
                        "`pvm halt` and then `pvm -np N PROGRAM`",
                        startup->daemon_argv[i]);
    }
}

/* Checks the words before a daemon is started for the command. */
static bool words_are_right(const struct command *command, const struct startup *startup)
{
    if (syntax_judge(command, startup->command_argc, startup->command_argv) != SYNTAX_REFUSED)
        return true;
    syntax_explain(command, startup->command_argc, startup->command_argv, false);
    return false;
}

/* A daemon's options need a command that starts a daemon, or that compares them with its own. */
static bool options_are_used(const struct command *command, const struct startup *startup)
{
    const bool needs_daemon = command->need >= COMMAND_DAEMON && command->words != WORDS_RUN;
    for (int i = 0; i < startup->daemon_argc; i++) {
        const char *word = startup->daemon_argv[i];
        if (str_has_prefix(word, needs_daemon ? "--" : "-") && !daemon_option_find(word)) {
            out_explain("unknown option %s; the options of `%s` go after its name", word,
                        command->name);
            return false;
        }
    }
    if (startup->daemon_argc == 0 || needs_daemon || command->words == WORDS_RUN)
        return true;
    out_explain("%s cannot take effect, because `%s` takes no options for a daemon; start one with "
                "it first, or set the variable of pvm-settings(7)",
                startup->daemon_argv[0], command->name);
    return false;
}

/* Refuses the words that look like options of pvm itself. The daemon explains other mistakes. */
static bool options_are_for_daemon(const struct startup *startup)
{
    for (int i = 0; i < startup->daemon_argc; i++) {
        const char *word = startup->daemon_argv[i];
        if ((str_has_prefix(word, "--") && !daemon_option_find(word)) || str_equal(word, "-V")) {
            if (!usage_suggest(word))
                out_explain("%s cannot take effect here; `pvm help options` lists the options",
                            word);
            return false;
        }
        if (daemon_option_has_value(word))
            i++;
    }
    return true;
}

/* ---- the daemon ---- */

/* Called before enrolling: the console is not traced and accepts no direct routes. */
static void set_options(void)
{
    pvm_setopt(PvmResvTids, 1);
    pvm_setopt(PvmRoute, PvmDontRoute);
    pvm_setopt(PvmSelfTraceTid, -1);
    trace_usual();
}

/* The console also runs with the library of PVM 3.4.6, which has no such functions. */
#pragma weak pvmi_hostfile
#pragma weak pvmi_hold
#pragma weak pvmi_release
#pragma weak pvmi_on_suspension

/* `pvm PROGRAM` holds its virtual machine, and one that it starts is temporary. */
static bool holds_machine(const struct startup *startup)
{
    return startup->launch.parts && pvmi_hold;
}

static void add_hostfile(const char *path)
{
    const int report = pvm_setopt(PvmAutoErr, 0);
    const int added = pvmi_hostfile ? pvmi_hostfile(path) : PvmNotImpl;
    reasons_explain();
    pvm_setopt(PvmAutoErr, report);
    if (added < 0)
        out_explain("%s: not added to the running virtual machine: %s", path, pvm_text(added));
    else
        out_explain("%s: %d host%s added to the running virtual machine", path, added,
                    added == 1 ? "" : "s");
    if (added >= 0)
        hosts_share_file(path);
}

/* Returns 0, 1 if a daemon already runs, or a PVM error after printing it. */
static int start_daemon(const struct startup *startup, bool is_verbose, bool is_last)
{
    const int report = pvm_setopt(PvmAutoErr, 0);
    const bool has_failed = lastlog_text(1) != NULL; /* an earlier daemon has left its log */
    const int result = holds_machine(startup)
                           ? job_hosts_start(&startup->launch.hosts, startup->daemon_argc,
                                             startup->daemon_argv)
                           : pvm_start_pvmd(startup->daemon_argc, startup->daemon_argv, 1);
    pvm_setopt(PvmAutoErr, report);
    if (has_failed && !lastlog_text(1))
        lastlog_explain_previous();
    if (result == PvmDupHost) {
        if (is_verbose)
            printf("pvmd already running.\n");
        fflush(stdout);
        return 1;
    }
    const bool has_lost_race = has_reason(REASON_DAEMON_WAS_FASTER);
    if (result < 0 && has_lost_race && holds_machine(startup) && !is_last)
        return 1; /* its temporary machine has halted since */
    if (result < 0) {
        pvm_perror((char *)"Console");
        return result;
    }
    if (holds_machine(startup))
        named_hosts_explain(&startup->launch.hosts.named);
    else
        reasons_explain();
    return has_lost_race ? 1 : 0;
}

static int enrol_console(struct console *console, bool is_quiet)
{
    const int report = pvm_setopt(PvmAutoErr, 0);
    console->tid = pvm_mytid();
    if (console->tid < 0 && !is_quiet)
        pvm_perror((char *)"Console");
    /* Do not redirect our own output. PvmNoReset lets us survive another console's reset. */
    if (console->tid > 0) {
        if (getenv(OWNER_VARIABLE)) /* a script under `pvm PROGRAM` has started us */
            pvm_setopt(PvmOutputTid, 0);
        else
            pvm_setopt(PvmSelfOutputTid, -1);
        pvm_setopt(PvmSelfTraceTid, -1);
        pvm_setopt(PvmNoReset, 1);
        pvm_setopt(PvmTraceOptions, PvmTraceFull); /* enrolment sets it */
    }
    pvm_setopt(PvmAutoErr, report);
    return console->tid > 0 ? 0 : -1;
}

/* Ignores SIGTERM meanwhile. A temporary machine that halts just now sends it to all its tasks, and
 * the console must survive to start a new machine. */
static int enrol_and_hold(struct startup *startup, struct console *console, bool is_quiet)
{
    struct sigaction before;
    sigaction(SIGTERM, &(struct sigaction){.sa_handler = SIG_IGN}, &before);
    int status = enrol_console(console, is_quiet);
    const int report = pvm_setopt(PvmAutoErr, !is_quiet);
    if (status == 0 && (startup->hold = pvmi_hold()) == PvmSysErr)
        status = -1;
    pvm_setopt(PvmAutoErr, report);
    sigaction(SIGTERM, &before, NULL);
    return status;
}

void startup_release(const struct startup *startup)
{
    if (!holds_machine(startup))
        return;
    sigaction(SIGTERM, &(struct sigaction){.sa_handler = SIG_IGN}, NULL); /* of the halt */
    pvm_setopt(PvmAutoErr, 0);
    job_hosts_release(&startup->launch.hosts);
    (void)pvmi_release(startup->hold);
}

static bool starts_tasks(const struct startup *startup)
{
    return startup->launch.parts ||
           (startup->command_argc > 0 &&
            command_find(startup->command_argv[0])->function == command_spawn);
}

/* For a daemon that ran already. Returns -1 after printing an option that it lacks. */
static int check_options(const struct startup *startup, const struct console *console)
{
    if (daemon_options_hold(console->tid, startup->daemon_argc, startup->daemon_argv,
                            starts_tasks(startup)))
        return 0;
    startup_release(startup);
    pvm_exit();
    return -1;
}

/* Starts a daemon if none runs, and enrols. Retries, because the daemon found may be ending. */
static int start_and_enrol(struct startup *startup, struct console *console, bool is_verbose)
{
    for (int tries = 1;; tries++) {
        const bool is_last = tries == ENROL_TRIES;
        const int was_running = start_daemon(startup, is_verbose && tries == 1, is_last);
        if (was_running < 0)
            return -1;
        if ((holds_machine(startup) ? enrol_and_hold(startup, console, !is_last)
                                    : enrol_console(console, !is_last)) == 0) {
            if (was_running && check_options(startup, console) < 0)
                return -1;
            if (was_running && startup->hostfile)
                add_hostfile(startup->hostfile);
            job_hosts_add(&startup->launch.hosts, !was_running);
            return 0;
        }
        if (is_last)
            return -1;
        poll(NULL, 0, ENROL_WAIT_MS);
    }
}

static bool is_unwanted_root(void)
{
    if (geteuid() != 0 || settings_is_on(SETTING_PVM_ALLOW_ROOT))
        return false;
    fprintf(stderr,
            "pvm: not started: you are root. A virtual machine belongs to an ordinary user; set "
            "PVM_ALLOW_ROOT=1\nif you really want a virtual machine for root.\n");
    return true;
}

/* After a failed enrolment: true if a daemon is there and stays, but refuses or does not answer. */
static bool is_daemon_there(void)
{
    return has_reason(REASON_DAEMON_IS_SILENT) || has_reason(REASON_DAEMON_REFUSES) ||
           has_reason(REASON_DAEMON_REJOINS);
}

#pragma weak pvmi_halt_other

/* The daemon sends SIGTERM to all its tasks, and this process is one meanwhile. */
static enum startup_result halt_other_release(void)
{
    sigaction(SIGTERM, &(struct sigaction){.sa_handler = SIG_IGN}, NULL);
    if (pvmi_halt_other() == 0)
        return STARTUP_DONE;
    out_explain("the daemon is of another release, and has not halted; find it with `pgrep -au "
                "%lu pvmd`, and end it with `kill`",
                (unsigned long)geteuid());
    return STARTUP_FAILED;
}

static void ignore_suspension(void)
{
}

/* For a command that also works without a daemon. `pvm runs` reaches detached runs while this host
 * has no majority, and explains by itself what it cannot do. */
static void try_to_enrol(const struct command *command, struct console *console)
{
    const bool is_quiet = command->function == command_runs && pvmi_on_suspension;
    set_options();
    if (is_quiet)
        pvmi_on_suspension(ignore_suspension);
    (void)enrol_console(console, true);
    if (is_quiet)
        pvmi_on_suspension(NULL);
}

/* ---- start ---- */

static enum startup_result start_for_command(struct startup *startup, struct console *console)
{
    const struct command *command = command_find(startup->command_argv[0]);
    const enum command_need need = record_is_command(startup->command_argc, startup->command_argv)
                                       ? COMMAND_START
                                       : command->need;
    if (!options_are_used(command, startup))
        return STARTUP_FAILED;
    if (command_is_helper(command)) {
        helper_exec(startup->daemon_argc, startup->daemon_argv, startup->command_argc,
                    startup->command_argv);
        return STARTUP_FAILED;
    }
    if (command_asks_help(startup->command_argc, startup->command_argv))
        return STARTUP_READY;
    if (!words_are_right(command, startup))
        return STARTUP_FAILED;
    if (signals_init(false)) {
        perror("pvm");
        return STARTUP_FAILED;
    }
    if (need == COMMAND_ALONE)
        return STARTUP_READY;
    if (need == COMMAND_TRY) {
        try_to_enrol(command, console);
        return STARTUP_READY;
    }
    if (is_unwanted_root())
        return STARTUP_FAILED;
    set_options();
    if (need == COMMAND_START)
        return start_and_enrol(startup, console, false) == 0 ? STARTUP_READY : STARTUP_FAILED;
    if (enrol_console(console, true) == 0)
        return check_options(startup, console) == 0 ? STARTUP_READY : STARTUP_FAILED;
    if (console->tid == PvmBadVersion && command->function == command_halt && pvmi_halt_other)
        return halt_other_release();
    if (console->tid == PvmBadVersion || is_daemon_there()) {
        reasons_explain();
        return STARTUP_FAILED;
    }
    if (command->function == command_status &&
        !command_has_json(startup->command_argc, startup->command_argv))
        own_job_show();
    out_explain("no daemon is running");
    if (str_equal(command->name, "log") && lastlog_text(1))
        return STARTUP_READY;
    lastlog_explain();
    if (str_equal(command->name, "halt"))
        return STARTUP_DONE; /* halt has nothing to do */
    reasons_explain();
    return STARTUP_FAILED;
}

static enum startup_result start_for_console(struct startup *startup, struct console *console)
{
    const bool reads_commands = !startup->launch.parts;
    console->terminal = reads_commands && isatty(STDIN_FILENO);
    if (!options_are_for_daemon(startup) || is_unwanted_root())
        return STARTUP_FAILED;
    set_options();
    if (start_and_enrol(startup, console, reads_commands))
        return STARTUP_FAILED;
    if (signals_init(reads_commands)) {
        perror("pvm");
        return STARTUP_FAILED;
    }
    return STARTUP_READY;
}

enum startup_result startup_run(struct startup *startup, struct console *console, int argc,
                                char **argv)
{
    if (argc == 2 && usage_answer(argv[1]))
        return STARTUP_DONE;
    if (!read_arguments(startup, argc, argv))
        return startup->is_answered ? STARTUP_DONE : STARTUP_FAILED;
    if (startup->launch.detaches) {
        detach_execute(&startup->launch, startup->daemon_argc, startup->daemon_argv);
        return STARTUP_FAILED;
    }
    warn_of_count(startup);
    return startup->command_argc > 0 ? start_for_command(startup, console)
                                     : start_for_console(startup, console);
}
