/* SPDX-License-Identifier: BSD-3-Clause */
/* Marks a daemon's presence with a byte-range lock on PVM_TMP. */
#include "os/presence.h"

#include "os/fds.h"

#include <fcntl.h>
#include <string.h>
#include <unistd.h>

/* A classic lock is lost when the process closes any descriptor of the directory, fcntl(2). */
#ifdef F_OFD_SETLK
enum { SET_LOCK = F_OFD_SETLK };
#else
enum { SET_LOCK = F_SETLK };
#endif

static int held_fd = -1;

static struct flock lock_of(const struct host_dir *dir, short type)
{
    uint32_t hash = 2166136261u; /* FNV-1a of "/pvm-<uid>/<vmid>" */
    for (const char *at = dir->vm_path + strlen(dir->tmp_path); *at; at++)
        hash = (hash ^ (uint8_t)*at) * 16777619u;
    return (struct flock){
        .l_type = type, .l_whence = SEEK_SET, .l_start = (off_t)(hash >> 1), .l_len = 1};
}

void presence_declare(const struct host_dir *dir)
{
    struct flock lock = lock_of(dir, F_RDLCK);
    const int fd = open(dir->tmp_path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd >= 0)
        (void)fcntl(fd, SET_LOCK, &lock); /* before the old lock goes, so that there is no gap */
    presence_withdraw();
    held_fd = fd;
    if (fd >= 0)
        (void)fcntl(fd, SET_LOCK, &lock); /* that close() has dropped a classic lock */
}

void presence_withdraw(void)
{
    fd_close(&held_fd);
}

bool presence_of_others(const struct host_dir *dir)
{
    struct flock lock = lock_of(dir, F_WRLCK);
    const int fd = open(dir->tmp_path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0)
        return false;
    const bool is_held = fcntl(fd, F_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
    close(fd);
    return is_held;
}
