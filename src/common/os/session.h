/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The session that a daemon runs in: signals of a terminal or a script.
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

#endif
