/* SPDX-License-Identifier: BSD-3-Clause */
/* Redirects the console's own streams around launch_run(). */
#include "console/restart_check/trial.h"

#include "base/each.h"
#include "console/launch/shared_files.h"
#include "console/restart_check/results.h"
#include "console/restart_check/texts.h"
#include "system/clock.h"
#include "system/file.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { SHOWN_LINES = 10 };

static bool take_digest(void *context, int member, int size)
{
    struct trial *trial = context;
    const int before = trial->commits.last;
    if (before == trial->until)
        return true;
    trial->commits.size = size;
    commits_take(&trial->commits, member);
    if (trial->deadline_ms && trial->commits.last >= MAX_OF(before + 1, TRIAL_COMMITS_MIN) &&
        clock_monotonic_ms() >= trial->deadline_ms)
        trial->until = trial->commits.last;
    return trial->commits.last == trial->until;
}

/* Returns a copy of the former descriptor, or -1. */
static int redirect_stream(const struct trial *trial, int stream, const char *name,
                           struct strbuf *error)
{
    char path[PATH_BYTES];
    make_parents(path_format(path, "%s%s", trial->folder, name));
    const int fd = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, S_IRUSR | S_IWUSR);
    const int former = fd < 0 ? -1 : fcntl(stream, F_DUPFD_CLOEXEC, STDERR_FILENO + 1);
    if (former < 0 || dup2(fd, stream) < 0)
        fail_to_write(error, path);
    if (fd >= 0)
        close(fd);
    return former;
}

static void restore_stream(int stream, int former)
{
    if (former < 0)
        return;
    dup2(former, stream);
    close(former);
}

static int launch_tasks(struct trial *trial, struct console *console, struct launch *launch)
{
    launch->trial = (struct launch_trial){trial->until, take_digest, trial};
    launch->checkpoint.failures = &trial->failures;
    launch->checkpoint.only_commit = trial->only_commit;
    launch->checkpoint.first_pause_ms = trial->first_pause_ms;
    const int status = launch_run(console, launch);
    signals_init(false); /* the launch has taken the handlers away */
    signals_end_on_interrupt();
    return status;
}

void trial_fini(struct trial *trial)
{
    commits_fini(&trial->commits);
    strbuf_fini(&trial->failures);
}

int trial_run(struct trial *trial, struct console *console, struct launch *launch,
              struct strbuf *error)
{
    trial_fini(trial);
    trial->commits = (struct commits){0};
    file_remove_tree(trial->folder);
    const int output = redirect_stream(trial, STDOUT_FILENO, RESULTS_OUTPUT, error);
    const int errors = redirect_stream(trial, STDERR_FILENO, RESULTS_ERRORS, error);
    if (error->length == 0)
        trial->has_failed = launch_tasks(trial, console, launch) != 0 &&
                            trial->commits.last != trial->until;
    restore_stream(STDOUT_FILENO, output);
    restore_stream(STDERR_FILENO, errors);
    if (launch->end_signal || signal_pending())
        text_fail(error, "interrupted");
    if (launch->has_lost_daemon || launch->taken.end.cause)
        text_fail(error, "the daemon or a node was lost during the test; start it again");
    if (*shared_files_fault())
        text_fail(error, "%s", shared_files_fault());
    return text_status(error);
}

/* ---- its messages ---- */

/* The lines that name the checkpoint's folder give advice for a real job, and are left out. */
static void read_lines(const struct trial *trial, const char *name, struct strbuf *lines)
{
    char path[PATH_BYTES], line[PATH_BYTES];
    struct strbuf text = {0};
    file_read(path_format(path, "%s%s", trial->folder, name), SIZE_MAX, &text);
    for (struct rd rest = text_reader(&text); rd_left(&rest) > 0;) {
        string_of_rest(line, sizeof(line), texts_next_line(&rest));
        if (!strstr(line, TRIAL_CHECKPOINTS))
            words_add(lines, line);
    }
    if (str_equal(name, RESULTS_ERRORS))
        text_append(lines, &trial->failures);
    strbuf_fini(&text);
}

static void show_last_lines(const struct trial *trial, const char *name)
{
    struct strbuf lines = {0};
    read_lines(trial, name, &lines);
    size_t left = words_count(&lines);
    WORDS_EACH(line, &lines)
        if (left-- <= SHOWN_LINES)
            (void)fprintf(stderr, "  %s\n", line);
    strbuf_fini(&lines);
}

void trial_show_end(const struct trial *trial)
{
    show_last_lines(trial, RESULTS_OUTPUT);
    show_last_lines(trial, RESULTS_ERRORS);
}

void trial_show_messages(const struct trial *trial, const char *prefix, struct strbuf *shown)
{
    struct strbuf lines = {0};
    read_lines(trial, RESULTS_ERRORS, &lines);
    WORDS_EACH(line, &lines) {
        if (!str_has_prefix(line, prefix) || words_have(shown, line))
            continue;
        words_add(shown, line);
        (void)fprintf(stderr, "%s\n", line);
    }
    strbuf_fini(&lines);
}
