/* SPDX-License-Identifier: BSD-3-Clause */
/* The checks of an operation with a root, its roll call and its reasons. */
#include "libgpvm/plain.h"

#include "base/check.h"
#include "base/hints.h"
#include "collective/line.h"
#include "libgpvm/all.h"
#include "libgpvm/participants.h"

#include "pvm3.h"

#include <stdio.h>
#include <stdlib.h>

static _Thread_local struct place last_place;

static NOINLINE void find_place(struct place *place, const struct pvmi_group *group, int version)
{
    const bool has_sites = line_has_sites(group->tids, group->count);
    *place = (struct place){
        .version = version, .has_sites = has_sites, .may_be_crowded = !has_sites};
    for (int i = 0; i < group->count; i++) {
        place->is_member |= group->tids[i] == group->self;
        if (group->tids[i] > 0) /* a member behind a free instance shows a gap */
            place->size = place->size == i ? i + 1 : PvmNoInst;
    }
}

static NOINLINE void renew_place(struct place *place, const struct pvmi_group *group, int version,
                                 const char *name)
{
    find_place(place, group, version);
    place->is_ordered = all_is_ordered(name);
}

/* The places of other threads need no reset: a task with several threads gets a new version of the
 * members in each call. */
void participants_forget(void)
{
    last_place.version = 0;
}

bool participants_can_pass(int count, int type)
{
    return count > 0 && type >= PVM_STR && type <= PVM_LONG;
}

int participants_open(struct participants *participants, const char *name, int root)
{
    const int version = pvmi_group_members(name, &participants->group);
    if (version < 0)
        return version;
    const struct pvmi_group *group = &participants->group;
    participants->place = &last_place;
    participants->call = NULL;
    if (version != participants->place->version)
        renew_place(participants->place, group, version, name);
    if (root < 0 || root >= group->count || !group->tids[root])
        return PvmNoInst;
    participants->root = group->tids[root];
    return participants->place->is_member ? 0 : PvmNotInGroup;
}

/* ---- members that have gone ---- */

/* Replaces the members by those of the roll call, in which former members whose parts have come
 * count too. */
static void follow_roll(struct participants *participants, struct roll_call *call)
{
    int *tids = call->roll.tids;
    struct pvmi_group members = participants->group;
    members.tids = tids;
    members.count = call->roll.count;
    call->former = 0;
    for (int i = 0; i < members.count; i++) {
        if (tids[i] < 0)
            call->former = tids[i] = -tids[i];
    }
    find_place(&call->place, &members, 0);
    *participants = (struct participants){members, &call->place, participants->root, call};
}

int participants_call_roll(struct participants *participants, struct roll_call *call,
                           const char *name, enum pvmi_role role, int tag)
{
    struct place *place = participants->place;
    const int version = place->version;
    const bool is_ordered = place->is_ordered;
    const int status = pvmi_group_roll(name, &participants->group, role, tag, &call->roll);
    if (status < 0)
        return status;
    if (role != PVMI_NO_ROOT && (status == 0 || call->roll.is_settled) && place->version == version)
        place->plain_root = participants->root;
    if (status > 0)
        follow_roll(participants, call);
    call->place.is_ordered = is_ordered;
    return 0;
}

NOINLINE int participants_prepare(struct participants *participants, struct roll_call *call,
                                  const char *name, enum pvmi_role role, int tag)
{
    if (!participants->group.is_frozen && participants->group.self == participants->root)
        return participants_call_roll(participants, call, name, role, tag);
    const int status = participants->group.is_frozen
                           ? 0
                           : pvmi_group_will_give(name, participants->root);
    if (status == 0)
        participants->place->plain_root = participants->root;
    return status;
}

int participants_find_dealer(struct participants *participants, const char *name, int root, int tag)
{
    if (participants->group.is_frozen || !participants->place->is_member || root < 0 ||
        root >= participants->group.count)
        return PvmNoInst;
    participants->root = pvmi_group_former_root(name, root, tag);
    return participants->root ? MIN_OF(participants->root, 0) : PvmNoInst;
}

