/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Tells whether daemons of a virtual machine exist on this computer, also while they have no names:
 * because they are ending, or because somebody removed their directories.
 *
 * Each daemon holds a read lock on one byte of the directory PVM_TMP itself, until it exits. User
 * and PVM_VMID choose the byte. Any user can take that lock, and a file system may refuse it, so
 * the answer is a reason to wait for a limited time and no more. The state is per process.
 */
#ifndef OS_PRESENCE_H
#define OS_PRESENCE_H

#include "os/dir.h"

/* Others see this process from now on. Call it again when PVM_TMP may have been replaced. */
void presence_declare(const struct host_dir *dir);
void presence_withdraw(void);
/* True if a daemon is present. For a process that is not declared itself. */
bool presence_of_others(const struct host_dir *dir);

#endif
