/* SPDX-License-Identifier: BSD-3-Clause */
/* Each call gets the part of its own group and turn, whatever is sent in between or forgone. */
#include "client/parts.h"

#include "client/state.h"
#include "collective/stamp.h"
#include "room.h"

enum { TAG = 3, GROUP = 5, OTHER_GROUP, STAMP = STAMP_GATHER, NOTHING = -1 };

static struct room room;

/* Returns as parts_send(). */
static int give(int giver, int group, uint32_t stamp, int value)
{
    struct client *client = room.tasks[giver];
    int body[] = {group, value};
    client_setcontext(client, TID_CONTEXT_GROUPS);
    client_initsend(client, value % 2); /* PvmDataDefault, PvmDataRaw */
    client_pack(client, CLIENT_INT, body, 2, 1);
    const int status = parts_send(client, &(struct part_id){room_tid(0), TAG, group, stamp});
    room_carry(&room, client);
    return status;
}

static struct part_id from(int giver, int group)
{
    return (struct part_id){room_tid(giver), TAG, group, 0};
}

/* The value of the next part, NOTHING or an error. */
static int take(struct part_id part)
{
    int body[2];
    const int mid = parts_receive(room.tasks[0], &part);
    if (mid <= 0)
        return mid < 0 ? mid : NOTHING;
    client_unpack(room.tasks[0], CLIENT_INT, body, 2, 1);
    return body[1];
}

static void forgo(struct part_id part)
{
    parts_forgo(room.tasks[0], &part);
}

static void groups_with_one_tag(void)
{
    struct part_id verdict = from(1, GROUP);
    verdict.stamp = PART_VERDICT;
    give(1, OTHER_GROUP, STAMP, 1);
    give(1, GROUP, PART_VERDICT, 2);
    give(1, GROUP, STAMP, 3);
    give(1, OTHER_GROUP, STAMP, 4);
    EQUAL(take(from(1, GROUP)), 3, "a part passes those of another group, and a verdict");
    EQUAL(take(from(1, GROUP)), NOTHING, "and comes once");
    EQUAL(parts_find_tag(room.tasks[0], room_tid(1), -1, OTHER_GROUP), TAG,
          "a roll call finds the others");
    OK(parts_find_tag(room.tasks[0], room_tid(1), -1, GROUP) < 0,
       "but takes no verdict for a part");
    OK(parts_retire(room.tasks[0], room_tid(1)), "they keep their sender's tid in use");
    OK(!parts_are_in_step(&room.tasks[0]->parts), "no part bypasses the queue meanwhile");
    EQUAL(take(from(1, OTHER_GROUP)), 1, "they keep their order");
    EQUAL(take(from(1, OTHER_GROUP)), 4, "to the last");
    EQUAL(take(verdict), 2, "the verdict has waited too");
    OK(parts_are_in_step(&room.tasks[0]->parts), "then no record is left");
}

static void parts_that_are_forgone(void)
{
    give(1, GROUP, STAMP, 1);
    for (int i = 0; i < 3; i++)
        forgo(from(1, GROUP));
    give(1, GROUP, STAMP, 2);
    give(1, OTHER_GROUP, STAMP, 3);
    give(1, GROUP, STAMP, 4);
    OK(parts_find_tag(room.tasks[0], room_tid(1), TAG, GROUP) < 0,
       "they are dropped, early or late");
    give(1, GROUP, STAMP, 5);
    EQUAL(take(from(1, GROUP)), 5, "so the next call gets its own");
    EQUAL(take(from(1, OTHER_GROUP)), 3, "as does another group");
    forgo(from(1, GROUP));
    OK(!parts_retire(room.tasks[0], room_tid(1)) && parts_are_in_step(&room.tasks[0]->parts),
       "a tid that is used again owes nothing");
}

static struct part_id for_root(int giver, int root)
{
    return (struct part_id){room_tid(giver), TAG, GROUP, STAMP | stamp_of_root(root)};
}

static void roots_with_one_tag(void)
{
    for (int value = 1; value <= 4; value++)
        give(1, GROUP, for_root(1, value % 2).stamp, value);
    EQUAL(take(for_root(1, 0)), 2, "a part passes one for another root");
    EQUAL(take(for_root(1, 2)), NOTHING, "a third root gets none of them");
    EQUAL(take(for_root(1, 0)), 4, "the next part of the first root has waited");
    EQUAL(take(for_root(1, 1)), 1, "those of the other root keep their order");
    forgo(for_root(1, 0));
    give(1, GROUP, for_root(1, 0).stamp, 5);
    EQUAL(take(for_root(1, 1)), 3, "a failed call drops no part of another root");
    EQUAL(take(for_root(1, 0)), NOTHING, "but its own");
    OK(!parts_retire(room.tasks[0], room_tid(1)), "then no record is left");
}

static int ignore(int mid)
{
    return mid;
}

static void forgone_beside_a_handler(void)
{
    const int handler = client_add_handler(room.tasks[0], -1, TAG + 1, 0, ignore);
    give(1, GROUP, STAMP, 1);
    forgo(from(1, GROUP));
    forgo(from(1, GROUP));
    for (int value = 2; value <= 3; value++)
        give(1, GROUP, STAMP, value);
    client_run_handlers(room.tasks[0], NULL);
    EQUAL(client_stats(room.tasks[0]).messages_queued, 1, "no receive of the program sees them");
    EQUAL(take(from(1, GROUP)), 3, "and the next call gets its own");
    client_delete_handler(room.tasks[0], handler);
}

static void lost_count(void)
{
    give(1, GROUP, STAMP, 1);
    parts_break(room.tasks[0]);
    parts_break(room.tasks[1]);
    EQUAL(take(from(1, GROUP)), CLIENT_PvmNoMem, "a task that has lost count takes no part");
    EQUAL(give(1, GROUP, STAMP, 2), CLIENT_PvmNoMem, "and gives none");
}

static void stamps(void)
{
    const unsigned sum = stamp_of_reduction(STAMP_SUM), own = stamp_of_reduction(STAMP_OWN);
    const unsigned none = stamp_of_reduction(STAMP_NONE);
    OK(stamps_agree(sum, sum | STAMP_COMBINED), "equal ones agree");
    OK(stamps_agree(STAMP_GATHER, STAMP_GATHER | STAMP_ASKS), "a question changes nothing");
    OK(!stamps_agree(sum, stamp_of_reduction(STAMP_MAX)), "functions of the library differ");
    OK(!stamps_agree(none, STAMP_GATHER), "and so do calls");
    OK(stamps_agree(sum, own) && stamps_agree(own, sum) && stamps_agree(sum, none),
       "a function that was not applied does not matter");
    OK(!stamps_agree(sum, own | STAMP_COMBINED) && !stamps_agree(own, none | STAMP_COMBINED),
       "but one that was does");
}

int main(void)
{
    room_open(&room, 3);
    TEST(groups_with_one_tag);
    TEST(parts_that_are_forgone);
    TEST(roots_with_one_tag);
    TEST(forgone_beside_a_handler);
    TEST(lost_count);
    TEST(stamps);
    room_close(&room);
    return tap_done();
}
