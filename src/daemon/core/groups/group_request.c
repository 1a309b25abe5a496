/* SPDX-License-Identifier: BSD-3-Clause */
/* Handles requests to join, leave and list groups, and applies group commands. */
#include "core/groups/group_request.h"

#include "core/replicated/all_applied.h"
#include "core/tasks/owner.h"
#include "wire/exits.h"

/* ---- joining and leaving ---- */

static void changed_finish(struct node *node, struct command *command, struct message *answer)
{
    const bool is_changed = answer->type == TM_DONE && answer->tm_done.status >= 0;
    all_applied_answer(node, command, answer, is_changed ? ALL_APPLIED_NO_TIMEOUT : 0);
}

static void ask_for_change(struct node *node, struct conn *conn, uint32_t wait,
                           const struct message *command)
{
    struct command_ask ask = {.conn = conn,
                              .wait = wait,
                              .lane = COMMAND_SHORT,
                              .order = conn->task->tid,
                              .finish = changed_finish};
    /* A giver that exits does not wait for the answer, and its roots need its gifts. */
    ask.outlives_conn = command->type == CMD_GROUP_LEAVE;
    conn->task->is_in_log = true;
    if (command_ask(node, &ask, command) < 0)
        node_answer_done(node, conn, wait, STATUS_NO_MEM);
}

void joingroup_request(struct node *node, struct conn *conn, const struct message *message)
{
    struct message command = {
        .type = CMD_GROUP_JOIN,
        .cmd_group_join = {.tid = conn->task->tid, .name = message->tm_joingroup.name}};
    ask_for_change(node, conn, message->tm_joingroup.wait, &command);
}

void lvgroup_request(struct node *node, struct conn *conn, const struct message *message)
{
    struct message command = {
        .type = CMD_GROUP_LEAVE,
        .cmd_group_leave = {.tid = conn->task->tid, .name = message->tm_lvgroup.name}};
    ask_for_change(node, conn, message->tm_lvgroup.wait, &command);
}

void giver_leaves_request(struct node *node, struct conn *conn, const struct message *message)
{
    const struct wire_tm_giver_leaves *request = &message->tm_giver_leaves;
    struct message command = {.type = CMD_GROUP_LEAVE,
                              .cmd_group_leave = {conn->task->tid, request->name, request->gifts}};
    ask_for_change(node, conn, request->wait, &command);
}

void split_request(struct node *node, struct conn *conn, const struct message *message)
{
    const struct wire_tm_split *request = &message->tm_split;
    const struct message command = {
        .type = CMD_GROUP_SPLIT,
        .cmd_group_split = {conn->task->tid, request->parent, request->name, request->tids}};
    ask_for_change(node, conn, request->wait, &command);
}

/* ---- rolls ---- */

static int32_t write_roll(struct node *node, const struct group *group, const struct conn *conn,
                          struct wire_tm_rolled *roll)
{
    const int32_t asker = group_instance(group, conn->task->tid);
    struct wire_roll_seat *seats = arena_calloc(&node->scratch, group->seat_count, sizeof(*seats));
    if (asker < 0 || !seats)
        return asker < 0 ? STATUS_NOT_IN_GROUP : STATUS_NO_MEM;
    for (size_t i = 0; i < group->seat_count; i++) {
        seats[i] = roll_seat(&node->groups.rolls, group, i, (size_t)asker);
        if (seats[i].state == WIRE_SEAT_LEFT && roll_has_exited(&node->groups.rolls, group, i))
            seats[i].state |= WIRE_SEAT_EXITED;
    }
    roll->group = group->id;
    roll->clock = node->groups.rolls.clock;
    roll->has_lost = group->lost > 0;
    roll->seats = (struct wire_roll_seat_list){group->seat_count, seats};
    return STATUS_OK;
}

void roll_request(struct node *node, struct conn *conn, const struct message *message)
{
    const struct group *group =
        teams_find_group(&node->teams, conn->task->tid, message->tm_roll.name);
    struct message answer = {.type = TM_ROLLED, .tm_rolled = {.wait = message->tm_roll.wait}};
    answer.tm_rolled.status = group ? write_roll(node, group, conn, &answer.tm_rolled)
                                    : STATUS_NO_GROUP;
    node_answer(node, conn, &answer);
}

