/* SPDX-License-Identifier: BSD-3-Clause */
/* Creates and maps the memory and the doorbells of a shared-memory barrier. */
#include "share/barrier.h"

#include "share/map.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/eventfd.h>
#include <sys/mman.h>
#include <unistd.h>

struct barrier_with_trays {
    struct shm_barrier barrier;
    struct shm_trays trays;
};

static struct share_barrier barrier_unmapped(size_t fd_count)
{
    const uint64_t size_bytes = fd_count == SHARE_BARRIER_FDS ? (uint64_t)sysconf(_SC_PAGESIZE)
                                                              : sizeof(struct barrier_with_trays);
    return (struct share_barrier){.size_bytes = size_bytes, .doorbell = -1, .trays_doorbell = -1};
}

static void fd_close(int fd)
{
    const int error = errno;
    if (fd >= 0)
        close(fd);
    errno = error;
}

static int barrier_map(struct share_barrier *barrier, int fd, size_t fd_count)
{
    void *memory = share_map(fd, barrier->size_bytes, PROT_READ | PROT_WRITE);
    barrier->memory = memory;
    if (memory && fd_count == SHARE_BARRIER_FDS_WITH_TRAYS)
        barrier->trays = &((struct barrier_with_trays *)memory)->trays;
    return memory ? 0 : -1;
}

int share_barrier_create(struct share_barrier *barrier, int *fds, size_t count)
{
    *barrier = barrier_unmapped(count);
    fds[0] = share_file_create("pvm-barrier", barrier->size_bytes);
    bool is_made = fds[0] >= 0;
    for (size_t i = 1; i < count; i++)
        is_made &= (fds[i] = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) >= 0;
    barrier->doorbell = is_made ? fcntl(fds[1], F_DUPFD_CLOEXEC, 0) : -1;
    /* Allocate the pages now, so that touching them cannot raise SIGBUS. */
    if (barrier->doorbell >= 0 && fallocate(fds[0], 0, 0, (off_t)barrier->size_bytes) == 0 &&
        barrier_map(barrier, fds[0], count) == 0)
        return 0;
    for (size_t i = 0; i < count; i++)
        fd_close(fds[i]);
    fd_close(barrier->doorbell);
    return -1;
}

/* The doorbell comes from the daemon and is not probed like a peer's. The probe is a write, so each
 * of n participants would wake all the others. */
int share_barrier_open(struct share_barrier *barrier, const int *fds, size_t count)
{
    uint64_t size_bytes = 0;
    *barrier = barrier_unmapped(count);
    barrier->doorbell = fds[1];
    if (count == SHARE_BARRIER_FDS_WITH_TRAYS)
        barrier->trays_doorbell = fds[2];
    int status = share_file_check(fds[0], &size_bytes);
    if (status == 0 && size_bytes != barrier->size_bytes) {
        errno = EPROTO;
        status = -1;
    }
    if (status == 0)
        status = barrier_map(barrier, fds[0], count);
    fd_close(fds[0]);
    if (status < 0)
        share_barrier_close(barrier);
    return status;
}

void share_barrier_close(struct share_barrier *barrier)
{
    if (barrier->memory)
        munmap(barrier->memory, (size_t)barrier->size_bytes);
    fd_close(barrier->doorbell);
    fd_close(barrier->trays_doorbell);
    *barrier = (struct share_barrier){.doorbell = -1, .trays_doorbell = -1};
}
