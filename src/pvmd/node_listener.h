/* SPDX-License-Identifier: BSD-3-Clause */
/* The daemon's TCP port for node agents (docs/mpp.md, "A task that is loaded far away").
 *
 * A `struct load` records one process started on a remote node, with an id and a key that the
 * process gets in its environment. Its agent (node_agent.h) authenticates with them: once for its
 * control connection and once for each connection of the program. Each preamble is valid once; all
 * other connections are closed. The launcher is the local process, such as srun, that represents
 * the remote one.
 *
 * The daemon calls these functions from its event loop. None blocks. */
#ifndef PVMD_NODE_LISTENER_H
#define PVMD_NODE_LISTENER_H

#include "pvmd/daemon.h"

enum { LISTENER_VARIABLES = 3, LISTENER_VARIABLE_BYTES = 1024 };

struct load;

/* Opens the port unless it is open. Returns 0, or -1 after logging the reason. */
int node_listener_open(struct daemon *daemon);
/* Closes all connections, which makes the node agents kill their programs. */
void node_listener_close(struct daemon *daemon);

/* Creates the load for |child| and writes the agent's |variables| as NAME=value. The listener owns
 * the load. Returns NULL if out of memory. */
struct load *node_listener_expect(struct daemon *daemon, uint64_t ticket,
                                  const struct child_start *child,
                                  char variables[LISTENER_VARIABLES][LISTENER_VARIABLE_BYTES]);
/* Records the |pid| of the launcher. */
void node_listener_started(struct load *load, uint32_t pid);
/* The launcher has ended. Frees the load and copies the exit report, if any, into *end. */
void node_listener_ended(struct daemon *daemon, uint64_t ticket, struct event *end);
/* Sends |signal| to the program whose launcher is |pid|. Returns false if it could not. */
bool node_listener_signal(struct daemon *daemon, uint32_t pid, int signal);
/* Sends this host's changed lease to all node agents, which enforce it. */
void node_listener_send_lease(struct daemon *daemon);

#endif
