/* SPDX-License-Identifier: BSD-3-Clause */
/* A story is a file of commands, each followed by its trace, indented by two spaces. Running it
 * again must reproduce the file. sim/README.md describes the language. */
#ifndef SIM_SCRIPT_H
#define SIM_SCRIPT_H

#include "base/str.h"
#include "sim/world.h"

#include <stdint.h>

enum sim_verdict { SIM_FINE, SIM_BAD_SCRIPT, SIM_UNSAFE, SIM_STUCK };

/* Runs the commands of |text| in a new world and appends them with their traces to |told|. Sets
 * |hash|, and |reason| unless the verdict is SIM_FINE. */
enum sim_verdict sim_script_run(const char *text, uint64_t seed, struct strbuf *told,
                                uint64_t *hash, char *reason, size_t reason_bytes);
/* Runs one command, for tests in C. Returns 0, or -1 with a message in |error|. */
int sim_command(struct sim_world *world, const char *line, char *error, size_t error_bytes);
/* Creates and enrols a task that the caller controls. NULL without memory. */
struct sim_task *sim_puppet_create(struct sim_host *host, const char *name);
/* The task of that name that was created last and is still there, or NULL. */
struct sim_task *sim_task_named(const struct sim_world *world, const char *name);
/* Starts h1 as master with h2..hN in its hostfile and runs until they are there. 0 or -1. */
int sim_hosts_start(struct sim_world *world, int count);

#endif
