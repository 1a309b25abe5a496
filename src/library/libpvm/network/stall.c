/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Finds connections of direct routes that stand still (docs/dev/datapath.md, "Between hosts").
 *
 * A timer runs while the other host has not acknowledged all that was written. It has a slot like a
 * socket, so it also wakes a program that sleeps on pvm_getfds(). A stalled connection is not
 * closed: the outage may end, and it may hold the last messages of a task that was killed.
 */
#include "libpvm/network/stall.h"

#include "libpvm/common/clock.h"
#include "libpvm/wait/wait.h"
#include "system/waitset.h"

enum {
    CHECK_NS = 100 * 1000 * 1000,
    STALL_NS = 300 * 1000 * 1000 /* plus two round trips; TCP repairs a single loss sooner */
};

/* TCP asks a full receiver ever more rarely, so it would be slow to find a lost path. */
#define UNREAD_NS INT64_C(3000000000)

static int64_t patience_ns(int fd)
{
    return tcp_waits_for(fd) == TCP_FOR_READER ? UNREAD_NS : STALL_NS + 2 * tcp_round_trip_ns(fd);
}

static void timer_set(bool runs)
{
    directs.stall_check_ns = runs ? task_now_ns() + CHECK_NS : 0;
    wait_set_timer(directs.stall_timer.fd, runs ? (uint64_t)directs.stall_check_ns : UINT64_MAX);
}

static void check_progress(struct direct *route, int64_t now_ns)
{
    struct write_progress *progress = &route->progress;
    const uint64_t acked_bytes = progress->written_bytes - tcp_unacked_bytes(route->writing.fd);
    if (acked_bytes != progress->acked_bytes)
        progress->since_ns = now_ns;
    progress->acked_bytes = acked_bytes;
    if (acked_bytes == progress->written_bytes && !route->is_unsent) {
        progress->since_ns = 0;
    } else if (now_ns - progress->since_ns >= patience_ns(route->writing.fd)) {
        progress->is_stalled = true;
        route_set_busy(ROUTES_DIRECT, true); /* frames for the daemon */
        if (route->carrier->resend(route, true) == 0)
            progress->since_ns = 0;
    }
}

static void timer_ready(struct socket *timer)
{
    const int64_t now_ns = task_now_ns();
    bool runs = false;
    MAP_EACH(struct direct, route, &directs.by_tid) {
        if (route->progress.since_ns)
            check_progress(route, now_ns);
        runs |= route->progress.since_ns != 0;
    }
    timer_set(runs);
}

int stall_open(struct direct *route)
{
    if (directs.stall_users == 0) {
        const int fd = waitset_timer_open();
        directs.stall_timer = (struct socket){.fd = fd, .ready = timer_ready};
        directs.stall_check_ns = 0;
        if (fd < 0 || socket_add(&directs.stall_timer) < 0)
            return -1;
    }
    directs.stall_users++;
    route->progress.is_open = true;
    return 0;
}

void stall_close(struct direct *route)
{
    if (route->progress.is_open && --directs.stall_users == 0)
        socket_close(&directs.stall_timer);
    route->progress = (struct write_progress){0};
}

void stall_watch(struct direct *route)
{
    const int64_t now_ns = task_now_ns();
    if (!route->progress.since_ns)
        route->progress.since_ns = now_ns;
    if (!directs.stall_check_ns)
        timer_set(true);
    else if (now_ns >= directs.stall_check_ns)
        route_set_busy(ROUTES_DIRECT, true); /* a task that only sends would not see the timer */
}

bool stall_waits_for_link(const struct direct *route)
{
    return route->progress.since_ns && !route->is_out_lost &&
           tcp_waits_for(route->writing.fd) == TCP_FOR_LINK;
}

bool stall_lasts(struct direct *route)
{
    if (route->progress.is_stalled && tcp_unacked_bytes(route->writing.fd) == 0)
        route->progress.is_stalled = false;
    return route->progress.is_stalled;
}
