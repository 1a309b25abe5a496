/* SPDX-License-Identifier: BSD-3-Clause */
/* POSIX has no mounts. */
#include "system/fuse_device.h"

int fuse_device_mount(const char *path, unsigned flags, struct strbuf *error)
{
    strbuf_addf(error, "only PVM's build for Linux can use FUSE; use a host with that");
    return -1;
}

bool fuse_device_is_usable(void)
{
    return false;
}

bool fuse_device_withholds(int fd)
{
    return false;
}

bool fuse_device_caller_is_killed(pid_t thread)
{
    return false;
}

uint64_t fuse_device_measure_write(pid_t thread)
{
    return 0;
}
