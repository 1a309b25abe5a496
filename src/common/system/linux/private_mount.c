/* SPDX-License-Identifier: BSD-3-Clause */
/* See user_namespaces(7) and mount_namespaces(7). Unless a comment says otherwise, the functions
 * return 0, or -1 with errno. */
#include "system/private_mount.h"

#include "base/each.h"
#include "system/descriptors.h"
#include "system/file.h"
#include "system/filesystem.h"
#include "system/linux/text_file.h"
#include "system/proctable.h"

#include <dirent.h>
#include <errno.h>
#include <sched.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#define GET_PARENT _IO(0xb7, 0x2) /* NS_GET_PARENT of ioctl_ns(2), which old headers lack */

enum {
    STUB_MODE = S_ISVTX | S_IRUSR,
    STUB_FD_MIN = 100, /* scripts use low numbers without asking */
    STUB_TRIES = 3,
    BLANK_FLAGS = MS_NOSUID | MS_NODEV
};

static bool leads_to(const char *path, const struct stat *file)
{
    struct stat status;
    return stat(path, &status) == 0 && status.st_dev == file->st_dev &&
           status.st_ino == file->st_ino;
}

/* ---- the namespaces ---- */

struct peer_search {
    const char *path;
    struct stat folder;
    bool has_joined;
};

/* A namespace further down is a container that the peer has started. */
static bool is_child_namespace(int fd)
{
    struct stat status;
    int parent = ioctl(fd, GET_PARENT);
    const bool is_child = parent >= 0 && fstat(parent, &status) == 0 &&
                          leads_to("/proc/self/ns/user", &status);
    fd_close(&parent);
    return is_child;
}

static void join_if_peer(void *context, pid_t pid)
{
    struct peer_search *search = context;
    char path[PATH_MAX];
    if (search->has_joined)
        return;
    str_format(path, sizeof(path), "/proc/%ld/ns/user", (long)pid);
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    str_format(path, sizeof(path), "/proc/%ld/root%s", (long)pid, search->path);
    search->has_joined = fd >= 0 && is_child_namespace(fd) && leads_to(path, &search->folder) &&
                         setns(fd, CLONE_NEWUSER) == 0;
    fd_close(&fd);
}

static bool join_peer(const struct private_mount *wish)
{
    if (!wish->joins)
        return false;
    struct peer_search search = {.path = wish->paths[0]};
    if (stat(wish->folder, &search.folder) == 0)
        proctable_each(join_if_peer, &search);
    return search.has_joined;
}

static int write_setting(const char *path, const char *text)
{
    const int fd = open(path, O_WRONLY | O_CLOEXEC);
    if (fd < 0)
        return -1;
    const ssize_t written = write(fd, text, strlen(text));
    close(fd);
    return written < 0 ? -1 : 0;
}

/* User and group keep their numbers, so the next exec drops all capabilities. */
static int make_user_namespace(void)
{
    char user[64], group[64];
    str_format(user, sizeof(user), "%u %u 1", geteuid(), geteuid());
    str_format(group, sizeof(group), "%u %u 1", getegid(), getegid());
    if (unshare(CLONE_NEWUSER) < 0 || write_setting("/proc/self/setgroups", "deny") < 0 ||
        write_setting("/proc/self/uid_map", user) < 0)
        return -1;
    return write_setting("/proc/self/gid_map", group);
}

/* Later mounts of the host, as by an automounter, still arrive. None of ours gets out. */
static int enter_namespaces(const struct private_mount *wish)
{
    const bool is_privileged = unshare(CLONE_NEWNS) == 0;
    if (!is_privileged &&
        ((!join_peer(wish) && make_user_namespace() < 0) || unshare(CLONE_NEWNS) < 0))
        return -1;
    return mount(NULL, "/", NULL, MS_REC | MS_SLAVE, NULL);
}

