/* SPDX-License-Identifier: BSD-3-Clause */
/* A team that computes without a pause, for test_team_losses.py:  team_losses FOLDER KIB [STEPS]
 *
 * Without STEPS it goes on until FOLDER has a file "stop". In each step each member prints a sum
 * whose bits depend on all values and bytes of all members, and appends that line to FOLDER/series.
 * Only the commits flush these lines. It also appends the line to FOLDER/ownN, in two writes. A
 * member prints long lines while a file in FOLDER has its pid as the name. One region shrinks,
 * grows, and is empty at times.
 *
 * With RESTARTS set it is a program for `pvm --restart`: it learns a size by a message, keeps its
 * regions late, and ignores all errors. */
#include <pvmteam.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { SIZE = 4, CELLS = 16, PERIOD = 3, LOUD_BYTES = 6000, TAG_HALO = 1, TAG_SUM };

static char team[] = "losses";
static int me, tids[SIZE], step, steps, ballast_bytes, ballast_bytes_max;
static double cells[CELLS];
static unsigned char *ballast;
static FILE *series, *own;
static int restarts;

static int fails(int status)
{
    return status < 0 && !restarts;
}

/* Gets the sum, and whether to stop. */
static int advance(double sums[2])
{
    double left = 0;
    if (fails(pvm_psend(tids[(me + 1) % SIZE], TAG_HALO, &cells[CELLS - 1], 1, PVM_DOUBLE)) ||
        fails(pvm_precv(tids[(me + SIZE - 1) % SIZE], TAG_HALO, &left, 1, PVM_DOUBLE, 0, 0, 0)))
        return -1;
    step++;
    sums[0] = 0;
    sums[1] = steps ? step >= steps : me == 0 && access("stop", F_OK) == 0;
    for (int i = 0; i < CELLS; i++)
        sums[0] += left = cells[i] += (left - cells[i]) / 3 + 1.0 / (me * CELLS + i + step);
    for (int i = 0; i < ballast_bytes; i += 509)
        sums[0] += (ballast[i] += (unsigned char)(me + step + i)) / (i + 1.0);
    if (fails(pvm_allreduce(PvmSum, sums, 2, PVM_DOUBLE, TAG_SUM, team)))
        return -1;
    cells[step % CELLS] += sums[0] / 1e6;
    return 0;
}

static int resize_ballast(void)
{
    static const int thirds[] = {3, 1, 2, 0, 0, 3, 0};
    const int bytes = ballast_bytes_max * thirds[(step / PERIOD + me) % 7] / 3;
    if (bytes > ballast_bytes)
        memset(ballast + ballast_bytes, step, (size_t)(bytes - ballast_bytes));
    ballast_bytes = bytes;
    return pvm_keep(team, ballast, bytes, PVM_BYTE);
}

/* This file is never open at a commit, so no restart cuts it. */
static void report(const char *words, const char *pid)
{
    FILE *members = fopen("members", "a");
    if (!members || fprintf(members, "member %d %s%s\n", me, words, pid) < 0 ||
        fclose(members) != 0)
        exit(2);
}

/* A job that starts from the beginning empties its files, as teams.md advises. */
static void prepare_files(void)
{
    char name[16];
    (void)snprintf(name, sizeof(name), "own%d", me);
    if ((!own && !(own = fopen(name, step > 0 ? "a" : "w"))) ||
        (restarts && step == 0 && me == 0 && truncate("series", 0) < 0))
        exit(2);
}

static int solve(void)
{
    char pid[16];
    (void)snprintf(pid, sizeof(pid), "%d", (int)getpid());
    prepare_files();
    report("pid ", pid);
    for (double sums[2] = {0}; sums[1] == 0;) {
        const int width = access(pid, F_OK) == 0 ? LOUD_BYTES : 0;
        if (resize_ballast() < 0)
            exit(2);
        for (int i = 0; i < PERIOD; i++) {
            (void)fprintf(own, "%d %d", me, step + 1);
            (void)fflush(own);
            if (advance(sums) < 0)
                return -1;
            printf("%d %d %a%*s;\n", me, step, sums[0], width, "");
            (void)fprintf(own, " %a;\n", sums[0]);
            (void)fprintf(series, "%d %d %a;\n", me, step, sums[0]);
        }
        if (fails(pvm_commit(team)))
            return -1;
    }
    return 0;
}

int main(int argc, char **argv)
{
    if (argc < 3 || chdir(argv[1]) < 0 || !(series = fopen("series", "a")))
        return 2;
    ballast_bytes_max = (int)strtol(argv[2], NULL, 10) * 1024;
    steps = argc > 3 ? (int)strtol(argv[3], NULL, 10) : 0;
    restarts = getenv("RESTARTS") != NULL;
    pvm_setopt(PvmAutoErr, 0);
    if (restarts) {
        me = pvm_recover(team, SIZE, tids);
        ballast_bytes_max = me == 0 ? ballast_bytes_max : 0;
        pvm_allreduce(PvmMax, &ballast_bytes_max, 1, PVM_INT, TAG_SUM, team);
    }
    ballast = calloc((size_t)ballast_bytes_max + 1, 1);
    pvm_keep(team, &step, 1, PVM_INT);
    pvm_keep(team, ballast, ballast_bytes_max, PVM_BYTE);
    pvm_keep(team, &ballast_bytes, 1, PVM_INT);
    pvm_keep(team, cells, CELLS, PVM_DOUBLE);
    do {
        if (!restarts && (me = pvm_recover(team, SIZE, tids)) < 0) {
            pvm_perror("pvm_recover");
            return 1;
        }
    } while (solve() < 0);
    report("has finished", "");
    return pvm_exit() < 0;
}
