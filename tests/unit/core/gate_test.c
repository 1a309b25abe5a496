/* SPDX-License-Identifier: BSD-3-Clause */
/* How the master counts who has called: first counts, repeated words, members that are lost. */
#include "core/replicated/pending_barrier.h"

#include "core/status.h"
#include "tap.h"

#define SECOND UINT64_C(1000000000)

struct desk {
    struct groups groups;
    struct list gates;
    struct group *group;
};

static void begin(struct desk *desk, uint32_t members)
{
    int32_t instance;
    groups_init(&desk->groups);
    list_init(&desk->gates);
    for (uint32_t i = 0; i < members; i++)
        groups_join(&desk->groups, 0x40001 + i, "g", &instance);
    desk->group = group_find(&desk->groups, "g");
}

static void end(struct desk *desk)
{
    gates_fini(&desk->gates);
    groups_fini(&desk->groups);
}

static void arrive(struct desk *desk, enum gate_kind kind, uint32_t count, uint32_t seat)
{
    const struct wire_group_call call = {seat, desk->group->seats[seat].number + 1};
    const struct wire_dm_gate gate = {.group = desk->group->id, .kind = (uint8_t)kind,
                                      .count = count, .grace_ms = 500, .calls = {1, &call}};
    gates_arrive(&desk->gates, desk->group, &gate);
}

/* The answer that was decided for the member, 1000 = none. */
static int32_t decided(const struct desk *desk, uint32_t seat)
{
    LIST_EACH(pos, following, &desk->gates) {
        const struct gate *gate = GATE_OF(pos);
        for (size_t i = 0; gate->state != GATE_COUNTS && i < gate->call_count; i++) {
            if (gate->calls[i].seat == seat)
                return gate->status;
        }
    }
    return 1000;
}

static void test_counts(void)
{
    struct desk desk;
    begin(&desk, 4);
    arrive(&desk, GATE_BARRIER, 3, 0);
    arrive(&desk, GATE_BARRIER, 3, 0);
    arrive(&desk, GATE_BARRIER, 2, 1);
    EQUAL(decided(&desk, 1), STATUS_MISMATCH, "the first caller says how many");
    arrive(&desk, GATE_BARRIER, 3, 2);
    EQUAL(decided(&desk, 0), 1000, "who is named twice counts once");
    arrive(&desk, GATE_BARRIER, 3, 3);
    OK(decided(&desk, 0) == 0 && decided(&desk, 2) == 0 && decided(&desk, 3) == 0, "all pass");
    OK(!gate_find(&desk.gates, desk.group->id, GATE_BARRIER), "others begin anew");
    end(&desk);
}

static void test_kinds(void)
{
    struct desk desk;
    begin(&desk, 3);
    arrive(&desk, GATE_BARRIER, 2, 0);
    arrive(&desk, GATE_FREEZE, 2, 1);
    EQUAL(decided(&desk, 0), 1000, "a barrier and a freeze have nothing in common");
    arrive(&desk, GATE_FREEZE, 2, 2);
    EQUAL(decided(&desk, 1), 2, "a freeze is answered by its size");
    end(&desk);
}

static void test_hopeless(void)
{
    struct desk desk;
    int32_t instance;
    begin(&desk, 3);
    arrive(&desk, GATE_BARRIER, 4, 0);
    gates_review(&desk.gates, &desk.groups, SECOND);
    EQUAL(gates_deadline(&desk.gates), UINT64_MAX, "others may yet join");
    groups_leave(&desk.groups, 0x40002, "g");
    gates_review(&desk.gates, &desk.groups, SECOND);
    EQUAL(gates_deadline(&desk.gates), UINT64_MAX, "and who left may come back");
    groups_task_ended(&desk.groups, 0x40003, true);
    gates_review(&desk.gates, &desk.groups, SECOND);
    EQUAL(gates_deadline(&desk.gates), SECOND + SECOND / 2, "one was lost: there is time left");
    groups_join(&desk.groups, 0x40004, "g", &instance);
    groups_join(&desk.groups, 0x40005, "g", &instance);
    gates_review(&desk.gates, &desk.groups, 2 * SECOND);
    EQUAL(gates_deadline(&desk.gates), UINT64_MAX, "somebody took the place");
    groups_task_ended(&desk.groups, 0x40005, true);
    gates_review(&desk.gates, &desk.groups, 2 * SECOND);
    EQUAL(decided(&desk, 0), 1000, "another is lost");
    gates_review(&desk.gates, &desk.groups, 3 * SECOND);
    EQUAL(decided(&desk, 0), STATUS_NO_TASK, "and nobody came");
    end(&desk);
}

/* Who is lost after he called does not count; those who are left may be enough. */
static void test_lost_callers(void)
{
    struct desk desk;
    begin(&desk, 4);
    arrive(&desk, GATE_BARRIER, 3, 0);
    arrive(&desk, GATE_BARRIER, 3, 1);
    groups_task_ended(&desk.groups, 0x40002, true);
    gates_review(&desk.gates, &desk.groups, SECOND);
    arrive(&desk, GATE_BARRIER, 3, 2);
    EQUAL(decided(&desk, 0), 1000, "two are there");
    arrive(&desk, GATE_BARRIER, 3, 3);
    EQUAL(decided(&desk, 0), 0, "three are there");
    end(&desk);
}

static void test_over(void)
{
    struct desk desk;
    begin(&desk, 2);
    arrive(&desk, GATE_BARRIER, 1, 0);
    struct gate *gate = GATE_OF(desk.gates.next);
    gate->state = GATE_IS_SAID;
    gates_review(&desk.gates, &desk.groups, SECOND);
    arrive(&desk, GATE_BARRIER, 1, 0);
    OK(desk.gates.next == desk.gates.prev, "said again before it is applied: known");
    const struct wire_cmd_group_pass pass = {.group = desk.group->id, .calls = {1, gate->calls}};
    groups_pass(&desk.groups, &pass);
    gates_review(&desk.gates, &desk.groups, SECOND);
    OK(list_is_empty(&desk.gates), "applied: forgotten");
    arrive(&desk, GATE_BARRIER, 2, 0);
    groups_task_ended(&desk.groups, 0x40001, false);
    gates_review(&desk.gates, &desk.groups, SECOND);
    OK(list_is_empty(&desk.gates), "nobody is there any more");
    end(&desk);
}

int main(void)
{
    TEST(test_counts);
    TEST(test_kinds);
    TEST(test_hopeless);
    TEST(test_lost_callers);
    TEST(test_over);
    return tap_done();
}
