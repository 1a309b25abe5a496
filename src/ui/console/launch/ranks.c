/* SPDX-License-Identifier: BSD-3-Clause */
/* A script may hide the status of its MPI program, so each program is watched by pvm_notify(). That
 * notice comes after the program's last message, and so tells whether it has left in order. */
#include "console/launch/ranks.h"

#include "base/each.h"
#include "base/hash.h"
#include "base/mem.h"
#include "base/ranks.h"
#include "console/common/out.h"
#include "settings/settings.h"
#include "system/clock.h"

#include <signal.h>

enum {
    TAG_GONE = RANKS_TAG_FREE,
    /* The status of a rank, which explains its end better, comes a little after that notice. */
    STATUS_WAIT_MS = 2000,
    NO_RANK = -1
};

struct rank {
    int waiting_tid; /* of its program in MPI_Init(), or 0 */
    int running_tid; /* of its program after that call and before MPI_Finalize(), or 0 */
};

struct ranks {
    struct owned *owned;
    struct rank *items;
    int waiting_count, running_count;
    struct map by_tid; /* the rank of each running program, plus 1 */
    int broken;        /* the first rank whose program has ended too early, or NO_RANK */
    int64_t broken_ms; /* 0 = there has been none */
};

struct ranks *ranks_create(struct owned *owned)
{
    if (!owned->launch->has_ranks)
        return NULL;
    struct ranks *ranks = allocate(1, sizeof(*ranks));
    ranks->owned = owned;
    ranks->items = allocate((size_t)owned->count, sizeof(*ranks->items));
    ranks->broken = NO_RANK;
    return ranks;
}

void ranks_destroy(struct ranks *ranks)
{
    if (!ranks)
        return;
    map_fini(&ranks->by_tid);
    mem_free(ranks->items);
    mem_free(ranks);
}

/* ---- failures ---- */

static bool is_decided(const struct owned *owned)
{
    return owned->is_ending || owned->verdict.culprit_status || owned->launch->has_loss;
}

/* Only the first failure is reported. After a signal from the user, ranks end as they please. */
static void fail_rank(struct ranks *ranks, int rank, int status, const char *what)
{
    struct owned *owned = ranks->owned;
    struct failure failure = {.tid = owned->first_tids[rank],
                              .how = status * 256, /* as from waitpid() */
                              .is_first = true,
                              .is_culprit = true,
                              .is_told = true};
    if (is_decided(owned))
        return;
    owned_name(owned, &(struct owned_task){.tid = failure.tid, .index = rank}, failure.name);
    if (!owned->sent_signal)
        out_explain("%s%s", failure.name, what);
    owned->has_lost |= verdict_note(&owned->verdict, &failure) < 0;
}

static bool has_ended(const struct ranks *ranks, int rank)
{
    const struct owned *owned = ranks->owned;
    const struct owned_task *task = map_get(&owned->tasks, (uint32_t)owned->first_tids[rank]);
    return !task || task->has_ended;
}

static void check_broken(struct ranks *ranks)
{
    const int64_t wait_ms = (int64_t)STATUS_WAIT_MS * settings_number_or(SETTING_PVM_PATIENCE, 1);
    if (!has_ended(ranks, ranks->broken) && clock_monotonic_ms() < ranks->broken_ms + wait_ms)
        return;
    if (!ranks->owned->sent_signal)
        fail_rank(ranks, ranks->broken, 1,
                  " ended without calling MPI_Finalize; it has crashed behind a script, or has "
                  "left by exit() or return");
    ranks->broken = NO_RANK;
}

static void check_absent(struct ranks *ranks)
{
    for (int rank = 0; rank < ranks->owned->count; rank++) {
        if (!ranks->items[rank].waiting_tid && has_ended(ranks, rank))
            fail_rank(ranks, rank, 1,
                      " ended without calling MPI_Init, in which other ranks wait for it; every "
                      "rank must run an MPI program");
    }
}

void ranks_check(struct ranks *ranks)
{
    if (ranks && ranks->broken != NO_RANK)
        check_broken(ranks);
    else if (ranks && ranks->waiting_count > 0 && ranks->owned->has_seen_end)
        check_absent(ranks);
}

bool ranks_have_gap(const struct ranks *ranks)
{
    return ranks->broken_ms != 0;
}

void ranks_kill(const struct ranks *ranks)
{
    for (int rank = 0; ranks && rank < ranks->owned->count; rank++) {
        const struct rank *item = &ranks->items[rank];
        if (item->running_tid || item->waiting_tid)
            pvm_sendsig(item->running_tid ? item->running_tid : item->waiting_tid, SIGKILL);
    }
}

bool ranks_are_settled(const struct ranks *ranks)
{
    if (!ranks)
        return true;
    const struct owned *owned = ranks->owned;
    if (ranks->running_count > 0 && (owned->is_ending || owned->launch->end_signal))
        return false;
    return is_decided(owned) || (ranks->running_count == 0 && ranks->broken == NO_RANK);
}

