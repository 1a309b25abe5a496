/* SPDX-License-Identifier: BSD-3-Clause */
/* The state of a random run. Private to swarm.c, workload.c, random_faults.c and outage.c. */
#ifndef SIM_SWARM_STATE_H
#define SIM_SWARM_STATE_H

#include "sim/swarm.h"
#include "sim/task.h"

/* Drawn from the seed before the run. */
struct swarm_parameters {
    enum sim_mix mix;
    uint32_t hosts;
    uint32_t actions;        /* of tasks, in all */
    uint64_t pause_ns;       /* mean time between two of them */
    uint32_t large_ppm;      /* messages that are large */
    uint32_t loss_ppm, duplicate_ppm, reorder_ppm, corrupt_ppm;
    uint32_t burst_ppm;
    uint64_t burst_ns;
    uint64_t jitter_ns;
    uint64_t drift_ppm;
    uint64_t dead_after_ns;
    uint32_t fault_ppm;      /* chance that a step is a fault */
    uint32_t fault_count;    /* and how many there may be */
    bool wild;               /* faults may take the quorum for ever */
    bool same_address;
    bool shares;
};

struct swarm {
    struct sim_world *world;
    struct swarm_parameters drawn;
    struct rng *rng;
    uint32_t host_names;     /* h1..hN have been used */
};

/* Uniform in min..max. */
uint32_t swarm_draw(struct rng *rng, uint32_t min, uint32_t max);
/* A living task, or host, that can act; NULL = none. */
struct sim_task *swarm_any_task(struct swarm *swarm);
struct sim_host *swarm_any_host(struct swarm *swarm);
size_t swarm_task_count(const struct sim_world *world);

/* Has a random task make a random call. */
void swarm_run_workload(struct swarm *swarm);
/* A user starts a task somewhere; |task| is not used. */
void swarm_enrol(struct swarm *swarm, struct sim_task *task);
/* Returns false if the drawn fault is not allowed now. */
bool swarm_inject_fault(struct swarm *swarm);
/* The host that leads the newest term; NULL = none now. */
struct sim_host *swarm_leader(const struct swarm *swarm);
/* Kills the master's daemon, if the virtual machine can survive that. */
void swarm_kill_master(struct swarm *swarm);
/* Runs and checks one whole outage. */
void swarm_outage(struct swarm *swarm);

#endif
