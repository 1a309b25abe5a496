/* SPDX-License-Identifier: BSD-3-Clause */
/* POSIX does not tell the type of a file system. */
#include "system/filesystem.h"

#include <sys/stat.h>

enum { EXFAT_TICK_NS = 10000000 };

enum filesystem_kind filesystem_kind(const char *path)
{
    return FILESYSTEM_UNKNOWN;
}

bool filesystem_is_in_memory(const char *path)
{
    return false;
}

bool filesystem_stamps_mapped_writes(const char *path)
{
    return false;
}

/* sshfs, FAT and exFAT have no times finer than this tick. */
bool filesystem_has_ctime(const char *path)
{
    struct stat status;
    return stat(path, &status) == 0 && status.st_ctim.tv_nsec % EXFAT_TICK_NS != 0;
}

bool filesystem_clone(int from_fd, int to_fd)
{
    return false;
}

uint64_t filesystem_measure_hole(int fd, uint64_t offset, uint64_t *data_bytes)
{
    *data_bytes = UINT64_MAX;
    return 0;
}

void filesystem_pin_code(void)
{
}
