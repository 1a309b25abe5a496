/* SPDX-License-Identifier: BSD-3-Clause */
/* A file of memfile.h is not limited by the size of /dev/shm, and goes with its last mapping. */
#include "window/mapping.h"

#include "system/memfile.h"
#include "system/peer_memory.h"

#include <errno.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

static int map(struct mapping *mapping, size_t bytes, int flags, int fd)
{
    void *base = mmap(nullptr, bytes, PROT_READ | PROT_WRITE, flags, fd, 0);
    if (base == MAP_FAILED)
        return errno;
    *mapping = (struct mapping){base, bytes};
    return 0;
}

int mapping_make_private(struct mapping *mapping, size_t bytes)
{
    return map(mapping, bytes, MAP_PRIVATE | MAP_ANONYMOUS, -1);
}

/* The kernel never refuses a sparse file, but it does refuse private memory that it cannot have. */
int mapping_make_shared(struct mapping *mapping, size_t bytes, struct mapping_name *name)
{
    struct stat status;
    *name = (struct mapping_name){.pid = getpid(), .fd = -1};
    const int error = mapping_make_private(mapping, bytes);
    if (error)
        return error;
    mapping_free(mapping);
    name->fd = memfile_create("pvm-window", bytes);
    if (name->fd < 0 || fstat(name->fd, &status) < 0)
        return errno;
    name->device = status.st_dev;
    name->inode = status.st_ino;
    return map(mapping, bytes, MAP_SHARED, name->fd);
}

int mapping_join(struct mapping *mapping, size_t bytes, const struct mapping_name *name)
{
    const int fd = peer_memory_open_file(name->pid, name->fd, name->device, name->inode);
    if (fd < 0)
        return errno;
    const int error = map(mapping, bytes, MAP_SHARED, fd);
    close(fd);
    return error;
}

void mapping_free(struct mapping *mapping)
{
    if (mapping->base)
        munmap(mapping->base, mapping->bytes);
    *mapping = (struct mapping){};
}
