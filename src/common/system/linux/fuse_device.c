/* SPDX-License-Identifier: BSD-3-Clause */
/* The kernel wants the device to be opened in the user namespace of the mount. */
#include "system/fuse_device.h"

#include "system/descriptors.h"
#include "system/linux/text_file.h"

#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>

int fuse_device_mount(const char *path, unsigned flags, struct strbuf *error)
{
    char options[128];
    int fd = open("/dev/fuse", O_RDWR | O_NONBLOCK | O_CLOEXEC);
    str_format(options, sizeof(options), "fd=%d,rootmode=40000,user_id=%u,group_id=%u%s", fd,
               geteuid(), getegid(),
               flags & FUSE_DEVICE_CHECKS_MODES ? ",default_permissions" : "");
    const unsigned long read_only = flags & FUSE_DEVICE_READ_ONLY ? MS_RDONLY : 0;
    if (fd >= 0 && mount("pvm", path, "fuse.pvm", MS_NOSUID | MS_NODEV | read_only, options) == 0)
        return fd;
    strbuf_addf(error,
                "its system forbids FUSE (%s); ask its administrator to let you use /dev/fuse, "
                "which a container needs as `--device /dev/fuse`",
                strerror(errno));
    fd_close(&fd);
    return -1;
}

/* Until a mount, the device refuses a read. A container may have /dev/null in its place. */
bool fuse_device_is_usable(void)
{
    char byte;
    int fd = open("/dev/fuse", O_RDWR | O_NONBLOCK | O_CLOEXEC);
    const bool is_usable = fd >= 0 && read(fd, &byte, 1) < 0;
    fd_close(&fd);
    return is_usable;
}

/* Any fatal signal but those with a core leaves SIGKILL pending in each thread. One that closes
 * its files at its exit has taken that signal, and has no memory any more. */
bool fuse_device_caller_is_killed(pid_t thread)
{
    static const char field[] = "\nSigPnd:";
    char status[4096];
    text_file_readf(status, sizeof(status), "/proc/%ld/status", (long)thread);
    const char *pending = strstr(status, field);
    return pending && (strtoull(pending + strlen(field), nullptr, 16) >> (SIGKILL - 1) & 1 ||
                       !strstr(status, "\nVmSize:"));
}
