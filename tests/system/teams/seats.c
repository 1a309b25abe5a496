/* SPDX-License-Identifier: BSD-3-Clause */
/* A team for test_seats.py and test_checkpoints.py: seats [BYTES [TEAM]]. Seat 0 prints "result N",
 * which depends on each step of each member. After each recovery a member prints where it is, and
 * ends with 9 if the states are not all of one version.
 *
 * With GATE set the team waits after half of its steps until the mailbox "go" has an entry; with
 * GATE=commit it goes on committing meanwhile. A member prints when it has reached the gate.
 * With CATCH set it prints "caught" at SIGUSR1. `seats teams` prints the report on teams. */
#include <pvmteam.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { STEPS = 6, SIZE_LIMIT = 64 };

static struct {
    int step, version;
    unsigned value;
} state;
static unsigned char *filler;
static int filler_bytes, size, seat, tids[SIZE_LIMIT];
static char *team = "seats";

static void tell_caught(int number)
{
    (void)number;
    (void)!write(STDOUT_FILENO, "caught\n", strlen("caught\n"));
}

static int commit(void)
{
    memset(filler, ++state.version + seat, (size_t)filler_bytes);
    const int version = pvm_commit(team);
    if (version >= 0 && version != state.version)
        exit(8);
    return version;
}

static int check(void)
{
    int versions[] = {state.version, -state.version};
    if (pvm_allreduce(PvmMax, versions, 2, PVM_INT, 1, team) < 0)
        return -1;
    for (int i = 0; state.version && i < filler_bytes; i++)
        if (filler[i] != (unsigned char)(state.version + seat))
            exit(9);
    if (versions[0] != -versions[1])
        exit(9);
    printf("seat %d index %s pid %d version %d\n", seat, getenv("PVM_INDEX"), (int)getpid(),
           state.version);
    return 0;
}

static int wait_at_gate(const char *gate)
{
    printf("gate %d\n", seat);
    for (int is_open = 0; !is_open;) {
        usleep(20000);
        is_open = seat == 0 && pvm_recvinfo("go", 0, PvmMboxFirstAvail) >= 0;
        if (pvm_allreduce(PvmMax, &is_open, 1, PVM_INT, 2, team) < 0 ||
            (strcmp(gate, "commit") == 0 && commit() < 0))
            return -1;
    }
    return 0;
}

static int solve(void)
{
    const char *gate = getenv("GATE");
    while (state.step < STEPS) {
        unsigned sum = state.value % 1000 + (unsigned)seat;
        if ((gate && state.step == STEPS / 2 && wait_at_gate(gate) < 0) ||
            pvm_allreduce(PvmSum, &sum, 1, PVM_INT, 3, team) < 0)
            return -1;
        state.value = state.value * 31 + sum * (unsigned)(seat + 1);
        state.step++;
        if (commit() < 0)
            return -1;
    }
    if (seat == 0)
        printf("result %u\n", state.value);
    return 0;
}

int main(int argc, char **argv)
{
    char *report;
    if (argc > 1 && strcmp(argv[1], "teams") == 0)
        return pvm_inquire("teams", pvm_mytid(), 0, &report) < 0 || fputs(report, stdout) < 0;
    const char *count = getenv("PVM_COUNT");
    size = count ? (int)strtol(count, NULL, 10) : 1;
    filler_bytes = argc > 1 ? (int)strtol(argv[1], NULL, 10) : 2;
    team = argc > 2 ? argv[2] : team;
    filler = calloc((size_t)filler_bytes, 1);
    setvbuf(stdout, NULL, _IOLBF, 0);
    pvm_setopt(PvmAutoErr, 0);
    if (getenv("CATCH"))
        sigaction(SIGUSR1, &(struct sigaction){.sa_handler = tell_caught}, NULL);
    if (size > SIZE_LIMIT || pvm_keep(team, &state, sizeof(state), PVM_BYTE) < 0 ||
        pvm_keep(team, filler, filler_bytes, PVM_BYTE) < 0)
        return 2;
    do {
        if ((seat = pvm_recover(team, size, tids)) < 0) {
            pvm_perror("pvm_recover");
            return 3;
        }
    } while (check() < 0 || solve() < 0 || commit() < 0);
    return pvm_exit() < 0;
}
