/* SPDX-License-Identifier: BSD-3-Clause */
/* Creates and maps the memory and the doorbell of a shared-memory barrier. */
#include "share/barrier.h"

#include "system/descriptors.h"
#include "system/memfile.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

static uint64_t page_bytes(void)
{
    return (uint64_t)sysconf(_SC_PAGESIZE);
}

static int barrier_map(struct share_barrier *barrier, int fd)
{
    void *memory = memfile_map(fd, page_bytes(), PROT_READ | PROT_WRITE);
    barrier->memory = memory;
    return memory ? 0 : -1;
}

int share_barrier_create(struct share_barrier *barrier, int fds[SHARE_BARRIER_FDS])
{
    int ends[2];
    fds[0] = memfile_create("pvm-barrier", page_bytes());
    doorbell_open(ends);
    fds[1] = ends[1];
    *barrier = (struct share_barrier){
        .doorbell = fds[0] >= 0 && fds[1] >= 0 ? fcntl(fds[1], F_DUPFD_CLOEXEC, 0) : -1,
        .other_end = ends[0] == ends[1] ? -1 : ends[0]};
    /* Allocate the page now, so that touching it cannot raise SIGBUS. */
    if (barrier->doorbell >= 0 && memfile_allocate(fds[0], 0, page_bytes()) == 0 &&
        barrier_map(barrier, fds[0]) == 0)
        return 0;
    fd_close(&fds[0]);
    fd_close(&fds[1]);
    share_barrier_close(barrier);
    return -1;
}

/* The doorbell comes from the daemon and is not probed like a peer's. The probe is a write, so each
 * of n participants would wake all the others. */
int share_barrier_open(struct share_barrier *barrier, const int fds[SHARE_BARRIER_FDS])
{
    uint64_t size_bytes = 0;
    *barrier = (struct share_barrier){.doorbell = fds[1], .other_end = -1};
    int memory_fd = fds[0];
    int status = memfile_check(memory_fd, &size_bytes);
    if (status == 0 && size_bytes != page_bytes()) {
        errno = EPROTO;
        status = -1;
    }
    if (status == 0)
        status = barrier_map(barrier, memory_fd);
    fd_close(&memory_fd);
    if (status < 0)
        share_barrier_close(barrier);
    return status;
}

void share_barrier_close(struct share_barrier *barrier)
{
    if (barrier->memory)
        munmap(barrier->memory, (size_t)page_bytes());
    fd_close(&barrier->doorbell);
    fd_close(&barrier->other_end);
    *barrier = (struct share_barrier){.doorbell = -1, .other_end = -1};
}
