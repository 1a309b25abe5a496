/* SPDX-License-Identifier: BSD-3-Clause */
/* `pvmsim soak`: counts false removals. The network loses bursts, and hosts are cut off, stopped or
 * starved, but none is silent for more than 3.5 s. */
#ifndef SIM_SOAK_H
#define SIM_SOAK_H

#include <stdint.h>

struct sim_soak_order {
    uint64_t seed;
    uint32_t hosts;
    double virtual_hours;
    uint64_t drift_ppm; /* the largest clock drift */
    uint64_t pause_ms;  /* the mean time between faults */
    uint32_t shown;     /* classes of lines that |write| gets, see sim/trace.h */
    void (*write)(void *context, const char *line);
    void *context;
};

struct sim_soak_result {
    double virtual_hours;
    uint64_t blackouts, stops, starvations;
    uint64_t datagrams, lost;
    uint64_t removals;  /* must be 0, */
    uint64_t suspensions; /* and this too: hosts that reached no majority */
    uint64_t leaders;   /* changes of the master */
    uint64_t broken;    /* promises */
};

void sim_soak_run(const struct sim_soak_order *order, struct sim_soak_result *result);

#endif
