/* SPDX-License-Identifier: BSD-3-Clause */
/* Uses eventfd(2). */
#include "system/doorbell.h"

#include <errno.h>
#include <fcntl.h>
#include <stdint.h>
#include <sys/eventfd.h>
#include <sys/stat.h>
#include <unistd.h>

int doorbell_open(int ends[2])
{
    ends[0] = ends[1] = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    return ends[0] < 0 ? -1 : 0;
}

/* An eventfd has no file type and accepts a write of eight bytes. */
bool doorbell_is_valid(int fd)
{
    struct stat status;
    const uint64_t nothing = 0;
    const int flags = fcntl(fd, F_GETFL);
    return flags >= 0 && fstat(fd, &status) == 0 && (status.st_mode & S_IFMT) == 0 &&
           fcntl(fd, F_SETFL, flags | O_NONBLOCK) == 0 && write(fd, &nothing, 8) == 8;
}

static bool add_one(int fd)
{
    const uint64_t one = 1;
    ssize_t written;
    do
        written = write(fd, &one, sizeof(one));
    while (written < 0 && errno == EINTR);
    return written > 0;
}

/* A full counter wakes no edge-triggered waiter, who never clears it. 255 rings fill it where qemu
 * emulates the other byte order, since it does not swap for a descriptor that was passed on. */
bool doorbell_ring(int fd)
{
    return add_one(fd) || (errno == EAGAIN && doorbell_clear(fd) && add_one(fd));
}

bool doorbell_clear(int fd)
{
    uint64_t count;
    ssize_t got;
    do
        got = read(fd, &count, sizeof(count));
    while (got < 0 && errno == EINTR);
    return got > 0;
}
