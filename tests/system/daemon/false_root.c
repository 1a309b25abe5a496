/* SPDX-License-Identifier: BSD-3-Clause */
/* Preloaded: open() finds the files of logind and cgroups below $FALSE_ROOT. With
 * $FALSE_ROOT_PID only that process does. Any other file of /proc stays real unless it has a false
 * one. */
#undef _FORTIFY_SOURCE
#include <fcntl.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static bool is_false(const char *path)
{
    static const char *const prefixes[] = {"/proc/self/cgroup", "/sys/fs/cgroup/", "/etc/systemd/",
                                           "/var/lib/systemd/"};
    for (size_t i = 0; i < sizeof(prefixes) / sizeof(*prefixes); i++)
        if (strncmp(path, prefixes[i], strlen(prefixes[i])) == 0)
            return true;
    return false;
}

/* The headers give it the name that the product calls. */
/* NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name): those are reserved */
int open(const char *path, int flags, ...)
{
    char other[8192];
    va_list rest;
    va_start(rest, flags);
    const int mode = flags & O_CREAT || (flags & O_TMPFILE) == O_TMPFILE ? va_arg(rest, int) : 0;
    va_end(rest);
    const char *root = getenv("FALSE_ROOT");
    const char *pid = getenv("FALSE_ROOT_PID");
    if (!root || (pid && strtol(pid, NULL, 10) != getpid()))
        return openat(AT_FDCWD, path, flags, mode);
    snprintf(other, sizeof(other), "%s%s", root, path);
    const bool has_copy = strncmp(path, "/proc/", 6) == 0 && access(other, F_OK) == 0;
    return openat(AT_FDCWD, has_copy || is_false(path) ? other : path, flags, mode);
}
