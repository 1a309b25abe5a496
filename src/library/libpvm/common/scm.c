/* SPDX-License-Identifier: BSD-3-Clause */
/* Passes descriptors over a UNIX socket. */
#include "libpvm/common/scm.h"

#include <string.h>
#include <unistd.h>

ssize_t scm_read(int fd, struct iovec *vectors, int count, uint64_t position,
                 struct scm_queue *queue)
{
    int fds[SCM_FDS_MAX];
    size_t came = 0;
    const ssize_t got = passing_receive(fd, vectors, (size_t)count, fds, &came,
                                        SCM_FDS_MAX - queue->count);
    for (size_t i = 0; i < came; i++) {
        queue->items[queue->count].fd = fds[i];
        queue->items[queue->count++].until = position + (uint64_t)got;
    }
    return got;
}

int scm_take(struct scm_queue *queue, int *fds, size_t count)
{
    if (queue->count < count)
        return -1;
    for (size_t i = 0; i < count; i++)
        fds[i] = queue->items[i].fd;
    queue->count -= count;
    memmove(queue->items, queue->items + count, queue->count * sizeof(queue->items[0]));
    return 0;
}

void scm_expire(struct scm_queue *queue, uint64_t position)
{
    size_t old = 0;
    while (old < queue->count && queue->items[old].until <= position)
        close(queue->items[old++].fd);
    queue->count -= old;
    memmove(queue->items, queue->items + old, queue->count * sizeof(queue->items[0]));
}
