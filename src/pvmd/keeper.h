/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * `pvmd -node PROGRAM ARGUMENT...`: keeps one task on a compute node for a daemon elsewhere.
 *
 * It calls the daemon (door.h) with the token in its environment, and runs the program when the
 * daemon answers. The program finds its virtual machine by a socket as any task does; each
 * connection there is carried to the daemon. Signals come from the daemon, one byte each. How the
 * program ended is said to the daemon, last; when the daemon is gone the program is killed. It
 * is stopped while the daemon's host has no lease, as the guardian does with tasks there.
 */
#ifndef PVMD_KEEPER_H
#define PVMD_KEEPER_H

#include "core/event.h"

/* What the daemon puts into the environment. */
#define KEEPER_DOORS "PVM_NODE_DOORS" /* port, then addresses, by blanks */
#define KEEPER_KEY "PVM_NODE_KEY"     /* id and key, hex */
#define KEEPER_SEAL "PVM_NODE_SEAL"   /* how calls are sealed; after how long the silent are dead */

enum {
    KEEPER_GO = 255, /* the byte that comes before any signal */
    KEEPER_LEASE = 254, /* and a u64: nanoseconds for which the program may run, or UINT64_MAX */
    KEEPER_LEASE_BYTES = 9,
    KEEPER_REPORT_BYTES = 28
};

/* The exit status of the process. */
int keeper_main(int argc, char **argv);

void keeper_report_write(uint8_t report[KEEPER_REPORT_BYTES], const struct event *end);
void keeper_report_read(const uint8_t report[KEEPER_REPORT_BYTES], struct event *end);

#endif