void roll_settled_request(struct node *node, struct conn *conn, const struct message *message)
{
    const struct group *group = group_by_id(&node->groups, message->tm_roll_settled.group);
    const int32_t instance = group ? group_instance(group, conn->task->tid) : -1;
    if (instance >= 0)
        roll_settled(&node->groups.rolls, group, (size_t)instance, message->tm_roll_settled.clock);
}

/* ---- listing members ---- */

/* The tids that wait at the barrier. NULL without memory. */
static const uint32_t *waiting_at(const struct pending_barrier *pending, const struct group *group,
                                  struct arena *arena)
{
    uint32_t *tids = arena_calloc(arena, pending ? pending->call_count : 0, sizeof(*tids));
    for (size_t i = 0; tids && pending && i < pending->call_count; i++)
        tids[i] = group->seats[pending->calls[i].seat].tid;
    return tids;
}

int group_describe(const struct node *node, const struct group *group, struct arena *arena,
                   struct wire_group_info *info)
{
    const struct pending_barrier *pending = pending_barrier_find(
        &node->group_calls.pending_barriers, group->id, GROUP_CALL_BARRIER);
    const uint32_t *waiting = waiting_at(pending, group, arena);
    uint32_t *tids = arena_calloc(arena, group->seat_count, sizeof(*tids));
    if (!tids || !waiting)
        return -1;
    for (size_t i = 0; i < group->seat_count; i++)
        tids[i] = group->seats[i].tid;
    *info = (struct wire_group_info){.id = group->id,
                                     .name = group->name,
                                     .state = (uint8_t)group->state,
                                     .tids = {group->seat_count, tids},
                                     .barrier_count = pending ? (int32_t)pending->count : -1,
                                     .waiting = {pending ? pending->call_count : 0, waiting}};
    return 0;
}

static int describe_all(const struct node *node, struct arena *arena,
                        struct wire_group_info_list *list)
{
    struct wire_group_info *infos = arena_calloc(arena, node->groups.by_id.count, sizeof(*infos));
    if (!infos)
        return -1;
    *list = (struct wire_group_info_list){0, infos};
    LIST_EACH_ENTRY(struct group, group, &node->groups.all, link) {
        if (group_describe(node, group, arena, &infos[list->count++]) < 0)
            return -1;
    }
    return 0;
}

/* An answer that does not fit in a frame becomes PvmNoMem. */
static void answer_info(struct node *node, struct conn *conn, struct message *answer)
{
    struct wire_tm_groupinfo *info = &answer->tm_groupinfo;
    struct slice bytes = node_encode(answer);
    if (!bytes.buf || bytes.length > FRAME_CONTROL_BYTES_MAX)
        info->status = STATUS_NO_MEM;
    if (info->status < 0)
        info->groups.count = 0;
    slice_drop(&bytes);
    node_answer(node, conn, answer);
}

static void answer_one(struct node *node, struct conn *conn, const struct wire_tm_group *request)
{
    const struct group *group = teams_find_group(&node->teams, conn->task->tid, request->name);
    struct message answer = {.type = TM_GROUPINFO, .tm_groupinfo = {.wait = request->wait}};
    struct wire_group_info info;
    if (!group)
        answer.tm_groupinfo.status = STATUS_NO_GROUP;
    else if (group_describe(node, group, &node->scratch, &info) < 0)
        answer.tm_groupinfo.status = STATUS_NO_MEM;
    else
        answer.tm_groupinfo.groups = (struct wire_group_info_list){1, &info};
    answer_info(node, conn, &answer);
}

