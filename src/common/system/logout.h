/* SPDX-License-Identifier: BSD-3-Clause */
/* Whether the system ends a user's processes at logout. In posix/ it never does. */
#ifndef SYSTEM_LOGOUT_H
#define SYSTEM_LOGOUT_H

#include <stdbool.h>

/* True if this process is in a login session of systemd-logind, and logind.conf(5) has the
 * processes of |user| killed at logout. |root| precedes all paths: "" outside of tests. */
bool logout_ends_processes(const char *root, const char *user);

#endif
