/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * `pvmd -relay`: the host process that the CM-5 wanted for each group of tasks on its nodes. It is
 * a task of the service node, shown by ps as NAME.host, and carries what the group and the daemon
 * say to each other, descriptors too. The group lives as long as it does.
 *
 * Its standard input is the socket that the group connects to.
 */
#ifndef PVMD_PROXY_H
#define PVMD_PROXY_H

#include "os/dir.h"

#include <stdint.h>

/* The exit status of the process. */
int proxy_main(void);

/* ---- for the daemon ---- */

/* The socket of the proxy that is the child |ticket|; it goes with the daemon's directory. */
void proxy_path(const struct host_dir *dir, uint64_t ticket, char path[DIR_PATH_BYTES_MAX]);
/* Makes it; its descriptor, above 2, or -1. */
int proxy_listen(const struct host_dir *dir, uint64_t ticket);
/* A connection there, or -1. */
int proxy_connect(const struct host_dir *dir, uint64_t ticket);

#endif
