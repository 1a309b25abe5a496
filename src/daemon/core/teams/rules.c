/* SPDX-License-Identifier: BSD-3-Clause */
/* The moves of a team between its states, and the places of its replacements. */
#include "core/teams/rules.h"

#include "base/check.h"
#include "base/each.h"
#include "base/mem.h"
#include "wire/status.h"

#include <string.h>

enum { WHO_BYTES = 320 };
enum { SIGNAL_HANGUP = 1, SIGNAL_INTERRUPT = 2, SIGNAL_QUIT = 3, SIGNAL_TERMINATE = 15 };

/* ---- moves ---- */

static void set_state(struct teams *teams, struct team *team, enum team_state state)
{
    team->info.state = (uint8_t)state;
    team->revision = ++teams->last_revision;
}

/* Takes the members out of all their groups, which ends the barriers at which they wait. */
static void leave_groups(struct teams *teams, struct team *team)
{
    if (team->info.state == TEAM_GATHERING)
        return;
    ARRAY_EACH(seat, team->seats, team->info.size) {
        groups_task_ended(teams->groups, seat->tid, true);
        seat->has_arrived = false;
    }
    team->arrived = 0;
}

static PRINTF_LIKE(4, 5) void fail_team(struct teams *teams, struct team *team, int32_t status,
                                        const char *format, ...)
{
    va_list args;
    if (team->info.state == TEAM_FAILED)
        return;
    va_start(args, format);
    str_format_args(team->reason, sizeof(team->reason), format, args);
    va_end(args);
    team->info.status = status;
    team->info.code = REASON_OTHER;
    leave_groups(teams, team);
    set_state(teams, team, TEAM_FAILED);
}

static void give_up(struct teams *teams, struct team *team, const char *cause)
{
    if (team->info.state == TEAM_FAILED)
        return;
    if (team->info.limit > 0) {
        fail_team(teams, team, STATUS_OUT_OF_RES, TEAM_FRUITLESS_FORMAT, cause, team->info.limit);
        return;
    }
    fail_team(teams, team, STATUS_OUT_OF_RES, "%s", cause);
    team->info.code = REASON_TEAM_AT_LOSS;
}

static void break_up(struct teams *teams, struct team *team, const char *cause)
{
    struct wire_team *info = &team->info;
    if (info->state != TEAM_GATHERING || !*team->reason)
        str_copy(team->reason, sizeof(team->reason), cause);
    if (info->state == TEAM_GATHERING)
        return;
    if (info->state == TEAM_WHOLE && info->fruitless++ == info->limit) {
        give_up(teams, team, cause);
        return;
    }
    if (info->state == TEAM_WHOLE)
        info->recoveries++;
    info->era++;
    leave_groups(teams, team);
    set_state(teams, team, TEAM_GATHERING);
}

static void fail_by_name(struct teams *teams, struct team *team)
{
    fail_team(
        teams, team, STATUS_DUP_GROUP,
        "other tasks have a group or team of this name; choose another, or give each job its own "
        "virtual machine by PVM_VMID");
}

/* Makes a frozen group of the members, once all have arrived. Returns 0 or -1. */
static int form_group(struct teams *teams, struct team *team)
{
    struct group *group = NULL;
    const struct group *other = group_find(teams->groups, team->name);
    if (other && other->state == GROUP_OPEN) {
        fail_by_name(teams, team);
        return 0;
    }
    set_state(teams, team, TEAM_RESTORING);
    for (uint32_t i = 0; i < team->info.size; i++) {
        int32_t instance;
        if (groups_enter(teams->groups, group, team->seats[i].tid, team->name, &instance) < 0)
            return -1;
        if (instance < 0) {
            fail_team(teams, team, instance, "there is no room for its group; leave other groups");
            return 0;
        }
        group = group_find(teams->groups, team->name);
    }
    CHECK(group);
    group->state = GROUP_FROZEN;
    team->info.group = group->id;
    return 0;
}

static void settle_version(struct teams *teams, struct team *team,
                           const struct wire_team_call *call)
{
    struct wire_team *info = &team->info;
    const bool is_commit = info->state == TEAM_WHOLE;
    info->decisions++;
    info->verdict = call->status;
    set_state(teams, team, TEAM_WHOLE);
    if (is_commit && call->status < 0)
        return;
    info->version = call->version;
    info->has_state = call->has_state;
    info->fruitless = is_commit ? 0 : info->fruitless;
    info->unfit.count = 0;
    ARRAY_EACH(seat, team->seats, info->size) {
        seat->former = seat->tid;
        seat->is_new = false;
        seat->losses = is_commit ? 0 : seat->losses;
    }
}

