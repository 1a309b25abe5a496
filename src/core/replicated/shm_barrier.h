/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Members of a group that are on this host, and share memory, meet there (shm/barrier.h). They are
 * offered a shared-memory barrier when they have all passed a barrier. If the whole group is here,
 * barriers are theirs alone from then on. Else the last one says that all are there (TM_ALL_HERE),
 * and when the master lets them pass, this daemon opens the pending barrier for all of them at
 * once.
 *
 * The shared-memory barrier is closed when any member of the group comes or goes, or when one of
 * those here calls the daemon all the same. Then they are back where they were, and the next
 * barrier makes another. Who was let through when one of them had just closed the shared-memory
 * barrier gets his answer when he calls (core/replicated/group_call.h).
 */
#ifndef CORE_REPLICATED_SHM_BARRIER_H
#define CORE_REPLICATED_SHM_BARRIER_H

#include "core/replicated/group.h"

struct node;
struct conn;

struct shm_barrier_record {
    struct list link; /* in node->shm_barriers */
    uint64_t ticket;
    uint64_t group;
    uint32_t changes; /* of the group, when it was made */
    uint32_t generation;    /* for which all are there, or were last */
};

/* Where members of |group| were invited; NULL = nowhere. */
struct shm_barrier_record *shm_barrier_find(const struct node *node, uint64_t group);
/* The connection of the member |tid|, if he could meet others in memory and has just passed; NULL =
 * no. */
typedef struct conn *(*shm_barrier_member_f)(void *context, uint32_t tid);
/* All of |group| have passed a barrier: offers |named|, as in CMD_GROUP_PASS, when those here could
 * meet. To be called before they are answered. */
void shm_barrier_offer(struct node *node, const struct group *group, shm_barrier_member_f member,
                       void *context);
/* All who meet there may pass. */
void shm_barrier_open(struct node *node, const struct shm_barrier_record *shm_barrier);
/* Members of |group| have to call the daemon from now on. */
void shm_barrier_withdraw(struct node *node, uint64_t group);
/* Groups changed. */
void shm_barriers_review(struct node *node);
/* A snapshot took the place of all groups; or the node ends. */
void shm_barriers_close_all(struct node *node);

#endif
