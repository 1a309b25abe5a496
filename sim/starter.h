/* SPDX-License-Identifier: BSD-3-Clause */
/* The simulated resolver and host starter, called by shell.c. Command lines and answer lines go
 * through the real code of core/tables/answer.h. */
#ifndef SIM_STARTER_H
#define SIM_STARTER_H

#include "core/tables/effect.h"
#include "sim/host.h"

/* Performers of EFFECT_RESOLVE, EFFECT_HOST_START and EFFECT_HOST_CANCEL. Names that begin with
 * "nowhere" do not resolve; all others are the address of the place of that name. */
void sim_perform_resolve(struct sim_host *host, struct effect *effect);
void sim_perform_host_start(struct sim_host *host, struct effect *effect);
void sim_perform_host_cancel(struct sim_host *host, struct effect *effect);
/* Cancels the open starts of a daemon that has ended. */
void sim_starts_fini(struct sim_host *host);

#endif
