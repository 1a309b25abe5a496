/* SPDX-License-Identifier: BSD-3-Clause */
/* Decides when the local members of a group use a barrier in shared memory (shm/barrier.h). The
 * shell owns the memory and knows it by a ticket.
 *
 * The daemon offers one after all local members have passed an ordinary barrier. If the whole group
 * is on this host, later barriers need no daemon. Otherwise the last local arrival sends
 * TM_ALL_HERE, and the daemon releases all participants when the barrier is decided.
 *
 * Such a group soon gets TM_ROUNDS. When the rounds of a barrier show that the members of all hosts
 * are ready, each daemon *hands over* (client/tokens.h): it takes no part in later barriers, and
 * learns at the closing how many have passed. The host then stops (core/groups/view_barrier.h).
 *
 * The barrier closes when a member joins or leaves, or when a participant calls the daemon instead.
 * The tasks then fall back to TM_BARRIER (core/groups/group_call.h), and the next ordinary
 * barrier creates a new one. */
#ifndef CORE_GROUPS_SHM_BARRIER_H
#define CORE_GROUPS_SHM_BARRIER_H

#include "core/state/handlers.h"
#include "core/tables/group.h"

struct shm_barrier_record {
    struct list link;    /* in node->shm_barriers */
    uint64_t ticket;
    uint64_t group;
    uint32_t changes;    /* group.changes at creation */
    uint32_t generation; /* of the last TM_ALL_HERE */
    uint32_t seats;
    uint32_t ready;      /* members that have sent TM_ROUNDS_READY */
    uint64_t view;       /* of the handover; 0 = none yet */
    bool is_closing;     /* until EVENT_SHM_BARRIER_CLOSED */
};

/* The barrier of |group|, or NULL. */
struct shm_barrier_record *shm_barrier_find(const struct node *node, uint64_t group);
/* Returns the connection of member |tid| if it is passing a barrier now and can use shared memory,
 * else NULL. */
typedef struct conn *(*shm_barrier_member_f)(void *context, uint32_t tid);
/* Creates a barrier and invites the local members, if |member| accepts them all. Call
 * before answering them. Does nothing if |group| has one, or without memory. */
void shm_barrier_offer(struct node *node, const struct group *group, shm_barrier_member_f member,
                       void *context);
/* Sends TM_ROUNDS if this generation is the one for it, and all local members could take over. */
void shm_barrier_invite(struct node *node, const struct group *group,
                        const struct shm_barrier_record *shm_barrier);
/* TM_ROUNDS_READY. */
task_handler rounds_ready_request;

/* The barriers of the members since a handover. */
struct shm_barrier_outcome {
    uint64_t group, view;
    uint64_t passed;  /* barriers */
    uint32_t awaited; /* the generation at which all of them wait, or 0 */
};
/* Handles EVENT_SHM_BARRIER_CLOSED, and frees the record. Returns false if there is none. */
bool shm_barrier_closed(struct node *node, const struct event *event,
                        struct shm_barrier_outcome *outcome);

/* Releases the participants of the current generation. */
void shm_barrier_open(struct node *node, const struct shm_barrier_record *shm_barrier);
/* Closes the barrier of |group|, if any. */
void shm_barrier_withdraw(struct node *node, uint64_t group);
/* Closes the barriers of groups whose membership has changed. */
void shm_barriers_review(struct node *node);
/* Call when a snapshot replaces the groups, or the node ends. */
void shm_barriers_close_all(struct node *node);

#endif
