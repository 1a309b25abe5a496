/* SPDX-License-Identifier: BSD-3-Clause */
/* The daemon's event loop. It starts and ends all rooms, gives each its turn before the loop
 * sleeps, and knows which of them performs which effect. */
#ifndef PVMD_LOOP_H
#define PVMD_LOOP_H

#include "pvmd/state/daemon.h"

/* The resources that main() prepared. The caller owns them, and they outlive the daemon. */
struct daemon_parts {
    const struct config *config;
    const char *name;
    const char *own_path;
    struct host_dir *dir;
    struct logfile *logfile;
    struct watchdog *watchdog;
    struct mesh *mesh;
    struct udp *udp;
    int listener;   /* the daemon closes it */
    int starter_fd; /* pvmd/state/daemonize.h, or -1; the daemon closes it */
    int channel[2]; /* pvmd/carry/carriers.h; the daemon closes them */
    uint64_t epoch;
    const struct node_config *node_config;
};

/* Runs until the core stops, and returns the exit status. Logs the reason if the start fails. */
int daemon_run(const struct daemon_parts *parts, struct daemon_end *end);

#endif
