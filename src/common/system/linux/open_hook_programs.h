/* SPDX-License-Identifier: BSD-3-Clause */
/* The recorder's library follows each start of a program (system/open_hook.h). */
#ifndef SYSTEM_LINUX_OPEN_HOOK_PROGRAMS_H
#define SYSTEM_LINUX_OPEN_HOOK_PROGRAMS_H

/* For syscall(SYS_execve, ...). */
int programs_execute(const char *path, char *const *argv, char *const *environment);

#endif
