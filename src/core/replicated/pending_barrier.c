/* SPDX-License-Identifier: BSD-3-Clause */
/* Counting those who called: see the header. */
#include "core/replicated/pending_barrier.h"

#include "base/check.h"
#include "base/mem.h"
#include "core/status.h"

#define MILLISECOND_NS UINT64_C(1000000)

static struct gate *find(const struct list *gates, uint64_t group, enum gate_kind kind)
{
    LIST_EACH(pos, following, gates) {
        struct gate *gate = GATE_OF(pos);
        if (gate->state == GATE_COUNTS && gate->group == group && gate->kind == kind)
            return gate;
    }
    return NULL;
}

const struct gate *gate_find(const struct list *gates, uint64_t group, enum gate_kind kind)
{
    return find(gates, group, kind);
}

static void destroy(struct gate *gate)
{
    list_remove(&gate->link);
    mem_free(gate->calls);
    mem_free(gate);
}

void gates_fini(struct list *gates)
{
    LIST_EACH(pos, following, gates)
        destroy(GATE_OF(pos));
}

static struct gate *create(struct list *gates, const struct wire_dm_gate *arrived)
{
    struct gate *gate = mem_calloc(1, sizeof(*gate));
    if (!gate)
        return NULL;
    gate->group = arrived->group;
    gate->kind = (enum gate_kind)arrived->kind;
    gate->count = arrived->count;
    gate->could_meet = true;
    gate->grace_ns = arrived->grace_ms * MILLISECOND_NS;
    list_push_back(gates, &gate->link);
    return gate;
}

static void decide(struct gate *gate, int32_t status)
{
    gate->state = GATE_IS_DECIDED;
    gate->status = status;
}

/* ---- arriving ---- */

/* The caller is a member and has no answer to this call. */
static bool is_open(const struct group *group, const struct wire_group_call *call)
{
    return call->seat < group->seat_count && group->seats[call->seat].tid &&
           group->seats[call->seat].number + 1 == call->number;
}

static bool is_known(const struct list *gates, uint64_t group, const struct wire_group_call *call)
{
    LIST_EACH(pos, following, gates) {
        const struct gate *gate = GATE_OF(pos);
        for (size_t i = 0; gate->group == group && i < gate->call_count; i++) {
            if (gate->calls[i].seat == call->seat && gate->calls[i].number == call->number)
                return true;
        }
    }
    return false;
}

/* Who says another count than the first is refused, alone. */
static int arrive(struct list *gates, const struct wire_dm_gate *arrived,
                  const struct wire_group_call *call)
{
    struct gate *gate = find(gates, arrived->group, (enum gate_kind)arrived->kind);
    const bool is_mismatch = gate && gate->count != arrived->count;
    if (!gate || is_mismatch)
        gate = create(gates, arrived);
    if (!gate)
        return -1;
    if (mem_grow((void **)&gate->calls, &gate->call_capacity, gate->call_count + 1,
                 sizeof(*gate->calls)) < 0) {
        if (gate->call_count == 0)
            destroy(gate);
        return -1;
    }
    gate->calls[gate->call_count++] = *call;
    gate->could_meet &= arrived->could_meet != 0;
    if (is_mismatch)
        decide(gate, STATUS_MISMATCH);
    else if (gate->call_count >= gate->count)
        decide(gate, gate->kind == GATE_FREEZE ? (int32_t)gate->count : STATUS_OK);
    return 0;
}

int gates_arrive(struct list *gates, const struct group *group, const struct wire_dm_gate *arrived)
{
    CHECK(group->id == arrived->group && arrived->kind < GATE_KINDS);
    for (size_t i = 0; i < arrived->calls.count; i++) {
        const struct wire_group_call *call = &arrived->calls.items[i];
        if (is_open(group, call) && !is_known(gates, group->id, call) &&
            arrive(gates, arrived, call) < 0)
            return -1;
    }
    return 0;
}

/* ---- reviewing ---- */

static void forget_who_is_gone(struct gate *gate, const struct group *group)
{
    size_t kept = 0;
    for (size_t i = 0; group && i < gate->call_count; i++) {
        if (is_open(group, &gate->calls[i]))
            gate->calls[kept++] = gate->calls[i];
    }
    gate->call_count = kept;
}

static void review(struct gate *gate, const struct group *group, uint64_t now_ns)
{
    const bool is_hopeless = group->lost && group->size < gate->count;
    if (!is_hopeless)
        gate->fails_at_ns = 0;
    else if (!gate->fails_at_ns)
        gate->fails_at_ns = now_ns + gate->grace_ns;
    if (is_hopeless && gate->fails_at_ns <= now_ns)
        decide(gate, STATUS_NO_TASK);
}

void gates_review(struct list *gates, const struct groups *groups, uint64_t now_ns)
{
    LIST_EACH(pos, following, gates) {
        struct gate *gate = GATE_OF(pos);
        const struct group *group = group_by_id(groups, gate->group);
        if (group && group->state == GROUP_BROKEN)
            group = NULL; /* its callers were told, each by his own daemon */
        if (gate->state != GATE_IS_DECIDED)
            forget_who_is_gone(gate, group);
        if (!group || gate->call_count == 0)
            destroy(gate);
        else if (gate->state == GATE_COUNTS)
            review(gate, group, now_ns);
    }
}

uint64_t gates_deadline(const struct list *gates)
{
    uint64_t deadline_ns = UINT64_MAX;
    LIST_EACH(pos, following, gates) {
        const struct gate *gate = GATE_OF(pos);
        if (gate->state == GATE_COUNTS && gate->fails_at_ns && gate->fails_at_ns < deadline_ns)
            deadline_ns = gate->fails_at_ns;
    }
    return deadline_ns;
}
