/* SPDX-License-Identifier: BSD-3-Clause */
/* A team for test_team_output.py:  team_output STEPS LINES FILE [FAULT]
 *
 * In each step the last member prints LINES lines, and appends one line to FILE. Then all commit.
 *
 *   kill   it is killed once in step 3, after it has printed
 *   half   the same, but it has committed the beginning of a line before
 *   read   a thread of each member waits for input that never comes */
#include <pvmteam.h>

#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static char team[] = "output";
static const char *fault = "";
static int step, steps, lines;
static FILE *series;

static void write_step(void)
{
    if (step == 3 && (strcmp(fault, "kill") == 0 || strcmp(fault, "half") == 0) &&
        fopen("killed", "wx")) {
        printf("%s", strcmp(fault, "kill") == 0 ? "3 cut" : "");
        (void)fflush(stdout);
        (void)raise(SIGKILL);
    }
    for (int i = 0; i < lines; i++)
        printf("%d %60d\n", step, i);
    if (step == 2 && strcmp(fault, "half") == 0)
        printf("begun");
    (void)fprintf(series, "%d\n", step);
}

static int solve(int is_writer)
{
    while (step < steps) {
        step++;
        if (is_writer)
            write_step();
        if (pvm_commit(team) < 0)
            return -1;
    }
    return 0;
}

static void *read_input(void *unused)
{
    (void)getchar();
    return unused;
}

static void start_reader(void)
{
    pthread_t thread;
    int ends[2];
    if (pipe(ends) < 0 || dup2(ends[0], STDIN_FILENO) < 0 ||
        pthread_create(&thread, NULL, read_input, NULL) != 0)
        exit(2);
    while (ftrylockfile(stdin) == 0) {
        funlockfile(stdin);
        usleep(1000);
    }
}

int main(int argc, char **argv)
{
    int *siblings, me;
    const int size = pvm_siblings(&siblings);
    if (argc < 4 || !(series = fopen(argv[3], "a")))
        return 2;
    steps = (int)strtol(argv[1], NULL, 10);
    lines = (int)strtol(argv[2], NULL, 10);
    fault = argc > 4 ? argv[4] : "";
    if (strcmp(fault, "read") == 0)
        start_reader();
    pvm_keep(team, &step, 1, PVM_INT);
    do {
        if ((me = pvm_recover(team, size, NULL)) < 0)
            return 1;
    } while (solve(me == size - 1) < 0);
    _exit(pvm_exit() < 0); /* so only the commits have flushed */
}
