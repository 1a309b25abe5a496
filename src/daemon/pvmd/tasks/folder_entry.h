/* SPDX-License-Identifier: BSD-3-Clause */
/* Starts a task that has inherited a folder through the entry of base/folder_service.h. */
#ifndef PVMD_TASKS_FOLDER_ENTRY_H
#define PVMD_TASKS_FOLDER_ENTRY_H

#include "os/child.h"
#include "pvmd/state/daemon.h"

/* The FOLDER_VARIABLE of |child|, or NULL if it has none. */
const char *folder_entry_address(const struct child_start *child);
/* Changes |request| and |child|, if that has an address. Returns 0, or -1 without
 * memory. */
int folder_entry_prepare(struct daemon *daemon, struct child_start *child,
                         struct child_request *request);

#endif
