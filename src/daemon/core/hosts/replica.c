/* SPDX-License-Identifier: BSD-3-Clause */
/* Dispatches commands to the parts of the replicated state, and writes and reads snapshots. */
#include "core/hosts/replica.h"

#include "base/each.h"
#include "core/add/addhosts.h"
#include "core/hosts/suspend.h"
#include "core/groups/group_request.h"
#include "core/replicated/mbox_request.h"
#include "core/tables/mbox_state.h"
#include "core/replicated/service.h"
#include "core/teams/rules.h"

/* ---- commands ---- */

/* Drops the requests, mailbox entries and group members of removed hosts, and keeps their keys. */
static void forget_removed(struct node *node, const struct hosts_change *change)
{
    LIST_EACH_ENTRY(struct host, host, &change->removed, link) {
        const struct wire_host *info = &host->info;
        commands_host_removed(node, info->epoch);
        mboxes_host_gone(&node->mboxes, info->number, info->epoch);
        teams_host_gone(&node->teams, info);
        groups_lose_leavers(&node->groups, info->number);
        groups_host_gone(&node->groups, info->number);
        group_calls_changed(node);
        if (change->reason == REMOVAL_FAILED || change->reason == REMOVAL_DELETED)
            lost_note(&node->lost, info->epoch, &info->public_key, change->reason);
    }
    LIST_EACH_ENTRY(struct host, host, &change->added, added)
        lost_forget_key(&node->lost, &host->info.public_key);
}

static void tasks_ended(struct node *node, const struct wire_cmd_tasks_ended *ended)
{
    ARRAY_EACH(tid, ended->tids.items, ended->tids.count) {
        mboxes_task_ended(&node->mboxes, *tid);
        teams_task_ended(&node->teams, *tid, ended->how);
        groups_task_ended(&node->groups, *tid, ended->is_lost);
    }
    group_calls_changed(node);
}

/* The answer is stored, or a host that gets a snapshot in its place would ask again. */
static int apply_team(struct node *node, struct command_origin *origin,
                      const struct message *command)
{
    const struct wire_cmd_team *team = &command->cmd_team;
    int32_t result = STATUS_OK;
    int status = 0;
    if (command->type == CMD_VACANCY)
        status = teams_fill(&node->teams, &command->cmd_vacancy);
    else if (team->call.count == 1)
        status = teams_call(&node->teams, team, &result);
    return status < 0 ? -1 : command_answer_status(node, origin, result);
}

static int apply_command(struct node *node, struct command_origin *origin,
                         const struct message *command, struct hosts_change *change)
{
    holders_note(node, command);
    if (command->type == CMD_TEAM || command->type == CMD_VACANCY)
        return apply_team(node, origin, command);
    if (command->type == CMD_NOOP) {
        node->master = command->cmd_noop.leader;
        node->master_term = command->cmd_noop.term;
    }
    if (command->type == CMD_TASKS_ENDED)
        tasks_ended(node, &command->cmd_tasks_ended);
    if (command->type == CMD_RETURN)
        return_apply(node, command);
    if (hosts_apply(&node->hosts, command, change) < 0 || mbox_apply(node, origin, command) < 0 ||
        group_apply(node, origin, command) < 0 || service_apply(node, origin, command) < 0)
        return -1;
    return command->type == CMD_HOSTS_ADD ? added_answer(node, origin, &command->cmd_hosts_add)
                                          : 0;
}

int replica_apply(struct node *node, const struct message *command, struct hosts_change *change)
{
    struct command_origin origin;
    struct message inner;
    int open = commands_open(node, command, &origin, &inner);
    if (open == 0)
        return 0;
    if (open < 0 || apply_command(node, &origin, &inner, change) < 0 ||
        commands_close(node, &origin) < 0) {
        command_give_up(node, &origin);
        return -1;
    }
    forget_removed(node, change); /* last, since the requester may be among them */
    return 0;
}

/* ---- snapshots ---- */

void replica_encode(const struct node *node, struct wr *wr, struct slices *attachments)
{
    struct message message = {.type = CMD_STATE};
    struct wire_cmd_state *state = &message.cmd_state;
    struct arena arena = {0};

    state->chain = node->chain;
    state->master = node->master;
    state->master_term = node->master_term;
    state->lost = (struct wire_lost_list){.count = node->lost.count, .items = node->lost.hosts};
    state->hostfile_name = node->hostfile_name;
    state->hostfile_text = (struct wire_bytes){node->hostfile_text.data,
                                               node->hostfile_text.length};
    if (hosts_save(&node->hosts, &arena, state) < 0 ||
        applied_save(&node->commands.applied, &arena, &state->applied) < 0 ||
        mboxes_save(&node->mboxes, &arena, state) < 0 ||
        groups_save(&node->groups, &arena, state) < 0 ||
        teams_save(&node->teams, &arena, state) < 0 ||
        mboxes_save_pieces(&node->mboxes, attachments) < 0)
        wr->bad = true;
    else
        message_encode(wr, &message);
    arena_fini(&arena);
}

static int restore_hostfile(struct node *node, const struct wire_cmd_state *state)
{
    if (node->hostfile_name)
        return 0; /* it never changes */
    node->hostfile_name = arena_strdup(&node->keep, state->hostfile_name);
    node->hostfile_text = slice_copy(state->hostfile_text.data, state->hostfile_text.length);
    if (!node->hostfile_name || (state->hostfile_text.length && !node->hostfile_text.buf))
        return -1;
    return 0;
}

/* The hosts come first, because other parts may look them up. */
int replica_restore(struct node *node, const struct wire_cmd_state *state,
                    const struct slices *attachments, struct hosts_change *change)
{
    if (hosts_restore(&node->hosts, state, change) < 0)
        return -1;
    forget_removed(node, change);
    node->chain = state->chain;
    node->master = state->master;
    node->master_term = state->master_term;
    lost_restore(&node->lost, &state->lost);
    if (restore_hostfile(node, state) < 0 ||
        applied_restore(&node->commands.applied, &state->applied) < 0 ||
        groups_restore(&node->groups, state) < 0 || teams_restore(&node->teams, state) < 0)
        return -1;
    return mboxes_restore(&node->mboxes, state, attachments);
}
