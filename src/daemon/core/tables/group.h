/* SPDX-License-Identifier: BSD-3-Clause */
/* Groups (API-70 to API-75): named sets of tasks. Only log commands change them, so they are equal
 * on all hosts.
 *
 * Each member occupies a seat: a slot whose index is the member's instance number. Seats last as
 * long as the group, so (seat, number) identifies one barrier or freeze call for ever
 * (core/tables/pending_barrier.h). A seat stores the last result, for a daemon that receives a
 * snapshot instead of the command.
 *
 * A member that ends without pvm_exit() is lost, and its seat records this until it is reused. That
 * distinguishes a barrier that can never fill from one whose callers have yet to join.
 *
 * A return value of -1 means that this host is out of memory. Its copy then differs from the
 * others, so the daemon must stop. */
#ifndef CORE_TABLES_GROUP_H
#define CORE_TABLES_GROUP_H

#include "base/list.h"
#include "base/name_map.h"
#include "core/tables/roll.h"
#include "core/tables/view.h"
#include "wire/msgs.h"

enum {
    GROUPS_BYTES_MAX = 2 * 1024 * 1024, /* for all groups; a join beyond it gets PvmNoMem */
    GROUP_SEAT_BYTES = 24,
    GROUP_BYTES = 64, /* in addition to name and seats */
    GROUP_NAME_BYTES_MAX = 4096
};

enum group_state {
    GROUP_OPEN,
    GROUP_FROZEN, /* no task may join (API-75) */
    GROUP_BROKEN  /* a member left after the freeze; barriers fail */
};

struct group_seat {
    uint32_t tid;    /* 0 = free */
    bool was_lost;   /* free because its member was lost */
    uint32_t number; /* of the last call that was answered or skipped */
    int32_t status;  /* the result of that call */
};

struct group {
    struct list link; /* in groups.all, in the order of creation */
    uint64_t id;      /* never reused */
    char *name;
    enum group_state state;
    struct group_seat *seats;
    size_t seat_count;
    size_t seat_capacity;
    size_t size; /* members */
    size_t lost; /* seats with was_lost */
    struct view view;
    /* The rest is not replicated. */
    uint32_t changes; /* counts joins and leaves */
    /* Changes with each event that can close an open call: a leave, a result, a snapshot. Holders
     * of calls check them again only then. Never 0. */
    uint64_t revision;
    size_t first_free;       /* all seats below it are taken */
    struct map members;      /* by tid */
    struct name_link by_name;
};

struct groups {
    struct list all;
    struct map by_id;
    struct map by_name;
    struct map by_tid; /* a struct list of the task's memberships */
    uint64_t last_id;
    uint64_t last_revision;
    uint32_t first_call; /* the number of a new seat; 0 except in tests */
    uint64_t bytes; /* charged against GROUPS_BYTES_MAX */
    struct rolls rolls;
};

/* Call numbers come round, and skip 0. */
static inline uint32_t group_next_call(const struct group_seat *seat)
{
    return seat->number == UINT32_MAX ? 1 : seat->number + 1;
}

void groups_init(struct groups *groups);
void groups_fini(struct groups *groups);

/* These three take constant time. Groups of teams and of splits may share a name; group_find() then
 * returns the newest. */
struct group *group_find(const struct groups *groups, const char *name);
struct group *group_by_id(const struct groups *groups, uint64_t id);
/* The instance, or -1. */
int32_t group_instance(const struct group *group, uint32_t tid);

/* As group_find(), but a group that has |tid| as a member goes first. */
struct group *group_find_own(const struct groups *groups, uint32_t tid, const char *name);

/* Sets |*instance| to the lowest free instance, or to PvmNullGroup, PvmBadParam (name too long),
 * PvmDupGroup, PvmNotInGroup (frozen) or PvmNoMem. Returns 0 or -1. */
int groups_join(struct groups *groups, uint32_t tid, const char *name, int32_t *instance);
/* The same for |group|, or with NULL for a new group, whichever others have that name. */
int groups_enter(struct groups *groups, struct group *group, uint32_t tid, const char *name,
                 int32_t *instance);
/* Forms all groups of |split| or none. Sets |*id| to that of the first, or to the error of a join,
 * or to PvmNoTask if a task is not in the parent. Returns 0 or -1. */
int groups_split(struct groups *groups, const struct wire_cmd_group_split *split, int32_t *id);
/* Returns 0, PvmNullGroup, PvmNoGroup or PvmNotInGroup. Frees a group that becomes empty. */
int32_t groups_leave(struct groups *groups, uint32_t tid, const char *name);
/* Removes |tid| from all groups. |is_lost|: it ended without pvm_exit(). */
void groups_task_ended(struct groups *groups, uint32_t tid, bool is_lost);
/* Call when host |number| is removed. Its members that have left a view which has not ended count
 * as lost: they may have passed a barrier in which the others wait, and their host can no longer
 * report it. */
void groups_lose_leavers(struct groups *groups, uint32_t number);
/* Removes all tasks of host |number| as lost. */
void groups_host_gone(struct groups *groups, uint32_t number);
/* Records the result of the calls in |pass|, except those of former members, and makes its step
 * in the view. |index| is that of the command. Returns 0 or -1. */
int groups_pass(struct groups *groups, const struct wire_cmd_group_pass *pass, uint64_t index);

/* Write and read the group fields of a snapshot. Saved fields point into |groups| and |arena|. Both
 * return 0, or -1 without memory or for an invalid snapshot. */
int groups_save(const struct groups *groups, struct arena *arena, struct wire_cmd_state *state);
int groups_restore(struct groups *groups, const struct wire_cmd_state *state);

#endif
