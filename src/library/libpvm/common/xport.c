/* SPDX-License-Identifier: BSD-3-Clause */
/* Frames over a UNIX socket, with vectored writes and large reads. Frames are slices of the read
 * buffer; the rest of a large frame is read straight into a buffer of its own. */
#include "libpvm/common/xport.h"

#include "base/mem.h"
#include "base/str.h"
#include "libpvm/common/scm.h"
#include "system/descriptors.h"
#include "system/peer.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <string.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

enum {
    READ_BUFFER_BYTES = 64 * 1024,
    LARGE_BODY_BYTES = 8 * 1024, /* an incomplete body of this size gets its own buffer */
    TIMED_HEADER_BYTES = FRAME_HEADER_BYTES + FRAME_TIME_BYTES,
    PIECES_MAX = 64,
    SOCKET_BYTES_MIN = 128 * 1024, /* macOS begins with 8 KiB */
    BUSY_PAUSE_MS = 5
};

struct xport {
    int fd;
    enum xport_result ended; /* XPORT_OK while it lives */

    bool is_drained;    /* the last read emptied the socket, so skip the next */
    struct buf *buffer; /* bytes [start, end) are read ahead */
    size_t start;
    size_t end;

    struct frame_header header; /* of the current frame */
    uint64_t time;              /* likewise */
    struct buf *body;           /* if that is large and incomplete */
    size_t body_length; /* bytes of it that are there */

    uint64_t read;  /* bytes of the stream that were read */
    uint64_t taken; /* of these, in frames handed out */
    struct scm_queue came;
    int given[XPORT_FDS_MAX]; /* go with the next byte */
    size_t given_count;
};

int xport_descriptor(const struct xport *xport)
{
    return xport->fd;
}

static bool is_temporary(int error)
{
    return error == EAGAIN || error == EWOULDBLOCK || error == ENOBUFS || error == ENOMEM;
}

enum xport_result xport_send(struct xport *xport, const struct client_piece *pieces, size_t count,
                             size_t *sent)
{
    struct iovec vectors[PIECES_MAX];
    *sent = 0;
    if (xport->ended != XPORT_OK)
        return XPORT_LOST;
    count = MIN_OF(count, PIECES_MAX);
    for (size_t i = 0; i < count; i++)
        vectors[i] = (struct iovec){.iov_base = (void *)pieces[i].data,
                                    .iov_len = pieces[i].length};
    ssize_t written;
    while ((written = passing_send(xport->fd, vectors, count, xport->given,
                                   xport->given_count)) < 0) {
        if (errno == ETOOMANYREFS && xport->given_count)
            xport->given_count = 0;
        else if (errno != EINTR)
            break;
    }
    if (written < 0)
        /* |ended| stays unset, so that the peer's last frames can still be received. */
        return is_temporary(errno) ? XPORT_AGAIN : XPORT_LOST;
    *sent = (size_t)written;
    xport->given_count = 0;
    return XPORT_OK;
}

void xport_give(struct xport *xport, const int *fds, size_t count)
{
    CHECK(count <= XPORT_FDS_MAX);
    memcpy(xport->given, fds, count * sizeof(*fds));
    xport->given_count = count;
}

int xport_take(struct xport *xport, int *fds, size_t count)
{
    return scm_take(&xport->came, fds, count);
}

/* Makes room behind the bytes read ahead; a buffer that frames still point into is left to them. */
static int buffer_room(struct xport *xport)
{
    struct buf *buffer = xport->buffer;
    const size_t length = xport->end - xport->start;
    if (buffer && length == 0 && buffer->references == 1) {
        xport->start = xport->end = 0;
        return 0;
    }
    /* Enough room to complete any frame that is not large. */
    if (buffer && buffer->capacity - xport->end >= LARGE_BODY_BYTES + TIMED_HEADER_BYTES)
        return 0;
    struct buf *fresh = buf_create(READ_BUFFER_BYTES);
    if (!fresh)
        return -1;
    if (length)
        memcpy(fresh->data, buffer->data + xport->start, length);
    buf_drop(buffer);
    xport->buffer = fresh;
    xport->start = 0;
    xport->end = length;
    return 0;
}

