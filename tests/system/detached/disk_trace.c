/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Preloaded, it notes in the file $DISK_TRACE each change below the folder $DISK_ROOT, and each
 * synchronisation there, which it does not carry out. tests/lib/powercut.py reads that. With
 * $DISK_BY_FILES there is no syncfs(), as on the BSDs.
 *
 * If the file $DISK_FAULT is there, the next fsync() of a journal removes it, fails, and loses the
 * bytes since the last one, as on NFS. With $DISK_COARSE, lstat() gives whole seconds. With
 * $DISK_LOST, each syncfs() fails, and so does the fsync() of a file of that name.
 */
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

/* NOLINTBEGIN: the names of libc's parameters */

struct change {
    int trace; /* locked; -1 = the change is elsewhere */
    char path[2 * PATH_MAX];
};

static void name_fd(int fd, char path[PATH_MAX])
{
    char link[32];
    snprintf(link, sizeof(link), "/proc/self/fd/%d", fd);
    const ssize_t length = readlink(fd == AT_FDCWD ? "/proc/self/cwd" : link, path, PATH_MAX - 1);
    path[length < 0 ? 0 : length] = '\0';
}

static void name_at(int fd, const char *name, char path[2 * PATH_MAX])
{
    *path = '\0';
    if (*name != '/')
        name_fd(fd, path);
    snprintf(path + strlen(path), PATH_MAX, "%s%s", *name && *name != '/' ? "/" : "", name);
}

/* The lock puts the changes of all processes in one order. */
static void begin(struct change *change, int fd, const char *name)
{
    const char *root = getenv("DISK_ROOT"), *trace = getenv("DISK_TRACE");
    const int before = errno;
    change->trace = -1;
    name_at(fd, name, change->path);
    if (root && trace && strncmp(change->path, root, strlen(root)) == 0)
        change->trace = (int)syscall(SYS_openat, AT_FDCWD, trace, O_WRONLY | O_APPEND | O_CLOEXEC);
    while (change->trace >= 0 && flock(change->trace, LOCK_EX) < 0)
        continue;
    errno = before;
}

/* Notes the change if |result| is no failure, and returns that. */
static long end(struct change *change, long result, const char *kind, int fd, long long number,
                const void *bytes, size_t length)
{
    char head[sizeof(change->path) + 100];
    struct stat status = {0};
    const int failure = errno;
    if (change->trace < 0)
        return result;
    if (fd < 0 || fstat(fd, &status) < 0)
        lstat(change->path, &status);
    const int head_length = snprintf(head, sizeof(head), "%s %llu %lld %zu %s\n", kind,
                                     (unsigned long long)status.st_ino, number, length,
                                     change->path);
    if (result >= 0 && kind[0]) {
        syscall(SYS_write, change->trace, head, head_length);
        syscall(SYS_write, change->trace, bytes, length);
    }
    close(change->trace);
    errno = failure;
    return result;
}

/* ---- contents ---- */

ssize_t write(int fd, const void *bytes, size_t length)
{
    struct change change;
    begin(&change, fd, "");
    const long done = syscall(SYS_write, fd, bytes, length);
    const long long offset = change.trace < 0 ? 0 : lseek(fd, 0, SEEK_CUR) - done;
    return end(&change, done, "write", fd, offset, bytes, (size_t)done);
}

ssize_t pwrite64(int fd, const void *bytes, size_t length, off64_t offset)
{
    ssize_t (*real)(int, const void *, size_t, off64_t) = dlsym(RTLD_NEXT, "pwrite64");
    struct change change;
    begin(&change, fd, "");
    const long done = real(fd, bytes, length, offset);
    return end(&change, done, "write", fd, offset, bytes, (size_t)done);
}

int ftruncate64(int fd, off64_t length)
{
    int (*real)(int, off64_t) = dlsym(RTLD_NEXT, "ftruncate64");
    struct change change;
    begin(&change, fd, "");
    return (int)end(&change, real(fd, length), "truncate", fd, length, "", 0);
}

static bool loses_bytes(int fd, const char *path)
{
    static off_t synced;
    const char *fault = getenv("DISK_FAULT");
    if (!fault || !strstr(path, ".journal"))
        return false;
    const off_t from = synced;
    synced = lseek(fd, 0, SEEK_END);
    if (!from || from == synced || unlink(fault) < 0)
        return false;
    if (ftruncate(fd, from) < 0 || ftruncate(fd, synced) < 0)
        abort();
    errno = EDQUOT;
    return true;
}

