/* SPDX-License-Identifier: BSD-3-Clause */
/* No mount needs a server here. */
#include "system/served_file.h"

#include <errno.h>

static int refuse(void)
{
    errno = ENOSYS;
    return -1;
}

int served_pin(int directory, const char *name)
{
    return refuse();
}

int served_pin_again(int fd)
{
    return refuse();
}

const char *served_way(int fd, char way[SERVED_WAY_BYTES])
{
    *way = '\0';
    return way;
}

void served_locate(int fd, char *path, size_t size_bytes)
{
    *path = '\0';
}

int served_take_lease(int fd)
{
    return refuse();
}

bool served_has_lease(int fd)
{
    return false;
}

void served_end_lease(int fd)
{
}

int served_set_lock(int fd, struct flock *lock)
{
    return refuse();
}

int served_test_lock(int fd, struct flock *lock)
{
    return refuse();
}

uint64_t served_find_mount(pid_t pid, uint64_t inode)
{
    return 0;
}

bool served_may_be_open(uint64_t mount, uint64_t inode)
{
    return true;
}

ssize_t served_append(int fd, const void *bytes, size_t length)
{
    return refuse();
}

int served_allocate(int fd, int mode, off_t offset, off_t length)
{
    return refuse();
}

int served_rename(int from_directory, const char *from, int to_directory, const char *to,
                  unsigned flags)
{
    return refuse();
}
