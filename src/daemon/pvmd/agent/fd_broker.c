/* SPDX-License-Identifier: BSD-3-Clause */
/* Stores the descriptors of tasks and passes them to other tasks of their node. */
#include "pvmd/agent/fd_broker.h"

#include "base/each.h"
#include "base/mem.h"
#include "base/str.h"
#include "os/dir.h"
#include "os/fds.h"
#include "os/unixsock.h"
#include "wire/rw.h"

#include <errno.h>
#include <unistd.h>

enum { TID_BYTES = 4 };

struct client {
    struct broker *broker;
    int fd;
    struct loop_watch *watch; /* NULL = the slot is free */
    uint32_t tid;
    struct fds *left; /* the deposited descriptors, or NULL */
};

struct broker {
    struct loop *loop;
    int listener;
    struct loop_watch *watch;
    char path[DIR_PATH_BYTES_MAX];
    size_t clients_max;
    struct client clients[];
};

static void client_close(struct client *client)
{
    if (!client->watch)
        return;
    loop_watch_close(client->watch);
    close(client->fd);
    fds_drop(client->left);
    *client = (struct client){0};
}

static void send_fds(const struct broker *broker, uint32_t tid, int to)
{
    uint8_t byte = 0;
    struct iovec vector = {&byte, 1};
    struct msghdr message = {.msg_iov = &vector, .msg_iovlen = 1};
    ARRAY_EACH(client, broker->clients, broker->clients_max) {
        if (client->left && client->tid == tid) {
            fds_send(to, &message, client->left);
            return;
        }
    }
}

static void client_ready(void *context, int events)
{
    struct client *client = context;
    uint8_t bytes[TID_BYTES];
    int items[FDS_MAX];
    size_t count = 0;
    const ssize_t got = fds_receive(client->fd, bytes, sizeof(bytes), items, &count);
    if (got < 0 && fd_may_retry(errno))
        return;
    struct rd rd = rd_init(bytes, got > 0 ? (size_t)got : 0);
    const uint32_t tid = rd_u32(&rd);
    if (rd_ok(&rd) && count == FDS_MAX && !client->left) {
        client->tid = tid;
        client->left = fds_create(items, count);
        return;
    }
    if (rd_ok(&rd) && count == 0)
        send_fds(client->broker, tid, client->fd);
    fds_close(items, count);
    client_close(client);
}

static void client_accept(struct broker *broker, int fd)
{
    struct client *client = broker->clients;
    while (client < broker->clients + broker->clients_max && client->watch)
        client++;
    struct loop_watch *watch = NULL;
    if (client < broker->clients + broker->clients_max)
        watch = loop_watch_input(broker->loop, fd, client_ready, client);
    if (!watch) {
        close(fd);
        return;
    }
    *client = (struct client){.broker = broker, .fd = fd, .watch = watch};
}

static void listener_ready(void *context, int events)
{
    struct broker *broker = context;
    int fd;
    uint32_t pid, uid;
    while (unixsock_accept(broker->listener, &fd, &pid, &uid) == UNIXSOCK_ACCEPTED)
        client_accept(broker, fd);
}

static void stop_listening(struct broker *broker)
{
    if (broker->listener >= 0)
        unlink(broker->path);
    loop_close_watched(&broker->watch, &broker->listener);
}

int broker_listen(struct broker *broker, const char *directory)
{
    char error[DIR_ERROR_BYTES];
    stop_listening(broker);
    broker->listener = unixsock_listen(directory, "shelf", error, sizeof(error));
    if (broker->listener >= 0)
        broker->watch = loop_watch_input(broker->loop, broker->listener, listener_ready, broker);
    if (!broker->watch) {
        stop_listening(broker);
        return -1;
    }
    return 0;
}

struct broker *broker_open(struct loop *loop, const char *directory, size_t clients_max)
{
    struct broker *broker = mem_calloc(1, sizeof(*broker) + clients_max * sizeof(struct client));
    if (!broker)
        return NULL;
    broker->loop = loop;
    broker->clients_max = clients_max;
    broker->listener = -1;
    str_format(broker->path, sizeof(broker->path), "%s/shelf", directory);
    if (broker_listen(broker, directory) == 0)
        return broker;
    mem_free(broker);
    return NULL;
}

void broker_close(struct broker *broker)
{
    if (!broker)
        return;
    ARRAY_EACH(client, broker->clients, broker->clients_max)
        client_close(client);
    stop_listening(broker);
    mem_free(broker);
}
