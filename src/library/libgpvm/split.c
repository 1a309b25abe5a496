/* SPDX-License-Identifier: BSD-3-Clause */
/* pvm_split(). The members exchange their wishes. The first member has the daemons form all new
 * groups by one command of the log, and broadcasts the outcome. Each member knows its group from
 * the wishes, so it does not matter if another has left that group already. */
#include "libgpvm/plain.h"

#include "base/str.h"
#include "libgpvm/all.h"
#include "libgpvm/participants.h"
#include "libgpvm/planned.h"
#include "libpvm/api/error.h"

#include "pvmcoll.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>

enum { TAG_SPLIT = INT_MAX };

struct wish {
    int tid; /* 0 = a free instance */
    int instance;
    int color, key;
    int name; /* its digest; 0 = there is none */
};

struct split {
    const char *group, *name;
    int self;
    int count; /* of instances */
    struct wish *wishes;
    int *tids; /* as pvmi_group_split() takes them */
    int tid_count;
};

static int digest_name(const char *name)
{
    uint32_t digest = 0;
    if (!name || !*name)
        return 0;
    for (; *name; name++)
        digest = (digest ^ (unsigned char)*name) * UINT32_C(0x01000193);
    return (int)(digest % INT_MAX) + 1;
}

/* A sum allows free instances, and its length does not change if a task joins meanwhile. */
static int exchange_wishes(const struct split *split)
{
    const struct call call = {.operation = PLAN_ALLREDUCE,
                              .function = PvmSum,
                              .result = split->wishes,
                              .count = split->count * (int)(sizeof(struct wish) / sizeof(int)),
                              .type = PVM_INT,
                              .tag = TAG_SPLIT,
                              .name = split->group};
    return all_perform(&call);
}

static int check_names(const struct split *split, const struct wish *first)
{
    for (const struct wish *wish = first; wish < split->wishes + split->count; wish++) {
        if (!wish->tid || (wish->name && wish->name == first->name))
            continue;
        const int status = wish->name ? PvmMismatch : PvmNullGroup;
        explain_member(
            status, wish->tid, split->group,
            wish->name ? "has passed another name than the first member" : "has passed no name",
            "all members must pass the same name, which then stands for each one's own group");
        return status;
    }
    return 0;
}

static int compare_wishes(const void *first, const void *second)
{
    const struct wish *a = first, *b = second;
    if (a->color != b->color)
        return a->color < b->color ? -1 : 1;
    if (a->key != b->key)
        return a->key < b->key ? -1 : 1;
    return a->instance - b->instance;
}

static void list_groups(struct split *split)
{
    struct wish *wishes = split->wishes;
    size_t members = 0;
    for (int i = 0; i < split->count; i++) {
        if (wishes[i].tid)
            wishes[members++] = wishes[i];
    }
    qsort(wishes, members, sizeof(*wishes), compare_wishes);
    for (size_t i = 0; i < members; i++) {
        split->tids[split->tid_count++] = wishes[i].tid;
        if (i + 1 == members || wishes[i + 1].color != wishes[i].color)
            split->tids[split->tid_count++] = 0;
    }
}

static void explain_refusal(const struct split *split, int status)
{
    if (status == PvmDupGroup)
        explain_member(status, 0, split->group,
                       "is in a group of the new name already, or an open group has that name",
                       "call pvm_lvgroup() first, or choose another name");
    else if (status == PvmNoTask)
        explain_member(status, 0, split->group, "was lost or has left", "no group was formed");
    else if (status == PvmBadParam)
        pvmi_group_explain(status, "the name of the new groups is too long");
}

/* After a loss some members may have their groups, and must not wait there for this one. Returns
 * |status|, and keeps its reason. */
static int withdraw(const struct split *split, int status)
{
    char reason[REASON_BYTES];
    const bool was_member = pvmi_group_spelt(split->name, strlen(split->name)) > 0;
    if (was_member)
        return status;
    pvmi_group_error(status);
    str_copy(reason, sizeof(reason), pvm_reason());
    pvmi_group_leave(split->name);
    pvmi_group_explain(status, reason);
    return status;
}

/* Returns the id of the first new group, or an error. */
static int form_groups(const struct split *split, const struct wish *first)
{
    int id = first->tid == split->self
                 ? pvmi_group_split(split->group, split->name, split->tids, split->tid_count)
                 : 0;
    const struct call call = {.operation = PLAN_BROADCAST,
                              .data = &id,
                              .result = &id,
                              .count = 1,
                              .type = PVM_INT,
                              .tag = TAG_SPLIT,
                              .name = split->group,
                              .root = first->instance};
    const int status = all_perform(&call);
    if (status < 0)
        return withdraw(split, status);
    explain_refusal(split, id);
    return id;
}

/* Returns this task's new instance, or an error. */
static int enter_group(const struct split *split, int id)
{
    const int *first = split->tids, *own = first;
    for (; *own != split->self; own++) {
        if (*own == 0) {
            first = own + 1;
            id++;
        }
    }
    int size = 0;
    while (first[size])
        size++;
    int status = pvmi_group_adopt(split->name, id, first, size);
    if (status == 0)
        status = all_fix_order(split->name);
    if (status < 0)
        return status == PvmNoMem ? pvmi_group_abandon() : status;
    return (int)(own - first);
}

static int perform_split(struct split *split)
{
    int status = exchange_wishes(split);
    if (status < 0)
        return status;
    const struct wish *wish = split->wishes;
    while (!wish->tid)
        wish++;
    const struct wish first = *wish;
    status = check_names(split, wish);
    if (status < 0)
        return status;
    list_groups(split);
    const int id = form_groups(split, &first);
    return id < 0 ? id : enter_group(split, id);
}

static int split_group(const char *group, int color, int key, const char *name)
{
    struct pvmi_group members;
    int status = pvmi_group_members(group, &members), own = 0;
    if (status < 0)
        return status == PvmNoMem ? pvmi_group_abandon() : status;
    while (own < members.count && members.tids[own] != members.self)
        own++;
    if (own == members.count)
        return PvmNotInGroup;
    struct split split = {
        .group = group, .name = name, .self = members.self, .count = members.count};
    split.wishes = calloc((size_t)split.count, sizeof(*split.wishes));
    split.tids = calloc(2 * (size_t)split.count, sizeof(*split.tids));
    if (split.wishes && split.tids) {
        split.wishes[own] = (struct wish){members.self, own, color, key, digest_name(name)};
        status = perform_split(&split);
    } else {
        status = pvmi_group_abandon();
    }
    free(split.wishes);
    free(split.tids);
    return status;
}

int pvm_split(char *group, int color, int key, char *name)
{
    return result("pvm_split", split_group(group, color, key, name));
}