/* Asks the master, because only it knows the pending barriers. */
static void ask_for_all(struct node *node, struct conn *conn, uint32_t number)
{
    struct asker asker = {.conn = conn, .wait = number};
    struct message question = {.type = DM_GROUPS};
    struct message refusal = {.type = TM_GROUPINFO,
                              .tm_groupinfo = {.wait = number, .status = STATUS_HOST_FAIL}};
    const uint64_t master = node_master(node);
    struct wait *wait = master ? wait_create(node, WAIT_GROUPS, asker) : NULL;
    if (!wait || !wait_expect(wait, master, 0, 0)) {
        wait_destroy(node, wait);
        node_answer(node, conn, &refusal);
        return;
    }
    question.dm_groups.wait = wait->number;
    wait_start(node, wait);
    if (master == node->config.epoch)
        groups_question(node, master, &question);
    else
        node_send(node, master, &question);
}

void group_request(struct node *node, struct conn *conn, const struct message *message)
{
    if (*message->tm_group.name)
        answer_one(node, conn, &message->tm_group);
    else
        ask_for_all(node, conn, message->tm_group.wait);
}

void groups_answer(struct node *node, uint64_t peer, const struct message *list)
{
    struct wait_part *part;
    struct wait *wait = wait_find(node, list->dm_grouplist.wait, WAIT_GROUPS, peer, &part);
    if (!wait)
        return;
    wait->answer.tm_groupinfo.groups = list->dm_grouplist.groups;
    wait_answered(node, wait, part);
}

void groups_question(struct node *node, uint64_t peer, const struct message *message)
{
    struct message answer = {.type = DM_GROUPLIST,
                             .dm_grouplist = {.wait = message->dm_groups.wait}};
    if (describe_all(node, &node->scratch, &answer.dm_grouplist.groups) < 0)
        answer.dm_grouplist.groups.count = 0;
    if (peer == node->config.epoch)
        groups_answer(node, peer, &answer);
    else
        node_send(node, peer, &answer);
}

/* The list is valid only during the step in which it arrived. */
void groups_finish(struct node *node, struct wait *wait)
{
    struct message *answer = &wait->answer;
    answer->type = TM_GROUPINFO;
    answer->tm_groupinfo.wait = wait->asker.wait;
    answer->tm_groupinfo.status = wait->status;
    answer_info(node, wait->asker.conn, answer);
}

/* ---- applying ---- */

static int answer_changed(struct node *node, struct command_origin *origin, int32_t status)
{
    group_calls_changed(node);
    return command_answer_status(node, origin, status);
}

static int apply_join(struct node *node, struct command_origin *origin,
                      const struct wire_cmd_group_join *join)
{
    int32_t instance;
    if (groups_join(&node->groups, join->tid, join->name, &instance) < 0)
        return -1;
    owner_joined(node, join->name, join->tid);
    return answer_changed(node, origin, instance);
}

static int apply_leave(struct node *node, struct command_origin *origin,
                       const struct wire_cmd_group_leave *leave)
{
    const struct group *group = group_find_own(&node->groups, leave->tid, leave->name);
    const int32_t instance = group ? group_instance(group, leave->tid) : -1;
    if (instance >= 0 && roll_gave(&node->groups.rolls, group, (size_t)instance, &leave->gifts) < 0)
        return -1;
    return answer_changed(node, origin, groups_leave(&node->groups, leave->tid, leave->name));
}

static int apply_split(struct node *node, struct command_origin *origin,
                       const struct wire_cmd_group_split *split)
{
    int32_t id;
    return groups_split(&node->groups, split, &id) < 0 ? -1 : answer_changed(node, origin, id);
}

int group_apply(struct node *node, struct command_origin *origin, const struct message *command)
{
    switch ((int)command->type) {
    case CMD_GROUP_JOIN:
        return apply_join(node, origin, &command->cmd_group_join);
    case CMD_GROUP_LEAVE:
        return apply_leave(node, origin, &command->cmd_group_leave);
    case CMD_GROUP_SPLIT:
        return apply_split(node, origin, &command->cmd_group_split);
    case CMD_GROUP_PASS:
        if (groups_pass(&node->groups, &command->cmd_group_pass, node->applying) < 0)
            return -1;
        group_calls_passed(node, &command->cmd_group_pass);
        return 0;
    default:
        return 0;
    }
}
