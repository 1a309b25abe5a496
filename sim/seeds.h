/* SPDX-License-Identifier: BSD-3-Clause */
/* `pvmsim seeds`: runs many seeds in worker processes, so that a crash fails only its own seed.
 * With a state file it resumes where it last stopped. */
#ifndef SIM_SEEDS_H
#define SIM_SEEDS_H

#include "sim/swarm.h"

struct sim_seeds_order {
    uint64_t from;
    uint64_t count;      /* UINT64_MAX = until the time is over */
    enum sim_mix mix;
    bool twice;          /* each runs two times, and must be the same */
    bool first;          /* stop at the first failure */
    bool hashes;         /* print a line with the hash of each */
    unsigned jobs;
    double minutes;      /* 0 = no limit */
    const char *state;   /* file; NULL = none */
    const char *program; /* for the line that repeats a failure */
};

/* Blocks until all have run, prints TAP, and returns the worst verdict. A crash is SIM_UNSAFE. */
enum sim_verdict sim_seeds_run(const struct sim_seeds_order *order);

#endif
