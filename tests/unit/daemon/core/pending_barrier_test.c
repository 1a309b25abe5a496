/* SPDX-License-Identifier: BSD-3-Clause */
/* Counting barrier calls at the master: the first count, duplicates and lost members. */
#include "core/tables/pending_barrier.h"

#include "wire/status.h"
#include "tap.h"

#define SECOND UINT64_C(1000000000)

struct desk {
    struct groups groups;
    struct list pending_barriers;
    struct group *group;
    uint32_t grace_ms;
};

static void begin(struct desk *desk, uint32_t members)
{
    int32_t instance;
    groups_init(&desk->groups);
    list_init(&desk->pending_barriers);
    for (uint32_t i = 0; i < members; i++)
        groups_join(&desk->groups, 0x40001 + i, "g", &instance);
    desk->group = group_find(&desk->groups, "g");
    desk->grace_ms = 500;
}

static void end(struct desk *desk)
{
    pending_barriers_fini(&desk->pending_barriers);
    groups_fini(&desk->groups);
}

static void arrive(struct desk *desk, enum group_call_kind kind, uint32_t count, uint32_t seat)
{
    const struct wire_group_call call = {seat, desk->group->seats[seat].number + 1};
    const struct wire_dm_barrier pending = {.group = desk->group->id, .kind = (uint8_t)kind,
                                      .count = count, .grace_ms = desk->grace_ms,
                                      .calls = {1, &call}};
    pending_barriers_arrive(&desk->pending_barriers, desk->group, &pending);
}

/* The answer that was decided for the member, 1000 = none. */
static int32_t decided(const struct desk *desk, uint32_t seat)
{
    LIST_EACH_ENTRY(const struct pending_barrier, pending, &desk->pending_barriers, link) {
        for (size_t i = 0; pending->state != PENDING_COUNTING && i < pending->call_count; i++) {
            if (pending->calls[i].seat == seat)
                return pending->status;
        }
    }
    return 1000;
}

static void test_counts(void)
{
    struct desk desk;
    begin(&desk, 4);
    arrive(&desk, GROUP_CALL_BARRIER, 3, 0);
    arrive(&desk, GROUP_CALL_BARRIER, 3, 0);
    arrive(&desk, GROUP_CALL_BARRIER, 2, 1);
    EQUAL(decided(&desk, 1), STATUS_MISMATCH, "the first caller says how many");
    arrive(&desk, GROUP_CALL_BARRIER, 3, 2);
    EQUAL(decided(&desk, 0), 1000, "who is named twice counts once");
    arrive(&desk, GROUP_CALL_BARRIER, 3, 3);
    OK(decided(&desk, 0) == 0 && decided(&desk, 2) == 0 && decided(&desk, 3) == 0, "all pass");
    OK(!pending_barrier_find(&desk.pending_barriers, desk.group->id, GROUP_CALL_BARRIER),
       "others begin anew");
    end(&desk);
}

static void test_kinds(void)
{
    struct desk desk;
    begin(&desk, 3);
    arrive(&desk, GROUP_CALL_BARRIER, 2, 0);
    arrive(&desk, GROUP_CALL_FREEZE, 2, 1);
    EQUAL(decided(&desk, 0), 1000, "a barrier and a freeze have nothing in common");
    arrive(&desk, GROUP_CALL_FREEZE, 2, 2);
    EQUAL(decided(&desk, 1), 2, "a freeze is answered by its size");
    end(&desk);
}

