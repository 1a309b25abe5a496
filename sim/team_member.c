/* SPDX-License-Identifier: BSD-3-Clause */
/* Each function of the program returns MEMBER_WAITS, or has chosen the next. */
#include "sim/team_member.h"

#include "base/hash.h"
#include "base/mem.h"
#include "client/match.h"
#include "client/membership.h"
#include "sim/swarm_state.h"
#include "sim/team_check.h"

#include <string.h>

#define NAME "solver"

enum { TAG_VALUE = 1, TAG_STRAY = 2, TYPE_BYTE = 1, TYPE_INT = 3, TYPE_UINT64 = 13 };

static struct client *client_of(const struct sim_team_member *member)
{
    return member->task->client;
}

/* ---- the port ---- */

static int port_ask(void *context, const struct wire_team_call *call)
{
    const struct sim_team_member *member = context;
    struct message request = {.type = TM_TEAM, .tm_team.call = {1, call}};
    if (call->kind == TEAM_JOIN)
        CHECK(membership_begin(client_of(member)) == 0);
    return MIN_OF(
        sim_task_track(member->task, client_request(client_of(member), &request), TM_TEAM), 0);
}

static int port_look(void *context, uint32_t *serial, const struct wire_tm_team_state **news)
{
    const struct membership *membership = membership_of(client_of(context));
    if (membership->serial == *serial)
        return MEMBER_WAITS;
    *serial = membership->serial;
    *news = &membership->news;
    return 0;
}

static int own_context(const struct client *client)
{
    return team_context(membership_team(client)->group, true);
}

static int port_send(void *context, int tid, int tag, const void *bytes, size_t length)
{
    struct client *client = client_of(context);
    int status = membership_check(client, own_context(client));
    const int former = client_setcontext(client, own_context(client));
    sim_team_holds(context);
    if (status == 0)
        status = client_psend_marked(client, tid, tag, bytes, length, 0);
    client_setcontext(client, former);
    return status;
}

static int take(struct client *client, int tid, int tag, int context, void *bytes, size_t room)
{
    int status = membership_check(client, context);
    if (status == 0)
        status = match_take_bytes(client, tid, tag, context, bytes, room);
    return status ? status : MEMBER_WAITS;
}

static int port_receive(void *context, int tid, int tag, void *bytes, size_t room)
{
    struct client *client = client_of(context);
    return take(client, tid, tag, own_context(client), bytes, room);
}

static int64_t port_balance(void *context)
{
    int tid, tag;
    return membership_balance(client_of(context), &tid, &tag);
}

static void port_warn(void *context, const char *text)
{
    const struct sim_team_member *member = context;
    SIM_TELL(member->team->world, SIM_TRACE_TASK, member->task->proc->name, "warns: %s", text);
}

static const struct member_port port = {.ask = port_ask,
                                        .look = port_look,
                                        .send = port_send,
                                        .receive = port_receive,
                                        .balance = port_balance,
                                        .warn = port_warn};

/* ---- the program ---- */

static int begin_step(struct sim_team_member *member);

uint64_t sim_member_mix(uint64_t own, uint64_t left, uint32_t seat)
{
    return hash_number(hash_number(hash_number(HASH_BEGIN, own), left), seat);
}

static int leave(struct sim_team_member *member)
{
    member->go_on = NULL;
    client_forget(client_of(member), membership_leave(client_of(member)));
    sim_task_exit(member->task);
    return MEMBER_WAITS;
}

static int recovering(struct sim_team_member *member)
{
    const int seat = member_advance(member->rules);
    if (seat == MEMBER_WAITS)
        return seat;
    if (seat < 0) {
        sim_team_failed(member, seat);
        return leave(member);
    }
    struct client *client = client_of(member);
    const struct wire_team *team = membership_team(client);
    client_setcontext(client, membership_resume(client));
    member->seat = (uint32_t)seat;
    member->era = (uint32_t)team->group;
    member_image(member->rules, &member->version);
    sim_team_recovered(member);
    member->go_on = begin_step;
    return 0;
}

static int recover(struct sim_team_member *member)
{
    struct sim_team *team = member->team;
    if (!team->roster) {
        member->next_ns = team->world->now_ns + SIM_NS_PER_MS;
        return 0;
    }
    member->join = (struct wire_team_call){.kind = TEAM_JOIN,
                                           .name = NAME,
                                           .roster = {team->size, team->roster},
                                           .copies = team->copies,
                                           .limit = team->limit};
    member_recover(member->rules, &member->join);
    member->go_on = recovering;
    team->at_turn(team, true);
    return 0;
}

/* Follows a call with |status|. */
static int then(struct sim_team_member *member, int status, int (*next)(struct sim_team_member *))
{
    if (status != MEMBER_WAITS)
        member->go_on = status < 0 ? recover : next;
    return status == MEMBER_WAITS ? status : 0;
}

static int committing(struct sim_team_member *member)
{
    const int version = member_advance(member->rules);
    if (version != MEMBER_WAITS)
        sim_team_committed(member, version);
    if (version > 0)
        member->version = (uint32_t)version;
    return then(member, version, begin_step);
}

static int revoking(struct sim_team_member *member)
{
    return then(member, member_advance(member->rules), recover);
}

static int end_step(struct sim_team_member *member)
{
    const bool commits = ++member->step % SIM_TEAM_PERIOD == 0;
    member->go_on = commits ? committing : begin_step;
    if (commits) {
        member_commit(member->rules);
        member->team->at_turn(member->team, false);
    }
    return 0;
}

