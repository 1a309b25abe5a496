/* SPDX-License-Identifier: BSD-3-Clause */
/* The simulated watchdog (docs/faults.md), embedded in its host. When the daemon is killed, it ends
 * the tasks and sends the prepared death notices. When the lease expires, it stops the tasks until
 * the next one. It sleeps and loses power with its machine. */
#ifndef SIM_WATCHDOG_H
#define SIM_WATCHDOG_H

#include "link/mesh.h"
#include "sim/event.h"

#include <stddef.h>
#include <stdint.h>

struct sim_host;

struct sim_death_notice {
    struct mesh_address to;
    size_t length;
    uint8_t bytes[MESH_DEATH_NOTICE_BYTES_MAX];
};

struct sim_watchdog {
    uint64_t *peers;   /* the recipients */
    size_t peer_count;
    size_t peer_capacity;
    struct sim_death_notice *death_notices; /* for recipients with a session */
    size_t count;
    size_t capacity;
    bool is_stale;     /* a session changed, so the notices must be sealed again */
    bool has_stopped_tasks; /* the lease is over */
    uint64_t lease_ns; /* by the machine's clock; UINT64_MAX = none */
    struct sim_event lease_turn;
    struct sim_event death_turn;
};

void sim_watchdog_init(struct sim_host *host);
/* EFFECT_DEATH_NOTICES: copies |peers| and replaces the notices. */
void sim_watchdog_set_death_notices(struct sim_host *host, const uint64_t *peers, size_t count);
/* Seals stale notices again. */
void sim_watchdog_renew(struct sim_host *host);
/* EFFECT_LEASE. */
void sim_watchdog_set_lease(struct sim_host *host, uint64_t until_ns);
/* Ends the lease timer at an orderly stop. Stopped tasks stay stopped. */
void sim_watchdog_drop_lease(struct sim_host *host);
/* Schedules the reaction to the daemon's death. */
void sim_watchdog_daemon_died(struct sim_host *host);
/* Checks the lease after the machine slept, before any task runs. */
void sim_watchdog_woke(struct sim_host *host);
void sim_watchdog_fini(struct sim_host *host);

#endif