/* One read: into the large body first, then ahead. */
static enum xport_result read_more(struct xport *xport)
{
    if (xport->ended != XPORT_OK)
        return xport->ended;
    if (buffer_room(xport) < 0)
        return XPORT_NO_MEMORY;
    struct iovec vectors[2];
    int count = 0;
    size_t missing = 0;
    if (xport->body) {
        missing = xport->header.length - xport->body_length;
        vectors[count++] = (struct iovec){xport->body->data + xport->body_length, missing};
    }
    vectors[count++] = (struct iovec){xport->buffer->data + xport->end,
                                      xport->buffer->capacity - xport->end};
    const size_t fds_before = xport->came.count;
    ssize_t got;
    do
        got = scm_read(xport->fd, vectors, count, xport->read, &xport->came);
    while (got < 0 && errno == EINTR);
    if (got < 0 && is_temporary(errno))
        return XPORT_AGAIN;
    if (got <= 0) {
        xport->ended = XPORT_LOST;
        return XPORT_LOST;
    }
    xport->read += (size_t)got;
    /* A read stops short at descriptors, even if more bytes are waiting. */
    xport->is_drained = (size_t)got < missing + xport->buffer->capacity - xport->end &&
                        xport->came.count == fds_before;
    const size_t into_body = MIN_OF((size_t)got, missing);
    xport->body_length += into_body;
    xport->end += (size_t)got - into_body;
    return XPORT_OK;
}

static enum xport_result hand_out_frame(const struct xport *xport, struct slice body,
                                        struct frame *frame)
{
    *frame = (struct frame){.kind = xport->header.kind,
                            .flags = xport->header.flags,
                            .source = xport->header.source,
                            .destination = xport->header.destination,
                            .sequence = xport->header.sequence,
                            .time = xport->time,
                            .body = body};
    return XPORT_OK;
}

/* The large body, when it is all there. */
static enum xport_result take_large(struct xport *xport, struct frame *frame)
{
    if (xport->body_length < xport->header.length)
        return XPORT_AGAIN;
    const struct slice body = {
        .buf = xport->body, .data = xport->body->data, .length = xport->header.length};
    xport->body = NULL;
    return hand_out_frame(xport, body, frame);
}

/* Moves the start of an incomplete large body, from |offset| of the buffer on, into its own. */
static enum xport_result begin_large(struct xport *xport, size_t offset)
{
    xport->body = buf_create(xport->header.length);
    if (!xport->body)
        return XPORT_NO_MEMORY;
    xport->body_length = xport->end - offset;
    memcpy(xport->body->data, xport->buffer->data + offset, xport->body_length);
    xport->start = xport->end;
    return XPORT_AGAIN;
}

/* Reads the next header and time. *body_offset is where the body begins in the buffer. */
static enum xport_result parse_header(struct xport *xport, size_t *body_offset)
{
    uint8_t header[FRAME_HEADER_BYTES];
    if (xport->end - xport->start < sizeof(header))
        return XPORT_AGAIN;
    const uint8_t *bytes = xport->buffer->data + xport->start;
    memcpy(header, bytes, sizeof(header));
    const bool is_timed = header[FRAME_FLAGS_OFFSET] & FRAME_TIMED;
    header[FRAME_FLAGS_OFFSET] &= (uint8_t)~FRAME_TIMED;
    if (frame_header_decode(header, &xport->header) < 0) {
        xport->ended = XPORT_BAD;
        return XPORT_BAD;
    }
    *body_offset = xport->start + (is_timed ? TIMED_HEADER_BYTES : FRAME_HEADER_BYTES);
    if (*body_offset > xport->end)
        return XPORT_AGAIN;
    struct rd rd = rd_init(bytes + FRAME_HEADER_BYTES, FRAME_TIME_BYTES);
    xport->time = is_timed ? rd_u64(&rd) : 0;
    return XPORT_OK;
}

