/* SPDX-License-Identifier: BSD-3-Clause */
/* Serves the local members of teams. */
#include "core/groups/team_call.h"

#include "core/state/reason.h"
#include "core/tasks/child.h"
#include "core/tasks/owner.h"
#include "core/tasks/programs.h"
#include "core/tasks/spawn.h"

/* ---- calls ---- */

/* Returns 0, or an error that it has explained. */
static int32_t check_join(struct node *node, const struct asker *asker)
{
    const struct task *task = asker->conn->task;
    if (!task->was_forked) {
        reason_tell(node, asker,
                    "no daemon has started this task, so none could stop or replace it; start the "
                    "members with `pvm -np N PROGRAM`, or with one pvm_spawn()");
        return STATUS_DENIED;
    }
    if (task->team_revision) {
        reason_tell(node, asker, "this task has left its team, and cannot join another team");
        return STATUS_ALREADY;
    }
    return STATUS_OK;
}

static void propose_call(struct node *node, struct conn *conn, const struct wire_tm_team *request)
{
    const uint32_t tid = conn->task->tid;
    const struct child *child = conn->task->child;
    const struct message command = {
        .type = CMD_TEAM, .cmd_team = {tid, request->call, child && child->owned.is_first}};
    const struct command_ask ask = {.conn = conn,
                                    .wait = request->wait,
                                    .lane = COMMAND_SHORT,
                                    .order = tid,
                                    .outlives_conn = request->call.items->kind == TEAM_LEAVE};
    conn->task->is_in_log = true;
    if (command_ask(node, &ask, &command) < 0)
        node_answer_done(node, conn, request->wait, STATUS_NO_MEM);
}

/* Without a copy the member joins too: a replacement may still find the build on its own host. */
static void program_stored(struct node *node, const struct wait *wait, int32_t status)
{
    if (wait->asker.conn->task)
        propose_call(node, wait->asker.conn, &wait->answer.tm_team);
}

void team_request(struct node *node, struct conn *conn, const struct message *message)
{
    const struct wire_tm_team *request = &message->tm_team;
    const struct wire_team_call *call = request->call.items;
    const struct asker asker = {.conn = conn, .wait = request->wait};
    int32_t status = request->call.count == 1 && call->kind < TEAM_CALL_KINDS ? STATUS_OK
                                                                              : STATUS_BAD_PARAM;
    if (status == STATUS_OK && call->kind == TEAM_JOIN)
        status = check_join(node, &asker);
    else if (status == STATUS_OK && call->kind == TEAM_FLUSH && !conn->task->child)
        status = STATUS_NOT_FOUND; /* its wrapper has ended, and nobody reads its output */
    if (status < 0)
        node_answer_done(node, conn, request->wait, status);
    else if (call->kind == TEAM_FLUSH)
        child_flush(node, conn->task->child, request->wait);
    else if (call->kind != TEAM_JOIN || !programs_store(node, asker, program_stored))
        propose_call(node, conn, request);
}

/* ---- telling members ---- */

/* The team of |task| has become whole, after its start or a recovery. */
static void tell_whole(struct node *node, const struct task *task, const struct team *team,
                       uint32_t seat)
{
    if (owner_team_is_whole(node, task->child, team, seat))
        holders_keep_output(node);
    if (seat == 0 && *team->reason)
        node_log(node, LOG_LEVEL_INFO, "team \"%s\": t%x resumes from commit %u, because %s",
                 team->name, task->tid, team->info.version, team->reason);
}

static void tell_member(struct node *node, struct task *task, const struct team *team,
                        uint32_t seat)
{
    struct wire_team info = team->info;
    const struct message news = {
        .type = TM_TEAM_STATE, .tm_team_state = {seat, team->seats[seat].has_arrived, {1, &info}}};
    if (!team->seats[seat].has_joined || task->team_revision == team->revision)
        return;
    task->team_revision = team->revision;
    if (info.state != TEAM_RESTORING)
        info.seats.count = 0;
    node_answer(node, task->conn, &news);
    if (info.state == TEAM_WHOLE && task->team_eras <= info.era) {
        task->team_eras = info.era + 1;
        tell_whole(node, task, team, seat);
    }
}

/* Reports a task of the roster that ended before the team was founded. Without this command its
 * seat would stay taken, and the other members would wait for ever. */
static void report_end(struct node *node, uint32_t tid)
{
    const struct ended *ended = ended_find(&node->ended, tid);
    command_submit_end(node, tid, true,
                       ended && node->state == NODE_RUNNING ? child_early_end(ended->wait_status)
                                                            : TEAM_END_UNKNOWN);
}

/* ---- replacements ---- */

static void report_failure(struct node *node, const struct wire_vacancy *vacancy, int32_t status,
                           const char *text)
{
    const struct message command = {.type = CMD_VACANCY,
                                    .cmd_vacancy = {{1, vacancy}, 0, status, text}};
    command_submit(node, 0, &command);
}

static void replacement_spawned(struct node *node, const struct wait *wait, int32_t result)
{
    if (result < 0)
        report_failure(node, &wait->vacancy, result, wait->reason ? wait->reason : "see `pvm log`");
}

/* Spawns a task for |seat| if the log has chosen a local member as the model, once for each
 * attempt. If the model has ended, the log will choose another member. */
static void spawn_replacement(struct node *node, const struct team *team, uint32_t seat)
{
    const struct wire_team_seat *place = &team->seats[seat];
    const struct wire_vacancy vacancy = {team->info.id, seat, team->info.size, place->attempt};
    const uint64_t key = (uint64_t)seat << 32 | place->attempt;
    const struct task *model = task_find(&node->tasks, place->spawner);
    const struct host *host = host_by_number(&node->hosts, place->host);
    if (!model || !host || map_get2(&node->teams.spawned, vacancy.team, key))
        return;
    if (map_put2(&node->teams.spawned, vacancy.team, key, node) < 0 ||
        !spawn_again(node, model, host, &vacancy, replacement_spawned))
        report_failure(node, &vacancy, STATUS_NO_MEM,
                       "--no-local excludes the last host, or it is the cluster of another run, or "
                       "a daemon has no memory");
}

static void react_to_team(struct node *node, struct team *team)
{
    if (team->dated_version != team->info.version)
        team->committed_ns = node->now_ns;
    team->dated_version = team->info.version;
    for (uint32_t i = 0; i < team->info.size; i++) {
        const struct wire_team_seat *seat = &team->seats[i];
        if (!seat->tid && seat->spawner && team->info.state == TEAM_GATHERING)
            spawn_replacement(node, team, i);
        if (!seat->tid || !node_is_own_tid(node, seat->tid))
            continue;
        struct task *task = task_find(&node->tasks, seat->tid);
        if (task) {
            task->is_in_log = true;
            tell_member(node, task, team, i);
        } else if (!team->is_reviewed) {
            report_end(node, seat->tid);
        }
    }
    team->is_reviewed = true;
}

void team_stored(struct node *node, struct service_msg *service_msg)
{
    struct team *team = team_of_task(&node->teams, rd_u32(&service_msg->body), NULL);
    if (team)
        team->stored_ns = node->now_ns;
}

void teams_react(struct node *node)
{
    struct teams *teams = &node->teams;
    if (!teams->has_changed)
        return;
    teams->has_changed = false;
    LIST_EACH_ENTRY(struct team, team, &teams->all, link)
        react_to_team(node, team);
    if (list_is_empty(&teams->all))
        map_fini(&teams->spawned);
    group_calls_changed(node);
}
