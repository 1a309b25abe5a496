/* SPDX-License-Identifier: BSD-3-Clause */
/* A team as a port from MPI makes it, for field/test_restart.py:  restarts [WORD STEP]...
 *
 * Member 0 reads the number of items and of steps from standard input. The regions are late, one of
 * them changes its size, and no result is checked. Each step ends with a commit. At the WORDs:
 *
 *   gate    the team waits while member 0 sees a file "gate"
 *   crash   member 1 is killed, at every try; revoke, quit: it calls pvm_revoke(), or exit(0)
 *   again   the team commits once more before that step
 *   print   all print a line on standard error, and then member 0 prints one on standard output
 *   stay    when all have come to that step, member 0 creates the file "stays", and none goes on
 *   leave   all exit with status 75
 *   late    member 1 ends, and then member 2 is killed, if it can remove the file "late" */
#include <pvmteam.h>

#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static char team[] = "restarts";
static char **words;
static int me, size, *tids, step;

static int is_at(const char *word)
{
    for (char **at = words; *at; at += 2) {
        if (strcmp(at[0], word) == 0 && strtol(at[1], NULL, 10) == step)
            return 1;
    }
    return 0;
}

static void wait_at_gate(void)
{
    for (int is_shut = is_at("gate"), tries = 0; is_shut; tries++) {
        is_shut = me == 0 && access("gate", F_OK) == 0;
        pvm_allreduce(PvmMax, &is_shut, 1, PVM_INT, 1, team);
        if (me == 0 && is_shut && tries == 0 && puts("at the gate") > 0)
            (void)fflush(stdout);
        usleep(10000);
    }
}

static void print_lines(void)
{
    (void)fputs("a note\n", stderr);
    pvm_barrier(team, size);
    if (me == 0)
        puts("a result");
}

static void stay(void)
{
    pvm_barrier(team, size);
    if (me == 0)
        close(creat("stays", 0644));
    for (;;)
        pvm_recv(-1, -1);
}

static void make_faults(void)
{
    if (me == 1 && is_at("crash"))
        (void)raise(SIGKILL);
    if (me == 1 && is_at("revoke"))
        pvm_revoke(team);
    if (me == 1 && is_at("quit"))
        exit(0);
    if (is_at("leave"))
        exit(75);
}

/* The others end without a further commit, while member 0 has yet to receive. */
static void report(int own)
{
    int sum = 0;
    if (me == 2 && is_at("late") && unlink("late") == 0) {
        while (pvm_pstat(tids[1]) == PvmOk)
            usleep(1000);
        (void)raise(SIGKILL);
    }
    pvm_psend(tids[0], 2, &own, 1, PVM_INT);
    for (int i = 0; me == 0 && i < size; i++) {
        pvm_precv(tids[i], 2, &own, 1, PVM_INT, NULL, NULL, NULL);
        sum += own;
    }
    if (me == 0)
        printf("sum %d after %d\n", sum, step);
}

int main(int argc, char **argv)
{
    static int input[2], count, items[64], extra[4];
    char line[32], *rest;
    words = argv + 1;
    size = pvm_siblings(&tids);
    me = pvm_recover(team, size, NULL);
    if (me == 0 && fgets(line, sizeof(line), stdin)) {
        input[0] = (int)strtol(line, &rest, 10);
        input[1] = (int)strtol(rest, NULL, 10);
    }
    pvm_allreduce(PvmMax, input, 2, PVM_INT, 1, team);
    pvm_keep(team, &step, 1, PVM_INT);
    pvm_keep(team, &count, 1, PVM_INT);
    pvm_keep(team, extra, count, PVM_INT);
    pvm_keep(team, items, input[0], PVM_INT);
    if (me == 0)
        printf("from %d\n", step);
    while (step < input[1]) {
        if (is_at("again"))
            pvm_commit(team);
        if (is_at("print"))
            print_lines();
        if (is_at("stay"))
            stay();
        make_faults();
        int sum = items[step % input[0]] + me + (count > 0 ? extra[count - 1] : 1);
        pvm_allreduce(PvmSum, &sum, 1, PVM_INT, 1, team);
        items[++step % input[0]] = sum % 1000;
        count = (step + me) % 4;
        for (int i = 0; i < count; i++)
            extra[i] = step + i;
        pvm_keep(team, extra, count, PVM_INT);
        pvm_commit(team);
        wait_at_gate();
    }
    report(items[step % input[0]]);
    return pvm_exit();
}
