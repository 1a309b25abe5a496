/* SPDX-License-Identifier: BSD-3-Clause */
/* The common code of the processes of base/folder_service.h. */
#ifndef RUN_COPIES_PART_H
#define RUN_COPIES_PART_H

#include "base/folder_service.h"
#include "run/util/system.h"

#include <poll.h>

/* Sets the variables and signals of a task that belongs to no program. */
void part_prepare(void);
/* Does that, and enrols without holding the virtual machine. Returns the tid, or an error. */
int part_enrol(void);
/* Waits up to |timeout_ms| for a message, a signal or input on |fd|, which may be -1. Returns true
 * for the last. */
bool part_wait(int fd, int timeout_ms);
/* Writes the path at which this computer sees the very folder of |address|, or returns false. */
bool part_find_source(const struct folder_address *address, char path[PATH_BYTES]);
/* The key of run/software/borrowed.h for this host, which may share its computer with others. */
uint64_t part_software_key(const struct folder_address *address);
/* Waits for the processes that have begun in |folder|, as a slot does for those of a job. Returns
 * NULL, or the name of one that stays. */
const char *part_await_users(const char *folder);
bool part_has_users(const char *folder);

#endif
