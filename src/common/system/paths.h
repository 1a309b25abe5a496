/* SPDX-License-Identifier: BSD-3-Clause */
/* Paths of Linux that users type or are told of; a user of another system may type them too. And
 * the program that opens a browser. */
#ifndef SYSTEM_PATHS_H
#define SYSTEM_PATHS_H

#define PATH_PROCESSES "/proc/"
#define PATH_OWN_DESCRIPTORS "/proc/self/fd/"
#define PATH_OWN_PROGRAM "/proc/self/exe"
#define PATH_DEBUGGER_RULE "/proc/sys/kernel/yama/ptrace_scope"

#ifdef __APPLE__
#define PATH_OPENER "open"
#define OPENER_NEEDS_DISPLAY 0
#else
#define PATH_OPENER "xdg-open"
#define OPENER_NEEDS_DISPLAY 1
#endif

#endif
