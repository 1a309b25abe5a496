/* SPDX-License-Identifier: BSD-3-Clause */
/* The table of teams (wire/team.h). Only log commands change it (core/teams/rules.h), so it is
 * equal on all hosts. A team lives while a seat has a task, and a task has at most one seat.
 *
 * The team of a `pvm PROGRAM` may have the name of an older team. To its members the name means
 * their own group, and to all other tasks the group of the oldest team. */
#ifndef CORE_TEAMS_TABLE_H
#define CORE_TEAMS_TABLE_H

#include "core/tables/group.h"
#include "core/tables/host.h"
#include "wire/team.h"

struct team {
    struct list link;      /* in teams.all, oldest first */
    struct wire_team info; /* wire/msgs.def explains it; it points into this struct */
    struct wire_team_seat *seats;
    uint32_t *unfit;
    size_t unfit_capacity;
    char reason[TEAM_REASON_BYTES];
    uint32_t seated, arrived; /* counts of seats */
    /* These are not replicated. */
    uint32_t dated_version;
    uint64_t committed_ns, stored_ns; /* of that version, and of the last checkpoint; 0 = never */
    uint64_t revision;                /* changes when the members must be told; never 0 */
    bool is_reviewed;                 /* this host has looked for its tasks */
    char name[];
};

struct teams {
    struct list all;
    struct map by_tid; /* -> struct team */
    uint64_t last_id;
    /* The rest is not replicated. */
    struct groups *groups;
    const struct host_table *hosts;
    uint64_t last_revision;
    bool has_changed;   /* teams_react() clears it */
    struct map spawned; /* the attempts that this host has made: core/groups/team_call.h */
};

void teams_init(struct teams *teams, struct groups *groups, const struct host_table *hosts);
void teams_fini(struct teams *teams);

/* The team in which |tid| has a seat, or NULL. |seat| may be NULL. */
struct team *team_of_task(const struct teams *teams, uint32_t tid, uint32_t *seat);

/* The oldest team of this |name| that is not over, or NULL. */
struct team *team_named(const struct teams *teams, const char *name);
/* The group that the task |tid| means by |name|, or NULL. */
struct group *teams_find_group(const struct teams *teams, uint32_t tid, const char *name);

/* Adds a copy of |info|. NULL without memory, or if one of its tasks has a seat already. */
struct team *team_create(struct teams *teams, const struct wire_team *info);
void team_destroy(struct teams *teams, struct team *team);
/* Gives the vacant |seat| to |tid|. False without memory, or if |tid| has a seat already. */
bool team_seat(struct teams *teams, struct team *team, uint32_t seat, uint32_t tid);
void team_vacate(struct teams *teams, struct team *team, uint32_t seat);
/* Adds host |number| to the unfit ones. False without memory. */
bool team_add_unfit(struct team *team, uint32_t number);

/* As groups_save() and groups_restore(). */
int teams_save(const struct teams *teams, struct arena *arena, struct wire_cmd_state *state);
int teams_restore(struct teams *teams, const struct wire_cmd_state *state);

#endif
