/* SPDX-License-Identifier: BSD-3-Clause */
/* The work of way_cell.py for `pvm run` and `pvm -np`.
 *
 *     work STEP        does one step
 *     work all         does all steps, as a team of one with a commit after each
 *     work child STEP  is what a step spawns
 *
 * The compiler is given GATE and FOLDER. */
#include <pvmteam.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#ifndef GATE /* for the linter */
#define GATE "gate"
#define FOLDER "folder"
#endif

enum { STEPS = 3, TAG = 1, TEXT_BYTES = 4096 };

[[noreturn]] static void fail(const char *what)
{
    fprintf(stderr, "work: %s has failed\n", what);
    exit(1);
}

static void need(int has_worked, const char *what)
{
    if (!has_worked)
        fail(what);
}

static void read_word(const char *path, char word[TEXT_BYTES])
{
    FILE *file = fopen(path, "r");
    if (!file || fscanf(file, "%255s", word) != 1 || fclose(file) != 0)
        fail(path);
}

static void arrive(const char *who, int step)
{
    char host[TEXT_BYTES], path[TEXT_BYTES];
    FILE *file = fopen(GATE "/came", "a");
    if (!file || gethostname(host, sizeof(host)) != 0)
        fail(GATE);
    fprintf(file, "%s.%d %s %d %d\n", who, step, host, getpid(), getenv("SLURMD_NODENAME") != NULL);
    fclose(file);
    snprintf(path, sizeof(path), GATE "/%s.%d", who, step);
    while (access(path, F_OK) == 0)
        usleep(20000);
}

static int compute(const char *who, int step)
{
    char factor[TEXT_BYTES] = "7", path[TEXT_BYTES];
    arrive(who, step);
    if (*FOLDER) {
        read_word(FOLDER "/factor", factor);
        snprintf(path, sizeof(path), FOLDER "/%s.%d", who, step);
        FILE *file = fopen(path, "w");
        need(file && fprintf(file, "%s", factor) > 0 && fclose(file) == 0, path);
    }
    return step * (int)strtol(factor, NULL, 10);
}

/* The notice of a child that has failed takes the place of its value. */
static int do_step(char *self, int step, int is_elsewhere)
{
    char number[] = {(char)('0' + step), '\0'}, host[TEXT_BYTES] = ".";
    int child, value;
    const int own = compute("own", step);
    if (is_elsewhere)
        read_word(GATE "/last", host);
    need(pvm_spawn(self, (char *[]){"child", number, NULL}, PvmTaskHost, host, 1, &child) == 1 &&
             pvm_notify(PvmTaskExit, TAG + step, 1, &child) == 0,
         "the spawn");
    need(pvm_recv(-1, TAG + step) > 0 && pvm_upkint(&value, 1, 1) == 0 && value != child &&
             pvm_recv(-1, TAG + step) > 0,
         "the child");
    return own + value;
}

static void do_all(char *self)
{
    static int done, sums[STEPS];
    pvm_keep("work", &done, 1, PVM_INT);
    pvm_keep("work", sums, STEPS, PVM_INT);
    need(pvm_recover("work", 1, NULL) == 0, "pvm_recover");
    while (done < STEPS) {
        sums[done] = do_step(self, done + 1, done + 1 == STEPS);
        done++;
        need(pvm_commit("work") >= 0, "pvm_commit");
    }
    for (int i = 0; i < STEPS; i++)
        printf("%d\n", sums[i]);
}

int main(int argc, char **argv)
{
    const int step = (int)strtol(argv[argc - 1], NULL, 10);
    if (strcmp(argv[1], "all") == 0)
        do_all(argv[0]);
    else if (strcmp(argv[1], "child") == 0)
        pvm_psend(pvm_parent(), TAG + step, &(int){compute("child", step)}, 1, PVM_INT);
    else
        printf("%d\n", do_step(argv[0], step, 0));
    return pvm_exit();
}
