/* SPDX-License-Identifier: BSD-3-Clause */
/* Collective operations by the real plans and rules (src/library/collective), under drawn faults.
 * They stand on what the other stories check: messages come in order, those of a dead task as a
 * prefix, and a receive from it fails. A member can die between any two messages. */
#ifndef SIM_PLANS_H
#define SIM_PLANS_H

#include "collective/plan.h"

struct sim_plans_outcome {
    const char *violation; /* NULL = none */
    bool is_stuck;         /* it is one of liveness */
    uint64_t results, errors;
    uint64_t rounds;              /* the longest chain of messages */
    uint64_t hops;                /* the most messages between hosts in one chain */
    uint64_t messages, bytes;     /* the most that one host sent to or got from others */
    uint64_t most_work, all_work; /* the bytes that one member, and all, sent, got and copied */
};

/* Draws members, their sites, some calls and a fault. After a death the survivors call again. */
void sim_plans_run(uint64_t seed, struct sim_plans_outcome *outcome);

enum { SIM_PLANS_MEMBERS_MAX = 1024 };

struct sim_plans_call {
    enum plan_operation operation;
    bool is_ordered;
    bool has_cores; /* each member has its own */
    size_t bytes;   /* of a part: a power of 2 */
    int members;
    int hosts[SIM_PLANS_MEMBERS_MAX]; /* by instance, from 0 to below |members| */
};

/* One call without a fault, which is not the first of its members. */
void sim_plans_measure(const struct sim_plans_call *call, struct sim_plans_outcome *outcome);

#endif
