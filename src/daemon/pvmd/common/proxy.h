/* SPDX-License-Identifier: BSD-3-Clause */
/* The proxy, `pvmd -relay`: the host process that the CM-5 required for each group of tasks on its
 * nodes. It is a task of the service node, shown by ps as NAME.host. All traffic between the group
 * and the daemon passes through it, descriptors included. The group ends when the proxy does.
 *
 * Its standard input is the listening socket for the group. */
#ifndef PVMD_PROXY_H
#define PVMD_PROXY_H

#include "os/dir.h"

/* Runs until the daemon closes the connection. Returns the exit status. */
int proxy_main(void);

/* ---- for the daemon ---- */

/* Writes the socket path of the proxy with |ticket|, which is in the daemon's directory. */
void proxy_path(const struct host_dir *dir, uint64_t ticket, char path[DIR_PATH_BYTES_MAX]);
/* Creates that socket. Returns a descriptor above 2, which the caller closes, or -1. */
int proxy_listen(const struct host_dir *dir, uint64_t ticket);
/* Connects to that socket. Returns a descriptor, which the caller closes, or -1. */
int proxy_connect(const struct host_dir *dir, uint64_t ticket);

#endif
