/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads the links in /proc/self/fd. */
#include "system/own_files.h"

#include "base/str.h"

#include <dirent.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <unistd.h>

bool own_files_each_written(void (*visit)(int fd, const char *path, const struct stat *status))
{
    char path[PATH_MAX];
    struct stat status;
    DIR *folder = opendir("/proc/self/fd");
    if (!folder)
        return false;
    for (const struct dirent *entry; (entry = readdir(folder));) {
        const int fd = (int)strtol(entry->d_name, NULL, 10);
        if (*entry->d_name == '.' || fstat(fd, &status) < 0 || !S_ISREG(status.st_mode) ||
            status.st_nlink == 0 || (fcntl(fd, F_GETFL) & O_ACCMODE) == O_RDONLY)
            continue;
        const ssize_t length = readlinkat(dirfd(folder), entry->d_name, path, sizeof(path) - 1);
        path[MAX_OF(length, 0)] = '\0';
        if (*path == '/' && !str_has_prefix(path, "/proc/") && !str_has_prefix(path, "/sys/"))
            visit(fd, path, &status);
    }
    closedir(folder);
    return true;
}

/* F_GETLK would pass over the locks of this process. */
int own_files_reopen(int fd)
{
    char link[sizeof("/proc/self/fd/2147483647")];
    struct flock lock = {.l_type = F_WRLCK, .l_whence = SEEK_SET};
    if (fcntl(fd, F_OFD_GETLK, &lock) == 0 && lock.l_type != F_UNLCK)
        return -1;
    str_format(link, sizeof(link), "/proc/self/fd/%d", fd);
    return open(link, O_RDONLY | O_CLOEXEC);
}

bool own_files_read_memory(void *copy, const void *memory, size_t length)
{
    const int fd = open("/proc/self/mem", O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return false;
    const ssize_t got = pread(fd, copy, length, (off_t)(uintptr_t)memory);
    close(fd);
    return got == (ssize_t)length;
}
