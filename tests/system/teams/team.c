/* SPDX-License-Identifier: BSD-3-Clause */
/* A member of a team that computes in step, for test_team.py:
 * team SIZE STEPS KIB [STEP:SEAT:FAULT]...
 *
 * It keeps KIB of ballast beside its values, and commits every PERIOD steps. Seat 0 prints a result
 * whose bits depend on every value, sum and byte. Each fault happens once, marked by a file of its
 * name in the working directory; step -1 lies before the first call. */
#include <pvmteam.h>

#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { CELLS = 16, PERIOD = 5, SIZE_MAX_SEATS = 64, TAG_HALO = 1, TAG_SUM, TAG_STRAY, TAG_NEVER };

static char team[] = "solver", row[] = "row";
static char **faults;
static int size, steps, me, tids[SIZE_MAX_SEATS], outside;
static int step;
static double cells[CELLS];
static unsigned char *ballast;
static size_t ballast_bytes;

static void require(bool is_true, const char *what)
{
    if (is_true)
        return;
    printf("FAILED in seat %d: %s\n", me, what);
    exit(2);
}

static void kill_daemon(void)
{
    char path[512], pid[32] = "";
    const char *socket = getenv("PVMSOCK");
    require(socket != NULL, "a daemon has started it");
    (void)snprintf(path, sizeof(path), "%.*s/lock", (int)(strrchr(socket, '/') - socket), socket);
    require(read(open(path, O_RDONLY), pid, sizeof(pid) - 1) > 0, "the daemon's lock has its pid");
    kill((pid_t)strtol(pid, NULL, 10), SIGKILL);
    for (;;)
        pause();
}

/* Returns an error if the member must recover. */
static int suffer(const char *fault)
{
    if (strcmp(fault, "kill") == 0 || strcmp(fault, "always") == 0)
        (void)raise(SIGKILL);
    if (strcmp(fault, "host") == 0)
        kill_daemon();
    if (strcmp(fault, "term") == 0)
        pvm_kill(pvm_mytid());
    if (strcmp(fault, "term") == 0)
        pause();
    if (strcmp(fault, "exit") == 0)
        exit(3);
    if (strcmp(fault, "stray") == 0)
        pvm_psend(tids[0], TAG_STRAY, &step, 1, PVM_INT);
    if (strcmp(fault, "more") == 0)
        pvm_keep(team, &outside, 1, PVM_INT);
    if (strcmp(fault, "commit") == 0) /* which the others do not call */
        return pvm_commit(team);
    if (strcmp(fault, "revoke") != 0)
        return 0;
    cells[0] = -1;
    require(pvm_revoke(team) == 0, "a revoke succeeds");
    return PvmRevoked;
}

static int suffer_at(int now)
{
    int status = 0;
    for (char **fault = faults; *fault && status == 0; fault++) {
        char *rest;
        if (strtol(*fault, &rest, 10) != now || strtol(rest + 1, &rest, 10) != me)
            continue;
        const int mark = open(*fault, O_WRONLY | O_CREAT | O_EXCL, 0600);
        if (mark >= 0 || strcmp(rest + 1, "always") == 0)
            status = suffer(rest + 1);
    }
    return status;
}

static int advance(void)
{
    double left, sum = 0;
    int status = pvm_psend(tids[(me + 1) % size], TAG_HALO, &cells[CELLS - 1], 1, PVM_DOUBLE);
    if (status == 0)
        status = pvm_precv(tids[(me + size - 1) % size], TAG_HALO, &left, 1, PVM_DOUBLE, 0, 0, 0);
    for (int i = 0; status == 0 && i < CELLS; i++) {
        left = cells[i] = (cells[i] + left) / 2.1 + 1.0 / (me * CELLS + i + 1);
        sum += cells[i];
    }
    double part = sum / 7;
    if (status == 0)
        status = pvm_allreduce(PvmSum, &sum, 1, PVM_DOUBLE, TAG_SUM, team);
    if (status == 0)
        status = pvm_reduce(PvmSum, &part, 1, PVM_DOUBLE, TAG_SUM, team, step % size);
    if (status == 0)
        status = pvm_barrier(step % 2 ? team : row, size);
    cells[step % CELLS] += sum / 1000 + (me == step % size ? part / 1000 : 0);
    for (size_t i = (size_t)step; i < ballast_bytes; i += 4093)
        ballast[i] += (unsigned char)(me + step);
    return status;
}

