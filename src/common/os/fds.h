/* SPDX-License-Identifier: BSD-3-Clause */
/* Reference-counted sets of descriptors, and their transfer through a socket (SCM_RIGHTS, unix(7)).
 * The count lets a queued frame carry the descriptors of a task that has already ended. For one
 * thread. */
#ifndef OS_FDS_H
#define OS_FDS_H

#include "system/descriptors.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/socket.h>
#include <sys/types.h>

enum { FDS_MAX = 3 };

struct fds {
    uint32_t references;
    size_t count;
    int items[FDS_MAX];
    bool is_offer;     /* a frame with them may come late or never (os/stream.h) */
    bool is_withdrawn; /* of an offer: it must not come late any more */
};

/* Sets O_NONBLOCK and FD_CLOEXEC. */
void fd_prepare(int fd);
/* True if a read or write on a non-blocking descriptor that failed with |error| may be repeated. */
bool fd_may_retry(int error);
/* Writes all |bytes|. Returns 0, or -1 with errno. Only with |must_end| does it wait for a
 * non-blocking |fd|; it gives up with EINTR when that function returns non-zero. */
int fd_write_all(int fd, const void *bytes, size_t length, int (*must_end)(void));
/* True if accept(2) failed with |error| for lack of descriptors or memory. The connection then
 * stays queued, so the caller must stop polling the socket for a while. */
bool fd_is_exhausted(int error);
/* Takes over |count| descriptors, at most FDS_MAX. Returns a set with one reference, or closes them
 * and returns NULL if out of memory. */
struct fds *fds_create(const int *items, size_t count);
struct fds *fds_hold(struct fds *fds);
/* Closes the descriptors with the last reference. Accepts NULL. */
void fds_drop(struct fds *fds);
/* The same, and sets |is_withdrawn|. */
void fds_withdraw(struct fds *fds);
void fds_close(const int *items, size_t count);

/* Like sendmsg(2), attaching |fds| (may be NULL) to the first byte. If the user has too many
 * descriptors in flight, the bytes go without them. */
ssize_t fds_send(int socket, struct msghdr *message, const struct fds *fds);
/* The same for a stream of frames. Such a loss sets |has_gap|, and no further descriptors go: one
 * read may bring both frames, and the reader would take them for those of the first. */
ssize_t fds_send_next(int socket, struct msghdr *message, const struct fds *fds, bool *has_gap);
/* Like read(2). Appends received descriptors to the *count in |items|; closes any beyond
 * FDS_MAX. */
ssize_t fds_receive(int socket, void *bytes, size_t length, int items[FDS_MAX], size_t *count);

#endif
