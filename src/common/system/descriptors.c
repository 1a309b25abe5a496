/* SPDX-License-Identifier: BSD-3-Clause */
/* Closes descriptors one by one where the system cannot close a range, sizes buffers, and
 * marks pipes. */
#include "system/descriptors.h"

#include "base/check.h"

#include <poll.h>
#include <stdbool.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

enum { CLOSE_MAX_FALLBACK = 65536, CLOSE_BATCH = 1024 };

/* One poll() tells for many numbers which are open. It misses those of O_PATH, which can neither be
 * read nor written. */
static void close_open(int first, int count)
{
    struct pollfd fds[CLOSE_BATCH];
    for (int i = 0; i < count; i++)
        fds[i] = (struct pollfd){.fd = first + i};
    const bool is_known = poll(fds, (nfds_t)count, 0) >= 0;
    for (int i = 0; i < count; i++)
        if (!(is_known && fds[i].revents & POLLNVAL))
            close(fds[i].fd);
}

void descriptors_close(int first, int last)
{
    if (first > last || descriptors_close_at_once(first, last) == 0)
        return;
    long limit = sysconf(_SC_OPEN_MAX);
    if (limit < 0 || limit > CLOSE_MAX_FALLBACK)
        limit = CLOSE_MAX_FALLBACK;
    if (last < limit)
        limit = last + 1;
    for (int fd = first; fd < limit; fd += CLOSE_BATCH)
        close_open(fd, (int)MIN_OF(limit - fd, CLOSE_BATCH));
}

void descriptors_close_others(const int *kept, size_t count)
{
    for (int first = 0;;) {
        int next_kept = INT32_MAX;
        for (size_t i = 0; i < count; i++)
            if (kept[i] >= first && kept[i] < next_kept)
                next_kept = kept[i];
        if (next_kept == INT32_MAX) {
            descriptors_close(first, INT32_MAX);
            return;
        }
        descriptors_close(first, next_kept - 1);
        first = next_kept + 1;
    }
}

void descriptors_widen_socket(int fd, int option, int size_bytes)
{
    int present = 0;
    socklen_t length = sizeof(present);
    getsockopt(fd, SOL_SOCKET, option, &present, &length);
    while (size_bytes > present &&
           setsockopt(fd, SOL_SOCKET, option, &size_bytes, sizeof(size_bytes)) < 0)
        size_bytes /= 2;
}

void descriptors_mark_idle(int read_fd, bool is_idle)
{
    (void)fchmod(read_fd, S_IRUSR | S_IWUSR | (is_idle ? S_IXUSR : 0));
}

/* The order matters: if the reader has emptied the pipe, it has cleared the mark before. */
bool descriptors_is_idle(int write_fd)
{
    struct stat status;
    int unread_bytes;
    const bool is_empty = ioctl(write_fd, FIONREAD, &unread_bytes) == 0 && unread_bytes == 0;
    if (fstat(write_fd, &status) < 0 || S_ISREG(status.st_mode) || S_ISCHR(status.st_mode))
        return true;
    return is_empty && S_ISFIFO(status.st_mode) && (status.st_mode & S_IXUSR);
}