/* Only a closed team lets a barrier fail without a break. */
static int meeting(struct sim_team_member *member)
{
    struct client *client = client_of(member);
    if (member->barrier < 0 && membership_check(client, TID_CONTEXT_GROUPS) == 0 &&
        !team_is_over(membership_team(client)))
        sim_promise_broken(member->team->world, "a barrier of t%x fails with %d before the break",
                           member->task->tid, member->barrier);
    return then(member, member->barrier > 0 ? MEMBER_WAITS : member->barrier, end_step);
}

static int receiving(struct sim_team_member *member)
{
    struct client *client = client_of(member);
    const uint32_t size = member->team->size;
    struct message barrier = {.type = TM_BARRIER, .tm_barrier = {.name = NAME, .count = (int)size}};
    uint64_t left = 0;
    int status = take(client, member_tids(member->rules)[(member->seat + size - 1) % size],
                      TAG_VALUE, client_getcontext(client), &left, sizeof(left));
    if (status == MEMBER_WAITS && team_is_over(membership_team(client)))
        status = CLIENT_PvmNoTask;
    if (status < 0)
        return then(member, status, NULL);
    member->value = sim_member_mix(member->value, left, member->seat);
    memset(member->ballast, (int)(member->value & 0xff), member->team->ballast_bytes);
    if (member->step % 2)
        return then(member, 0, end_step);
    member->barrier = 1;
    sim_task_request(member->task, &barrier);
    return then(member, 0, meeting);
}

static int send_value(struct sim_team_member *member, int tag)
{
    struct client *client = client_of(member);
    const int tid = member_tids(member->rules)[(member->seat + 1) % member->team->size];
    const int status = membership_check(client, client_getcontext(client));
    if (status < 0)
        return status;
    membership_send(client, tid);
    return client_psend_marked(client, tid, tag, &member->value, sizeof(member->value), 0);
}

static int begin_step(struct sim_team_member *member)
{
    struct sim_team *team = member->team;
    const enum sim_member_whim whim = member->whim;
    member->whim = SIM_WHIM_NONE;
    if (member->step == SIM_TEAM_STEPS) {
        sim_team_finished(member);
        return leave(member);
    }
    if (whim == SIM_WHIM_REVOKE) {
        member->value++;
        member_revoke(member->rules);
        return then(member, 0, revoking);
    }
    if (whim == SIM_WHIM_STRAY && send_value(member, TAG_STRAY) == 0)
        sim_team_strayed(member);
    if (rng_chance(&team->world->workload, 200000) && !team->stalls)
        member->next_ns = team->world->now_ns +
                          swarm_draw(&team->world->workload, 1, 3000) * SIM_NS_PER_US;
    const bool stalls = team->stalls && membership_team(client_of(member))->era == 0;
    return then(member, stalls ? 0 : send_value(member, TAG_VALUE), receiving);
}

/* ---- the process ---- */

static void answered(void *context, const struct message *answer)
{
    struct sim_team_member *member = context;
    if (member->task->answered == TM_BARRIER)
        member->barrier = MIN_OF(answer->tm_done.status, 0);
    else if (answer->tm_done.status < 0)
        sim_promise_broken(member->team->world, "a call of t%x is refused with %d: it has no seat",
                           member->task->tid, (int)answer->tm_done.status);
}

bool sim_member_lives(const struct sim_team_member *member)
{
    return member->go_on && sim_task_is_enrolled(member->task);
}

void sim_member_run(struct sim_task *task)
{
    struct sim_team_member *member = task->listener;
    struct sim_world *world = task->proc->host->world;
    while (member && sim_member_lives(member)) {
        if (member->next_ns > world->now_ns) {
            sim_at(world, &task->proc->turn, member->next_ns);
            break;
        }
        if (member->go_on(member) == MEMBER_WAITS)
            break;
    }
    if (!task->proc->ended && !task->lost)
        sim_task_writable(task);
}

void sim_member_turn(struct sim_proc *proc)
{
    sim_member_run(proc->task);
}

void sim_member_enrolled(struct sim_task *task)
{
    struct sim_team *team = task->proc->host->world->team;
    struct sim_team_member *member = team ? mem_calloc(1, sizeof(*member)) : NULL;
    if (!team)
        return;
    CHECK(member && (member->rules = member_create(&port, member)));
    struct regions *regions = member_regions(member->rules);
    CHECK(regions_keep(regions, &member->step, 1, TYPE_INT) == 0 &&
          regions_keep(regions, member->ballast, (int)team->ballast_bytes, TYPE_BYTE) == 0 &&
          regions_keep(regions, &member->value, 1, TYPE_UINT64) == 0);
    member->team = team;
    member->task = task;
    member->go_on = recover;
    if (!team->stalls)
        member->next_ns = team->world->now_ns +
                          swarm_draw(&team->world->workload, 0, 4000) * SIM_NS_PER_US;
    list_push_back(&team->members, &member->link);
    task->listen = answered;
    task->listener = member;
    sim_task_hold(task);
    team->at_turn(team, true);
}

void sim_member_freed(struct sim_task *task)
{
    struct sim_team_member *member = task->listener;
    if (!member)
        return;
    list_remove(&member->link);
    member_destroy(member->rules);
    mem_free(member);
}
