/* SPDX-License-Identifier: BSD-3-Clause */
/* PVM's mailboxes hold the open ports and the published names, for the whole virtual machine. An
 * entry goes when its process ends. Other threads may use the library during these calls. If PVM
 * fails, they end the run. */
#ifndef RUNTIME_MAILBOX_H
#define RUNTIME_MAILBOX_H

#include <stddef.h>

/* Returns false if another process has the |name|. */
bool mailbox_put(const char *name, const void *bytes, size_t length);
/* Returns false unless there is an entry with at least |length| bytes. */
bool mailbox_get(const char *name, void *bytes, size_t length);
/* Returns false unless this process had the |name|. */
bool mailbox_remove(const char *name);

#endif
