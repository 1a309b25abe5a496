/* SPDX-License-Identifier: BSD-3-Clause */
/* pvm_gather() and pvm_scatter() (API-77). The root deals with each member itself. All parts must
 * pass its link anyway, and in a tree members would wait for others than the root. */
#include "libgpvm/plain.h"

#include "base/bulk_copy.h"
#include "base/check.h"
#include "base/hints.h"
#include "libgpvm/participants.h"
#include "libgpvm/refusal.h"
#include "libpvm/api/error.h"

#include "pvm3.h"

#include <stdlib.h>
#include <string.h>

enum { LENT_BYTES_MIN = 16 * 1024 }; /* of one part of a scatter */

static int lend(const struct transfer *transfer, int tid, const struct pvmi_body *body)
{
    const int lent = pvmi_group_lend(tid, transfer->tag, body);
    return lent ? (lent < 0 ? lent : 0) : part_send(transfer, tid, 0, body->items);
}

/* The root's side of a large scatter. It copies its own part while the others fetch theirs. */
static NOINLINE int scatter_lent(const struct transfer *transfer, const struct pvmi_group *group,
                                 char *whole, char *mine)
{
    int head[2] = {transfer->group, part_mark(transfer)}, status = 0;
    const size_t bytes = transfer->bytes;
    const char *own = mine;
    for (int i = 0; i < group->count; i++) {
        const struct pvmi_body body = {head, sizeof(head), whole + (size_t)i * bytes, bytes};
        int done = 0;
        if (group->tids[i] == group->self)
            own = body.items;
        else
            done = lend(transfer, group->tids[i], &body);
        status = status ? status : done;
    }
    const bool is_in_place = items_overlap(mine, bytes, whole, (size_t)group->count * bytes);
    if (!is_in_place)
        bulk_copy(mine, own, bytes);
    const int flushed = pvmi_group_flush();
    if (is_in_place)
        memmove(mine, own, bytes);
    return status ? status : flushed;
}

/* Scatters or gathers between the root's |whole| and each member's |mine|. The root serves all
 * members even after an error. */
static int exchange(const struct transfer *transfer, const struct participants *participants,
                    bool is_scatter, char *whole, char *mine)
{
    int status = 0;
    if (participants->group.self != participants->root)
        return is_scatter ? part_take(transfer, participants->root, mine)
                          : part_give(transfer, participants->root, 0, mine);
    if (transfer->is_lent)
        return scatter_lent(transfer, &participants->group, whole, mine);
    for (int i = 0; i < participants->group.count; i++, whole += transfer->bytes) {
        const int tid = participants->group.tids[i];
        int done = 0;
        if (tid == participants->group.self)
            memmove(is_scatter ? mine : whole, is_scatter ? whole : mine, transfer->bytes);
        else
            done = is_scatter ? part_give(transfer, tid, 0, whole)
                              : part_take(transfer, tid, whole);
        if (status == 0)
            status = done;
    }
    return status;
}

/* Ends an exchange with the error |status|. Its messages still go, so that nobody waits for one and
 * none is left for the next call. */
static COLD int call_off(const struct transfer *transfer, const struct participants *participants,
                         bool is_scatter, int status)
{
    const struct pvmi_group *group = &participants->group;
    const bool is_root = group->self == participants->root;
    for (int i = 0; i < group->count; i++) {
        const int tid = group->tids[i];
        if (!tid || tid == group->self || (!is_root && tid != participants->root))
            continue;
        if (is_root == is_scatter)
            part_send(transfer, tid, status, NULL);
        else
            part_receive(transfer, tid, NULL);
    }
    return status;
}

/* The root's side of a gather whose result covers |mine|, which it gets back after an error. */
static NOINLINE int gather_in_place(const struct transfer *transfer,
                                    const struct participants *participants, char *whole,
                                    char *mine)
{
    char few[FEW_BYTES];
    char *kept = transfer->bytes > sizeof(few) ? malloc(transfer->bytes) : few;
    if (!kept)
        return call_off(transfer, participants, false, PvmNoMem);
    memmove(kept, mine, transfer->bytes);
    const int status = exchange(transfer, participants, false, whole, kept);
    if (status < 0 || transfer->failure->status < 0)
        memmove(mine, kept, transfer->bytes);
    if (kept != few)
        free(kept);
    return status;
}