static void test_hopeless(void)
{
    struct desk desk;
    int32_t instance;
    begin(&desk, 3);
    arrive(&desk, GROUP_CALL_BARRIER, 4, 0);
    pending_barriers_review(&desk.pending_barriers, &desk.groups, SECOND);
    EQUAL(pending_barriers_deadline(&desk.pending_barriers), UINT64_MAX, "others may yet join");
    groups_leave(&desk.groups, 0x40002, "g");
    pending_barriers_review(&desk.pending_barriers, &desk.groups, SECOND);
    EQUAL(pending_barriers_deadline(&desk.pending_barriers), UINT64_MAX,
          "and who left may come back");
    groups_task_ended(&desk.groups, 0x40003, true);
    pending_barriers_review(&desk.pending_barriers, &desk.groups, SECOND);
    EQUAL(pending_barriers_deadline(&desk.pending_barriers), SECOND + SECOND / 2,
          "one was lost: there is time left");
    groups_join(&desk.groups, 0x40004, "g", &instance);
    groups_join(&desk.groups, 0x40005, "g", &instance);
    pending_barriers_review(&desk.pending_barriers, &desk.groups, 2 * SECOND);
    EQUAL(pending_barriers_deadline(&desk.pending_barriers), UINT64_MAX, "somebody took the place");
    groups_task_ended(&desk.groups, 0x40005, true);
    pending_barriers_review(&desk.pending_barriers, &desk.groups, 2 * SECOND);
    EQUAL(decided(&desk, 0), 1000, "another is lost");
    pending_barriers_review(&desk.pending_barriers, &desk.groups, 3 * SECOND);
    EQUAL(decided(&desk, 0), STATUS_NO_TASK, "and nobody came");
    end(&desk);
}

/* The call of a lost member does not count; the remaining members may suffice. */
static void test_lost_callers(void)
{
    struct desk desk;
    begin(&desk, 4);
    arrive(&desk, GROUP_CALL_BARRIER, 3, 0);
    arrive(&desk, GROUP_CALL_BARRIER, 3, 1);
    groups_task_ended(&desk.groups, 0x40002, true);
    pending_barriers_review(&desk.pending_barriers, &desk.groups, SECOND);
    arrive(&desk, GROUP_CALL_BARRIER, 3, 2);
    EQUAL(decided(&desk, 0), 1000, "two are there");
    arrive(&desk, GROUP_CALL_BARRIER, 3, 3);
    EQUAL(decided(&desk, 0), 0, "three are there");
    end(&desk);
}

/* Survivors call the barrier of all, and after its failure one of those who are left. */
static void test_survivors_go_on(void)
{
    struct desk desk;
    begin(&desk, 4);
    desk.grace_ms = 0;
    groups_task_ended(&desk.groups, 0x40004, true);
    arrive(&desk, GROUP_CALL_BARRIER, 4, 0);
    arrive(&desk, GROUP_CALL_BARRIER, 3, 1);
    EQUAL(decided(&desk, 0), STATUS_NO_TASK, "a barrier that cannot fill gives way");
    arrive(&desk, GROUP_CALL_BARRIER, 4, 2);
    EQUAL(decided(&desk, 2), STATUS_NO_TASK, "who comes late to it gets the same error");
    EQUAL(decided(&desk, 1), 1000, "who went on still waits");
    end(&desk);
}

static void test_over(void)
{
    struct desk desk;
    begin(&desk, 2);
    arrive(&desk, GROUP_CALL_BARRIER, 1, 0);
    struct pending_barrier *pending =
        LIST_ENTRY(desk.pending_barriers.next, struct pending_barrier, link);
    pending->state = PENDING_PROPOSED;
    pending_barriers_review(&desk.pending_barriers, &desk.groups, SECOND);
    arrive(&desk, GROUP_CALL_BARRIER, 1, 0);
    OK(desk.pending_barriers.next == desk.pending_barriers.prev,
       "said again before it is applied: known");
    const struct wire_cmd_group_pass pass = {.group = desk.group->id, .calls = {1, pending->calls}};
    groups_pass(&desk.groups, &pass, 1);
    pending_barriers_review(&desk.pending_barriers, &desk.groups, SECOND);
    OK(list_is_empty(&desk.pending_barriers), "applied: forgotten");
    arrive(&desk, GROUP_CALL_BARRIER, 2, 0);
    groups_task_ended(&desk.groups, 0x40001, false);
    pending_barriers_review(&desk.pending_barriers, &desk.groups, SECOND);
    OK(list_is_empty(&desk.pending_barriers), "nobody is there any more");
    end(&desk);
}

int main(void)
{
    TEST(test_counts);
    TEST(test_kinds);
    TEST(test_hopeless);
    TEST(test_lost_callers);
    TEST(test_survivors_go_on);
    TEST(test_over);
    return tap_done();
}
