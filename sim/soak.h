/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Hours in which nobody may be removed: the command `pvmsim soak`. Many hosts, a wire that loses
 * bursts, machines that are dark, stopped or starved for a while, but none silent for longer than
 * 3.5 s in all. Counts who is removed all the same.
 */
#ifndef SIM_SOAK_H
#define SIM_SOAK_H

#include <stdint.h>

struct sim_soak_order {
    uint64_t seed;
    uint32_t hosts;
    double virtual_hours;
    uint64_t drift_ppm; /* clocks run so much fast or slow at most */
    uint64_t pause_ms;  /* from one fault to the next, of all hosts together, in the mean */
    uint32_t shown;     /* classes of lines that |write| gets, see sim/trace.h */
    void (*write)(void *context, const char *line);
    void *context;
};

struct sim_soak_result {
    double virtual_hours;
    uint64_t blackouts, stops, starvations; /* how many there were */
    uint64_t datagrams, lost;
    uint64_t removals;  /* must be 0, */
    uint64_t suspensions; /* and this too: hosts that reached no majority */
    uint64_t leaders;   /* changes of the master */
    uint64_t broken;    /* promises */
};

void sim_soak_run(const struct sim_soak_order *order, struct sim_soak_result *result);

#endif
