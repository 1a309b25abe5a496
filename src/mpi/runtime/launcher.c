/* SPDX-License-Identifier: BSD-3-Clause */
/* The rank's end of the protocol in base/ranks.h. */
#include "runtime/launcher.h"

#include "base/each.h"
#include "base/mem.h"
#include "base/ranks.h"

#include <pvm3.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/time.h>
#include <unistd.h>

/* How long an abort waits for the launcher to take note. */
enum { ABORT_WAIT_S = 10 };

static int launcher_tid; /* 0 unless this process is a rank between MPI_Init and MPI_Finalize */
static int own_rank;

/* Begins a message to the launcher. The caller restores the context that this returns. */
static int begin_report(void)
{
    const int context = pvm_setcontext(0);
    pvm_initsend(PvmDataDefault);
    pvm_pkint(&own_rank, 1, 1);
    return context;
}

static void allocate_ranks(struct launched *launched)
{
    launched->ranks = mem_calloc((size_t)launched->size, sizeof(*launched->ranks));
    if (!launched->ranks)
        launcher_abort(EXIT_FAILURE, "MPI_Init has no memory for the list of ranks");
}

static bool receive_table(int launcher, struct launched *launched)
{
    if (pvm_recv(launcher, RANKS_TAG_TABLE) < 0 || pvm_upkint(&launched->size, 1, 1) < 0 ||
        launched->rank >= launched->size)
        return false;
    allocate_ranks(launched);
    ARRAY_EACH(rank, launched->ranks, launched->size) {
        if (pvm_upkint(&rank->tid, 1, 1) < 0 || pvm_upkint(&rank->computer, 1, 1) < 0)
            return false;
    }
    return true;
}

static bool meet_ranks(struct launched *launched, int launcher)
{
    if (pvm_mytid() < 0)
        return false;
    const int context = begin_report();
    const bool has_met = pvm_send(launcher, RANKS_TAG_JOIN) >= 0 &&
                         receive_table(launcher, launched);
    pvm_setcontext(context);
    if (has_met)
        launcher_tid = launcher;
    return has_met;
}

static void refuse_other_launcher(void)
{
    char cause[RANKS_CAUSE_BYTES];
    const char *other = ranks_other_launcher(getenv);
    if (!other)
        return;
    str_format(cause, sizeof(cause),
               "%s has started this program, but it uses PVM's MPI library, so each process would "
               "run alone as rank 0. Start it with `pvm mpirun`",
               other);
    launcher_abort(EXIT_FAILURE, cause);
}

void launcher_join(struct launched *launched)
{
    char *rest;
    const char *place = getenv(RANKS_VARIABLE);
    refuse_other_launcher();
    *launched = (struct launched){.size = 1};
    if (!place || !*place) {
        allocate_ranks(launched);
        return;
    }
    launched->rank = own_rank = (int)strtol(place, &rest, 10);
    launched->appnum = (int)strtol(rest, &rest, 10);
    const int launcher = (int)strtol(rest, NULL, 10);
    if (setenv(RANKS_VARIABLE, "", 1) < 0 || !meet_ranks(launched, launcher))
        launcher_abort(EXIT_FAILURE,
                       "MPI_Init cannot reach `pvm mpirun`. Check that it still runs, and that no "
                       "script removes the variables that begin with PVM");
}

void launcher_leave(void)
{
    if (!launcher_tid)
        return;
    begin_report();
    pvm_send(launcher_tid, RANKS_TAG_LEAVE);
    launcher_tid = 0;
    pvm_exit();
}

/* Waits for the answer, so that the launcher learns the cause before it sees any rank end. */
static bool report_abort(int code, const char *cause)
{
    char text[RANKS_CAUSE_BYTES] = "";
    if (!launcher_tid)
        return false;
    str_copy(text, sizeof(text), cause ? cause : "");
    pvm_setopt(PvmAutoErr, 0);
    begin_report();
    return pvm_pkint(&code, 1, 1) >= 0 && pvm_pkbyte(text, sizeof(text), 1) >= 0 &&
           pvm_send(launcher_tid, RANKS_TAG_ABORT) >= 0 &&
           pvm_trecv(launcher_tid, RANKS_TAG_ABORT, &(struct timeval){.tv_sec = ABORT_WAIT_S}) > 0;
}

void launcher_abort(int code, const char *cause)
{
    fflush(NULL);
    const bool is_reported = report_abort(code, cause);
    if (!is_reported && cause)
        fprintf(stderr, "pvm: %s\n", cause);
    else if (!is_reported)
        fprintf(stderr, "pvm: the program called MPI_Abort with code %d\n", code);
    _exit(ranks_abort_status(code));
}
