/* SPDX-License-Identifier: BSD-3-Clause */
/* See O_PATH in open(2), and the leases and open file description locks of fcntl(2). */
#include "system/served_file.h"

#include "base/str.h"

#include <dirent.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

constexpr uint64_t SEVERAL_MOUNTS = UINT64_MAX;

int served_pin(int directory, const char *name)
{
    return openat(directory, name, O_PATH | O_NOFOLLOW | O_CLOEXEC);
}

int served_pin_again(int fd)
{
    return open(served_way(fd, (char[SERVED_WAY_BYTES]){}), O_PATH | O_CLOEXEC);
}

const char *served_way(int fd, char way[SERVED_WAY_BYTES])
{
    str_format(way, SERVED_WAY_BYTES, "/proc/self/fd/%d", fd);
    return way;
}

void served_locate(int fd, char *path, size_t size_bytes)
{
    const ssize_t length = readlink(served_way(fd, (char[SERVED_WAY_BYTES]){}), path,
                                    size_bytes - 1);
    path[length > 0 ? length : 0] = '\0';
}

int served_take_lease(int fd)
{
    return fcntl(fd, F_SETLEASE, F_RDLCK);
}

bool served_has_lease(int fd)
{
    return fcntl(fd, F_GETLEASE) == F_RDLCK;
}

void served_end_lease(int fd)
{
    fcntl(fd, F_SETLEASE, F_UNLCK);
}

int served_set_lock(int fd, struct flock *lock)
{
    return fcntl(fd, F_OFD_SETLK, lock);
}

int served_test_lock(int fd, struct flock *lock)
{
    return fcntl(fd, F_OFD_GETLK, lock);
}

/* Returns the mount of the descriptor |fd| in the fdinfo |directory| if it has |inode|, or 0. */
static uint64_t mount_of_descriptor(int directory, const char *fd, uint64_t inode)
{
    char text[256] = "";
    const int info = openat(directory, fd, O_RDONLY | O_CLOEXEC);
    if (info < 0)
        return 0;
    const ssize_t length = read(info, text, sizeof(text) - 1);
    close(info);
    const char *mount = strstr(text, "\nmnt_id:"), *number = strstr(text, "\nino:");
    if (length <= 0 || !mount || !number ||
        strtoull(number + strlen("\nino:"), nullptr, 10) != inode)
        return 0;
    return strtoull(mount + strlen("\nmnt_id:"), nullptr, 10);
}

/* Returns the mount on which a process has |inode| open, SEVERAL_MOUNTS, or 0. */
static uint64_t search_descriptors(long pid, uint64_t inode)
{
    char path[SERVED_WAY_BYTES];
    uint64_t found = 0;
    str_format(path, sizeof(path), "/proc/%ld/fdinfo", pid);
    DIR *fds = opendir(path);
    if (!fds)
        return 0;
    const int directory = dirfd(fds);
    for (const struct dirent *entry; directory >= 0 && (entry = readdir(fds));) {
        const uint64_t mount = mount_of_descriptor(directory, entry->d_name, inode);
        if (mount && mount != found)
            found = found ? SEVERAL_MOUNTS : mount;
    }
    closedir(fds);
    return found;
}

uint64_t served_find_mount(pid_t pid, uint64_t inode)
{
    const uint64_t mount = search_descriptors(pid, inode);
    return mount == SEVERAL_MOUNTS ? 0 : mount;
}

bool served_may_be_open(uint64_t mount, uint64_t inode)
{
    DIR *processes = opendir("/proc");
    bool is_open = false;
    if (!processes)
        return true;
    for (const struct dirent *entry; !is_open && (entry = readdir(processes));) {
        const long pid = strtol(entry->d_name, nullptr, 10);
        const uint64_t found = pid > 0 ? search_descriptors(pid, inode) : 0;
        is_open = found == mount || found == SEVERAL_MOUNTS;
    }
    closedir(processes);
    return is_open;
}

ssize_t served_append(int fd, const void *bytes, size_t length)
{
    const int flags = fcntl(fd, F_GETFL);
    if (flags < 0 || fcntl(fd, F_SETFL, flags | O_APPEND) < 0)
        return -1;
    const ssize_t written = write(fd, bytes, length);
    return fcntl(fd, F_SETFL, flags) < 0 ? -1 : written;
}

int served_allocate(int fd, int mode, off_t offset, off_t length)
{
    return fallocate(fd, mode, offset, length);
}

int served_rename(int from_directory, const char *from, int to_directory, const char *to,
                  unsigned flags)
{
    return (int)syscall(SYS_renameat2, from_directory, from, to_directory, to, flags);
}
