/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Commands about the console and its machine as a whole: id, version, halt, quit, tickle, idump.
 */
#include "console/commands/cmds.h"

#include "console/common/versions.h"
#include "system/proctable.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>

int command_id(struct console *console, int argc, char **argv)
{
    out_tid("tid", "t%x\n", console->tid);
    return 0;
}

int command_version(struct console *console, int argc, char **argv)
{
    out_text("version", "%s\n", pvm_version());
    if (!console->is_interactive || console->terminal || out_is_json())
        versions_describe(console);
    return 0;
}

int command_halt(struct console *console, int argc, char **argv)
{
    versions_explain_silent();
    /* pvm_halt() returns when the daemon closes the connection. Before that the daemon sends
     * SIGTERM to all tasks, which must not end this one (wait.c). */
    signals_expect_end(true);
    const int result = pvm_halt();
    if (result < 0) {
        signals_expect_end(false);
        out_say("halt: %s\n", pvm_text(result));
        return 1;
    }
    console->leaving = true;
    console->exit_status = EXIT_SUCCESS;
    return 0;
}

int command_quit(struct console *console, int argc, char **argv)
{
    out_head("\nConsole: exit handler called\npvmd still running.\n");
    fflush(stdout);
    console->leaving = true;
    if (console->tid > 0)
        temporary_explain(console);
    console->exit_status = EXIT_SUCCESS;
    return 0;
}

int command_tickle(struct console *console, int argc, char **argv)
{
    enum { NUMBERS_MAX = 10 };
    int numbers[NUMBERS_MAX];
    int answers[NUMBERS_MAX];
    int answer_count = 0;
    for (int i = 1; i < argc; i++) {
        int64_t number;
        if (!number_read(argv[i], INT32_MIN, UINT32_MAX, &number))
            return 1;
        numbers[i - 1] = (int)(uint32_t)number;
    }
    const int result = pvm_tickle(argc - 1, numbers, &answer_count, answers);
    if (result < 0) {
        out_say("tickle: %s\n", pvm_text(result));
        return 1;
    }
    out_head("( ");
    out_list("answers");
    for (int i = 0; i < answer_count && i < NUMBERS_MAX; i++)
        out_number(NULL, "%d ", answers[i]);
    out_list_end();
    out_head(")\n");
    return 0;
}

/* The original printed its allocator's statistics. We print the peak resident size. */
int command_idump(struct console *console, int argc, char **argv)
{
    struct rusage usage;
    if (getrusage(RUSAGE_SELF, &usage))
        return 1;
    out_number("memory_kib", "%d KiB is the most this console has used\n",
               (int)proctable_peak_kib(&usage));
    return 0;
}
