/* SPDX-License-Identifier: BSD-3-Clause */
/* The proxy process: copies bytes and descriptors between a group of tasks and their daemon. */
#include "pvmd/common/proxy.h"

#include "base/mem.h"
#include "base/str.h"
#include "os/fds.h"
#include "os/loop.h"
#include "os/signals.h"
#include "os/unixsock.h"
#include "settings/settings.h"
#include "wire/frame.h"
#include "wire/msgs.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

enum { LANE_BYTES = 256 * 1024 };

/* One direction. The range [start, end) is still to be sent, |fds| with its first byte. */
struct lane {
    uint8_t *bytes;
    size_t start, end;
    struct fds *fds;
    bool has_ended;
    bool has_fds_gap; /* fds_send_next() */
};

/* A task's connection and ours to the daemon: lane i leads from ends[i] to the other. */
struct bridge {
    int ends[2];
    struct loop_watch *watches[2];
    struct lane lanes[2];
};

struct proxy {
    struct loop *loop;
    int own; /* our connection as a task */
};

/* ---- one connection ---- */

static void bridge_destroy(struct bridge *bridge)
{
    for (int i = 0; i < 2; i++) {
        loop_watch_close(bridge->watches[i]);
        close(bridge->ends[i]);
        fds_drop(bridge->lanes[i].fds);
        mem_free(bridge->lanes[i].bytes);
    }
    mem_free(bridge);
}

/* Returns 0, or -1 if the connection is broken. */
static int pass_on(struct lane *lane, int to)
{
    struct iovec piece = {lane->bytes + lane->start, lane->end - lane->start};
    struct msghdr message = {.msg_iov = &piece, .msg_iovlen = 1};
    const ssize_t sent = fds_send_next(to, &message, lane->fds, &lane->has_fds_gap);
    if (sent < 0)
        return fd_may_retry(errno) ? 0 : -1;
    lane->start += (size_t)sent;
    fds_drop(lane->fds);
    lane->fds = NULL;
    return 0;
}

static int pump(struct lane *lane, int from, int to)
{
    int items[FDS_MAX];
    size_t count = 0;
    if (lane->start < lane->end)
        return pass_on(lane, to);
    if (lane->has_ended)
        return 0;
    const ssize_t got = fds_receive(from, lane->bytes, LANE_BYTES, items, &count);
    if (got < 0)
        return fd_may_retry(errno) ? 0 : -1;
    if (got == 0) {
        lane->has_ended = true;
        shutdown(to, SHUT_WR);
        return 0;
    }
    lane->start = 0;
    lane->end = (size_t)got;
    lane->fds = count ? fds_create(items, count) : NULL;
    return count && !lane->fds ? -1 : pass_on(lane, to);
}

static void bridge_update_watches(struct bridge *bridge)
{
    for (int i = 0; i < 2; i++) {
        const struct lane *out = &bridge->lanes[i], *in = &bridge->lanes[!i];
        loop_watch_set(bridge->watches[i],
                       (out->start == out->end && !out->has_ended ? LOOP_READABLE : 0) |
                           (in->start < in->end ? LOOP_WRITABLE : 0));
    }
}

static void bridge_ready(void *context, int events)
{
    struct bridge *bridge = context;
    struct lane *lanes = bridge->lanes;
    const int failed = pump(&lanes[0], bridge->ends[0], bridge->ends[1]) < 0 ||
                       pump(&lanes[1], bridge->ends[1], bridge->ends[0]) < 0;
    const bool is_over = lanes[0].has_ended && lanes[1].has_ended &&
                         lanes[0].start == lanes[0].end && lanes[1].start == lanes[1].end;
    if (failed || is_over)
        bridge_destroy(bridge);
    else
        bridge_update_watches(bridge);
}

