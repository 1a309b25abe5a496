/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Where processes on compute nodes come in: a TCP port of this daemon that opens only to those it
 * has started (docs/mpp.md, "A task that is loaded far away").
 *
 * For each process that is loaded on a node there is a load: an id and a key, which travel in its
 * environment. Its node agent there (node_agent.h) calls with them, once for itself and once for
 * each connection that the program makes; each call is good once. A stranger is let in by nothing.
 */
#ifndef PVMD_NODE_LISTENER_H
#define PVMD_NODE_LISTENER_H

#include "pvmd/daemon.h"

enum { LISTENER_VARIABLES = 3, LISTENER_VARIABLE_BYTES = 1024 };

struct load;

/* Opens it if it is not; 0, or -1 with a line in the log. */
int node_listener_open(struct daemon *daemon);
/* All loads end: the node agents end their programs. */
void node_listener_close(struct daemon *daemon);

/* What the process of |child|, whose ticket that is, has to know, as NAME=value. NULL without
 * memory. */
struct load *node_listener_expect(struct daemon *daemon, uint64_t ticket,
                                  const struct child_start *child,
                                  char variables[LISTENER_VARIABLES][LISTENER_VARIABLE_BYTES]);
/* |pid| is the process here that stands for it. */
void node_listener_started(struct load *load, uint32_t pid);
/* That is gone; *end becomes what the program's was, when its node agent has said so. */
void node_listener_ended(struct daemon *daemon, uint64_t ticket, struct event *end);
/* Sends |signal| to the program that |pid| stands for; false: to none. */
bool node_listener_signal(struct daemon *daemon, uint32_t pid, int signal);
/* The lease of this host is another one: the node agents hold their programs to it. */
void node_listener_send_lease(struct daemon *daemon);

#endif
