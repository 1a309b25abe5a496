/* SPDX-License-Identifier: BSD-3-Clause */
/* The roles of giver, collector and root. */
#include "libgpvm/plain.h"

#include "base/check.h"
#include "base/each.h"
#include "base/hints.h"
#include "libgpvm/longs.h"
#include "libgpvm/open_tree.h"
#include "libgpvm/wide.h"
#include "wire/tid.h"

#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

enum { ADVICE_BYTES = 1000 * 1000 * 1000 };
enum { ASTRAY = -1000 }; /* an error: the labels do not tally */

/* The state of a member in one call. */
struct climb {
    struct transfer transfer;
    operator_f function;
    int self, root;
    int *tids; /* by instance, or 0; a copy, since a handler may ask for other members */
    int count;
    void *sum, *other;
    bool has_combined;
};

static bool share_host(int tid, int other)
{
    return ((uint32_t)(tid ^ other) & TID_HOST) == 0;
}

/* The lowest tid on the host of the member |tid|. */
static int find_lowest(const struct climb *climb, int tid)
{
    ARRAY_EACH(other, climb->tids, climb->count) {
        if (share_host(*other, tid))
            tid = MIN_OF(tid, *other);
    }
    return tid;
}

static int status_of(const struct climb *climb)
{
    return climb->transfer.failure->status;
}

static void record_error(const struct climb *climb, int status, int tid)
{
    if (status < 0 && status_of(climb) == 0)
        *climb->transfer.failure = (struct failure){status, tid};
}

/* ---- giving ---- */

static unsigned draw_ticket(int self)
{
    static atomic_uint calls;
    return (atomic_fetch_add(&calls, 1) + 1) * (2 * (unsigned)self + 1);
}

/* Sends the |items|, or without them the |label| alone; or the error of the call. */
static void give_part(const struct climb *climb, int tid, struct label label, void *items)
{
    struct transfer transfer = climb->transfer;
    transfer.label = &label;
    if (!items)
        transfer.bytes = transfer.count = 0;
    record_error(climb, part_send(&transfer, tid, status_of(climb), items), climb->self);
}

static void give_to_collector(const struct climb *climb, const struct reduction *reduction,
                              int collector)
{
    const struct label label = {collector, draw_ticket(climb->self)};
    record_error(climb, pvmi_group_will_give(reduction->name, collector), climb->self);
    give_part(climb, collector, label, reduction->data);
    give_part(climb, climb->root, label, NULL);
}

/* ---- taking ---- */

/* Takes the message of |tid|, and combines its items if it has any. A call that has failed waits
 * for nobody, since a collector may itself wait in vain. */
static struct label take_part(const struct climb *climb, int tid)
{
    struct transfer transfer = climb->transfer;
    struct label label = {0};
    transfer.label = &label;
    if (status_of(climb) < 0)
        part_forgo(&transfer, tid);
    else if (part_take(&transfer, tid, climb->other) == 0)
        record_error(climb, part_combine(&transfer, climb->function, climb->sum, climb->other), 0);
    return label;
}

/* Begins the sum with a copy of |data|, whose items have |type|. */
static void begin_sum(struct climb *climb, const void *data, int type)
{
    const struct transfer *transfer = &climb->transfer;
    if (status_of(climb) < 0)
        return;
    climb->sum = malloc(transfer->bytes);
    climb->other = malloc(transfer->bytes);
    if (climb->sum && climb->other)
        items_convert(climb->sum, (size_t)transfer->count, transfer->type, data, type);
    else
        record_error(climb, PvmNoMem, climb->self);
}

/* Returns the sum of the tickets. */
static unsigned take_own_host(struct climb *climb)
{
    unsigned tickets = 0;
    ARRAY_EACH(tid, climb->tids, climb->count) {
        if (*tid == climb->self || !share_host(*tid, climb->self))
            continue;
        tickets += take_part(climb, *tid).ticket;
        climb->has_combined = true;
    }
    return tickets;
}

/* Returns the collector of this member's host, or the root if that has gone. Adds the members that
 * have given their parts and gone; losses are for the root to judge. */
static int find_collector(struct climb *climb, const char *name)
{
    const struct pvmi_group group = {.tids = climb->tids, .count = climb->count};
    struct pvmi_roll roll;
    const int status = pvmi_group_roll(name, &group, PVMI_COLLECTOR, climb->transfer.tag, &roll);
    record_error(climb, status, climb->self);
    if (status <= 0)
        return find_lowest(climb, climb->self);
    free(climb->tids);
    climb->tids = roll.tids;
    climb->count = roll.count;
    int collector = climb->root;
    ARRAY_EACH(tid, roll.tids, roll.count) {
        if (*tid == roll.missing)
            collector = *tid;
        *tid = abs(*tid);
    }
    return collector;
}