static void bridge_create(struct proxy *proxy, int task, int daemon)
{
    struct bridge *bridge = mem_calloc(1, sizeof(*bridge));
    if (!bridge) {
        close(task);
        close(daemon);
        return;
    }
    bridge->ends[0] = task;
    bridge->ends[1] = daemon;
    bool failed = false;
    for (int i = 0; i < 2; i++) {
        bridge->lanes[i].bytes = mem_alloc(LANE_BYTES);
        bridge->watches[i] =
            loop_watch_open(proxy->loop, bridge->ends[i], bridge_ready, bridge);
        failed = failed || !bridge->lanes[i].bytes || !bridge->watches[i];
    }
    if (failed)
        bridge_destroy(bridge);
    else
        bridge_update_watches(bridge);
}

/* ---- the daemon ---- */

/* The prefix is that of token files, so the daemon's cleanup removes the socket too. */
static void proxy_name(uint64_t ticket, char *name, size_t size_bytes)
{
    str_format(name, size_bytes, "join-%llu-proxy", (unsigned long long)ticket);
}

void proxy_path(const struct host_dir *dir, uint64_t ticket, char path[DIR_PATH_BYTES_MAX])
{
    char name[64];
    proxy_name(ticket, name, sizeof(name));
    str_format(path, DIR_PATH_BYTES_MAX, "%s/%s", dir->path, name);
}

int proxy_listen(const struct host_dir *dir, uint64_t ticket)
{
    char name[64], error[DIR_ERROR_BYTES];
    proxy_name(ticket, name, sizeof(name));
    return unixsock_listen(dir->path, name, error, sizeof(error));
}

int proxy_connect(const struct host_dir *dir, uint64_t ticket)
{
    char path[DIR_PATH_BYTES_MAX];
    proxy_path(dir, ticket, path);
    return unixsock_connect(path);
}

static void listener_ready(void *context, int events)
{
    struct proxy *proxy = context;
    int task;
    uint32_t pid, uid;
    while (unixsock_accept(STDIN_FILENO, &task, &pid, &uid) == UNIXSOCK_ACCEPTED) {
        const int daemon = unixsock_connect(settings_text(SETTING_PVMSOCK));
        if (daemon >= 0)
            bridge_create(proxy, task, daemon);
        else
            close(task);
    }
}

/* Discards messages sent to the proxy itself, and ends the proxy when the daemon is gone. */
static void own_ready(void *context, int events)
{
    struct proxy *proxy = context;
    char bytes[4096];
    ssize_t got;
    while ((got = recv(proxy->own, bytes, sizeof(bytes), 0)) > 0)
        continue;
    if (got == 0 || !fd_may_retry(errno))
        loop_stop(proxy->loop);
}

static int enrol(int fd)
{
    const char *cookie = settings_text(SETTING_PVMEPID);
    struct message message = {.type = TM_ENROL,
                              .tm_enrol = {.version = PROTOCOL_VERSION,
                                           .cookie = strtoull(cookie ? cookie : "", NULL, 10),
                                           .pid = (uint32_t)getpid(),
                                           .name = "proxy"}};
    uint8_t header[FRAME_HEADER_BYTES];
    struct frame frame = {.kind = FRAME_CONTROL};
    struct wr wr = {0};
    message_encode(&wr, &message);
    frame.body = (struct slice){.data = wr.bytes, .length = wr.length};
    frame_header_encode(&frame, header);
    const bool sent = !wr.bad &&
                      send(fd, header, sizeof(header), MSG_NOSIGNAL) == sizeof(header) &&
                      send(fd, wr.bytes, wr.length, MSG_NOSIGNAL) == (ssize_t)wr.length;
    wr_fini(&wr);
    return sent ? 0 : -1;
}

int proxy_main(void)
{
    struct proxy proxy = {.loop = loop_create(),
                          .own = unixsock_connect(settings_text(SETTING_PVMSOCK))};
    if (!proxy.loop || proxy.own < 0 || enrol(proxy.own) < 0) {
        fprintf(stderr, "pvmd: -relay is for a pvmd that starts a group on compute nodes\n");
        return 1;
    }
    if (!loop_watch_input(proxy.loop, proxy.own, own_ready, &proxy) ||
        !loop_watch_input(proxy.loop, STDIN_FILENO, listener_ready, &proxy))
        return 1;
    signals_release();
    loop_run(proxy.loop);
    return 0;
}