/* A frame out of what was read ahead; AGAIN = more must be read. */
static enum xport_result take_frame(struct xport *xport, struct frame *frame)
{
    if (xport->body)
        return take_large(xport, frame);
    size_t offset;
    const enum xport_result parsed = parse_header(xport, &offset);
    if (parsed != XPORT_OK)
        return parsed;
    const size_t length = xport->header.length;
    if (xport->end - offset < length)
        return length < LARGE_BODY_BYTES ? XPORT_AGAIN : begin_large(xport, offset);
    xport->start = offset + length;
    const struct slice body = length ? slice_of(xport->buffer, offset, length) : (struct slice){0};
    return hand_out_frame(xport, body, frame);
}

enum xport_result xport_receive(struct xport *xport, struct frame *frame)
{
    if (xport->ended == XPORT_BAD)
        return XPORT_BAD;
    /* Close unclaimed descriptors of earlier frames. */
    if (xport->came.count)
        scm_expire(&xport->came, xport->taken);
    for (;;) {
        const enum xport_result result = take_frame(xport, frame);
        if (result == XPORT_OK)
            xport->taken = xport->read - (xport->end - xport->start);
        if (result != XPORT_AGAIN)
            return result;
        if (xport->is_drained) {
            xport->is_drained = false;
            return XPORT_AGAIN;
        }
        const enum xport_result filled = read_more(xport);
        if (filled != XPORT_OK)
            return filled;
    }
}

void xport_close(struct xport *xport)
{
    if (!xport)
        return;
    close(xport->fd);
    scm_expire(&xport->came, UINT64_MAX);
    buf_drop(xport->buffer);
    buf_drop(xport->body);
    mem_free(xport);
}

struct xport *xport_create(int fd)
{
    struct xport *xport = mem_calloc(1, sizeof(*xport));
    const int flags = fcntl(fd, F_GETFL);
    if (!xport || flags < 0 || fcntl(fd, F_SETFL, flags | O_NONBLOCK) < 0 ||
        fcntl(fd, F_SETFD, FD_CLOEXEC) < 0) {
        mem_free(xport);
        close(fd);
        return NULL;
    }
    xport->fd = fd;
    xport->ended = XPORT_OK;
    return xport;
}

/* A daemon holds the file "lock" beside its socket (os/dir.h). */
static bool is_served(const char *path)
{
    char lock_path[PATH_MAX];
    const char *slash = strrchr(path, '/');
    str_format(lock_path, sizeof(lock_path), "%.*slock", slash ? (int)(slash - path) + 1 : 0, path);
    int fd = open(lock_path, O_RDONLY | O_CLOEXEC);
    const bool is_held = fd >= 0 && flock(fd, LOCK_SH | LOCK_NB) < 0 && errno == EWOULDBLOCK;
    fd_close(&fd);
    return is_held;
}

static bool should_retry(const char *path)
{
    if (errno != ECONNREFUSED || !PEER_MAY_REFUSE_WHEN_BUSY)
        return errno == EINTR;
    const bool is_busy = is_served(path);
    if (is_busy)
        poll(NULL, 0, BUSY_PAUSE_MS);
    errno = ECONNREFUSED;
    return is_busy;
}

int unix_connect(const char *path)
{
    int fd = socket(AF_UNIX, SOCK_STREAM, 0);
    if (fd < 0)
        return -1;
    int status;
    do
        status = peer_connect(fd, path);
    while (status < 0 && should_retry(path));
    if (status == 0) {
        descriptors_widen_socket(fd, SO_SNDBUF, SOCKET_BYTES_MIN);
        descriptors_widen_socket(fd, SO_RCVBUF, SOCKET_BYTES_MIN);
        return fd;
    }
    fd_close(&fd);
    return -1;
}

struct xport *xport_connect(const char *path)
{
    const int fd = unix_connect(path);
    struct xport *xport = fd < 0 ? NULL : xport_create(fd);
    if (fd >= 0 && !xport)
        errno = ENOMEM;
    return xport;
}
