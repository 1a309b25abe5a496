/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * command_team STEPS COMMAND [SERIES]: a team whose members run a shell command at each step, with
 * the variables STEP and FIRST_STEP, and then commit. A command that ends with status 75 is
 * repeated. Before it, each member appends a line to its open file SERIES.INDEX.
 */
#include <poll.h>
#include <pvmteam.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>

enum { STATUS_AGAIN = 75, PAUSE_MS = 20 };

static void set_number(const char *name, int number)
{
    char text[16];
    snprintf(text, sizeof(text), "%d", number);
    setenv(name, text, 1);
}

/* A member hands over its commit only within a call of PVM. */
static int run_command(const char *command)
{
    for (;; poll(NULL, 0, PAUSE_MS)) {
        const int status = system(command); /* NOLINT(cert-env33-c): the test's own command */
        if (!WIFEXITED(status) || WEXITSTATUS(status) != STATUS_AGAIN)
            return status;
        pvm_probe(-1, -1);
    }
}

int main(int argc, char **argv)
{
    static FILE *series;
    char name[64];
    int step = 0;
    const char *count = getenv("PVM_COUNT");
    pvm_keep("team", &step, 1, PVM_INT);
    const int me = count ? pvm_recover("team", (int)strtol(count, NULL, 10), NULL) : -1;
    if (me < 0 || argc < 3)
        return 1;
    if (argc > 3) {
        snprintf(name, sizeof(name), "%s.%d", argv[3], me);
        series = fopen(name, "a");
    }
    set_number("FIRST_STEP", step);
    while (step < strtol(argv[1], NULL, 10)) {
        if (series && (fprintf(series, "%d\n", step) < 0 || fflush(series) != 0))
            return 1;
        set_number("STEP", step++);
        if (run_command(argv[2]) != 0 || pvm_commit("team") < 0)
            return 1;
    }
    return pvm_exit();
}
