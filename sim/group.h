/* SPDX-License-Identifier: BSD-3-Clause */
/* The workload and the model for groups. Under any fault:
 * - no two tasks have the same instance;
 * - a read reflects every join and leave that was answered before;
 * - barriers have size two, so no task passes alone and no two wait in a quiet world. */
#ifndef SIM_GROUP_H
#define SIM_GROUP_H

#include "sim/task.h"

enum sim_group_what { SIM_GROUP_JOIN, SIM_GROUP_LEAVE, SIM_GROUP_READ, SIM_GROUP_BARRIER,
                      SIM_GROUP_WHATS };

/* Sends a request about group |number|, unless the task has one open. */
void sim_group_ask(struct sim_task *task, enum sim_group_what what, uint32_t number);
/* Checks the answer if |wait| is a request of this module. */
void sim_group_answered(struct sim_task *task, int wait, const struct message *message);
void sim_groups_check_quiet(struct sim_world *world);

/* The model, a part of struct sim_promises. */
struct sim_groups {
    struct map requests; /* (tid, wait) -> struct request */
    struct map members;  /* (group, tid) -> struct member */
    uint64_t moment;     /* a logical clock of requests and answers */
    uint64_t calls[8], passes[8]; /* of barriers, by group */
};

void sim_groups_init(struct sim_groups *groups);
void sim_groups_fini(struct sim_groups *groups);

#endif
