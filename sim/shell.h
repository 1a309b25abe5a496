/* SPDX-License-Identifier: BSD-3-Clause */
/* The shell of a simulated daemon, the counterpart of src/daemon/pvmd. It passes events to the
 * node, performs the effects, and connects the mesh to the simulated network. */
#ifndef SIM_SHELL_H
#define SIM_SHELL_H

#include "sim/host.h"

/* Steps the node, performs its effects and settles the mesh. Takes over the references in
 * |event|. */
void sim_host_step(struct sim_host *host, struct event *event);
/* The same after |delay_ns|; strings and addresses in |event| must be static or live in the
 * host. */
void sim_host_step_later(struct sim_host *host, const struct event *event, uint64_t delay_ns);
/* Handles the mesh's events, sends its datagrams and sets the timers. */
void sim_host_settle(struct sim_host *host);
/* Called by the network. */
void sim_host_socket_readable(struct sim_world *world, struct sim_host *host);
void sim_host_receive(struct sim_world *world, struct sim_host *host,
                      const struct mesh_address *from, const uint8_t *bytes, size_t length);
/* Initialises the daemon's timers. */
void sim_shell_init(struct sim_host *host);
/* Cancels them. */
void sim_shell_fini(struct sim_host *host);

#endif