static int solve(void)
{
    while (step < steps) {
        int status = suffer_at(step);
        if (status < 0 || (status = advance()) < 0)
            return status;
        if (++step % PERIOD == 0 && (status = pvm_commit(team)) < 0)
            return status;
    }
    double result = 0;
    for (size_t i = 0; i < ballast_bytes; i += 61)
        result += ballast[i] / (double)(i + 1);
    for (int i = 0; i < CELLS; i++)
        result += cells[i];
    const int status = pvm_allreduce(PvmSum, &result, 1, PVM_DOUBLE, TAG_SUM, team);
    if (status == 0 && me == 0)
        printf("result %a\n", result);
    return status < 0 ? status : pvm_commit(team);
}

static void expect_all_revoked(void)
{
    int word = 0;
    pvm_initsend(PvmDataDefault);
    require(pvm_send(pvm_mytid(), 1) == PvmRevoked && pvm_mcast(tids, size, 1) == PvmRevoked &&
                pvm_psend(tids[0], 1, &word, 1, PVM_INT) == PvmRevoked &&
                pvm_bcast(team, 1) == PvmRevoked,
            "every send is revoked");
    require(pvm_recv(-1, -1) == PvmRevoked && pvm_nrecv(-1, -1) == PvmRevoked &&
                pvm_probe(-1, -1) == PvmRevoked && pvm_trecv(-1, -1, NULL) == PvmRevoked,
            "every receive is revoked");
    require(pvm_gsize(team) == PvmRevoked && pvm_barrier(row, size) == PvmRevoked &&
                pvm_gather(&word, &word, 1, PVM_INT, 1, team, 0) == PvmRevoked &&
                pvm_commit(team) == PvmRevoked,
            "every group call is revoked");
    const int context = pvm_setcontext(outside);
    require(pvm_send(pvm_mytid(), 1) == 0 && pvm_recv(-1, 1) > 0, "another context works");
    pvm_setcontext(context);
}

/* Waits for a message that only comes at the end. */
static void *listen_in_vain(void *status)
{
    *(int *)status = pvm_recv(-1, TAG_NEVER);
    return NULL;
}

/* Returns the error that has ended the era, or the last version. */
static int run_era(bool has_thread)
{
    pthread_t thread;
    int heard = PvmRevoked;
    require(tids[me] == pvm_mytid() && pvm_probe(-1, TAG_STRAY) <= 0, "the era begins afresh");
    if (has_thread) {
        require(pthread_create(&thread, NULL, listen_in_vain, &heard) == 0, "a thread starts");
        if (me == 0)
            pvm_revoke(team);
        pthread_join(thread, NULL);
        require(heard == PvmRevoked, "the wait of another thread is revoked");
        return heard;
    }
    int status = pvm_joingroup(row);
    if (status >= 0 && getenv("TEAM_COMMITS_FIRST"))
        status = pvm_commit(team);
    if (status >= 0)
        status = solve();
    require(status > 0 || status == PvmRevoked || status == PvmMismatch, "no other error comes");
    if (status == PvmRevoked)
        expect_all_revoked();
    return status;
}

static void talk_early(const char *way, int *siblings)
{
    if (way && strcmp(way, "barrier") == 0 && pvm_joingroup(row) >= 0) {
        pvm_barrier(row, size);
        pvm_lvgroup(row);
    } else if (way && me == 0) {
        pvm_initsend(PvmDataDefault);
        pvm_mcast(siblings, size, TAG_NEVER);
    } else if (way) {
        pvm_recv(siblings[0], TAG_NEVER);
    }
}

int main(int argc, char **argv)
{
    int *siblings;
    require(argc >= 4, "there are three arguments");
    size = (int)strtol(argv[1], NULL, 10);
    steps = (int)strtol(argv[2], NULL, 10);
    ballast_bytes = (size_t)strtol(argv[3], NULL, 10) * 1024;
    ballast = calloc(ballast_bytes + 1, 1);
    faults = argv + 4;
    for (int i = pvm_siblings(&siblings); i-- > 0;)
        me = siblings[i] == pvm_mytid() ? i : me;
    const int index = me;
    bool has_thread = getenv("TEAM_THREAD");
    outside = pvm_getcontext();
    suffer_at(-1);
    talk_early(getenv("TEAM_EARLY"), siblings);
    pvm_keep(team, &step, 1, PVM_INT);
    pvm_keep(team, ballast, (int)ballast_bytes, PVM_BYTE);
    pvm_keep(team, cells, CELLS, PVM_DOUBLE);
    for (int status = -1; status < 0; has_thread = false) {
        if ((me = pvm_recover(team, size, tids)) < 0) {
            require(pvm_recover(team, size, tids) == me, "the error is final");
            printf("error %d\n", me);
            return 1;
        }
        require(me == index, "the seat is the place among the siblings");
        status = run_era(has_thread);
    }
    require(me % 3 != 0 || (pvm_lvgroup(team) == 0 && pvm_getcontext() == outside), "it can leave");
    printf("well\n");
    return me % 3 == 1 ? 0 : pvm_exit();
}