int participants_will_deal(const struct participants *participants, const char *name)
{
    const struct pvmi_group *group = &participants->group;
    int status = 0;
    if (group->is_frozen || participants->place->has_dealt)
        return 0;
    for (int i = 0; i < group->count && status == 0; i++) {
        if (group->tids[i] && group->tids[i] != group->self)
            status = pvmi_group_will_give(name, group->tids[i]);
    }
    participants->place->has_dealt = status == 0;
    return status;
}

bool participants_may_wait(int status)
{
    return status != PvmBadParam && status != PvmNullGroup && status != PvmNoGroup &&
           status != PvmNoInst && status != PvmNotInGroup && status != PvmSysErr;
}

struct failure participants_failure(const struct participants *participants)
{
    const struct roll_call *call = participants->call;
    return call ? (struct failure){.status = call->roll.status, .tid = call->roll.missing}
                : (struct failure){0};
}

NOINLINE int participants_close(const struct participants *participants, int status)
{
    free(participants->call->roll.tids);
    return participants->call->roll.status < 0 ? participants->call->roll.status : status;
}

/* ---- reasons ---- */

COLD void explain_member(int status, int tid, const char *name, const char *what,
                         const char *remedy)
{
    char who[sizeof("a member") + sizeof(int)] = "a member", text[REASON_BYTES];
    if (tid)
        snprintf(who, sizeof(who), "t%x", (unsigned)tid);
    snprintf(text, sizeof(text), "%s of group \"%.200s\" %s; %s", who, name, what, remedy);
    pvmi_group_explain(status, text);
}

static const char *remedy_for_loss(const struct participants *participants, int tid)
{
    if (participants->group.is_frozen)
        return "a frozen group cannot continue without it, so the survivors must join a new one";
    if (tid == participants->root)
        return "it was the root, so the survivors must choose another";
    return "the parts of this call are consumed, so all survivors must repeat it, also those that "
           "got no error";
}

/* Returns false unless the member |tid| has gone and left a part with another tag than |tag|. */
static bool explain_tag(const struct participants *participants, const char *name, int tag, int tid)
{
    char what[REASON_BYTES / 4];
    const int other = tid ? pvmi_part_find_tag(tid, participants->group.id) : -1;
    if (other < 0 || other == tag)
        return false;
    snprintf(what, sizeof(what), "has ended, and its part has the tag %d, but this call %d", other,
             tag);
    explain_member(PvmNoTask, tid, name, what,
                   "all members must pass the same tag; if that part is for another call, the "
                   "member was lost before this one");
    return true;
}

COLD void explain_failure(const struct participants *participants, const char *name, int tag,
                          const struct failure *failure, int status)
{
    const int tid = failure->tid;
    if (failure->status != status ||
        (status == PvmNoTask && explain_tag(participants, name, tag, tid)))
        return;
    if (status == PvmNoTask || status == PvmHostFail)
        explain_member(status, tid, name, "was lost or has ended before its turn",
                       remedy_for_loss(participants, tid));
    else if (status == PvmNoData)
        explain_member(status, tid, name, "sent a part that is too short",
                       "all members must pass the same type and count");
    else if (status == PvmMismatch)
        explain_member(status, tid, name, "has passed another type or made another call",
                       "all members must make the same call, with the same type, count and "
                       "function, and under the same PVM_REDUCE");
    else if (status == PvmNoMem && tid)
        explain_member(status, tid, name, "had no memory for the call, or its partner had none",
                       "the call counts as made, so either all members or no member must repeat "
                       "it");
    else if (status == PvmOverflow)
        explain_member(status, tid, name,
                       "has an integer that does not fit the "
                       "receiver's type",
                       "pass the same type in all members, and note that a long may have 32 bits");
    else if (status == PvmNoInst)
        explain_member(status, tid, name, "has gone, and the root has found a gap",
                       "let another task join in its place");
}

COLD void explain_gap(const struct participants *participants, const char *name, int instance)
{
    const bool has_lost = participants->call && participants->call->roll.has_lost;
    const int lost = participants_failure(participants).status;
    char text[REASON_BYTES];
    snprintf(text, sizeof(text),
             "number %d of group \"%.200s\" is free because a member %s, and a gather or scatter "
             "allows no gap; %s",
             instance, name, has_lost ? "was lost" : "has gone",
             participants->group.is_frozen ? "fill it before pvm_freezegroup()"
                                           : "let another task join in its place");
    pvmi_group_explain(lost < 0 ? lost : PvmNoInst, text);
}