static void explain_refusal(int failure, struct strbuf *error)
{
    static const struct {
        const char *group, *name, *forbidding, *allowing;
    } switches[] = {{"user", "max_user_namespaces", "0\n", "15000"},
                    {"user", "max_mnt_namespaces", "0\n", "15000"},
                    {"kernel", "unprivileged_userns_clone", "0\n", "1"},
                    {"kernel", "apparmor_restrict_unprivileged_userns", "1\n", "0"}};
    char value[32];
    ARRAY_EACH(each, switches, ARRAY_LEN(switches)) {
        text_file_readf(value, sizeof(value), "/proc/sys/%s/%s", each->group, each->name);
        if (!str_equal(value, each->forbidding))
            continue;
        strbuf_addf(error,
                    "its system forbids user namespaces; ask its administrator for "
                    "`sysctl %s.%s=%s`",
                    each->group, each->name, each->allowing);
        return;
    }
    strbuf_addf(error,
                "its system refuses a user namespace (%s); ask its administrator to make "
                "`unshare -rm true` work",
                failure == ENOSPC ? "a limit in /proc/sys/user is reached" : strerror(failure));
}

/* ---- the way to a path ---- */

/* The first part of a path that is no folder which we can enter. */
struct gap {
    char above[PATH_MAX], path[PATH_MAX];
    const char *name; /* in |path| */
};

/* A folder may inherit S_ISGID. */
static bool is_stub(const struct stat *status)
{
    return (status->st_mode & ~(mode_t)S_ISGID) == (S_IFDIR | STUB_MODE);
}

/* False if |path| has none. */
static bool find_gap(const char *path, struct gap *gap)
{
    struct stat status;
    str_copy(gap->above, sizeof(gap->above), "/");
    for (const char *end = path; *(end += strspn(end, "/"));) {
        gap->name = gap->path + (end - path);
        end += strcspn(end, "/");
        str_format(gap->path, sizeof(gap->path), "%.*s", (int)(end - path), path);
        if (stat(gap->path, &status) < 0 || !S_ISDIR(status.st_mode) || is_stub(&status) ||
            access(gap->path, X_OK) < 0)
            return true;
        str_copy(gap->above, sizeof(gap->above), gap->path);
    }
    return false;
}