/* Longs of 32 bits are combined in 64, or they would wrap a sum that the root's longs can hold. */
static void collect_for_root(struct climb *climb, const struct reduction *reduction)
{
    struct transfer *transfer = &climb->transfer;
    if (longs_are_narrow(transfer->type) && wide_operator_number(climb->function)) {
        transfer->type = PVM_INT64;
        transfer->bytes = (size_t)transfer->count * sizeof(int64_t);
    }
    begin_sum(climb, reduction->data, reduction->transfer->type);
    const struct label label = {climb->self, take_own_host(climb)};
    if (climb->has_combined)
        transfer->stamp |= STAMP_COMBINED;
    give_part(climb, climb->root, label, climb->sum);
}

static void act_for_root(struct climb *climb, const struct reduction *reduction)
{
    const int collector = find_collector(climb, reduction->name);
    if (collector == climb->self)
        collect_for_root(climb, reduction);
    else if (collector == climb->root)
        give_part(climb, collector, (struct label){.collector = collector}, reduction->data);
    else
        give_to_collector(climb, reduction, collector);
}

/* ---- the root ---- */

static unsigned take_ticket(const struct climb *climb, int tid, int collector)
{
    const struct label label = take_part(climb, tid);
    if (label.collector == collector || label.collector == climb->root)
        return label.ticket;
    if (label.collector && label.collector < collector) /* that one has gone with the part */
        record_error(climb, PvmNoTask, label.collector);
    else
        record_error(climb, ASTRAY, tid);
    return 0;
}

/* Takes the members of the collector's host off the list. Their labels come first, since they show
 * whether the collector will get its parts. */
static void take_other_host(struct climb *climb, int collector)
{
    unsigned tickets = 0;
    ARRAY_EACH(tid, climb->tids, climb->count) {
        if (!share_host(*tid, collector))
            continue;
        if (*tid != collector)
            tickets += take_ticket(climb, *tid, collector);
        *tid = 0;
    }
    if (take_ticket(climb, collector, collector) != tickets)
        record_error(climb, ASTRAY, collector);
}

static void take_all_hosts(struct climb *climb, const struct reduction *reduction)
{
    begin_sum(climb, reduction->data, climb->transfer.type);
    take_own_host(climb);
    for (int i = 0; i < climb->count; i++) {
        if (climb->tids[i] && !share_host(climb->tids[i], climb->self))
            take_other_host(climb, find_lowest(climb, climb->tids[i]));
    }
    if (status_of(climb) == 0 && climb->sum)
        memcpy(reduction->data, climb->sum, climb->transfer.bytes);
}

/* ---- calls ---- */

NOINLINE bool open_tree_concerns(const struct participants *participants)
{
    const int self = participants->group.self, root = participants->root;
    return pvmi_group_reduce_way() == PVMI_REDUCE_TREE && (self == root || !share_host(self, root));
}

int open_tree_reduce(const struct reduction *reduction)
{
    const struct pvmi_group *group = &reduction->participants->group;
    struct climb climb = {.transfer = *reduction->transfer,
                          .function = reduction->function,
                          .self = group->self,
                          .root = reduction->participants->root,
                          .tids = malloc((size_t)group->count * sizeof(int)),
                          .count = group->count};
    if (!climb.tids)
        return pvmi_group_abandon();
    memcpy(climb.tids, group->tids, (size_t)group->count * sizeof(int));
    if (climb.self == climb.root)
        take_all_hosts(&climb, reduction);
    else
        act_for_root(&climb, reduction);
    free(climb.tids);
    free(climb.sum);
    free(climb.other);
    if (status_of(&climb) != ASTRAY)
        return status_of(&climb);
    explain_member(PvmMismatch, climb.transfer.failure->tid, reduction->name,
                   "has followed another tree than the root",
                   "all members need PVM_REDUCE=tree, and must pass a barrier after "
                   "a member has joined or gone");
    return PvmMismatch;
}

NOINLINE void open_tree_advise(const struct participants *participants, size_t bytes)
{
    static atomic_size_t saved;
    const struct pvmi_group *group = &participants->group;
    if (group->self != participants->root || saved >= ADVICE_BYTES ||
        pvmi_group_reduce_way() != PVMI_REDUCE_UNSET)
        return;
    bool has_member[HOST_NUMBER_MAX + 1] = {0};
    uint64_t spared = 0;
    for (int i = 0; i < group->count; i++) {
        const int tid = group->tids[i];
        const uint32_t host = tid_host_number((uint32_t)tid);
        spared += has_member[host] ? bytes : 0;
        has_member[host] = tid && !share_host(tid, group->self);
    }
    const size_t before = atomic_fetch_add(&saved, (size_t)MIN_OF(spared, ADVICE_BYTES));
    if (before < ADVICE_BYTES && before + spared >= ADVICE_BYTES)
        pvmi_group_warn("pvm_reduce(): PVM_REDUCE=tree would have saved a gigabyte on the root's "
                        "link, by combining the parts of each host first; see pvm_reduce(3), or "
                        "set PVM_REDUCE=flat to keep the present way without this note");
}
