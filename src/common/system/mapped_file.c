/* SPDX-License-Identifier: BSD-3-Clause */
/* mmap(2) for a whole file. */
#include "system/mapped_file.h"

#include "base/check.h"
#include "system/fuse_device.h"

#include <fcntl.h>
#include <stdint.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

static struct mapped_file map_start(const char *path, size_t bytes_max)
{
    struct stat status;
    const int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (fd < 0)
        return (struct mapped_file){0};
    const size_t length = fstat(fd, &status) == 0 ? MIN_OF((size_t)status.st_size, bytes_max) : 0;
    void *bytes = length > 0 && !fuse_device_withholds(fd)
                      ? mmap(NULL, length, PROT_READ, MAP_PRIVATE, fd, 0)
                      : MAP_FAILED;
    close(fd);
    return bytes == MAP_FAILED ? (struct mapped_file){0} : (struct mapped_file){bytes, length};
}

struct mapped_file mapped_file_open(const char *path)
{
    return map_start(path, SIZE_MAX);
}

struct mapped_file mapped_file_hold(const char *path)
{
    return map_start(path, 1);
}

bool mapped_file_extend(struct mapped_file *file, size_t length)
{
#ifdef PLATFORM_LINUX
    void *bytes = mremap(file->bytes, file->length, length, MREMAP_MAYMOVE);
    if (bytes != MAP_FAILED)
        *file = (struct mapped_file){bytes, length};
#endif
    return file->length == length;
}

void mapped_file_close(struct mapped_file *file)
{
    if (file->bytes)
        munmap(file->bytes, file->length);
    *file = (struct mapped_file){0};
}