/* Returns a descriptor with the lock |operation|, or -1 unless the gap is a stub of ours. */
static int lock_stub(const struct gap *gap, int operation)
{
    struct stat status;
    int fd = open(gap->path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    if (fd >= 0 && (fstat(fd, &status) < 0 || !is_stub(&status) || status.st_uid != geteuid() ||
                    flock(fd, operation) < 0 || !leads_to(gap->path, &status)))
        fd_close(&fd);
    return fd;
}

/* Another run may remove the stub before we have its lock. */
static bool hold_stub(const struct gap *gap)
{
    int fd = -1;
    if (filesystem_kind(gap->above) != FILESYSTEM_LOCAL)
        return false;
    for (int i = 0; i < STUB_TRIES && fd < 0; i++) {
        const bool is_new = mkdir(gap->path, STUB_MODE) == 0;
        struct stat status;
        if (is_new && lstat(gap->path, &status) == 0 && !is_stub(&status))
            rmdir(gap->path); /* this file system keeps no modes */
        fd = lock_stub(gap, LOCK_SH);
    }
    const bool is_held = fd >= 0 && fcntl(fd, F_DUPFD, STUB_FD_MIN) >= 0;
    fd_close(&fd);
    return is_held;
}

enum private_stub private_mount_find_stub(const char *path, char *stub, size_t size_bytes)
{
    struct gap gap;
    struct stat status;
    if (!find_gap(path, &gap) || lstat(gap.path, &status) < 0 || !is_stub(&status))
        return STUB_ABSENT;
    str_copy(stub, size_bytes, gap.path);
    const int fd = lock_stub(&gap, LOCK_EX | LOCK_NB);
    if (fd < 0)
        return STUB_COVERED;
    close(fd);
    return STUB_UNUSED;
}

void private_mount_release(const char *path)
{
    struct gap gap;
    if (!find_gap(path, &gap) || filesystem_kind(gap.above) != FILESYSTEM_LOCAL)
        return;
    int fd = lock_stub(&gap, LOCK_EX | LOCK_NB);
    if (fd >= 0)
        rmdir(gap.path);
    fd_close(&fd);
}

static int mount_blank(const char *path)
{
    return mount("pvm", path, "tmpfs", BLANK_FLAGS, "mode=555");
}

/* Repeats the entry |name| of the working directory in |replica|. One that is gone or closed to us
 * is left out. */
static int repeat_entry(const char *name, const char *replica)
{
    char path[PATH_MAX], target[PATH_MAX] = "";
    struct stat status;
    str_format(path, sizeof(path), "%s/%s", replica, name);
    if (lstat(name, &status) < 0 || is_stub(&status))
        return 0;
    if (readlink(name, target, sizeof(target) - 1) > 0)
        return symlink(target, path);
    if ((S_ISDIR(status.st_mode) ? mkdir(path, 0) : mknod(path, S_IFREG, 0)) < 0)
        return -1;
    if (mount(name, path, NULL, MS_BIND | MS_REC, NULL) == 0)
        return 0;
    return errno == ENOENT || errno == EACCES ? remove(path) : -1;
}

static bool is_of_root(const char *folder)
{
    struct stat status, system;
    return stat(folder, &status) == 0 && stat("/etc", &system) == 0 &&
           ((status.st_uid == system.st_uid && !(status.st_mode & S_IWOTH)) ||
            (status.st_mode & 07777) == PRIVATE_MOUNT_REPLICA_MODE);
}

/* The working directory stays in the covered folder. So does the root directory, from which only
 * ".." leads into what covers it. */
static int mount_replica(const struct gap *gap)
{
    const bool is_root = str_equal(gap->above, "/");
    const char *replica = is_root ? "/.." : gap->above;
    DIR *entries = chdir(gap->above) == 0 ? opendir(".") : NULL;
    if (!entries)
        return -1;
    int status = mount_blank(gap->above);
    if (status == 0 && is_of_root("."))
        status = chmod(replica, PRIVATE_MOUNT_REPLICA_MODE);
    for (const struct dirent *entry; status == 0 && (entry = readdir(entries));) {
        const char *name = entry->d_name;
        if (!str_equal(name, ".") && !str_equal(name, "..") && !str_equal(name, gap->name))
            status = repeat_entry(name, replica);
    }
    closedir(entries);
    return status == 0 && is_root ? chroot(replica) : status;
}

static bool is_plain_file(const char *path)
{
    struct stat status;
    return stat(path, &status) == 0 && S_ISREG(status.st_mode);
}

/* A file in a blank folder would vanish with it, so the folder becomes read-only. */
static int make_way(const char *path, bool is_file, bool may_leave_stub)
{
    struct gap first, next;
    if (!find_gap(path, &first) || (is_file && is_plain_file(path)))
        return 0;
    const bool has_stub = may_leave_stub && !is_file && hold_stub(&first);
    if ((has_stub ? mount_blank(first.path) : mount_replica(&first)) < 0)
        return -1;
    while (find_gap(path, &next) && !(is_file && str_equal(next.path, path)))
        if (mkdir(next.path, S_IRUSR | S_IXUSR) < 0)
            return -1;
    if (is_file && mknod(path, S_IFREG, 0) < 0)
        return -1;
    return mount(NULL, has_stub ? first.path : first.above, NULL,
                 MS_REMOUNT | MS_BIND | MS_RDONLY | BLANK_FLAGS, NULL);
}

/* ---- the mounts; these functions write the |error| ---- */

/* A user namespace may not drop the flags that the mount has come with. */
static int make_read_only(const char *path)
{
    struct statvfs disk;
    if (statvfs(path, &disk) < 0)
        return -1;
    const unsigned long kept = disk.f_flag & (MS_NOSUID | MS_NODEV | MS_NOEXEC);
    return mount(NULL, path, NULL, MS_REMOUNT | MS_BIND | MS_RDONLY | kept, NULL);
}

static int mount_at(const struct private_mount *wish, const char *path, struct strbuf *error)
{
    const char *folder = wish->folder;
    struct stat status;
    const bool exists = stat(folder, &status) == 0;
    if (exists && leads_to(path, &status))
        return 0;
    if (!exists || make_way(path, S_ISREG(status.st_mode), !wish->is_read_only) < 0 ||
        mount(folder, path, NULL, MS_BIND | MS_REC, NULL) < 0 ||
        (wish->is_read_only && make_read_only(path) < 0)) {
        strbuf_addf(error, "nothing can be mounted at %s (%s); make that directory there", path,
                    strerror(errno));
        return -1;
    }
    if (leads_to(folder, &status))
        return 0;
    strbuf_addf(error, "%s holds PVM's own files there; work in a directory below it", path);
    return -1;
}

/* Processes that start together would not find each other. Programs may lock |folder| itself. */
static int await_turn(const char *folder)
{
    char above[PATH_MAX];
    str_format(above, sizeof(above), "%s/..", folder);
    const int fd = open(above, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd >= 0)
        flock(fd, LOCK_EX);
    return fd;
}

static int enter_or_explain(const struct private_mount *wish, struct strbuf *error)
{
    if (enter_namespaces(wish) == 0)
        return 0;
    explain_refusal(errno, error);
    return -1;
}

int private_mount_enter(struct strbuf *error)
{
    return enter_or_explain(&(struct private_mount){}, error);
}

int private_mount_add(const struct private_mount *wish, struct strbuf *error)
{
    int status = 0;
    for (const char *const *path = wish->paths; status == 0 && *path; path++)
        status = mount_at(wish, *path, error);
    return status;
}

/* The link fails where the replica has that name already. */
static void link_entry(void *folder, const char *path, const char *name, const struct stat *status)
{
    char link[PATH_MAX];
    str_format(link, sizeof(link), "%s/%s", (const char *)folder, name);
    (void)!symlink(path, link);
}

int private_mount_complete(const char *folder, const char *other, struct strbuf *error)
{
    struct gap none = {.name = ""};
    str_copy(none.above, sizeof(none.above), folder);
    if (mount_replica(&none) == 0) {
        file_each(other, link_entry, none.above);
        if (make_read_only(folder) == 0)
            return 0;
    }
    strbuf_addf(error, "nothing can be mounted at %s (%s); check its mode there", folder,
                strerror(errno));
    return -1;
}

int private_mount_make(const struct private_mount *wish, struct strbuf *error)
{
    int turn = wish->joins ? await_turn(wish->folder) : -1;
    const int status = enter_or_explain(wish, error) < 0 ? -1 : private_mount_add(wish, error);
    fd_close(&turn);
    return status;
}

/* ---- the mounts of another process ---- */

static int join_namespace(pid_t pid, const char *name, int type)
{
    char path[PATH_MAX];
    struct stat status;
    str_format(path, sizeof(path), "/proc/%ld/ns/%s", (long)pid, name);
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return -1;
    str_format(path, sizeof(path), "/proc/self/ns/%s", name);
    const int result = fstat(fd, &status) == 0 && leads_to(path, &status) ? 0 : setns(fd, type);
    fd_close(&fd);
    return result;
}

int private_mount_join(pid_t pid)
{
    return join_namespace(pid, "user", CLONE_NEWUSER) < 0 ? -1
                                                          : join_namespace(pid, "mnt", CLONE_NEWNS);
}

void private_mount_reach(pid_t pid, const char *path, char *outside, size_t size_bytes)
{
    str_format(outside, size_bytes, "/proc/%ld/root%s", (long)pid, path);
}