/* ---- replacements ---- */

static bool is_unfit(const struct team *team, uint32_t number)
{
    for (size_t i = 0; i < team->info.unfit.count; i++) {
        if (team->unfit[i] == number)
            return true;
    }
    return false;
}

/* The fit host with the fewest members, counting those that are to come; 0 if there is none. */
static uint32_t emptiest_host(const struct teams *teams, const struct team *team)
{
    uint16_t members[HOST_NUMBER_MAX + 1] = {0};
    uint32_t best = 0;
    ARRAY_EACH(seat, team->seats, team->info.size) {
        if (seat->tid || seat->spawner)
            members[(seat->tid ? tid_host_number(seat->tid) : seat->host) & HOST_NUMBER_MAX]++;
    }
    HOSTS_EACH(host, teams->hosts) {
        const uint32_t number = host->info.number;
        const bool is_better = !best || members[number] < members[best] ||
                               (members[number] == members[best] && number < best);
        if (is_better && !is_unfit(team, number))
            best = number;
    }
    return best;
}

/* Chooses a host and a spawner for each vacant seat. It waits until a member has arrived at the
 * recovery, because all members may be about to end, and would then need no replacement. */
static void plan_spawns(struct teams *teams, struct team *team)
{
    uint32_t waiting = 0;
    if (team->arrived == 0 || team->seated == team->info.size)
        return;
    while (!team->seats[waiting].has_arrived)
        waiting++;
    for (uint32_t i = 0; i < team->info.size && team->info.state == TEAM_GATHERING; i++) {
        struct wire_team_seat *seat = &team->seats[i];
        if (seat->tid || seat->spawner)
            continue;
        seat->host = emptiest_host(teams, team);
        seat->spawner = team->seats[waiting].tid;
        seat->attempt++;
        if (!seat->host)
            fail_team(teams, team, STATUS_NO_HOST,
                      "no host is left that starts a replacement for member %u; `pvm log` says why",
                      i);
    }
}

/* Ends each change of a team, and may free it. */
static void conclude_change(struct teams *teams, struct team *team)
{
    teams->has_changed = true;
    if (team->seated == 0)
        team_destroy(teams, team);
    else if (team->info.state == TEAM_GATHERING)
        plan_spawns(teams, team);
}

static struct team *team_of_vacancy(const struct teams *teams, const struct wire_vacancy *vacancy)
{
    LIST_EACH_ENTRY(struct team, team, &teams->all, link) {
        if (team->info.id != vacancy->team || vacancy->seat >= team->info.size)
            continue;
        const struct wire_team_seat *seat = &team->seats[vacancy->seat];
        if (team->info.state == TEAM_GATHERING && seat->spawner &&
            seat->attempt == vacancy->attempt)
            return team;
    }
    return NULL;
}

int teams_fill(struct teams *teams, const struct wire_cmd_vacancy *command)
{
    const struct wire_vacancy *vacancy = command->vacancy.items;
    struct team *team = command->vacancy.count == 1 ? team_of_vacancy(teams, vacancy) : NULL;
    if (!team || team_of_task(teams, command->tid, NULL))
        return 0;
    struct wire_team_seat *seat = &team->seats[vacancy->seat];
    if (command->tid)
        return seat->tid || team_seat(teams, team, vacancy->seat, command->tid) ? 0 : -1;
    seat->spawner = 0;
    if (seat->tid && command->status == STATUS_HOST_FAIL) /* only the answer is missing */
        return 0;
    if (!team_add_unfit(team, seat->host))
        return -1;
    if (!emptiest_host(teams, team))
        fail_team(teams, team, command->status < 0 ? command->status : STATUS_DSYS_ERR,
                  "no host starts a replacement for member %u: %s", vacancy->seat, command->text);
    conclude_change(teams, team);
    return 0;
}

/* ---- members that go ---- */

/* |host| names the member's host if that has left the table; else it is NULL. */
static void name_member(const struct teams *teams, const struct team *team, uint32_t seat,
                        const char *host, char who[WHO_BYTES])
{
    const uint32_t tid = team->seats[seat].tid;
    const struct host *known = host_by_tid(teams->hosts, tid);
    if (!host && known)
        host = known->info.name;
    if (host)
        str_format(who, WHO_BYTES, "member %u (t%x on %shost \"%s\")", seat, tid,
                   tid_is_node(tid) ? "a compute node of " : "", host);
    else
        str_format(who, WHO_BYTES, "member %u (t%x)", seat, tid);
}

