/* SPDX-License-Identifier: BSD-3-Clause */
/* The processes of tasks that the daemon has not started itself: a program behind a script, a
 * tasker's task, and whatever a task has forked. They are found by their environment, so each
 * search blocks while it reads the process table. It finds the daemon's children too. */
#ifndef PVMD_DESCENDANTS_H
#define PVMD_DESCENDANTS_H

#include "pvmd/state/daemon.h"

/* Sends them signal |number|, which may be 0, and returns their count. */
size_t descendants_signal(const struct daemon *daemon, int number);
void descendants_fini(struct daemon *daemon);

/* EFFECT_SWEEP, at most once. */
performer perform_sweep;

#endif
