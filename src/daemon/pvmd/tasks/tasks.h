/* SPDX-License-Identifier: BSD-3-Clause */
/* Starts and signals the processes of tasks, and reports their output and exits to the core. */
#ifndef PVMD_TASKS_H
#define PVMD_TASKS_H

#include "pvmd/state/daemon.h"

int tasks_start(struct daemon *daemon);
/* Forgets all processes and keeps the settings. Returns 0, or -1 if out of memory. */
int tasks_restart(struct daemon *daemon);
void tasks_destroy(struct daemon *daemon);
performer perform_child_start;
performer perform_child_signal;
performer perform_child_pause;
performer perform_child_drain;
performer perform_child_input;
performer perform_configure;

#endif
