/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The session that a daemon runs in: signals of a terminal or a script, and systemd-logind.
 */
#ifndef OS_SESSION_H
#define OS_SESSION_H

#include <stdbool.h>

/* Moves this process into a new session, out of reach of signals to the terminal or the process
 * group of its parent process. It stays if the user controls it as a job: in the foreground of a
 * terminal with Ctrl-C enabled, or as the leader of a process group. */
void session_leave(void);
/* True if this process leads a session without a terminal. */
bool session_is_own(void);
/* True if this process is in a login session of systemd-logind, and logind.conf(5) has the
 * processes of |user| killed at logout. |root| precedes all paths: "" outside of tests. */
bool session_ends_at_logout(const char *root, const char *user);

#endif
