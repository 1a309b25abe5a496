/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Groups (API-70 to API-75, section 7): named sets of tasks, each with an instance number, the same
 * on all hosts. Made by the commands of the log and by nothing else.
 *
 * A member has a seat; its place in the array is the instance. Seats outlive their members as long
 * as the group does, so (seat, number) names one call of one member for ever: a call waits for
 * others, at a barrier or to freeze the group, and is answered by a command for all who were there
 * (core/replicated/pending_barrier.h). The last answer stays with the seat, for a daemon that gets
 * a snapshot in the place of the command.
 *
 * A member that ended without pvm_exit() is lost: its seat says so until somebody takes it. With
 * that a barrier that can never be full is told from one whose callers are yet to join.
 *
 * Results that are no memory here are -1 and not of the state: a host that has no memory to apply a
 * command must stop.
 */
#ifndef CORE_REPLICATED_GROUP_H
#define CORE_REPLICATED_GROUP_H

#include "base/list.h"
#include "wire/msgs.h"

#include <stdbool.h>

enum {
    GROUPS_BYTES_MAX = 2 * 1024 * 1024, /* of all groups; over it PvmNoMem */
    GROUP_SEAT_BYTES = 24,
    GROUP_BYTES = 64, /* beside name and seats */
    GROUP_NAME_BYTES_MAX = 4096
};

enum group_state {
    GROUP_OPEN,
    GROUP_FROZEN, /* nobody joins any more (API-75) */
    GROUP_BROKEN  /* was frozen, and a member went: it has no barriers */
};

struct group_seat {
    uint32_t tid;    /* 0 = free */
    bool was_lost;   /* free, and its last member did not leave */
    uint32_t number; /* of the last call that was answered, or can be no more */
    int32_t status;  /* that answer */
};

struct group {
    struct list link; /* in groups.all, in the order of creation */
    uint64_t id;      /* never used again */
    char *name;
    enum group_state state;
    struct group_seat *seats;
    size_t seat_count;
    size_t seat_capacity;
    size_t size; /* members */
    size_t lost; /* seats that say so */
    uint32_t changes; /* of members, seen by this host: no part of the state */
};

struct groups {
    struct list all;
    uint64_t last_id;
    uint64_t bytes; /* counted, on all hosts alike */
};

#define GROUP_OF(pos) LIST_ENTRY(pos, struct group, link)

void groups_init(struct groups *groups);
void groups_fini(struct groups *groups);

struct group *group_find(const struct groups *groups, const char *name);
struct group *group_by_id(const struct groups *groups, uint64_t id);
/* The instance, or -1. */
int32_t group_instance(const struct group *group, uint32_t tid);

/* The lowest free instance, in *|instance|, or an error: PvmNullGroup, PvmDupGroup, PvmNotInGroup
 * (it is frozen), PvmNoMem. 0; -1 without memory. */
int groups_join(struct groups *groups, uint32_t tid, const char *name, int32_t *instance);
/* 0, PvmNullGroup, PvmNoGroup, PvmNotInGroup. The last one takes the group with him. */
int32_t groups_leave(struct groups *groups, uint32_t tid, const char *name);
/* |tid| ended; |is_lost|: without leaving the machine. */
void groups_task_ended(struct groups *groups, uint32_t tid, bool is_lost);
/* Host |number| left the table: all its tasks are lost. */
void groups_host_gone(struct groups *groups, uint32_t number);
/* Answers calls. Those of members who are gone are nobody's. */
void groups_pass(struct groups *groups, const struct wire_cmd_group_pass *pass);

/* Fills the group fields of |state|, pointing into |groups| and |arena|; and back. 0; -1 without
 * memory or when it cannot be. */
int groups_save(const struct groups *groups, struct arena *arena, struct wire_cmd_state *state);
int groups_restore(struct groups *groups, const struct wire_cmd_state *state);
uint64_t groups_hash(const struct groups *groups);

#endif