/* ---- messages ---- */

/* Tasks on one compute node, or else on one host, have the same key. */
static uint64_t computer_key(const struct owned *owned, int rank)
{
    const int tid = owned->first_tids[rank];
    const struct owned_task *task = map_get(&owned->tasks, (uint32_t)tid);
    return hash_text(hash_number(HASH_BEGIN, (uint32_t)pvm_tidtohost(tid)),
                     task && task->node ? task->node : "");
}

static bool pack_table(const struct ranks *ranks, const int *tids)
{
    const struct launch_part *parts = ranks->owned->launch->parts;
    int head[] = {ranks->owned->count, ranks->owned->count, 0, 0};
    bool is_packed = pvm_initsend(PvmDataDefault) >= 0 && pvm_pkint(head, ARRAY_LEN(head), 1) >= 0;
    for (int rank = 0, part = 0, end = (int)parts->count; is_packed && rank < *head; rank++) {
        const uint64_t key = computer_key(ranks->owned, rank);
        if (rank == end)
            end += (int)parts[++part].count;
        int row[RANKS_ROW_INTS] = {tids[rank], 0, part, part, (int)(key >> 32), (int)key};
        is_packed = pvm_pkint(row, RANKS_ROW_INTS, 1) >= 0;
    }
    return is_packed;
}

static void release_ranks(struct ranks *ranks)
{
    const int count = ranks->owned->count;
    int *tids = allocate((size_t)count, sizeof(*tids));
    for (int rank = 0; rank < count; rank++) {
        tids[rank] = ranks->items[rank].waiting_tid;
        ranks->items[rank] = (struct rank){.running_tid = tids[rank]};
        need_memory(map_put_flags(&ranks->by_tid, (uint32_t)tids[rank], (unsigned)rank + 1) == 0);
    }
    ranks->waiting_count = 0;
    ranks->running_count = count;
    ranks->owned->has_lost |= pvm_notify(PvmTaskExit, TAG_GONE, count, tids) == PvmNoMem ||
                              !pack_table(ranks, tids) ||
                              pvm_mcast(tids, count, RANKS_TAG_TABLE) == PvmNoMem;
    mem_free(tids);
}

static void take_join(struct ranks *ranks, int rank, int tid)
{
    struct rank *item = &ranks->items[rank];
    if (item->waiting_tid || item->running_tid) {
        fail_rank(ranks, rank, 1,
                  " started another MPI program before the first had called MPI_Finalize; run "
                  "them one after the other, or set " RANKS_VARIABLE "= for one that is to run "
                  "alone");
        return;
    }
    item->waiting_tid = tid;
    if (++ranks->waiting_count == ranks->owned->count && ranks->broken == NO_RANK)
        release_ranks(ranks);
}

/* Returns the rank whose running program is |tid|, or NO_RANK. */
static int stop_running(struct ranks *ranks, int tid)
{
    const int rank = (int)map_get_flags(&ranks->by_tid, (uint32_t)tid) - 1;
    if (rank == NO_RANK)
        return NO_RANK;
    map_remove(&ranks->by_tid, (uint32_t)tid);
    ranks->items[rank].running_tid = 0;
    ranks->running_count--;
    return rank;
}

static void take_gone(struct ranks *ranks, int tid)
{
    const int rank = stop_running(ranks, tid);
    if (rank == NO_RANK || ranks->broken != NO_RANK)
        return;
    ranks->broken = rank;
    ranks->broken_ms = clock_monotonic_ms();
}

/* An abort after another rank's end is probably its effect, and waits for the end of the run. */
static void take_abort(struct ranks *ranks, int rank, int tid)
{
    char cause[RANKS_CAUSE_BYTES] = "";
    struct strbuf what = {0};
    int code = 1;
    if (ranks->broken != NO_RANK)
        return;
    if (pvm_upkint(&code, 1, 1) == 0)
        (void)pvm_upkbyte(cause, sizeof(cause) - 1, 1);
    if (*cause)
        text_addf(&what, ": %s", cause);
    else
        text_addf(&what, " called MPI_Abort with code %d", code);
    fail_rank(ranks, rank, ranks_abort_status(code), what.text);
    strbuf_fini(&what);
    pvm_initsend(PvmDataDefault);
    pvm_send(tid, RANKS_TAG_ABORT);
}

bool ranks_handle(struct ranks *ranks, int tag, int source)
{
    int number;
    if (!ranks || tag < RANKS_TAG_JOIN || tag > TAG_GONE || pvm_upkint(&number, 1, 1) < 0)
        return false;
    const bool is_rank = number >= 0 && number < ranks->owned->count;
    if (tag == TAG_GONE)
        take_gone(ranks, number);
    else if (tag == RANKS_TAG_LEAVE)
        stop_running(ranks, source);
    else if (tag == RANKS_TAG_JOIN && is_rank)
        take_join(ranks, number, source);
    else if (tag == RANKS_TAG_ABORT && is_rank)
        take_abort(ranks, number, source);
    return true;
}