/* Also gives up the replacements that this member was to spawn: its daemon needs it as a model. */
static void vacate_seat(struct teams *teams, struct team *team, uint32_t seat)
{
    ARRAY_EACH(other, team->seats, team->info.size) {
        if (other->spawner == team->seats[seat].tid)
            other->spawner = 0;
    }
    team_vacate(teams, team, seat);
}

static void lose_member(struct teams *teams, struct team *team, uint32_t seat, const char *host,
                        const char *what)
{
    char who[WHO_BYTES], cause[TEAM_REASON_BYTES];
    struct wire_team_seat *place = &team->seats[seat];
    name_member(teams, team, seat, host, who);
    str_format(cause, sizeof(cause), "%s %s", who, what);
    vacate_seat(teams, team, seat);
    place->is_new = true;
    place->spawner = 0;
    if (team_is_over(&team->info))
        return;
    if (place->losses++ == team->info.limit)
        give_up(teams, team, cause);
    else
        break_up(teams, team, cause);
}

/* The member has gone of its own or the user's will. |is_done|: it has nothing left to do. */
static void note_departure(struct teams *teams, struct team *team, uint32_t seat, bool is_done,
                           const char *what)
{
    char who[WHO_BYTES];
    name_member(teams, team, seat, NULL, who);
    vacate_seat(teams, team, seat);
    if (team_is_over(&team->info))
        return;
    if (!is_done || team->info.state != TEAM_WHOLE) {
        fail_team(
            teams, team, STATUS_NO_TASK,
            "%s %s, and only lost members are replaced; all must end with the same pvm_commit()",
            who, what);
        return;
    }
    str_format(team->reason, sizeof(team->reason),
               "%s %s after commit %u, which has closed the team; all must end with the same "
               "pvm_commit()",
               who, what, team->info.version);
    team->info.status = STATUS_NO_TASK;
    set_state(teams, team, TEAM_CLOSED);
}

static bool is_asked_to_end(int signal)
{
    return signal == SIGNAL_HANGUP || signal == SIGNAL_INTERRUPT || signal == SIGNAL_QUIT ||
           signal == SIGNAL_TERMINATE;
}

void teams_task_ended(struct teams *teams, uint32_t tid, int32_t how)
{
    char what[WHO_BYTES];
    uint32_t seat = 0;
    struct team *team = team_of_task(teams, tid, &seat);
    const int signal = how & 0x7f, status = how >> 8 & 0xff;
    if (!team)
        return;
    str_format(what, sizeof(what), signal ? "was ended by signal %d" : "has exited with status %d",
               signal ? signal : status);
    if (how == TEAM_END_UNSTARTED && team->seats[seat].attempt)
        vacate_seat(teams, team, seat); /* its spawner reports the error */
    else if (!(how & TEAM_END_PROCESS))
        lose_member(teams, team, seat, NULL, "was lost");
    else if (signal && !is_asked_to_end(signal))
        lose_member(teams, team, seat, NULL, what);
    else
        note_departure(teams, team, seat, !signal && !status, what);
    conclude_change(teams, team);
}

void teams_host_gone(struct teams *teams, const struct wire_host *host)
{
    LIST_EACH_ENTRY(struct team, team, &teams->all, link) {
        for (uint32_t i = 0; i < team->info.size; i++) {
            struct wire_team_seat *seat = &team->seats[i];
            if (seat->tid && tid_host_number(seat->tid) == host->number)
                lose_member(teams, team, i, host->name, "was lost with its host");
            else if (seat->host == host->number)
                seat->spawner = 0;
        }
        conclude_change(teams, team);
    }
}

/* ---- calls ---- */

static bool is_valid(const struct teams *teams, uint32_t tid, const struct wire_team_call *join)
{
    const struct wire_u32s *roster = &join->roster;
    bool is_listed = false;
    for (size_t i = 0; i < roster->count && roster->count <= TEAM_SIZE_MAX; i++) {
        is_listed |= roster->items[i] == tid;
        if (!tid_is_task(roster->items[i]) || team_of_task(teams, roster->items[i], NULL))
            return false;
        for (size_t other = 0; other < i; other++) {
            if (roster->items[other] == roster->items[i])
                return false;
        }
    }
    return is_listed && *join->name && strlen(join->name) <= GROUP_NAME_BYTES_MAX &&
           join->copies >= 1 && join->copies <= TEAM_COPIES_MAX;
}

