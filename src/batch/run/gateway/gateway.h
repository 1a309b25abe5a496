/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The gateway: a child of the controller, and its only connection to the virtual machine. It keeps
 * a worker on every host and forwards batches of records.
 *
 * As a process of its own it can block in the library and end with its daemon, while the controller
 * keeps the queue and starts another gateway. When the controller closes the socket or is killed,
 * the gateway ends the workers and leaves the virtual machine. That of a detached run leaves
 * them running, and adopts those that it finds.
 */
#ifndef RUN_GATEWAY_GATEWAY_H
#define RUN_GATEWAY_GATEWAY_H

#include "run/protocol/machine.h"

#include <sys/types.h>

/* Forks it and opens |channel| to it. Its pid, or -1 with errno. */
pid_t gateway_start(const struct options *options, enum machine_entry entry,
                    struct channel *channel);

#endif
