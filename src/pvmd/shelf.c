/* SPDX-License-Identifier: BSD-3-Clause */
/* Descriptors of tasks for others of their node: see the header. */
#include "pvmd/shelf.h"

#include "base/check.h"
#include "base/mem.h"
#include "base/str.h"
#include "os/dir.h"
#include "os/fds.h"
#include "os/unixsock.h"
#include "wire/rw.h"

#include <errno.h>
#include <unistd.h>

enum { TID_BYTES = 4, VISITORS_MAX = 64 /* a program may fork, and its children be tasks too */ };

struct visitor {
    struct shelf *shelf;
    int fd;
    struct loop_watch *watch; /* NULL: nobody */
    uint32_t tid;
    struct fds *left; /* NULL: none */
};

struct shelf {
    struct loop *loop;
    int listener;
    struct loop_watch *watch;
    char path[DIR_PATH_BYTES_MAX];
    struct visitor visitors[VISITORS_MAX];
};

static void see_off(struct visitor *visitor)
{
    if (!visitor->watch)
        return;
    loop_watch_close(visitor->watch);
    close(visitor->fd);
    fds_drop(visitor->left);
    *visitor = (struct visitor){0};
}

static void hand_out(const struct shelf *shelf, uint32_t tid, int to)
{
    uint8_t byte = 0;
    struct iovec vector = {&byte, 1};
    struct msghdr message = {.msg_iov = &vector, .msg_iovlen = 1};
    for (size_t i = 0; i < VISITORS_MAX; i++) {
        if (shelf->visitors[i].left && shelf->visitors[i].tid == tid) {
            fds_send(to, &message, shelf->visitors[i].left);
            return;
        }
    }
}

static void visitor_ready(void *context, int events)
{
    struct visitor *visitor = context;
    uint8_t bytes[TID_BYTES];
    int items[FDS_MAX];
    size_t count = 0;
    (void)events;
    const ssize_t got = fds_receive(visitor->fd, bytes, sizeof(bytes), items, &count);
    if (got < 0 && (errno == EAGAIN || errno == EINTR))
        return;
    struct rd rd = rd_init(bytes, got > 0 ? (size_t)got : 0);
    const uint32_t tid = rd_u32(&rd);
    if (rd_ok(&rd) && count == FDS_MAX && !visitor->left) {
        visitor->tid = tid;
        visitor->left = fds_create(items, count);
        return;
    }
    if (rd_ok(&rd) && count == 0)
        hand_out(visitor->shelf, tid, visitor->fd);
    fds_close(items, count);
    see_off(visitor);
}

static void let_in(struct shelf *shelf, int fd)
{
    struct visitor *visitor = shelf->visitors;
    while (visitor < shelf->visitors + VISITORS_MAX && visitor->watch)
        visitor++;
    struct loop_watch *watch = NULL;
    if (visitor < shelf->visitors + VISITORS_MAX)
        watch = loop_watch_open(shelf->loop, fd, visitor_ready, visitor);
    if (!watch) {
        close(fd);
        return;
    }
    *visitor = (struct visitor){.shelf = shelf, .fd = fd, .watch = watch};
    loop_watch_set(watch, LOOP_READABLE);
}

static void listener_ready(void *context, int events)
{
    struct shelf *shelf = context;
    int fd;
    uint32_t pid, uid;
    (void)events;
    while (unixsock_accept(shelf->listener, &fd, &pid, &uid) == UNIXSOCK_ACCEPTED)
        let_in(shelf, fd);
}

static void stop_listening(struct shelf *shelf)
{
    loop_watch_close(shelf->watch);
    if (shelf->listener >= 0) {
        close(shelf->listener);
        unlink(shelf->path);
    }
    shelf->watch = NULL;
    shelf->listener = -1;
}

int shelf_listen(struct shelf *shelf, const char *directory)
{
    char error[DIR_ERROR_BYTES];
    stop_listening(shelf);
    shelf->listener = unixsock_listen(directory, "shelf", error, sizeof(error));
    if (shelf->listener >= 0)
        shelf->watch = loop_watch_open(shelf->loop, shelf->listener, listener_ready, shelf);
    if (!shelf->watch) {
        stop_listening(shelf);
        return -1;
    }
    loop_watch_set(shelf->watch, LOOP_READABLE);
    return 0;
}

struct shelf *shelf_open(struct loop *loop, const char *directory)
{
    struct shelf *shelf = mem_calloc(1, sizeof(*shelf));
    if (!shelf)
        return NULL;
    shelf->loop = loop;
    shelf->listener = -1;
    str_format(shelf->path, sizeof(shelf->path), "%s/shelf", directory);
    if (shelf_listen(shelf, directory) == 0)
        return shelf;
    mem_free(shelf);
    return NULL;
}

void shelf_close(struct shelf *shelf)
{
    if (!shelf)
        return;
    for (size_t i = 0; i < VISITORS_MAX; i++)
        see_off(&shelf->visitors[i]);
    stop_listening(shelf);
    mem_free(shelf);
}
