/* SPDX-License-Identifier: BSD-3-Clause */
/* A team for test_detached_launch.py, which reads the number of steps from standard input.
 *
 * In each step a member appends to its series, overwrites its grid, and replaces its dump. Member 0
 * ends no step beyond the number in the file "limit" of its home, if there is one. With a file
 * "crash" the members fail in step 2. */
#include <pvmteam.h>

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

static char team[] = "simulation";
static int me, step, value;

static int share_number(FILE *file)
{
    char line[32] = "";
    int number = me == 0 && file && fgets(line, sizeof(line), file) ? (int)strtol(line, NULL, 10)
                                                                    : 0;
    pvm_allreduce(PvmMax, &number, 1, PVM_INT, 1, team);
    return number;
}

static void await_leave(void)
{
    char path[4096];
    (void)snprintf(path, sizeof(path), "%s/limit", getenv("HOME"));
    for (;; usleep(50000)) {
        FILE *file = fopen(path, "r");
        const int limit = share_number(file);
        if (file)
            (void)fclose(file);
        if (limit == 0 || step < limit)
            return;
    }
}

static const char *name_of(const char *kind, int number)
{
    static char name[32];
    (void)snprintf(name, sizeof(name), "%s%d-%d.out", kind, me, number);
    return name;
}

static void write_file(const char *name)
{
    FILE *file = fopen(name, "w");
    if (!file || fprintf(file, "%d %d\n", step, value) < 0 || fclose(file) != 0)
        exit(2);
}

int main(void)
{
    int *tids;
    me = pvm_recover(team, pvm_siblings(&tids), NULL);
    const int steps = share_number(stdin);
    pvm_keep(team, &step, 1, PVM_INT);
    pvm_keep(team, &value, 1, PVM_INT);
    FILE *series = fopen(name_of("series", 0), step == 0 ? "w" : "a");
    while (series && step < steps) {
        await_leave();
        value = value % 9973 + me + ++step;
        pvm_allreduce(PvmSum, &value, 1, PVM_INT, 1, team);
        (void)fprintf(series, "%d %d\n", step, value);
        write_file(name_of("grid", 0));
        write_file(name_of("dump", step));
        (void)remove(name_of("dump", step - 1));
        if (step == 2 && access("crash", F_OK) == 0)
            _exit(3);
        if (me == 0)
            printf("%d\n", step);
        pvm_commit(team);
    }
    return pvm_exit(); /* NOLINT(*unix.Stream): like many programs, it leaves its file open */
}
