/* SPDX-License-Identifier: BSD-3-Clause */
/* For LD_PRELOAD: each directory named "project" seems to be the top of an sshfs mount. Its inode
 * is 1, and the ctime of its files is their mtime. While ~/full exists, no file can be made. */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

/* The C library gives its parameters reserved names.
 * NOLINTBEGIN(readability-inconsistent-declaration-parameter-name) */

#define REAL(name) ((__typeof__(&name))dlsym(RTLD_NEXT, #name))

enum { FUSE_MAGIC = 0x65735546 };
enum place { OUTSIDE, TOP, INSIDE };

static enum place place_of(const char *path)
{
    char top[PATH_MAX], real[PATH_MAX];
    const int failure = errno;
    const int length = snprintf(top, sizeof(top), "%s/project", getenv("HOME"));
    const int is_below = realpath(path, real) && strncmp(real, top, (size_t)length) == 0;
    errno = failure;
    if (!is_below)
        return OUTSIDE;
    return real[length] ? INSIDE : TOP;
}

static int disguise(int result, const char *path, struct stat64 *status)
{
    const enum place place = result == 0 ? place_of(path) : OUTSIDE;
    if (place != OUTSIDE)
        status->st_ctim = status->st_mtim;
    if (place == TOP)
        status->st_ino = 1;
    return result;
}

int stat64(const char *path, struct stat64 *status)
{
    return disguise(REAL(stat64)(path, status), path, status);
}

int lstat64(const char *path, struct stat64 *status)
{
    return disguise(REAL(lstat64)(path, status), path, status);
}

int statfs64(const char *path, struct statfs64 *facts)
{
    const int result = REAL(statfs64)(path, facts);
    if (result == 0 && place_of(path) != OUTSIDE)
        facts->f_type = FUSE_MAGIC;
    return result;
}

int open64(const char *path, int flags, ...)
{
    char full[PATH_MAX];
    va_list args;
    va_start(args, flags);
    const mode_t mode = flags & O_CREAT ? va_arg(args, mode_t) : 0;
    va_end(args);
    snprintf(full, sizeof(full), "%s/full", getenv("HOME"));
    if (flags & O_CREAT && *path != '/' && place_of(".") == TOP && access(full, F_OK) == 0) {
        errno = ENOSPC;
        return -1;
    }
    return REAL(open64)(path, flags, mode);
}

/* NOLINTEND(readability-inconsistent-declaration-parameter-name) */
