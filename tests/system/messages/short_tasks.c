/* SPDX-License-Identifier: BSD-3-Clause */
/* A master that gives each of many short tasks one job, and checks each result.
 *
 *   short_tasks QUICK-WORKER TASKS CHECKPOINTS ROUTES
 *
 * Batches take turns: with notices or without, received by name or from anybody. Now and then a
 * talker starts on each host, which exchanges messages until it shares memory with the master
 * (ROUTES has an s) or has a direct route to it (a d). At each checkpoint the master prints the
 * number of tasks so far and waits for a line. QUICK-WORKER is this program, linked statically. */
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <pvm3.h>

enum { TAG_JOB = 1, TAG_TALK, TAG_RESULT, TAG_END = TAG_RESULT + 2 /* each for two batches */ };
enum { BATCH = 50, BATCHES_PER_TALK = 10, TALK_BYTES = 20000, TALK_ROUNDS_MIN = 5 };

#define MUST(condition) must(condition, #condition)

struct batch {
    int number;
    int tids[BATCH];
};

static long started;

static void must(bool condition, const char *text)
{
    if (condition)
        return;
    printf("failed after %ld tasks: %s\n%s", started, text, pvm_reason());
    exit(1);
}

static int result_of(int job, int tid)
{
    return (int)((unsigned)job * 2654435761u ^ (unsigned)tid);
}

static void send_ints(int tid, int tag, int first, int second)
{
    int ints[] = {first, second};
    MUST(pvm_psend(tid, tag, ints, 2, PVM_INT) == 0);
}

/* ---- workers ---- */

static bool shares_memory(void)
{
    char line[512];
    bool found = false;
    FILE *maps = fopen("/proc/self/maps", "r");
    if (!maps)
        abort();
    while (!found && fgets(line, sizeof(line), maps))
        found = strstr(line, "pvm-segment") != NULL;
    fclose(maps);
    return found;
}

static bool has_route(int master, const char *routes)
{
    if (pvm_tidtohost(master) == pvm_tidtohost(pvm_mytid()))
        return !strchr(routes, 's') || shares_memory();
    return !strchr(routes, 'd') || pvm_getfds(NULL) > 1;
}

static void talk(int master, const char *routes)
{
    static char sent[TALK_BYTES], received[TALK_BYTES];
    for (int round = 0, rounds_left = TALK_ROUNDS_MIN; rounds_left > 0; round++) {
        memset(sent, round, sizeof(sent));
        MUST(pvm_initsend(PvmDataRaw) > 0 && pvm_pkbyte(sent, TALK_BYTES, 1) == 0);
        MUST(pvm_send(master, TAG_TALK) == 0 && pvm_recv(master, TAG_TALK) > 0);
        MUST(pvm_upkbyte(received, TALK_BYTES, 1) == 0 && !memcmp(sent, received, TALK_BYTES));
        rounds_left -= has_route(master, routes);
    }
}

/* Half of them end without pvm_exit(). */
static int work(const char *routes)
{
    const int master = pvm_parent();
    int job[2];
    MUST(pvm_recv(master, TAG_JOB) > 0 && pvm_upkint(job, 2, 1) == 0);
    if (routes)
        talk(master, routes);
    send_ints(master, job[1], job[0], result_of(job[0], pvm_mytid()));
    return job[0] % 2 ? pvm_exit() : 0;
}

/* ---- the master ---- */

static void check_result(int job, int tid)
{
    int result[2];
    MUST(pvm_upkint(result, 2, 1) == 0 && result[0] == job && result[1] == result_of(job, tid));
}

static bool is_watched(const struct batch *batch)
{
    return batch->number % 3 == 0;
}

static void start(struct batch *batch, int number, char *program)
{
    batch->number = number;
    MUST(pvm_spawn(program, NULL, PvmTaskDefault, NULL, BATCH, batch->tids) == BATCH);
    started += BATCH;
    if (is_watched(batch))
        MUST(pvm_notify(PvmTaskExit, TAG_END + number % 2, BATCH, batch->tids) == 0);
    for (int i = 0; i < BATCH; i++)
        send_ints(batch->tids[i], TAG_JOB, number * BATCH + i, TAG_RESULT + number % 2);
}

/* The place of |tid| in the batch, which must not have been seen before. */
static int mark(const struct batch *batch, int tid, bool *seen)
{
    int i = 0;
    while (i < BATCH && batch->tids[i] != tid)
        i++;
    MUST(i < BATCH && !seen[i]);
    seen[i] = true;
    return i;
}

static void collect(const struct batch *batch)
{
    bool has_result[BATCH] = {false}, has_ended[BATCH] = {false};
    const bool by_name = batch->number % 5 < 2;
    for (int i = 0, tid; i < BATCH; i++) {
        const int buffer = pvm_recv(by_name ? batch->tids[i] : -1, TAG_RESULT + batch->number % 2);
        MUST(buffer > 0 && pvm_bufinfo(buffer, NULL, NULL, &tid) == 0);
        check_result(batch->number * BATCH + mark(batch, tid, has_result), tid);
    }
    for (int i = 0, tid; i < BATCH && is_watched(batch); i++) {
        MUST(pvm_recv(-1, TAG_END + batch->number % 2) > 0 && pvm_upkint(&tid, 1, 1) == 0);
        mark(batch, tid, has_ended);
    }
}

static void serve_talker(char *program, char *routes, char *host, int job)
{
    char *arguments[] = {routes, NULL};
    int tid, tag, buffer;
    MUST(pvm_spawn(program, arguments, PvmTaskHost, host, 1, &tid) == 1);
    send_ints(tid, TAG_JOB, job, TAG_JOB);
    for (;;) {
        MUST((buffer = pvm_recv(tid, -1)) > 0 && pvm_bufinfo(buffer, NULL, &tag, NULL) == 0);
        if (tag != TAG_TALK)
            break;
        MUST(pvm_setsbuf(buffer) == 0 && pvm_send(tid, TAG_TALK) == 0 && pvm_freebuf(buffer) == 0);
    }
    check_result(job, tid);
}

static int lead(char **argv)
{
    const int batches = (int)(strtol(argv[2], NULL, 10) + BATCH - 1) / BATCH;
    const long checkpoints = strtol(argv[3], NULL, 10);
    struct batch running[2];
    struct pvmhostinfo *hosts;
    int host_count;
    pvm_freebuf(pvm_setsbuf(0));
    MUST(pvm_config(&host_count, NULL, &hosts) == 0);
    start(&running[0], 0, argv[1]);
    for (int number = 0; number < batches; number++) {
        if (number + 1 < batches)
            start(&running[(number + 1) % 2], number + 1, argv[1]);
        collect(&running[number % 2]);
        for (int i = 0; i < host_count && number % BATCHES_PER_TALK == 0; i++)
            serve_talker(argv[0], argv[4], hosts[i].hi_name, number / BATCHES_PER_TALK);
        if ((number + 1) * checkpoints / batches == number * checkpoints / batches)
            continue;
        printf("%d\n", (number + 1) * BATCH);
        MUST(fflush(stdout) == 0 && getchar() == '\n');
    }
    MUST(pvm_nrecv(-1, -1) == 0);
    return pvm_exit() < 0;
}

int main(int argc, char **argv)
{
    return argc == 5 ? lead(argv) : work(argv[1]);
}
