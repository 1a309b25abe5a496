/* SPDX-License-Identifier: BSD-3-Clause */
/* Answers the inquiries that need system calls (EFFECT_LOOK, core/inquiry.h): the load of this
 * computer, the end of the log file, files that tasks have written, and a task's stack from gdb.
 * The result is an EVENT_LOOKED. gdb runs in the background and is killed after LOOK_LIMIT_S. */
#ifndef PVMD_LOOK_H
#define PVMD_LOOK_H

#include "pvmd/state/daemon.h"

enum { LOOK_LIMIT_S = 20, LOOK_BYTES_MAX = 256 * 1024 };

performer perform_look;
/* Kills running debuggers without reporting a result. */
void looks_end(struct daemon *daemon);

#endif
