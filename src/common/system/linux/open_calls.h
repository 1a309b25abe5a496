/* SPDX-License-Identifier: BSD-3-Clause */
/* The system calls that use a file, for the watcher and for the library's syscall(). */
#ifndef SYSTEM_LINUX_OPEN_CALLS_H
#define SYSTEM_LINUX_OPEN_CALLS_H

#include "system/linux/open_notes.h"

#include <sys/syscall.h>

/* For the headers that come with glibc 2.17. Since Linux 5.1 a new call has one number. */
#if defined(__x86_64__) && !defined(SYS_statx)
#define SYS_statx 332
#elif defined(__aarch64__) && !defined(SYS_statx)
#define SYS_statx 291
#endif
#if defined(__x86_64__) && !defined(SYS_execveat)
#define SYS_execveat 322
#elif defined(__aarch64__) && !defined(SYS_execveat)
#define SYS_execveat 281
#endif

enum { CALL_ARGUMENTS = 6, CALL_NO_NUMBER = -1 };

struct system_call {
    int number, i386_number;
    enum call_kind kind;
    int flags;
    /* A letter for each argument: d and p for the directory and the path, D and P for those of the
     * source, f for a descriptor in place of a path, n for a size, and - for the others. Flags are
     * o for open(), h for openat2(), a for AT_*, r for renameat2(), and l for flock(). */
    char arguments[CALL_ARGUMENTS];
};

extern const struct system_call system_calls[];
extern const size_t system_call_count;

/* Returns nullptr for a call that uses no file. */
const struct system_call *calls_find(long number, bool is_i386);
/* Fills |call|, whose paths are then addresses in the caller. Without a path it concerns the
 * descriptor in |at|. For openat2(), it sets |how| to the address of the flags. Returns false if
 * there is nothing to note. */
bool calls_decode(const struct system_call *known, const unsigned long arguments[CALL_ARGUMENTS],
                  struct call *call, const uint64_t **how);

#endif
