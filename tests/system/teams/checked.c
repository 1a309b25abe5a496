/* SPDX-License-Identifier: BSD-3-Clause */
/* A team for test_check_restart.py:  checked STEPS [HABIT]...
 *
 * Each step prints a line, appends it to the file "series", and commits. Without a habit the
 * program restarts rightly. */
#include <pvmteam.h>

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

enum { CELLS = 30 };

static char team[] = "checked", **habits;
static int me, step, timer, total, first[CELLS + 1], second[CELLS], *now = first, *next = second;

static int has(const char *habit)
{
    for (char **at = habits; *at; at++)
        if (strcmp(*at, habit) == 0)
            return 1;
    return 0;
}

static void advance(void)
{
    for (int i = 0; i < CELLS; i++)
        next[i] = (3 * now[(i + 1) % (has("small") ? 2 : CELLS)] + i +
                   (has("random") ? getpid() : me)) %
                  9973;
    if (has("swap") && me == 1) {
        int *spare = now;
        now = next;
        next = spare;
    } else {
        memcpy(now, next, sizeof(second));
    }
    timer = has("timer") ? getpid() : 0;
    first[CELLS] = getpid(); /* kept only with the habit "tail" */
    total += now[1];
    step++;
}

static void make_file(const char *start, int number)
{
    char name[32];
    (void)snprintf(name, sizeof(name), "%s%d", start, number);
    close(creat(name, 0600));
}

/* The lines of this file have no fixed form. */
static void write_diary(void)
{
    FILE *diary = fopen("diary.log", "w");
    for (int left = getpid(); diary && left > 0; left /= 26)
        (void)fputc('a' + left % 26, diary);
    if (diary)
        (void)fclose(diary);
}

/* NOLINTBEGIN(*unix.Stream): like many programs, it leaves its file open */
static void write_step(FILE *series)
{
    if (has("silent"))
        return;
    printf("total %d, time %d\n", total, timer);
    if (me == 0 && has("chatty") && getenv("PVM_RESUMED"))
        printf("[note] resumed\n");
    FILE *file = me == 0 && has("reopen") ? fopen("table", "a") : series;
    if (!file)
        exit(3);
    (void)fprintf(file, "%d,%d%c", now[0], timer, has("binary") ? '\0' : '\n');
    if (file != series)
        (void)fclose(file);
}

int main(int argc, char **argv)
{
    int *tids;
    const time_t start = time(NULL);
    habits = argv + 2;
    me = pvm_recover(team, pvm_siblings(&tids), NULL);
    if (me == 0 && has("input") && (now[0] = getchar()) == EOF)
        return 1;
    if (!has("no-step"))
        pvm_keep(team, &step, 1, PVM_INT);
    pvm_keep(team, first, has("small") ? 2 : CELLS + has("tail"), PVM_INT);
    pvm_keep(team, &timer, 1, PVM_INT);
    if (!has("no-total"))
        pvm_keep(team, &total, 1, PVM_INT);
    printf("from step %d\n", step);
    const char *name = strchr(argv[argc - 1], '/') ? argv[argc - 1] : "series";
    FILE *series = fopen(me == 0 && !has("silent") ? name : "/dev/null",
                         has("overwrite") ? "w" : "a");
    if (!series || has("fail") || (step > 0 && has("crash")))
        return 3;
    if (has("extra") && step > 0)
        make_file("again", 1);
    if (has("pid-file"))
        make_file("log", getpid());
    char scratch[] = "scratchXXXXXX";
    if (has("scratch"))
        close(mkstemp(scratch));
    while (step < strtol(argv[1], NULL, 10)) {
        if (has("top"))
            pvm_commit(team);
        advance();
        if (me == 0 && step == 4 && has("slow") && remove("../slow") == 0)
            sleep(61);
        write_step(series);
        if (!has("top"))
            pvm_commit(team);
        if (has("wait"))
            pause();
    }
    unlink(scratch);
    if (has("elapsed"))
        printf("elapsed: %d s\n", (int)(time(NULL) - start));
    if (me == 0 && has("chatty"))
        write_diary();
    return pvm_exit();
}
/* NOLINTEND(*unix.Stream) */
