/* SPDX-License-Identifier: BSD-3-Clause */
/* The recorder's way for programs that bypass the library: seccomp's user notification, as in
 * seccomp_unotify(2). It needs Linux 5.8, which tells the watcher when its programs have ended.
 *
 * The watcher is no ancestor of the program, whose pid, signals and exit status so stay its own. It
 * has its own session and ignores signals, so it serves a program that outlives its job. It never
 * holds a call back, and a waiting program can be killed. Under Yama's ptrace_scope 1 it also
 * needs system/linux/open_tracer.h. */
#ifndef SYSTEM_LINUX_OPEN_WATCHER_H
#define SYSTEM_LINUX_OPEN_WATCHER_H

#include "system/linux/open_view.h"

/* Puts this process under a new watcher, or returns false. */
bool watcher_start(struct view *view);

#endif
