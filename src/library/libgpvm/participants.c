/* SPDX-License-Identifier: BSD-3-Clause */
/* The checks of an operation with a root, its roll call and its reasons. */
#include "libgpvm/plain.h"

#include "base/hints.h"
#include "collective/line.h"
#include "libgpvm/participants.h"

#include "pvm3.h"

#include <stdio.h>
#include <stdlib.h>

enum { REASON_BYTES = 512 };

static NOINLINE void find_place(struct place *place, const struct pvmi_group *group, int version)
{
    *place = (struct place){.version = version,
                            .has_sites = line_has_sites(group->tids, group->count)};
    for (int i = 0; i < group->count; i++) {
        place->is_member |= group->tids[i] == group->self;
        if (group->tids[i] > 0)
            place->size = place->size == i ? i + 1 : PvmNoInst;
    }
}

int participants_open(struct participants *participants, const char *name, int root, int count,
                      int type)
{
    static _Thread_local struct place place;
    if (count <= 0 || type < PVM_STR || type > PVM_LONG)
        return PvmBadParam;
    const int version = pvmi_group_members(name, &participants->group);
    if (version < 0)
        return version;
    const struct pvmi_group *group = &participants->group;
    if (root < 0 || root >= group->count || !group->tids[root])
        return PvmNoInst;
    participants->root = group->tids[root];
    participants->place = &place;
    participants->call = NULL;
    if (version != participants->place->version)
        find_place(participants->place, group, version);
    return participants->place->is_member ? 0 : PvmNotInGroup;
}

/* ---- members that have gone ---- */

/* The place counts only the members, but former ones are among the tids. */
static void follow_roll(struct participants *participants, struct roll_call *call)
{
    int *tids = call->roll.tids;
    struct pvmi_group members = participants->group;
    members.tids = tids;
    members.count = call->roll.count;
    find_place(&call->place, &members, 0);
    call->former = 0;
    for (int i = 0; i < members.count; i++) {
        if (tids[i] < 0)
            call->former = tids[i] = -tids[i];
    }
    *participants = (struct participants){members, &call->place, participants->root, call};
}

int participants_call_roll(struct participants *participants, struct roll_call *call,
                           const char *name, enum pvmi_role role, int tag)
{
    struct place *place = participants->place;
    const int version = place->version;
    const int status = pvmi_group_roll(name, &participants->group, role, tag, &call->roll);
    if (status < 0)
        return status;
    if (role != PVMI_NO_ROOT && (status == 0 || call->roll.is_settled) && place->version == version)
        place->plain_root = participants->root;
    if (status > 0)
        follow_roll(participants, call);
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
        return "a frozen group cannot go on without it, so the survivors must join a new one";
    if (tid == participants->root)
        return "it was the root, so the survivors must choose another";
    return "the parts of this call are used up, so all survivors must repeat it, also those that "
           "got no error";
}

COLD void explain_failure(const struct participants *participants, const char *name,
                          const struct failure *failure, int status)
{
    if (failure->status != status)
        return;
    if (status == PvmNoTask || status == PvmHostFail)
        explain_member(status, failure->tid, name, "was lost or has ended before its turn",
                       remedy_for_loss(participants, failure->tid));
    else if (status == PvmNoData)
        explain_member(status, failure->tid, name, "sent a part that is too short",
                       "all members must pass the same type and count");
    else if (status == PvmMismatch)
        explain_member(status, failure->tid, name, "has passed another type or made another call",
                       "all members must pass the same type and count");
    else if (status == PvmOverflow)
        explain_member(status, failure->tid, name, "has an integer that does not fit its taker",
                       "pass the same type in all members, and mind that a long may have 32 bits");
    else if (status == PvmNoInst && !failure->sees_gap)
        explain_member(status, failure->tid, name, "was lost, and the root has found a gap",
                       "let another task join in its place");
}

COLD void explain_gap(const struct participants *participants, const char *name, bool has_lost)
{
    const struct pvmi_group *group = &participants->group;
    const int lost = participants_failure(participants).status;
    const char *remedy = group->is_frozen ? "fill it before pvm_freezegroup()"
                         : has_lost       ? "let another task join in its place"
                                          : "let another task join in its place, and use a new tag";
    char text[REASON_BYTES];
    int instance = 0;
    while (instance < group->count && group->tids[instance] &&
           !(participants->call && group->tids[instance] == participants->call->former))
        instance++;
    snprintf(text, sizeof(text),
             "instance %d of group \"%.200s\" is free because a member %s, and a gather or scatter "
             "allows no gap; %s",
             instance, name, has_lost ? "was lost" : "has gone", remedy);
    pvmi_group_explain(lost < 0 ? lost : PvmNoInst, text);
}