int fsync(int fd)
{
    struct change change;
    begin(&change, fd, "");
    const char *lost = getenv("DISK_LOST"), *name = strrchr(change.path, '/');
    errno = EIO;
    if (lost && name && strcmp(name + 1, lost) == 0)
        return (int)end(&change, -1, "sync", fd, 0, "", 0);
    return (int)end(&change, loses_bytes(fd, change.path) ? -1 : 0, "sync", fd, 0, "", 0);
}

int syncfs(int fd)
{
    struct change change;
    begin(&change, fd, "");
    const bool fails = getenv("DISK_LOST") || getenv("DISK_BY_FILES");
    errno = getenv("DISK_LOST") ? EIO : ENOSYS;
    return (int)end(&change, fails ? -1 : 0, "syncfs", fd, 0, "", 0);
}

int lstat64(const char *name, struct stat64 *status)
{
    const int result = fstatat64(AT_FDCWD, name, status, AT_SYMLINK_NOFOLLOW);
    if (getenv("DISK_COARSE"))
        status->st_mtim.tv_nsec = status->st_ctim.tv_nsec = 0;
    return result;
}

/* ---- names ---- */

static int open_at(int folder, const char *name, int flags, mode_t mode)
{
    struct change change = {.trace = -1};
    if (flags & (O_CREAT | O_TRUNC))
        begin(&change, folder, name);
    const bool is_new = change.trace >= 0 && access(change.path, F_OK) < 0;
    const long fd = syscall(SYS_openat, folder, name, flags | O_LARGEFILE, mode);
    const char *kind = is_new ? "create" : flags & O_TRUNC ? "truncate" : "";
    return (int)end(&change, fd, kind, (int)fd, 0, "", 0);
}

int open64(const char *name, int flags, ...)
{
    va_list args;
    va_start(args, flags);
    const mode_t mode = va_arg(args, mode_t);
    va_end(args);
    return open_at(AT_FDCWD, name, flags, mode);
}

int open(const char *name, int flags, ...) __attribute__((alias("open64")));

int mkstemp64(char *name)
{
    int (*real)(char *) = dlsym(RTLD_NEXT, "mkstemp64");
    struct change change;
    begin(&change, AT_FDCWD, name);
    const int fd = real(name);
    name_at(AT_FDCWD, name, change.path);
    return (int)end(&change, fd, "create", fd, 0, "", 0);
}

/* A sanitizer makes the folder of its reports before the C library can be called. */
static bool is_loaded;

__attribute__((constructor)) static void load(void)
{
    is_loaded = true;
}

int mkdir(const char *name, mode_t mode)
{
    struct change change = {.trace = -1};
    if (is_loaded)
        begin(&change, AT_FDCWD, name);
    return (int)end(&change, syscall(SYS_mkdirat, AT_FDCWD, name, mode), "mkdir", -1, 0, "", 0);
}

int linkat(int from_folder, const char *from, int to_folder, const char *to, int flags)
{
    struct change change;
    begin(&change, to_folder, to);
    const long result = syscall(SYS_linkat, from_folder, from, to_folder, to, flags);
    return (int)end(&change, result, "link", -1, 0, "", 0);
}

int link(const char *from, const char *to)
{
    return linkat(AT_FDCWD, from, AT_FDCWD, to, 0);
}

int rename(const char *from, const char *to)
{
    char old[2 * PATH_MAX];
    struct change change;
    name_at(AT_FDCWD, from, old);
    begin(&change, AT_FDCWD, to);
    const int result = renameat(AT_FDCWD, from, AT_FDCWD, to);
    return (int)end(&change, result, "rename", -1, 0, old, strlen(old));
}

int unlinkat(int folder, const char *name, int flags)
{
    struct change change;
    begin(&change, folder, name);
    return (int)end(&change, syscall(SYS_unlinkat, folder, name, flags), "unlink", -1, 0, "", 0);
}

int unlink(const char *name)
{
    return unlinkat(AT_FDCWD, name, 0);
}

int rmdir(const char *name)
{
    return unlinkat(AT_FDCWD, name, AT_REMOVEDIR);
}

int remove(const char *name)
{
    return unlink(name) == 0 ? 0 : rmdir(name);
}

/* NOLINTEND */