/* Seats the whole roster. Each host then reports its tasks of the roster that have ended already
 * (core/groups/team_call.c). Returns 0 or -1. */
static int found_team(struct teams *teams, const struct wire_team_call *join, bool is_launched)
{
    const uint32_t size = (uint32_t)join->roster.count;
    struct wire_team_seat *seats = mem_calloc(size, sizeof(*seats));
    if (!seats)
        return -1;
    for (uint32_t i = 0; i < size; i++)
        seats[i].tid = join->roster.items[i];
    struct team *team = team_create(teams, &(struct wire_team){.id = ++teams->last_id,
                                                               .name = join->name,
                                                               .size = size,
                                                               .reason = "",
                                                               .copies = join->copies,
                                                               .limit = join->limit,
                                                               .seats = {size, seats}});
    mem_free(seats);
    if (team && !is_launched && team_named(teams, team->name) != team)
        fail_by_name(teams, team);
    for (uint32_t i = 0; team && i < size; i++) {
        if (!host_by_tid(teams->hosts, team->seats[i].tid))
            lose_member(teams, team, i, NULL, "was lost with its host");
    }
    return team ? 0 : -1;
}

/* Returns 0 or -1. */
static int note_arrival(struct teams *teams, struct team *team, struct wire_team_seat *seat)
{
    if (team->info.state != TEAM_GATHERING || seat->has_arrived)
        return 0;
    seat->has_arrived = true;
    if (team->info.era > 0) /* it may have joined a group before it knew of the break */
        groups_task_ended(teams->groups, seat->tid, false);
    else
        groups_leave(teams->groups, seat->tid, team->name);
    return ++team->arrived == team->info.size ? form_group(teams, team) : 0;
}

static int note_join(struct teams *teams, struct team *team, uint32_t seat,
                     const struct wire_team_call *call)
{
    team->seats[seat].has_joined = true;
    if (!str_equal(call->name, team->name))
        fail_team(teams, team, STATUS_MISMATCH,
                  "member %u calls it \"%.200s\"; all tasks of one spawn must pass the same name",
                  seat, call->name);
    else if (call->status < 0)
        fail_team(teams, team, call->status, "member %u %s", seat, call->text);
    return note_arrival(teams, team, &team->seats[seat]);
}

static int call_in_era(struct teams *teams, struct team *team, uint32_t seat,
                       const struct wire_team_call *call)
{
    char who[WHO_BYTES], cause[TEAM_REASON_BYTES];
    const bool has_group = team->info.state == TEAM_RESTORING || team->info.state == TEAM_WHOLE;
    if (call->kind == TEAM_ARRIVE)
        return note_arrival(teams, team, &team->seats[seat]);
    if (call->kind == TEAM_SETTLE && has_group)
        settle_version(teams, team, call);
    if (call->kind == TEAM_FAIL && call->status < 0)
        fail_team(teams, team, call->status, "%s", call->text);
    if (call->kind == TEAM_REVOKE && team->info.state == TEAM_WHOLE) {
        name_member(teams, team, seat, NULL, who);
        str_format(cause, sizeof(cause), "%s %s", who, call->text);
        break_up(teams, team, cause);
    }
    return 0;
}

int teams_call(struct teams *teams, const struct wire_cmd_team *command, int32_t *status)
{
    const struct wire_team_call *call = command->call.items;
    const uint32_t tid = command->tid;
    uint32_t seat = 0;
    int result = 0;
    if (call->kind == TEAM_JOIN && !team_of_task(teams, tid, NULL) && is_valid(teams, tid, call) &&
        found_team(teams, call, command->is_launched) < 0)
        return -1;
    struct team *team = team_of_task(teams, tid, &seat);
    *status = team ? STATUS_OK : STATUS_BAD_PARAM;
    if (!team)
        return 0;
    if (call->kind == TEAM_JOIN)
        result = note_join(teams, team, seat, call);
    else if (call->kind == TEAM_LEAVE)
        note_departure(teams, team, seat, call->status == 0, "has left");
    else if (call->era == team->info.era)
        result = call_in_era(teams, team, seat, call);
    conclude_change(teams, team);
    return result;
}
