/* SPDX-License-Identifier: BSD-3-Clause */
/* Keeps the teams and their seats, and carries them in snapshots. */
#include "core/teams/table.h"

#include "base/each.h"
#include "base/mem.h"

#include <string.h>

void teams_init(struct teams *teams, struct groups *groups, const struct host_table *hosts)
{
    *teams = (struct teams){.groups = groups, .hosts = hosts};
    list_init(&teams->all);
}

static void destroy_all(struct teams *teams)
{
    LIST_EACH_ENTRY(struct team, team, &teams->all, link)
        team_destroy(teams, team);
}

void teams_fini(struct teams *teams)
{
    destroy_all(teams);
    map_fini(&teams->by_tid);
    map_fini(&teams->spawned);
}

/* ---- seats ---- */

struct team *team_of_task(const struct teams *teams, uint32_t tid, uint32_t *seat)
{
    struct team *team = map_get(&teams->by_tid, tid);
    for (uint32_t i = 0; team && seat && i < team->info.size; i++) {
        if (team->seats[i].tid == tid)
            *seat = i;
    }
    return team;
}

bool team_seat(struct teams *teams, struct team *team, uint32_t seat, uint32_t tid)
{
    if (map_get(&teams->by_tid, tid) || map_put(&teams->by_tid, tid, team) < 0)
        return false;
    team->seats[seat].tid = tid;
    team->seated++;
    return true;
}

void team_vacate(struct teams *teams, struct team *team, uint32_t seat)
{
    struct wire_team_seat *place = &team->seats[seat];
    map_remove(&teams->by_tid, place->tid);
    team->seated--;
    if (place->has_arrived)
        team->arrived--;
    place->tid = place->has_joined = place->has_arrived = 0;
}

bool team_add_unfit(struct team *team, uint32_t number)
{
    struct wire_u32s *unfit = &team->info.unfit;
    if (MEM_GROW(&team->unfit, &team->unfit_capacity, unfit->count + 1) < 0)
        return false;
    team->unfit[unfit->count++] = number;
    unfit->items = team->unfit;
    return true;
}

/* ---- names ---- */

struct team *team_named(const struct teams *teams, const char *name)
{
    LIST_EACH_ENTRY(struct team, team, &teams->all, link) {
        if (!team_is_over(&team->info) && str_equal(team->name, name))
            return team;
    }
    return NULL;
}

/* A broken team has no group, and its members must not find the group of a namesake. */
struct group *teams_find_group(const struct teams *teams, uint32_t tid, const char *name)
{
    struct group *group = group_find_own(teams->groups, tid, name);
    if (!group || group->state == GROUP_OPEN || group_instance(group, tid) >= 0)
        return group;
    const struct team *team = team_of_task(teams, tid, NULL);
    if (!team || !str_equal(team->name, name))
        team = team_named(teams, name);
    return team ? group_by_id(teams->groups, team->info.group) : group;
}

/* ---- teams ---- */

static bool copy_seats(struct teams *teams, struct team *team, const struct wire_team *info)
{
    team->seats = mem_calloc(info->size, sizeof(*team->seats));
    team->info.seats.items = team->seats;
    for (uint32_t i = 0; team->seats && i < info->size; i++) {
        const struct wire_team_seat *seat = &info->seats.items[i];
        if (seat->tid && !team_seat(teams, team, i, seat->tid))
            return false;
        team->seats[i] = *seat;
        if (seat->has_arrived)
            team->arrived++;
    }
    for (size_t i = 0; i < info->unfit.count; i++) {
        if (!team_add_unfit(team, info->unfit.items[i]))
            return false;
    }
    return team->seats;
}

struct team *team_create(struct teams *teams, const struct wire_team *info)
{
    const size_t name_bytes = strlen(info->name) + 1;
    struct team *team = mem_calloc(1, sizeof(*team) + name_bytes);
    if (!team)
        return NULL;
    list_push_back(&teams->all, &team->link);
    str_copy(team->reason, sizeof(team->reason), info->reason);
    team->info = *info;
    team->info.name = memcpy(team->name, info->name, name_bytes);
    team->info.reason = team->reason;
    team->info.unfit = (struct wire_u32s){0};
    team->revision = ++teams->last_revision;
    teams->has_changed = true;
    if (copy_seats(teams, team, info))
        return team;
    team_destroy(teams, team);
    return NULL;
}

void team_destroy(struct teams *teams, struct team *team)
{
    for (uint32_t i = 0; team->seats && i < team->info.size; i++)
        map_remove(&teams->by_tid, team->seats[i].tid);
    list_remove(&team->link);
    mem_free(team->seats);
    mem_free(team->unfit);
    mem_free(team);
}

/* ---- snapshots ---- */

int teams_save(const struct teams *teams, struct arena *arena, struct wire_cmd_state *state)
{
    size_t count = list_length(&teams->all);
    struct wire_team *records = arena_calloc(arena, count, sizeof(*records));
    if (!records)
        return -1;
    state->last_team = teams->last_id;
    state->teams = (struct wire_team_list){0, records};
    LIST_EACH_ENTRY(struct team, team, &teams->all, link)
        records[state->teams.count++] = team->info;
    return 0;
}

int teams_restore(struct teams *teams, const struct wire_cmd_state *state)
{
    destroy_all(teams);
    teams->last_id = state->last_team;
    ARRAY_EACH(info, state->teams.items, state->teams.count) {
        if (info->size == 0 || info->size != info->seats.count || info->state > TEAM_FAILED ||
            !team_create(teams, info))
            return -1;
    }
    return 0;
}
