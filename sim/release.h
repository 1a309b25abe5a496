/* SPDX-License-Identifier: BSD-3-Clause */
/* Daemons of earlier releases. Such a daemon is the current core restricted to one protocol; the
 * checker makes sure that it gets nothing that the real one could not read. */
#ifndef SIM_RELEASE_H
#define SIM_RELEASE_H

#include "sim/world.h"
#include "wire/level.h"

/* The version of the next daemon, by the world's settings. */
struct version sim_release_next(struct sim_world *world);
/* Checks the messages of the step that |host| has just taken. */
void sim_release_check(struct sim_world *world, const struct sim_host *host);

#endif
