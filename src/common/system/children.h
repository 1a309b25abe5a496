/* SPDX-License-Identifier: BSD-3-Clause */
/* The ties between a process and its children. posix/ has none of them. */
#ifndef SYSTEM_CHILDREN_H
#define SYSTEM_CHILDREN_H

#include <stdbool.h>
#include <sys/types.h>

/* Makes this process the parent of its descendants that lose theirs, or returns false. */
bool children_adopt_orphans(void);
/* In a child: it gets SIGKILL when the thread that started it ends. Async-signal-safe. */
void children_die_with_parent(void);
/* A close-on-exec descriptor that becomes readable when the child |pid| has ended. Returns -1 and
 * errno: ENOTSUP if this build has none, anything else if the running kernel refuses. */
int children_end_descriptor(pid_t pid);

#endif
