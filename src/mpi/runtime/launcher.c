/* SPDX-License-Identifier: BSD-3-Clause */
/* The rank's end of the protocol in base/ranks.h. */
#include "runtime/launcher.h"

#include "base/each.h"
#include "base/mem.h"
#include "base/ranks.h"
#include "runtime/aside.h"
#include "runtime/interfaces.h"

#include <pvm3.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/time.h>
#include <sys/utsname.h>
#include <unistd.h>

/* How long an abort waits for the launcher to take note. */
enum { ABORT_WAIT_S = 10 };
enum { ANSWER_TAGS = 1 << 16 };

static int launcher_tid; /* 0 unless this process is a rank between MPI_Init and MPI_Finalize */
static int own_rank;
static struct map visited; /* as for launcher_visit() */

/* Begins a message to a launcher, between aside_begin() and aside_end(). */
static void begin_report(void)
{
    pvm_initsend(PvmDataDefault);
    pvm_pkint(&own_rank, 1, 1);
}

static void allocate_names(struct launched *launched)
{
    launched->names = mem_calloc((size_t)launched->size, sizeof(*launched->names));
    if (!launched->names)
        launcher_abort(EXIT_FAILURE, "MPI_Init has no memory for the list of ranks");
}

static bool unpack_row(int launcher, int rank, struct process_name *name, int *appnum)
{
    int row[RANKS_ROW_INTS];
    if (pvm_upkint(row, RANKS_ROW_INTS, 1) < 0)
        return false;
    *name = (struct process_name){.tid = row[RANKS_ROW_TID],
                                  .stamp = row[RANKS_ROW_STAMP],
                                  .launcher = launcher,
                                  .part = row[RANKS_ROW_PART],
                                  .rank = rank,
                                  .interface = row[RANKS_ROW_INTERFACE],
                                  .computer = (uint64_t)(uint32_t)row[RANKS_ROW_KEY_HIGH] << 32 |
                                              (uint32_t)row[RANKS_ROW_KEY_LOW]};
    *appnum = row[RANKS_ROW_APPNUM];
    return true;
}

static bool receive_table(int launcher, struct launched *launched)
{
    enum { SIZE, UNIVERSE, HAS_PARENT, SHARES_NAMES, INTS };
    int head[INTS];
    if (pvm_recv(launcher, RANKS_TAG_TABLE) < 0 || pvm_upkint(head, INTS, 1) < 0 ||
        own_rank >= head[SIZE])
        return false;
    *launched = (struct launched){.rank = own_rank,
                                  .size = head[SIZE],
                                  .universe = head[UNIVERSE],
                                  .has_parent = head[HAS_PARENT] != 0,
                                  .shares_names = head[SHARES_NAMES] != 0,
                                  .is_alone = head[SIZE] == 1 && !head[HAS_PARENT]};
    allocate_names(launched);
    for (int rank = 0, appnum; rank < launched->size; rank++) {
        if (!unpack_row(launcher, rank, &launched->names[rank], &appnum))
            return false;
        if (rank == own_rank)
            launched->appnum = appnum;
    }
    return true;
}

static bool meet_ranks(struct launched *launched, int part, int launcher)
{
    char host[RANKS_NAME_BYTES] = "";
    struct utsname system;
    if (pvm_mytid() < 0)
        return false;
    if (uname(&system) == 0)
        str_copy(host, sizeof(host), system.nodename);
    const struct aside aside = aside_begin();
    begin_report();
    const bool has_met = pvm_pkint((int[]){part, OWN_INTERFACE}, 2, 1) >= 0 &&
                         pvm_pkbyte(host, sizeof(host), 1) >= 0 &&
                         pvm_send(launcher, RANKS_TAG_JOIN) >= 0 &&
                         receive_table(launcher, launched);
    aside_end(aside);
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
    *launched = (struct launched){.size = 1, .universe = 1, .is_alone = true};
    if (!place || !*place) {
        allocate_names(launched);
        launched->names->interface = OWN_INTERFACE;
        return;
    }
    own_rank = (int)strtol(place, &rest, 10);
    const int part = (int)strtol(rest, &rest, 10);
    const int launcher = (int)strtol(rest, NULL, 10);
    if (setenv(RANKS_VARIABLE, "", 1) < 0 || !meet_ranks(launched, part, launcher))
        launcher_abort(EXIT_FAILURE,
                       "MPI_Init cannot reach `pvm mpirun`. Check that it still runs, and that no "
                       "script removes the variables that begin with PVM");
}

/* Several threads may spawn at once, so each answer has a tag of its own. */
bool launcher_spawn(const struct strbuf *words, struct process_name *first, int *counts,
                    int program_count)
{
    static unsigned spawns;
    int head[] = {RANKS_TAG_FREE + (int)(spawns++ % ANSWER_TAGS), (int)words->length}, appnum;
    const struct aside aside = aside_begin_waiting();
    begin_report();
    if (pvm_pkint(head, ARRAY_LEN(head), 1) < 0 || pvm_pkbyte(words->text, head[1], 1) < 0 ||
        pvm_send(launcher_tid, RANKS_TAG_SPAWN) < 0 || pvm_recv(launcher_tid, head[0]) < 0)
        launcher_abort(EXIT_FAILURE, "MPI_Comm_spawn cannot reach `pvm mpirun`");
    const bool is_started = unpack_row(launcher_tid, 0, first, &appnum) &&
                            pvm_upkint(counts, program_count, 1) >= 0;
    aside_end(aside);
    return is_started;
}

static void tell_missing(const struct map *launchers, const struct map *others, int tag)
{
    ARRAY_EACH(entry, launchers->entries, launchers->count) {
        if (!map_get(others, entry->key))
            pvm_send((int)entry->key, tag);
    }
}

void launcher_visit(struct map launchers)
{
    const struct aside aside = aside_begin();
    begin_report();
    tell_missing(&launchers, &visited, RANKS_TAG_GUEST);
    tell_missing(&visited, &launchers, RANKS_TAG_LEAVE);
    aside_end(aside);
    map_fini(&visited);
    visited = launchers;
}

void launcher_leave(void)
{
    if (!launcher_tid)
        return;
    if (visited.count > 0)
        launcher_visit((struct map){0});
    pvm_setcontext(0);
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
    aside_begin();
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
