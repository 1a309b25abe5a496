/* SPDX-License-Identifier: BSD-3-Clause */
/* Counts the calls of each barrier and decides its result. */
#include "core/tables/pending_barrier.h"

#include "base/check.h"
#include "base/each.h"
#include "base/mem.h"
#include "base/time_units.h"
#include "wire/status.h"

struct pending_barrier *pending_barrier_find(const struct list *pending_barriers, uint64_t group,
                                             enum group_call_kind kind)
{
    LIST_EACH_ENTRY(struct pending_barrier, pending, pending_barriers, link) {
        if (pending->state == PENDING_COUNTING && pending->group == group && pending->kind == kind)
            return pending;
    }
    return NULL;
}

static void destroy_barrier(struct pending_barrier *pending)
{
    list_remove(&pending->link);
    map_fini(&pending->known);
    mem_free(pending->calls);
    mem_free(pending);
}

void pending_barriers_fini(struct list *pending_barriers)
{
    LIST_EACH_ENTRY(struct pending_barrier, pending, pending_barriers, link)
        destroy_barrier(pending);
}

static struct pending_barrier *create_barrier(struct list *pending_barriers,
                                              const struct wire_dm_barrier *arrived)
{
    struct pending_barrier *pending = mem_calloc(1, sizeof(*pending));
    if (!pending)
        return NULL;
    pending->group = arrived->group;
    pending->kind = (enum group_call_kind)arrived->kind;
    pending->count = arrived->count;
    list_push_back(pending_barriers, &pending->link);
    return pending;
}

static void decide_barrier(struct pending_barrier *pending, int32_t status)
{
    pending->state = PENDING_DECIDED;
    pending->status = status;
}

static bool can_fill(const struct group *group, uint32_t count)
{
    return !group->lost || group->size >= count;
}

/* ---- arriving ---- */

/* True if the caller is still a member and this call is unanswered. */
static bool is_open(const struct group *group, const struct wire_group_call *call)
{
    return call->seat < group->seat_count && group->seats[call->seat].tid &&
           group_next_call(&group->seats[call->seat]) == call->number;
}

static bool is_known(const struct list *pending_barriers, uint64_t group,
                     const struct wire_group_call *call)
{
    LIST_EACH_ENTRY(const struct pending_barrier, pending, pending_barriers, link) {
        if (pending->group == group && map_get2(&pending->known, call->seat, call->number))
            return true;
    }
    return false;
}

/* A call whose count differs from the first caller's fails without affecting the others. */
static int add_call(struct list *pending_barriers, const struct group *group,
                    const struct wire_dm_barrier *arrived, const struct wire_group_call *call)
{
    struct pending_barrier *pending = pending_barrier_find(pending_barriers, arrived->group,
                                                           (enum group_call_kind)arrived->kind);
    if (pending && pending->count != arrived->count && !pending->grace_ns &&
        !can_fill(group, pending->count)) {
        decide_barrier(pending, STATUS_NO_TASK); /* as the next review would */
        pending = NULL;
    }
    const bool is_mismatch = pending && pending->count != arrived->count;
    if (!pending || is_mismatch)
        pending = create_barrier(pending_barriers, arrived);
    if (!pending)
        return -1;
    if (MEM_GROW(&pending->calls, &pending->call_capacity, pending->call_count + 1) < 0 ||
        map_put2(&pending->known, call->seat, call->number, pending) < 0) {
        if (pending->call_count == 0)
            destroy_barrier(pending);
        return -1;
    }
    if (pending->call_count == 0)
        pending->grace_ns = arrived->grace_ms * NS_PER_MS;
    pending->calls[pending->call_count++] = *call;
    if (is_mismatch)
        decide_barrier(pending, can_fill(group, pending->count) ? STATUS_MISMATCH : STATUS_NO_TASK);
    else if (pending->call_count >= pending->count)
        decide_barrier(pending,
                       pending->kind == GROUP_CALL_FREEZE ? (int32_t)pending->count : STATUS_OK);
    return 0;
}

int pending_barriers_arrive(struct list *pending_barriers, const struct group *group,
                            const struct wire_dm_barrier *arrived)
{
    CHECK(group->id == arrived->group && arrived->kind < GROUP_CALL_KINDS);
    ARRAY_EACH(call, arrived->calls.items, arrived->calls.count) {
        if (is_open(group, call) && !is_known(pending_barriers, group->id, call) &&
            add_call(pending_barriers, group, arrived, call) < 0)
            return -1;
    }
    return 0;
}

int pending_barriers_announce(struct list *pending_barriers, const struct group *group,
                              const struct wire_dm_barrier *coming)
{
    if (!is_open(group, &coming->calls.items[0]) ||
        pending_barrier_find(pending_barriers, group->id, (enum group_call_kind)coming->kind))
        return 0;
    struct pending_barrier *pending = create_barrier(pending_barriers, coming);
    if (pending)
        pending->announced = coming->calls.items[0];
    return pending ? 0 : -1;
}

/* ---- reviewing ---- */

static bool is_empty(const struct pending_barrier *pending, const struct group *group)
{
    return pending->call_count == 0 &&
           !(pending->state == PENDING_COUNTING && is_open(group, &pending->announced));
}

static void drop_closed_calls(struct pending_barrier *pending, const struct group *group)
{
    size_t kept = 0;
    ARRAY_EACH(call, pending->calls, pending->call_count) {
        if (is_open(group, call))
            pending->calls[kept++] = *call;
    }
    pending->call_count = kept;
    pending->revision = group->revision;
}

static void review_barrier(struct pending_barrier *pending, const struct group *group,
                           uint64_t now_ns)
{
    const bool cannot_fill = pending->call_count && !can_fill(group, pending->count);
    if (!cannot_fill)
        pending->fails_at_ns = 0;
    else if (!pending->fails_at_ns)
        pending->fails_at_ns = now_ns + pending->grace_ns;
    if (cannot_fill && pending->fails_at_ns <= now_ns)
        decide_barrier(pending, STATUS_NO_TASK);
}

/* An agreement passes when all members have called, or when the group is broken. In the second case
 * the callers ask again. */
static void review_agreement(struct pending_barrier *pending, const struct group *group)
{
    if (pending->call_count == group->size || group->state == GROUP_BROKEN)
        decide_barrier(pending, STATUS_OK);
}

void pending_barriers_review(struct list *pending_barriers, const struct groups *groups,
                             uint64_t now_ns)
{
    LIST_EACH_ENTRY(struct pending_barrier, pending, pending_barriers, link) {
        const struct group *group = group_by_id(groups, pending->group);
        if (group && group->state == GROUP_BROKEN)
            group = NULL; /* the callers' own daemons have answered them */
        if (group && pending->state != PENDING_DECIDED && pending->revision != group->revision)
            drop_closed_calls(pending, group);
        if (!group || is_empty(pending, group))
            destroy_barrier(pending);
        else if (pending->state == PENDING_COUNTING && pending->kind == GROUP_CALL_AGREE)
            review_agreement(pending, group);
        else if (pending->state == PENDING_COUNTING)
            review_barrier(pending, group, now_ns);
    }
}

uint64_t pending_barriers_deadline(const struct list *pending_barriers)
{
    uint64_t deadline_ns = UINT64_MAX;
    LIST_EACH_ENTRY(const struct pending_barrier, pending, pending_barriers, link) {
        if (pending->state == PENDING_COUNTING && pending->fails_at_ns &&
            pending->fails_at_ns < deadline_ns)
            deadline_ns = pending->fails_at_ns;
    }
    return deadline_ns;
}
