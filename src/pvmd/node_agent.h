/* SPDX-License-Identifier: BSD-3-Clause */
/* `pvmd -node PROGRAM ARGUMENT...`: runs one task on a compute node for a remote daemon.
 *
 * The agent connects to the daemon (node_listener.h) with the token from its environment and starts
 * the program when the daemon answers. The program connects to a UNIX socket like any task, and the
 * agent tunnels each such connection to the daemon.
 *
 * On the control connection the daemon sends signals, one byte each, and leases. The agent's only
 * message is the program's exit report. It kills the program when the daemon is gone, and stops it
 * while the daemon's host has no lease, as the watchdog does with local tasks. */
#ifndef PVMD_NODE_AGENT_H
#define PVMD_NODE_AGENT_H

#include "core/event.h"

/* The daemon sets these variables for the agent. */
#define AGENT_LISTENER "PVM_NODE_DOORS" /* port and addresses, separated by spaces */
#define AGENT_KEY "PVM_NODE_KEY"     /* id and key, hex */
#define AGENT_SEAL "PVM_NODE_SEAL"   /* seal mode and failure timeout in nanoseconds */

enum {
    AGENT_GO = 255, /* start the program; precedes all signals */
    AGENT_LEASE = 254, /* then a u64: nanoseconds for which the program may run, or UINT64_MAX */
    AGENT_LEASE_BYTES = 9,
    AGENT_REPORT_BYTES = 28
};

/* Runs until the program has ended. Returns 0, or 126 if it could not run the program. */
int agent_main(int argc, char **argv);

void agent_report_write(uint8_t report[AGENT_REPORT_BYTES], const struct event *end);
void agent_report_read(const uint8_t report[AGENT_REPORT_BYTES], struct event *end);

#endif
