/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A detached run under drawn faults. Journal, catalog, copies, retention, succession, locator and
 * job queue are the real ones. They stand on what the virtual machine promises, which the other
 * stories check: ordered messages, mailboxes that all hosts see alike, and entries that go with
 * their owners. Each step is one action of one process, so a fault can strike between any two.
 */
#ifndef SIM_DETACHED_H
#define SIM_DETACHED_H

#include <stdbool.h>
#include <stdint.h>

struct sim_detached_outcome {
    const char *violation; /* NULL = none */
    bool is_stuck;         /* it is one of liveness */
    uint64_t jobs, faults, takeovers, adoptions;
};

void sim_detached_run(uint64_t seed, struct sim_detached_outcome *outcome);

#endif
