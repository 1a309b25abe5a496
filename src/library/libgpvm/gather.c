/* SPDX-License-Identifier: BSD-3-Clause */
/* pvm_gather() and pvm_scatter() (API-77). The root deals with each member itself. All parts must
 * pass its link anyway, and in a tree members would wait for others than the root.
 *
 * Instances index the data, so they must have no gap. Only the root judges whether there is a gap,
 * because a slow member may see the seat of a member that has already ended this call and gone. A
 * member that sees a gap in a gather therefore waits for the root's verdict (libgpvm/part.h). */
#include "libgpvm/plain.h"

#include "base/bulk_copy.h"
#include "base/hints.h"
#include "libgpvm/participants.h"
#include "libgpvm/refusal.h"
#include "libpvm/api/error.h"

#include "pvm3.h"

#include <stdlib.h>
#include <string.h>

/* The root's side of a scatter. It serves all members even after an error. It copies its own part
 * last, because |mine| may cover the part of another member. */
static int deal_parts(const struct transfer *transfer, const struct pvmi_group *group, char *whole,
                      char *mine)
{
    const size_t bytes = transfer->bytes;
    const char *own = mine;
    int status = 0;
    for (int i = 0; i < group->count; i++) {
        char *part = whole + (size_t)i * bytes;
        int given = 0;
        if (group->tids[i] == group->self)
            own = part;
        else
            given = part_give(transfer, group->tids[i], 0, part);
        if (status == 0)
            status = given;
    }
    if (items_overlap(mine, bytes, own, bytes))
        memmove(mine, own, bytes);
    else
        bulk_copy(mine, own, bytes);
    return status;
}

/* The root's side of a gather. It takes all parts even after an error, so that none is left for the
 * next call. */
static int collect_parts(const struct transfer *transfer, const struct pvmi_group *group,
                         char *whole, const char *mine)
{
    int status = 0;
    for (int i = 0; i < group->count; i++, whole += transfer->bytes) {
        int taken = 0;
        if (group->tids[i] == group->self)
            memmove(whole, mine, transfer->bytes);
        else
            taken = part_take(transfer, group->tids[i], whole);
        if (status == 0)
            status = taken;
    }
    return status;
}

/* Ends the root's call with the error |status| before its first message. */
static COLD int call_off_members(const struct transfer *transfer,
                                 const struct participants *participants, bool is_scatter,
                                 int status)
{
    const struct pvmi_group *group = &participants->group;
    const struct roll_call *call = participants->call;
    const bool may_be_asked = participants->place->size < 0 || (call && call->former);
    for (int i = 0; i < group->count; i++) {
        const int tid = group->tids[i];
        if (!tid || tid == group->self)
            continue;
        if (is_scatter)
            part_call_off(transfer, tid, status);
        else if (part_forgo(transfer, tid) && may_be_asked)
            part_send_verdict(transfer, tid, status == PvmNoTask ? 0 : status);
    }
    return status;
}

/* The root's side of a gather whose result covers |mine|. An error leaves |mine| as it was. */
static NOINLINE int gather_in_place(const struct transfer *transfer,
                                    const struct participants *participants, char *whole,
                                    char *mine)
{
    char few[FEW_BYTES];
    char *kept = transfer->bytes > sizeof(few) ? malloc(transfer->bytes) : few;
    if (!kept)
        return call_off_members(transfer, participants, false, PvmNoMem);
    memmove(kept, mine, transfer->bytes);
    const int status = collect_parts(transfer, &participants->group, whole, kept);
    if (status < 0 || transfer->failure->status < 0)
        memmove(mine, kept, transfer->bytes);
    if (kept != few)
        free(kept);
    return status;
}

/* The arguments of the program, beside those in a transfer. */
struct request {
    const char *name;
    int root;
    bool is_scatter;
    void *whole;
    void *mine;
};

/* The root's memory may have no room for the part of a former member. */
static bool lacks_room(const struct participants *participants, const char *name)
{
    if (!participants->call || !participants->call->former)
        return false;
    const int size = pvmi_group_noted_size(name);
    return size > 0 && size < participants->place->size;
}

static int act_as_root(const struct transfer *transfer, struct participants *participants,
                       const struct request *request)
{
    const bool is_scatter = request->is_scatter;
    if (participants->place->size < 0)
        return call_off_members(transfer, participants, is_scatter, PvmNoInst);
    if (lacks_room(participants, request->name)) {
        call_off_members(transfer, participants, is_scatter, PvmNoTask);
        explain_member(PvmNoTask, participants->call->former, request->name,
                       "gave its part and left, but pvm_gsize() has not counted it since, so the "
                       "result may have no room for it",
                       "ask for the size earlier, or let all pass pvm_barrier() before they leave");
        return PvmNoTask;
    }
    participants->group.count = participants->place->size;
    if (is_scatter)
        return deal_parts(transfer, &participants->group, request->whole, request->mine);
    if (items_overlap(request->mine, transfer->bytes, request->whole,
                      (size_t)participants->group.count * transfer->bytes))
        return gather_in_place(transfer, participants, request->whole, request->mine);
    return collect_parts(transfer, &participants->group, request->whole, request->mine);
}

static COLD int follow_root_at_gap(struct transfer transfer,
                                   const struct participants *participants,
                                   const struct request *request)
{
    const bool has_lost = participants->call && participants->call->roll.has_lost;
    if (request->is_scatter)
        return part_receive(&transfer, participants->root, request->mine);
    transfer.stamp |= STAMP_ASKS;
    const int status = part_send(&transfer, participants->root, 0, request->mine);
    if (status < 0)
        return status;
    return part_await_verdict(&transfer, participants->root, has_lost ? PvmNoInst : 0);
}

