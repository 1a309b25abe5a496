/* SPDX-License-Identifier: BSD-3-Clause */
/* Leads a task to its daemon's libpvm3 if it would load one of another protocol, by its run path or
 * by LD_LIBRARY_PATH. That variable then gains a directory with nothing but PVM's libraries, and
 * keeps the order of the others. Any other task keeps its environment.
 *
 * A DT_RPATH comes before the variable, so such a program is refused when it enrols. */
#ifndef PVMD_TASKS_OWN_LIBRARY_H
#define PVMD_TASKS_OWN_LIBRARY_H

#include "base/arena.h"
#include "os/dir.h"

/* Call it before the event loop. */
void own_library_locate(const char *own_path, const struct host_dir *dir);
/* Returns the new LD_LIBRARY_PATH=... for the |program|, or nullptr if it needs none. |given| is
 * the value so far, or nullptr. It blocks, and any thread may call it. */
const char *own_library_variable(struct arena *arena, const char *program, const char *given);

#endif
