/* SPDX-License-Identifier: BSD-3-Clause */
/* The programs that a task will find among the user's software (base/software.h). The daemon stays
 * outside those mounts, so it neither looks for such a program nor fetches it. */
#ifndef PVMD_TASKS_USERS_SOFTWARE_H
#define PVMD_TASKS_USERS_SOFTWARE_H

#include <stddef.h>

/* Call it once, before the event loop. */
void users_software_locate(const char *own_path);
/* Returns true and writes the |path| if a task with the FOLDER_VARIABLE |address|, which may be
 * nullptr, will see her |file|, or get it by --ship. Compute nodes see nothing. It blocks, and any
 * thread may call it. */
bool users_software_find(const char *address, const char *file, bool is_for_node, char *path,
                         size_t size_bytes);

#endif