/* |error| is 0, or this member's failure before its first message, which the others must hear. */
static int play_role(const struct transfer *transfer, struct participants *participants,
                     const struct request *request, int error)
{
    const int root = participants->root;
    if (participants->place->size < 0 && participants->group.is_frozen)
        return error < 0 ? error : PvmNoInst; /* all members of a frozen group see the gap */
    if (participants->group.self == root)
        return error < 0 ? call_off_members(transfer, participants, request->is_scatter, error)
                         : act_as_root(transfer, participants, request);
    if (error < 0) {
        if (request->is_scatter)
            part_forgo(transfer, root);
        else
            part_call_off(transfer, root, error);
        return error;
    }
    if (participants->place->size < 0)
        return follow_root_at_gap(*transfer, participants, request);
    return request->is_scatter ? part_take(transfer, root, request->mine)
                               : part_give(transfer, root, 0, request->mine);
}

/* Finds the participants. Returns as participants_call_roll(), or PvmBadParam for a root without
 * memory for all parts. */
static int find_participants(struct participants *participants, struct roll_call *call,
                             const struct request *request, int tag)
{
    const char *name = request->name;
    const enum pvmi_role role = request->is_scatter ? PVMI_GIVING_ROOT : PVMI_TAKING_ROOT;
    int status = participants_open(participants, name, request->root);
    if (status == PvmNoInst && request->is_scatter) {
        call->place = (struct place){0}; /* the part is there, so no gap matters */
        status = participants_find_dealer(participants, name, request->root, tag);
        participants->place = &call->place;
        return status;
    }
    const bool is_root = status == 0 && participants->group.self == participants->root;
    if (is_root && !request->whole)
        return PvmBadParam;
    if (is_root && request->is_scatter)
        status = participants_will_deal(participants, name);
    if (status == 0 && participants->place->plain_root != participants->root)
        status = participants_prepare(participants, call, name, role, tag);
    if (status == 0 && participants->place->size < 0 && !participants->call &&
        !participants->group.is_frozen)
        status = participants_call_roll(participants, call, name, is_root ? role : PVMI_NO_ROOT,
                                        tag);
    return status;
}

/* A member that fails here looks for the others once more, to tell them. Returns as
 * find_participants(). */
static COLD int find_participants_again(struct participants *participants, struct roll_call *call,
                                        const struct request *request, int tag)
{
    const int status = find_participants(participants, call, request, tag);
    if (status < 0 && participants_may_wait(status))
        pvmi_part_break();
    return status;
}

/* The first free instance, or -1 if there is no gap. */
static int find_gap(const struct participants *participants)
{
    int instance = 0;
    if (participants->place->size >= 0)
        return -1;
    while (participants->group.tids[instance])
        instance++;
    return instance;
}

/* Returns |status|, which no other member has caused. */
static int explain_own_error(const struct transfer *transfer, const struct request *request,
                             int status)
{
    if (status == PvmBadParam)
        explain_arguments(transfer->count, transfer->type, transfer->tag,
                          request->whole && request->mine, true);
    return status;
}

static FLATTEN int exchange_parts(struct transfer transfer, const struct request *request)
{
    struct participants participants;
    struct roll_call call;
    if (!request->mine || !participants_can_pass(transfer.count, transfer.type))
        return explain_own_error(&transfer, request, PvmBadParam);
    const int error = find_participants(&participants, &call, request, transfer.tag);
    int status = error;
    if (status < 0 && participants_may_wait(status))
        status = find_participants_again(&participants, &call, request, transfer.tag);
    if (status == PvmBadParam)
        return explain_own_error(&transfer, request, PvmBadParam);
    if (status < 0)
        return error;
    struct surroundings around = {0};
    struct failure failure = participants_failure(&participants);
    const int gap = find_gap(&participants);
    transfer.failure = &failure;
    transfer.group = participants.group.id;
    transfer.stamp = request->is_scatter ? STAMP_SCATTER : STAMP_GATHER;
    transfer.stamp |= stamp_of_root(request->root);
    transfer.bytes = (size_t)transfer.count * items_size(transfer.type);
    transfer.around = &around;
    status = play_role(&transfer, &participants, request, error);
    buffers_restore(&around);
    const bool is_for_gap = status == PvmNoInst && gap >= 0;
    if (is_for_gap)
        explain_gap(&participants, request->name, gap);
    if (participants.call)
        status = participants_close(&participants, status);
    if (status < 0 && !is_for_gap)
        explain_failure(&participants, request->name, transfer.tag, &failure, status);
    return failure.status == 0 ? explain_own_error(&transfer, request, status) : status;
}

int pvm_gather(void *result, void *data, int count, int type, int tag, char *group, int root)
{
    const struct transfer transfer = {.tag = tag, .count = count, .type = type};
    const struct request request = {group, root, false, result, data};
    const int status = exchange_parts(transfer, &request);
    return status < 0 ? lpvmerr("pvm_gather", status) : 0;
}

int pvm_scatter(void *result, void *data, int count, int type, int tag, char *group, int root)
{
    const struct transfer transfer = {.tag = tag, .count = count, .type = type};
    const struct request request = {group, root, true, data, result};
    const int status = exchange_parts(transfer, &request);
    return status < 0 ? lpvmerr("pvm_scatter", status) : 0;
}
