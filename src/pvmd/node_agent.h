/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * `pvmd -node PROGRAM ARGUMENT...`: keeps one task on a compute node for a daemon elsewhere.
 *
 * It calls the daemon (node_listener.h) with the token in its environment, and runs the program
 * when the daemon answers. The program finds its virtual machine by a socket as any task does; each
 * connection there is carried to the daemon. Signals come from the daemon, one byte each. How the
 * program ended is said to the daemon, last; when the daemon is gone the program is killed. It is
 * stopped while the daemon's host has no lease, as the watchdog does with tasks there.
 */
#ifndef PVMD_NODE_AGENT_H
#define PVMD_NODE_AGENT_H

#include "core/event.h"

/* What the daemon puts into the environment. */
#define AGENT_LISTENER "PVM_NODE_DOORS" /* port, then addresses, by blanks */
#define AGENT_KEY "PVM_NODE_KEY"     /* id and key, hex */
#define AGENT_SEAL "PVM_NODE_SEAL"   /* how calls are sealed; after how long the silent are dead */

enum {
    AGENT_GO = 255, /* the byte that comes before any signal */
    AGENT_LEASE = 254, /* and a u64: nanoseconds for which the program may run, or UINT64_MAX */
    AGENT_LEASE_BYTES = 9,
    AGENT_REPORT_BYTES = 28
};

/* The exit status of the process. */
int agent_main(int argc, char **argv);

void agent_report_write(uint8_t report[AGENT_REPORT_BYTES], const struct event *end);
void agent_report_read(const uint8_t report[AGENT_REPORT_BYTES], struct event *end);

#endif
