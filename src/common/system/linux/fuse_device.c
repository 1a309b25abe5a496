/* SPDX-License-Identifier: BSD-3-Clause */
/* The kernel wants the device to be opened in the user namespace of the mount. */
#include "system/fuse_device.h"

#include "system/descriptors.h"
#include "system/linux/text_file.h"

#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <sys/syscall.h>
#include <sys/uio.h>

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
bool fuse_device_withholds(int fd)
{
    return ioctl(fd, FUSE_DEVICE_IS_WITHHELD, 0) == 0;
}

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

static uint64_t measure_parts(pid_t thread, uint64_t address, uint64_t count)
{
    struct iovec parts[IOV_MAX];
    char path[64];
    uint64_t length = 0;
    str_format(path, sizeof(path), "/proc/%ld/mem", (long)thread);
    int fd = count <= IOV_MAX ? open(path, O_RDONLY | O_CLOEXEC) : -1;
    const ssize_t size = (ssize_t)(count * sizeof(*parts));
    if (fd >= 0 && pread(fd, parts, (size_t)size, (off_t)address) == size)
        for (size_t i = 0; i < count; i++)
            length += parts[i].iov_len;
    fd_close(&fd);
    return length;
}

/* See proc_pid_syscall(5). The thread is "running" until it has begun to wait for our answer. We
 * may look if its user namespace is ours or below, or if Yama allows it. */
uint64_t fuse_device_measure_write(pid_t thread)
{
    enum { LOOKS_MAX = 20000, PAUSE_US = 50, WORDS = 4 };
    char text[256], *at = text;
    uint64_t words[WORDS]; /* the call's number, descriptor, address and count */
    for (int looks = 0; looks < LOOKS_MAX; looks++) {
        text_file_readf(text, sizeof(text), "/proc/%ld/syscall", (long)thread);
        if (*text != 'r')
            break;
        usleep(PAUSE_US);
    }
    for (size_t i = 0; i < WORDS; i++)
        words[i] = strtoull(at, &at, 0);
    if (words[0] == SYS_writev || words[0] == SYS_pwritev || words[0] == SYS_pwritev2)
        return measure_parts(thread, words[2], words[3]);
    return words[0] == SYS_write || words[0] == SYS_pwrite64 ? words[3] : 0;
}
