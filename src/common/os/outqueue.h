/* SPDX-License-Identifier: BSD-3-Clause */
/* The ordered queue of frames for one task's socket, used by os/stream.c. It writes many frames per
 * system call and never blocks.
 *
 * A queued frame is a slice of the buffer it was read into. If the frames that must wait are a
 * small part of their buffer, the queue copies them. So a sleeping task's backlog costs little more
 * than its bytes. */
#ifndef OS_OUTQUEUE_H
#define OS_OUTQUEUE_H

#include "base/buf.h"
#include "os/fds.h"
#include "os/stream.h"

struct outqueue_item;
struct outqueue_postponed;

struct outqueue {
    struct outqueue_item *items; /* ring */
    size_t capacity;             /* power of two */
    size_t first;
    size_t count;
    size_t compacted; /* leading items already checked for copying */
    size_t written;   /* bytes of the first item already written */
    uint64_t bytes;   /* queued and not written */
    uint64_t written_total;
    bool has_fds_gap; /* fds_send_next() */
    struct outqueue_postponed *postponed; /* offers that the system has refused, newest first */
    uint64_t retry_ns;                    /* of these */
};

enum outqueue_result { OUTQUEUE_OK, OUTQUEUE_BLOCKED, OUTQUEUE_BROKEN };
typedef void (*outqueue_taken_f)(void *context, uint64_t bytes, struct stream_mark mark);

void outqueue_fini(struct outqueue *queue);
/* Takes references to |body| and |fds| (may be NULL). Returns 0, or -1 if out of memory. */
int outqueue_add(struct outqueue *queue, const uint8_t *header, size_t header_bytes,
                 struct slice body, struct fds *fds, struct stream_mark mark);
/* Writes up to about |bytes_max|. Calls |taken| for each run of whole frames with one mark. */
enum outqueue_result outqueue_write(struct outqueue *queue, int fd, size_t bytes_max,
                                    outqueue_taken_f taken, void *context);
/* Drops all frames and calls |taken| for them. */
void outqueue_drop_all(struct outqueue *queue, outqueue_taken_f taken, void *context);
void outqueue_drop_postponed(struct outqueue *queue);
/* These two do not count postponed frames. */
bool outqueue_is_empty(const struct outqueue *queue);
uint64_t outqueue_bytes(const struct outqueue *queue);

#endif
