/* SPDX-License-Identifier: BSD-3-Clause */
/* See O_PATH in open(2), and the leases and open file description locks of fcntl(2). */
#include "system/served_file.h"

#include "base/str.h"

#include <sys/syscall.h>
#include <unistd.h>

int served_pin(int directory, const char *name)
{
    return openat(directory, name, O_PATH | O_NOFOLLOW | O_CLOEXEC);
}

int served_pin_again(int fd)
{
    return open(served_way(fd, (char[SERVED_WAY_BYTES]){}), O_PATH | O_CLOEXEC);
}

const char *served_way(int fd, char way[SERVED_WAY_BYTES])
{
    str_format(way, SERVED_WAY_BYTES, "/proc/self/fd/%d", fd);
    return way;
}

void served_locate(int fd, char *path, size_t size_bytes)
{
    const ssize_t length = readlink(served_way(fd, (char[SERVED_WAY_BYTES]){}), path,
                                    size_bytes - 1);
    path[length > 0 ? length : 0] = '\0';
}

int served_take_lease(int fd)
{
    return fcntl(fd, F_SETLEASE, F_RDLCK);
}

bool served_has_lease(int fd)
{
    return fcntl(fd, F_GETLEASE) == F_RDLCK;
}

void served_end_lease(int fd)
{
    fcntl(fd, F_SETLEASE, F_UNLCK);
}

int served_set_lock(int fd, struct flock *lock)
{
    return fcntl(fd, F_OFD_SETLK, lock);
}

int served_test_lock(int fd, struct flock *lock)
{
    return fcntl(fd, F_OFD_GETLK, lock);
}

ssize_t served_append(int fd, const void *bytes, size_t length)
{
    const int flags = fcntl(fd, F_GETFL);
    if (flags < 0 || fcntl(fd, F_SETFL, flags | O_APPEND) < 0)
        return -1;
    const ssize_t written = write(fd, bytes, length);
    return fcntl(fd, F_SETFL, flags) < 0 ? -1 : written;
}

int served_allocate(int fd, int mode, off_t offset, off_t length)
{
    return fallocate(fd, mode, offset, length);
}

int served_rename(int from_directory, const char *from, int to_directory, const char *to,
                  unsigned flags)
{
    return (int)syscall(SYS_renameat2, from_directory, from, to_directory, to, flags);
}
