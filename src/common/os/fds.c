/* SPDX-License-Identifier: BSD-3-Clause */
/* Counts references to descriptors and passes them through UNIX sockets. */
#include "os/fds.h"

#include "base/check.h"
#include "base/mem.h"
#include "system/passing.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <string.h>
#include <unistd.h>

void fds_close(const int *items, size_t count)
{
    for (size_t i = 0; i < count; i++)
        close(items[i]);
}

void fd_prepare(int fd)
{
    fcntl(fd, F_SETFD, FD_CLOEXEC);
    fcntl(fd, F_SETFL, O_NONBLOCK);
}

bool fd_may_retry(int error)
{
    return error == EAGAIN || error == EWOULDBLOCK || error == EINTR;
}

int fd_write_all(int fd, const void *bytes, size_t length, int (*must_end)(void))
{
    for (size_t done = 0; done < length;) {
        const ssize_t written = write(fd, (const char *)bytes + done, length - done);
        if (written > 0)
            done += (size_t)written;
        else if (written < 0 && errno == EAGAIN && must_end)
            poll(&(struct pollfd){.fd = fd, .events = POLLOUT}, 1, -1);
        else if (written == 0 || errno != EINTR)
            return -1;
        if (done < length && must_end && must_end()) {
            errno = EINTR;
            return -1;
        }
    }
    return 0;
}

bool fd_is_exhausted(int error)
{
    return error == EMFILE || error == ENFILE || error == ENOBUFS || error == ENOMEM;
}

struct fds *fds_create(const int *items, size_t count)
{
    CHECK(count <= FDS_MAX);
    struct fds *fds = mem_calloc(1, sizeof(*fds));
    if (!fds) {
        fds_close(items, count);
        return NULL;
    }
    fds->references = 1;
    fds->count = count;
    memcpy(fds->items, items, count * sizeof(*items));
    return fds;
}

struct fds *fds_hold(struct fds *fds)
{
    if (fds)
        fds->references++;
    return fds;
}

void fds_drop(struct fds *fds)
{
    if (!fds || --fds->references > 0)
        return;
    fds_close(fds->items, fds->count);
    mem_free(fds);
}

void fds_withdraw(struct fds *fds)
{
    if (fds)
        fds->is_withdrawn = true;
    fds_drop(fds);
}

ssize_t fds_send_next(int socket, struct msghdr *message, const struct fds *fds, bool *has_gap)
{
    if (fds && fds->count && !*has_gap) {
        const ssize_t sent =
            passing_send(socket, message->msg_iov, message->msg_iovlen, fds->items, fds->count);
        if (sent >= 0 || errno != ETOOMANYREFS)
            return sent;
        *has_gap = true;
    }
    return passing_send(socket, message->msg_iov, message->msg_iovlen, NULL, 0);
}

ssize_t fds_send(int socket, struct msghdr *message, const struct fds *fds)
{
    return fds_send_next(socket, message, fds, &(bool){false});
}

ssize_t fds_receive(int socket, void *bytes, size_t length, int items[FDS_MAX], size_t *count)
{
    return passing_receive(socket, &(struct iovec){bytes, length}, 1, items, count, FDS_MAX);
}