/* Instances index the data, so they must have no gap. If a loss has made one, other members may not
 * know it yet. The root's memory may have no room for the part of a former member. */
static int exchange_in_order(const struct transfer *transfer, struct participants *participants,
                             const char *name, bool is_scatter, void *whole, void *mine)
{
    const struct roll_call *call = participants->call;
    if (participants->place->size < 0) {
        const bool has_lost = call && call->roll.has_lost;
        explain_gap(participants, name, has_lost);
        transfer->failure->sees_gap = true;
        return has_lost ? call_off(transfer, participants, is_scatter, PvmNoInst) : PvmNoInst;
    }
    if (participants->group.self == participants->root && !whole)
        return PvmBadParam;
    if (call && call->former) {
        call_off(transfer, participants, is_scatter, PvmNoTask);
        explain_member(PvmNoTask, call->former, name, "left before the root gathered its part",
                       "let all members call pvm_barrier() before they leave");
        return PvmNoTask;
    }
    participants->group.count = participants->place->size;
    if (!is_scatter && participants->group.self == participants->root &&
        items_overlap(mine, transfer->bytes, whole,
                      (size_t)participants->group.count * transfer->bytes))
        return gather_in_place(transfer, participants, whole, mine);
    return exchange(transfer, participants, is_scatter, whole, mine);
}

static FLATTEN int meet_and_exchange(struct transfer transfer, const char *group, int root,
                                     bool is_scatter, void *whole, void *mine)
{
    struct participants participants;
    struct roll_call call;
    const enum pvmi_role role = is_scatter ? PVMI_GIVING_ROOT : PVMI_TAKING_ROOT;
    int status = mine ? participants_open(&participants, group, root, transfer.count, transfer.type)
                      : PvmBadParam;
    if (status == 0 && participants.place->plain_root != participants.root)
        status = participants_prepare(&participants, &call, group, role, transfer.tag);
    if (status == 0 && participants.place->size < 0 && !participants.call &&
        !participants.group.is_frozen)
        status = participants_call_roll(
            &participants, &call, group,
            participants.group.self == participants.root ? role : PVMI_NO_ROOT, transfer.tag);
    if (status != 0)
        return MIN_OF(status, 0);
    struct surroundings around = {0};
    struct failure failure = participants_failure(&participants);
    transfer.failure = &failure;
    transfer.group = participants.group.id;
    transfer.bytes = (size_t)transfer.count * items_size(transfer.type);
    transfer.around = &around;
    transfer.is_lent = is_scatter && transfer.bytes >= LENT_BYTES_MIN && transfer.tag >= 0;
    status = exchange_in_order(&transfer, &participants, group, is_scatter, whole, mine);
    buffers_restore(&around);
    if (participants.call)
        status = participants_close(&participants, status);
    if (status < 0)
        explain_failure(&participants, group, &failure, status);
    return status;
}

static COLD int report(const char *name, int status, const struct transfer *transfer, void *result,
                       void *data)
{
    if (status == PvmBadParam)
        explain_refused_exchange(result, data, transfer->count, transfer->type, transfer->tag);
    return lpvmerr(name, status);
}

int pvm_gather(void *result, void *data, int count, int type, int tag, char *group, int root)
{
    const struct transfer transfer = {.tag = tag, .count = count, .type = type};
    const int status = meet_and_exchange(transfer, group, root, false, result, data);
    return status < 0 ? report("pvm_gather", status, &transfer, result, data) : 0;
}

int pvm_scatter(void *result, void *data, int count, int type, int tag, char *group, int root)
{
    const struct transfer transfer = {.tag = tag, .count = count, .type = type};
    const int status = meet_and_exchange(transfer, group, root, true, data, result);
    return status < 0 ? report("pvm_scatter", status, &transfer, result, data) : 0;
}
