/* SPDX-License-Identifier: BSD-3-Clause */
/* Making and closing barriers: see the header. */
#include "pvmd/barrier.h"

#include "base/mem.h"
#include "os/dir.h"
#include "os/fds.h"
#include "os/unixsock.h"
#include "share/barrier.h"
#include "share/segment.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/uio.h>
#include <unistd.h>

_Static_assert((int)SHARE_BARRIER_FDS == (int)SHM_BARRIER_FDS_COUNT, "the same two everywhere");
_Static_assert((int)SHM_BARRIER_PARTICIPANTS_MAX == (int)SHM_BARRIER_SEATS_MAX + 1,
               "all seats, and the daemon");

struct barrier_here {
    struct share_barrier shared;
    struct shm_participant participant; /* this daemon, for members on other hosts */
    struct fds *fds;        /* to pass on */
};

static void barrier_destroy(struct barrier_here *barrier)
{
    shm_barrier_close(barrier->shared.memory);
    share_doorbell(barrier->shared.doorbell);
    share_barrier_close(&barrier->shared);
    fds_drop(barrier->fds);
    mem_free(barrier);
}

/* Without it the members get no descriptors, and go on calling the daemon. */
void perform_shm_barrier_make(struct daemon *daemon, struct effect *effect)
{
    struct barrier_here *barrier = mem_calloc(1, sizeof(*barrier));
    int fds[SHARE_BARRIER_FDS];
    if (!barrier || share_barrier_create(&barrier->shared, fds) < 0) {
        log_line(daemon->log, LOG_LEVEL_INFO, "a group cannot meet in memory: %s",
                 barrier ? strerror(errno) : "no memory");
        mem_free(barrier);
        return;
    }
    barrier->participant = (struct shm_participant){.barrier = barrier->shared.memory,
                                     .participants = (uint32_t)effect->count + 1};
    barrier->fds = fds_create(fds, SHARE_BARRIER_FDS);
    if (!barrier->fds || map_put(&daemon->barriers, effect->ticket, barrier) < 0)
        barrier_destroy(barrier);
}

/* ---- from daemon to daemon ---- */

/* Nothing is waited for: the socket takes a few bytes at once, or there is nobody. */
void perform_shm_barrier_lend(struct daemon *daemon, struct effect *effect)
{
    const struct barrier_here *barrier = map_get(&daemon->barriers, effect->ticket);
    const struct frame frame = {.kind = FRAME_CONTROL, .body = effect->bytes};
    uint8_t header[FRAME_HEADER_BYTES];
    frame_header_encode(&frame, header);
    struct iovec parts[] = {{header, sizeof(header)},
                            {(void *)(uintptr_t)effect->bytes.data, effect->bytes.length}};
    struct msghdr message = {.msg_iov = parts, .msg_iovlen = 2};
    char path[DIR_PATH_BYTES_MAX];
    const int fd = barrier && dir_of_host(daemon->dir, effect->text, path) == 0
                       ? unixsock_connect(path)
                       : -1;
    if (fd < 0 || fds_send(fd, &message, barrier->fds) < 0)
        log_line(daemon->log, LOG_LEVEL_DEBUG, "%s shares no memory with this host", effect->text);
    if (fd >= 0)
        close(fd);
}

static int barrier_open_from(struct barrier_here *barrier, const int fds[SHARE_BARRIER_FDS])
{
    int own[SHARE_BARRIER_FDS];
    barrier->fds = fds_create(fds, SHARE_BARRIER_FDS);
    for (int i = 0; i < SHARE_BARRIER_FDS; i++)
        own[i] = barrier->fds ? fcntl(barrier->fds->items[i], F_DUPFD_CLOEXEC, 0) : -1;
    if (share_barrier_open(&barrier->shared, own) == 0)
        return 0;
    fds_drop(barrier->fds);
    return -1;
}

uint32_t barrier_accept(struct conn *conn)
{
    int fds[FDS_MAX];
    const size_t count = stream_take_fds(conn->stream, fds);
    struct barrier_here *barrier = count == SHARE_BARRIER_FDS && !conn->lent
                                       ? mem_calloc(1, sizeof(*barrier))
                                       : NULL;
    if (!barrier) {
        fds_close(fds, count);
        return 0;
    }
    if (barrier_open_from(barrier, fds) < 0) {
        mem_free(barrier);
        return 0;
    }
    conn->lent = barrier;
    return SHARE_BARRIER_FDS;
}

void barrier_refuse(struct conn *conn)
{
    if (conn->lent)
        barrier_destroy(conn->lent);
    conn->lent = NULL;
}

void perform_shm_barrier_take(struct daemon *daemon, struct effect *effect)
{
    struct conn *conn = map_get(&daemon->conns, effect->conn);
    if (conn && conn->lent && map_put(&daemon->barriers, effect->ticket, conn->lent) == 0)
        conn->lent = NULL;
}

/* ---- open and closed ---- */

void perform_shm_barrier_open(struct daemon *daemon, struct effect *effect)
{
    struct barrier_here *barrier = map_get(&daemon->barriers, effect->ticket);
    if (barrier && shm_barrier_arrive(&barrier->participant).must_ring)
        share_doorbell(barrier->shared.doorbell);
}

void perform_shm_barrier_close(struct daemon *daemon, struct effect *effect)
{
    struct barrier_here *barrier = map_remove(&daemon->barriers, effect->ticket);
    if (barrier)
        barrier_destroy(barrier);
}

struct fds *barrier_fds(const struct daemon *daemon, uint64_t ticket)
{
    const struct barrier_here *barrier = map_get(&daemon->barriers, ticket);
    return barrier ? barrier->fds : NULL;
}

void barriers_destroy(struct daemon *daemon)
{
    for (size_t i = 0; i < daemon->barriers.count; i++)
        barrier_destroy(daemon->barriers.entries[i].value);
    map_fini(&daemon->barriers);
}
