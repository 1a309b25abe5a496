/* SPDX-License-Identifier: BSD-3-Clause */
/* For LD_PRELOAD: the folder FILE_SERVER seems to be on NFS.
 *
 * - While FILE_SERVER.away exists, every call that touches the folder waits, after adding a line
 *   to FILE_SERVER.waiting.
 * - A name that begins with "new" is missing until its folder has been opened.
 * - If the thread of an event loop touches the folder, FILE_SERVER.loop gets a line. */
#undef _FILE_OFFSET_BITS
#undef _FORTIFY_SOURCE
#include <dirent.h>
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/vfs.h>
#include <unistd.h>

/* The C library gives its parameters reserved names.
 * NOLINTBEGIN(readability-inconsistent-declaration-parameter-name) */

#define REAL(name) ((__typeof__(&name))dlsym(RTLD_NEXT, #name))

static char server[PATH_MAX / 2];
static _Thread_local bool is_loop; /* a child of vfork() shares it, as it shares the wait */

static void leave_loop(void)
{
    is_loop = false;
}

__attribute__((constructor)) static void begin(void)
{
    snprintf(server, sizeof(server), "%s", getenv("FILE_SERVER") ? getenv("FILE_SERVER") : "");
    pthread_atfork(NULL, NULL, leave_loop);
}

static bool has(const char *path, size_t length, const char *ending)
{
    char whole[2 * PATH_MAX];
    snprintf(whole, sizeof(whole), "%.*s%s", (int)length, path, ending);
    return syscall(SYS_faccessat, AT_FDCWD, whole, F_OK) == 0;
}

static void append(const char *path, const char *ending, const char *line)
{
    char whole[2 * PATH_MAX];
    snprintf(whole, sizeof(whole), "%s%s", path, ending);
    const long fd = syscall(SYS_openat, AT_FDCWD, whole, O_WRONLY | O_APPEND | O_CREAT, 0666);
    syscall(SYS_write, fd, line, strlen(line));
    syscall(SYS_close, fd);
}

/* Writes the |whole| path, and returns true if it is on the server. */
static bool is_served(const char *path, char whole[PATH_MAX])
{
    char here[PATH_MAX / 2] = "";
    memset(whole, 0, PATH_MAX);
    if (strncmp(path, "/proc/self/", strlen("/proc/self/")) == 0)
        syscall(SYS_readlinkat, AT_FDCWD, path, whole, PATH_MAX - 1);
    else if (*path == '/' || getcwd(here, sizeof(here)))
        snprintf(whole, PATH_MAX, "%s%s%s", here, *here ? "/" : "", path);
    return *server && strncmp(whole, server, strlen(server)) == 0;
}

/* Returns false with errno if |path| is to be missing. */
static bool touch(const char *call, const char *path)
{
    char whole[PATH_MAX], line[2 * PATH_MAX];
    if (!*server || !is_served(path, whole)) /* a sanitizer calls mkdir() before begin() */
        return true;
    snprintf(line, sizeof(line), "%s %s\n", call, whole);
    if (is_loop)
        append(server, ".loop", line);
    if (has(server, strlen(server), ".away"))
        append(server, ".waiting", line);
    while (has(server, strlen(server), ".away"))
        poll(NULL, 0, 50);
    for (const char *at = whole + strlen(server); (at = strstr(at, "/new")); at++) {
        if (!has(whole, (size_t)(at - whole), "/.opened")) {
            errno = ENOENT;
            return false;
        }
    }
    return true;
}

#define WRAP(type, failure, name, parameters, ...)                                                 \
    type name parameters                                                                           \
    {                                                                                              \
        return touch(#name, path) ? REAL(name)(__VA_ARGS__) : (failure);                           \
    }

WRAP(int, -1, access, (const char *path, int mode), path, mode)
WRAP(int, -1, chdir, (const char *path), path)
WRAP(int, -1, execve, (const char *path, char *const argv[], char *const all[]), path, argv, all)
WRAP(int, -1, lstat64, (const char *path, struct stat64 *status), path, status)
WRAP(int, -1, mkdir, (const char *path, mode_t mode), path, mode)
WRAP(int, -1, stat64, (const char *path, struct stat64 *status), path, status)
WRAP(int, -1, unlink, (const char *path), path)
WRAP(DIR *, NULL, opendir, (const char *path), path)
WRAP(FILE *, NULL, fopen64, (const char *path, const char *mode), path, mode)
WRAP(char *, NULL, realpath, (const char *path, char *real), path, real)

int open64(const char *path, int flags, ...)
{
    char whole[PATH_MAX];
    va_list more;
    va_start(more, flags);
    const int mode = flags & O_CREAT ? va_arg(more, int) : 0;
    va_end(more);
    if (!touch("open", path))
        return -1;
    if (flags & O_DIRECTORY && is_served(path, whole))
        append(whole, "/.opened", "");
    return REAL(open64)(path, flags, mode);
}

int statfs64(const char *path, struct statfs64 *facts)
{
    char whole[PATH_MAX];
    if (!touch("statfs", path) || REAL(statfs64)(path, facts) < 0)
        return -1;
    facts->f_type = is_served(path, whole) ? 0x6969 : facts->f_type;
    return 0;
}

ssize_t write(int fd, const void *bytes, size_t length)
{
    char path[64];
    snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
    touch("write", path);
    return syscall(SYS_write, fd, bytes, length);
}

int epoll_wait(int fd, struct epoll_event *events, int count, int limit_ms)
{
    return epoll_pwait(fd, events, count, limit_ms, NULL);
}

int epoll_pwait(int fd, struct epoll_event *events, int count, int limit_ms, const sigset_t *mask)
{
    is_loop = strcmp(program_invocation_short_name, "pvmd") == 0;
    return REAL(epoll_pwait)(fd, events, count, limit_ms, mask);
}

/* NOLINTEND(readability-inconsistent-declaration-parameter-name) */
