/* SPDX-License-Identifier: BSD-3-Clause */
/* Teams with one name, and the errors of their replacements. sim/team.h has the losses. */
#include "core/state/state.h"
#include "core/tasks/child.h"
#include "fake.h"
#include "tap.h"

#include <string.h>

enum { SIZE = 2 };

static struct fake *fake;
static struct fake_task *launcher, *members[SIZE];
static uint32_t roster[SIZE];

static int32_t add(const char *name)
{
    const struct message answer = fake_addhosts(fake, launcher, &name, 1);
    return answer.type == TM_ADDED ? answer.tm_added.hosts.items[0].result : 0;
}

static void spawn_members(void)
{
    const int first = fake->child_count;
    fake_spawn(fake, launcher, 0, "", SIZE);
    for (int i = 0; i < SIZE; i++) {
        members[i] = fake_enrol_child(fake, &fake->children[first + i]);
        roster[i] = members[i]->tid;
    }
}

static void start(void)
{
    fake = fake_create("");
    launcher = fake_machine(fake, 2);
    spawn_members();
}

/* Returns the answer, among the news that come with it. */
static int32_t call(struct fake_task *task, struct wire_team_call what)
{
    struct message answer;
    fake_ask(fake, task, &(struct message){.type = TM_TEAM, .tm_team.call = {1, &what}});
    fake_run(fake);
    do
        answer = fake_answer(fake, task);
    while (answer.type != TM_DONE && answer.type != MESSAGE_NONE);
    return answer.type == TM_DONE ? answer.tm_done.status : INT32_MIN;
}

static int32_t join(int seat)
{
    return call(members[seat], (struct wire_team_call){.kind = TEAM_JOIN,
                                                       .era = 0,
                                                       .name = "t",
                                                       .roster = {SIZE, roster},
                                                       .copies = 2,
                                                       .limit = 3});
}

static const struct wire_team *team_of(int seat)
{
    return &team_of_task(&fake->nodes[0].node->teams, roster[seat], NULL)->info;
}

static void name_is_taken(void)
{
    start();
    join(0);
    spawn_members();
    join(0);
    EQUAL(team_of(0)->status, STATUS_DUP_GROUP, "a second job cannot have the name of a team");
    fake_destroy(fake);
}

/* Forms a further team, as if `pvm -np` had started it. */
static void launch_team(void)
{
    spawn_members();
    for (int seat = 0; seat < SIZE; seat++) {
        const struct node *node = fake->nodes[members[seat]->node].node;
        task_find(&node->tasks, roster[seat])->child->owned.is_first = true;
        join(seat);
    }
}

static void namesakes(void)
{
    start();
    join(0);
    join(1);
    const struct teams *teams = &fake->nodes[0].node->teams;
    const struct group *first = teams_find_group(teams, roster[0], "t");
    launch_team();
    EQUAL(team_of(0)->state, TEAM_RESTORING, "the team of a pvm may have the name of another");
    OK(teams_find_group(teams, roster[0], "t")->id == team_of(0)->group &&
           first->id != team_of(0)->group,
       "its members find their own group");
    OK(teams_find_group(teams, launcher->tid, "t") == first, "and other tasks that of the first");
    OK(add("new") > 0 && fake_tables_agree(fake), "a new host gets both");
    call(members[0], (struct wire_team_call){.kind = TEAM_SETTLE});
    call(members[0], (struct wire_team_call){.kind = TEAM_REVOKE, .text = ""});
    OK(!teams_find_group(teams, roster[0], "t"), "a broken team finds no group");
    fake_destroy(fake);
}

static void replacement_fails(void)
{
    start();
    fake->children[1].wait_status = SIGNAL_KILL;
    fake_exit(fake, &fake->children[1]);
    fake_run(fake);
    fake->start_status = STATUS_NO_FILE;
    join(0);
    fake_advance(fake, NS_PER_S);
    const struct wire_team *team = team_of(0);
    OK(team->unfit.count == 2 && team->status == STATUS_NO_FILE,
       "each host is tried, and then the team ends with the error of the spawn");
    OK(strstr(team->reason, "replacement for member 1"), "its reason names the member");
    fake_destroy(fake);
}

static void invalid_calls(void)
{
    start();
    EQUAL(call(members[0], (struct wire_team_call){.kind = TEAM_CALL_KINDS}), STATUS_BAD_PARAM,
          "a kind");
    EQUAL(call(members[0], (struct wire_team_call){.kind = TEAM_SETTLE}), STATUS_BAD_PARAM,
          "no seat");
    roster[1] = roster[0];
    EQUAL(join(0), STATUS_BAD_PARAM, "a task twice in the roster");
    EQUAL(join(1), STATUS_BAD_PARAM, "a roster without the caller");
    fake_destroy(fake);
}

int main(void)
{
    TEST(name_is_taken);
    TEST(namesakes);
    TEST(replacement_fails);
    TEST(invalid_calls);
    return tap_done();
}
