/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads a UNIX stream socket, and keeps the descriptors that come with its bytes. */
#ifndef LIBPVM_SCM_H
#define LIBPVM_SCM_H

#include "system/passing.h"

#include <stdint.h>
#include <sys/types.h>
#include <sys/uio.h>

enum { SCM_FDS_MAX = PASSING_MAX };

/* Received descriptors, oldest first. |until| is the stream position after the read that brought
 * one. */
struct scm_queue {
    struct {
        int fd;
        uint64_t until;
    } items[SCM_FDS_MAX];
    size_t count;
};

/* As readv(2). |position| counts the bytes read so far. Descriptors that overflow |queue| are
 * closed. */
ssize_t scm_read(int fd, struct iovec *vectors, int count, uint64_t position,
                 struct scm_queue *queue);
/* Hands the caller the |count| oldest descriptors. Returns 0, or -1 without a change if there are
 * fewer. */
int scm_take(struct scm_queue *queue, int *fds, size_t count);
/* Closes the descriptors that came before |position|. */
void scm_expire(struct scm_queue *queue, uint64_t position);

#endif
