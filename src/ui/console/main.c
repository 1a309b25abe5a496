/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The program pvm: its arguments, how it becomes a task, the loop over lines, how it ends (CON-1
 * to CON-3). Arguments that are no command go to the daemon that is started; see startup.h.
 */
#include "console/commands/cmds.h"
#include "console/common/console.h"
#include "console/edit/edit.h"
#include "console/tasks/ends.h"
#include "console/common/out.h"
#include "console/common/reader.h"
#include "console/launch/detach.h"
#include "console/restart_check/restart_check.h"
#include "console/startup.h"

#include "base/owner.h"
#include "base/str.h"
#include "system/signals.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static const char prompt[] = "pvm> ";

/* Whole lines of jobs. */
static void write_to_screen(void *context, const char *text, size_t length)
{
    struct console *console = context;
    if (console->json_lines)
        out_line(text, length);
    else
        console_announce(console, text, length);
}

static void console_init(struct console *console)
{
    alias_set_init(&console->aliases);
    job_set_init(&console->jobs, (struct job_sink){write_to_screen, NULL, console});
    console->jobs.task_ended = ends_print;
}

static void console_fini(struct console *console)
{
    job_set_fini(&console->jobs);
    alias_set_fini(&console->aliases);
    notice_fini(console);
}

static void note_lost_daemon(struct console *console)
{
    console_explain_loss();
    console->exit_status = EXIT_FAILURE;
}

/* ---- lines ---- */

/* The commands of $HOME/.pvmrc, each shown before it runs. */
static void run_rc_file(struct console *console)
{
    char path[4096];
    char *line = NULL;
    size_t capacity = 0;
    const char *home = getenv("HOME");
    str_format(path, sizeof(path), "%s/.pvmrc", home ? home : ".");
    FILE *file = fopen(path, "r");
    if (!file)
        return;
    while (!console->leaving && getline(&line, &capacity, file) >= 0) {
        line[strcspn(line, "\n")] = '\0';
        printf("%s\n", line);
        (void)console_run_line(console, line);
    }
    free(line);
    fclose(file);
}

/* Handles a wait that ended without a line. Returns true if the loop should continue. */
static bool handle_interruption(struct console *console, enum wait_result result)
{
    if (result == WAIT_INTERRUPTED) {
        ends_print_running(console);
    } else if (result == WAIT_IDLE) {
        printf("quit\n");
        command_quit(console, 0, NULL);
    } else if (result == WAIT_LOST) {
        printf("\n");
        note_lost_daemon(console);
    }
    return result == WAIT_INTERRUPTED;
}

static enum wait_result read_plain_line(struct console *console, struct reader *reader, char **line)
{
    for (;;) {
        switch (reader_next(reader, line)) {
        case READER_LINE:
            return WAIT_READABLE;
        case READER_END:
            return WAIT_IDLE;
        case READER_TOO_LONG:
            printf("command too long\n%s", prompt);
            break;
        case READER_MORE: {
            fflush(stdout);
            const enum wait_result result = console_wait(console, reader->fd);
            if (result != WAIT_READABLE)
                return result;
            reader_fill(reader);
            break;
        }
        }
    }
}

/* As editor_line(), without an editor. */
static enum wait_result prompt_plainly(struct console *console, struct reader *reader,
                                       const char **line)
{
    printf("%s", prompt);
    fflush(stdout);
    (void)console_drain(console); /* the next command or wait detects a lost daemon */
    const enum wait_result result = read_plain_line(console, reader, (char **)line);
    if (result == WAIT_INTERRUPTED)
        printf("\n");
    if (result == WAIT_READABLE && !console->terminal)
        printf("%s\n", *line);
    return result;
}

static void run_lines(struct console *console)
{
    static struct reader reader;
    struct editor *editor = editor_create(console, prompt);
    const char *line = NULL;

    reader_init(&reader, STDIN_FILENO);
    while (!console->leaving) {
        const enum wait_result result = editor ? editor_line(editor, &line)
                                               : prompt_plainly(console, &reader, &line);
        if (result == WAIT_READABLE)
            (void)console_run_line(console, line);
        else if (!handle_interruption(console, result))
            break;
    }
    editor_destroy(editor); /* restores the terminal */
}

/* ---- the two ways to run ---- */

static void run_interactively(struct console *console)
{
    console->is_interactive = true;
    notice_init(console);
    temporary_explain(console);
    run_rc_file(console);
    fflush(stdout);
    if (!console->leaving)
        run_lines(console);
}

static void follow_jobs(struct console *console)
{
    signals_end_on_interrupt();
    if (console_wait_for_jobs(console, 0) == WAIT_LOST)
        note_lost_daemon(console);
    else if (signal_pending() == SIGINT)
        ends_print_running(console);
    else if (signal_pending())
        out_explain("stopped by signal %d before the job finished; `pvm ps -a` shows whether its "
                    "tasks still run", signal_pending());
    else if (console->exit_status == 0)
        console->exit_status = console->jobs.exit_status;
}

/* Runs the command of the command line, then waits for the output of its job. */
static void run_single_command(struct console *console, struct startup *startup)
{
    const int argc = startup->command_argc;
    console->json_lines = command_has_json(argc, startup->command_argv);
    console->exit_status = console_run_words(console, argc, startup->command_argv);
    fflush(stdout);
    if (!console->leaving && !job_set_is_empty(&console->jobs))
        follow_jobs(console);
    if (ferror(stdout) && !signal_pending()) {
        out_explain("standard output could not be written; if it is a file, make room on its disk");
        console->exit_status = EXIT_FAILURE;
    }
}

/* Ends as the signal would have ended the program, so that its parent sees that. */
static void end_by_signal(int number)
{
    fflush(stdout);
    signal_handle(number, SIG_DFL);
    raise(number);
}

int main(int argc, char **argv)
{
    static struct console console;
    static struct startup startup;
    if (owner_is_one_of_several(getenv))
        unsetenv("PVMEPID"); /* leaves the place among the siblings to the script's program */
    console_init(&console);
    const enum startup_result result = startup_run(&startup, &console, argc, argv);
    if (result != STARTUP_READY) {
        if (result == STARTUP_FAILED && startup.command_argc > 0 &&
            str_equal(startup.command_argv[0], "runs") &&
            command_has_json(startup.command_argc, startup.command_argv))
            out_not_started("runs");
        job_hosts_fini(&startup.launch.hosts);
        if (startup.launch.checks_restart)
            return RESTART_CHECK_CANNOT_JUDGE;
        return result == STARTUP_DONE ? EXIT_SUCCESS : EXIT_FAILURE;
    }
    if (startup.launch.checks_restart)
        console.exit_status = restart_check_run(&console, &startup.launch);
    else if (startup.launch.parts)
        console.exit_status = launch_run(&console, &startup.launch);
    else if (startup.command_argc > 0)
        run_single_command(&console, &startup);
    else
        run_interactively(&console);
    if (startup.launch.is_cut_off)
        end_by_signal(startup.launch.end_signal);
    fflush(stdout);
    if (startup.launch.parts && !startup.launch.has_lost_daemon)
        detach_leave();
    startup_release(&startup);
    if (console.tid > 0 && !(console.leaving && signal_pending()))
        pvm_exit();
    console_fini(&console);
    launch_fini(&startup.launch);
    if (startup.launch.end_signal)
        end_by_signal(startup.launch.end_signal);
    if (!console.leaving && signal_pending())
        end_by_signal(signal_pending());
    return console.exit_status;
}
