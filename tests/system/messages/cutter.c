/* SPDX-License-Identifier: BSD-3-Clause */
/* For LD_PRELOAD: passes each TCP connection through a thread that breaks it after CUT_BYTES on
 * average. Acknowledged bytes in that thread are lost, as in a failing proxy. */
#include <dlfcn.h>
#include <errno.h>
#include <netinet/in.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

enum { PIECE_BYTES = 65536 };

typedef int (*connect_f)(int, const struct sockaddr *, socklen_t);

struct relay {
    int listener;
    struct sockaddr_storage to;
    socklen_t length;
    uint64_t left; /* bytes until the cut */
};

static connect_f real_connect(void)
{
    connect_f function;
    void *symbol = dlsym(RTLD_NEXT, "connect");
    memcpy(&function, &symbol, sizeof(function));
    return function;
}

/* Closed so that the other side gets a reset, and not what is still here. */
static void drop(int fd)
{
    const struct linger linger = {1, 0};
    setsockopt(fd, SOL_SOCKET, SO_LINGER, &linger, sizeof(linger));
    close(fd);
}

/* 1 = passed on, 0 = the end of the stream, -1 = broken. */
static int pass(int from, int to, uint64_t *left)
{
    static _Thread_local char bytes[PIECE_BYTES];
    const ssize_t got = read(from, bytes, sizeof(bytes));
    if (got <= 0)
        return got == 0 ? 0 : -1;
    if ((uint64_t)got > *left)
        return -1;
    *left -= (uint64_t)got;
    for (ssize_t done = 0, sent; done < got; done += sent) {
        sent = send(to, bytes + done, (size_t)(got - done), MSG_NOSIGNAL);
        if (sent <= 0)
            return -1;
    }
    return 1;
}

static void *run(void *argument)
{
    struct relay relay = *(struct relay *)argument;
    free(argument);
    const int near = accept(relay.listener, NULL, NULL);
    close(relay.listener);
    const int far = socket(relay.to.ss_family, SOCK_STREAM, 0);
    int status = real_connect()(far, (struct sockaddr *)&relay.to, relay.length) == 0 ? 1 : -1;
    while (status > 0) {
        struct pollfd fds[2] = {{.fd = near, .events = POLLIN}, {.fd = far, .events = POLLIN}};
        if (poll(fds, 2, -1) < 0)
            break;
        if (fds[0].revents)
            status = pass(near, far, &relay.left);
        else if (fds[1].revents)
            status = pass(far, near, &relay.left);
    }
    if (status == 0) {
        close(near);
        close(far);
    } else {
        drop(near);
        drop(far);
    }
    return NULL;
}

static uint64_t draw_bytes(void)
{
    static atomic_uint drawn;
    const char *average = getenv("CUT_BYTES");
    const uint64_t chance = (atomic_fetch_add(&drawn, 1) + 1) * UINT64_C(0x9e3779b97f4a7c15);
    return average ? (chance >> 33) % (2 * strtoull(average, NULL, 10)) : UINT64_MAX;
}

/* The way through a relay of its own; the address of that, or -1. */
static int relay_begin(const struct sockaddr *to, socklen_t length, struct sockaddr_in *name)
{
    socklen_t name_length = sizeof(*name);
    struct relay *relay = calloc(1, sizeof(*relay));
    pthread_t thread;
    sigset_t all, before;
    *name = (struct sockaddr_in){.sin_family = AF_INET};
    name->sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    if (!relay)
        return -1;
    relay->listener = socket(AF_INET, SOCK_STREAM, 0);
    relay->length = length;
    relay->left = draw_bytes();
    memcpy(&relay->to, to, length);
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    const int status = bind(relay->listener, (struct sockaddr *)name, sizeof(*name)) < 0 ||
                       listen(relay->listener, 1) < 0 ||
                       getsockname(relay->listener, (struct sockaddr *)name, &name_length) < 0 ||
                       pthread_create(&thread, NULL, run, relay) != 0;
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    if (status == 0)
        pthread_detach(thread);
    return status ? -1 : 0;
}

int connect(int fd, const struct sockaddr *to, socklen_t length)
{
    int type = 0;
    socklen_t type_length = sizeof(type);
    struct sockaddr_in name;
    struct sockaddr_in6 mapped = {.sin6_family = AF_INET6};
    getsockopt(fd, SOL_SOCKET, SO_TYPE, &type, &type_length);
    const int is_internet = to->sa_family == AF_INET || to->sa_family == AF_INET6;
    if (type != SOCK_STREAM || !is_internet || relay_begin(to, length, &name) < 0)
        return real_connect()(fd, to, length);
    if (to->sa_family == AF_INET6) {
        memcpy(mapped.sin6_addr.s6_addr, "\0\0\0\0\0\0\0\0\0\0\377\377", 12);
        memcpy(mapped.sin6_addr.s6_addr + 12, &name.sin_addr, 4);
        mapped.sin6_port = name.sin_port;
        return real_connect()(fd, (struct sockaddr *)&mapped, sizeof(mapped));
    }
    return real_connect()(fd, (struct sockaddr *)&name, sizeof(name));
}
