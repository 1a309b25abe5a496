/* SPDX-License-Identifier: BSD-3-Clause */
/* Creates, locks and removes the daemon's directory, and maintains the link `here`. */
#include "os/dir.h"

#include "base/program.h"
#include "base/str.h"
#include "base/vmname.h"
#include "os/fds.h"
#include "system/proctable.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    LOCK_TRIES = 200,  /* races with a daemon that removes its directory */
    LOCK_WAIT_MS = 20, /* between them: a watchdog cleans up for at most some seconds */
    VM_LOCK_TRIES = 500,
    VM_LOCK_WAIT_MS = 1
};

/* Escapes a host name for use as a file name. "here" is reserved for the link. */
static void host_file_name(char *dst, size_t size_bytes, const char *host)
{
    static const char plain[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-:";
    size_t length = 0;
    dst[0] = '\0';
    bool is_reserved = str_equal(host, "here");
    for (size_t i = 0; host[i] && length + 4 < size_bytes && length < 240; i++) {
        bool keep = strchr(plain, host[i]) && !(i == 0 && (host[i] == '.' || is_reserved));
        length += str_format(dst + length, size_bytes - length, keep ? "%c" : "%%%02X",
                             (unsigned char)host[i]);
    }
}

static int fail(char *error, const char *path, const char *what)
{
    str_format(error, DIR_ERROR_BYTES, "%s: %s", path, what);
    return -1;
}

/* Creates |path|, or checks that it is a real directory that only this user can access. */
static int ensure_private(const char *path, char *error)
{
    struct stat st;
    if (mkdir(path, 0700) < 0 && errno != EEXIST)
        return fail(error, path, strerror(errno));
    if (lstat(path, &st) < 0)
        return fail(error, path, strerror(errno));
    if (!S_ISDIR(st.st_mode))
        return fail(error, path, "is not a directory; remove it or set PVM_TMP to another place");
    if (st.st_uid != geteuid())
        return fail(error, path, "belongs to another user; set PVM_TMP to a place of your own");
    if ((st.st_mode & 077) != 0)
        return fail(error, path, "is open to other users; make it 0700 or remove it");
    return 0;
}

static int join_path(char *dst, const char *directory, const char *name)
{
    size_t length = str_format(dst, DIR_PATH_BYTES_MAX, "%s/%s", directory, name);
    return length + 1 < DIR_PATH_BYTES_MAX ? 0 : -1;
}

int dir_locate(struct host_dir *dir, const char *tmp, const char *vmid, const char *host,
               char error[DIR_ERROR_BYTES])
{
    char user[32], name[512];
    *dir = (struct host_dir){.lock_fd = -1, .user_fd = -1};
    tmp = tmp && *tmp ? tmp : "/tmp";
    vmid = vmid && *vmid ? vmid : "default";
    str_copy(dir->tmp_path, sizeof(dir->tmp_path), tmp);
    str_format(user, sizeof(user), "pvm-%lu", (unsigned long)geteuid());
    host_file_name(name, sizeof(name), host);
    if (!vm_name_is_valid(vmid))
        return fail(error, vmid,
                    "cannot name a virtual machine (PVM_VMID): use letters, digits, "
                    "'.', '_' and '-'");
    if (name[0] == '\0')
        return fail(error, "host name", "is empty; give one by -n");
    if (tmp[0] != '/')
        return fail(error, tmp, "PVM_TMP must be an absolute path");
    if (join_path(dir->user_path, tmp, user) < 0 ||
        join_path(dir->vm_path, dir->user_path, vmid) < 0 ||
        join_path(dir->path, dir->vm_path, name) < 0 ||
        join_path(dir->sock_path, dir->path, "sock") < 0)
        return fail(error, "PVM_TMP", "path is too long");
    return 0;
}

/* Returns the pid in the lock file, or 0. */
static long lock_owner(int fd)
{
    char text[32];
    ssize_t got = pread(fd, text, sizeof(text) - 1, 0);
    if (got <= 0)
        return 0;
    text[got] = '\0';
    return strtol(text, NULL, 10);
}

bool dir_lacks(const struct host_dir *dir, const char *name)
{
    char path[DIR_PATH_BYTES_MAX];
    struct stat st;
    return join_path(path, dir->path, name) == 0 && lstat(path, &st) < 0 && errno == ENOENT;
}

/* True if |fd| is the file that is now called `lock`. */
static bool is_the_lock(const struct host_dir *dir, int fd)
{
    char path[DIR_PATH_BYTES_MAX];
    struct stat held, named;
    return join_path(path, dir->path, "lock") == 0 && fstat(fd, &held) == 0 &&
           lstat(path, &named) == 0 && held.st_ino == named.st_ino && held.st_dev == named.st_dev;
}

static int ensure_directories(const struct host_dir *dir, char *error)
{
    if (ensure_private(dir->user_path, error) < 0 || ensure_private(dir->vm_path, error) < 0)
        return -1;
    return ensure_private(dir->path, error);
}

enum lock_result { LOCK_GOT, LOCK_RETRY, LOCK_HELD, LOCK_FAILED };

/* Tries once to lock the directory. Sets *owner to the holder's pid if it is held. */
static enum lock_result lock_try(struct host_dir *dir, const char *lock_path, long *owner)
{
    *owner = 0;
    int fd = open(lock_path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (fd < 0)
        return errno == ENOENT ? LOCK_RETRY : LOCK_FAILED;
    if (flock(fd, LOCK_EX | LOCK_NB) < 0) {
        *owner = lock_owner(fd);
        fd_close(&fd);
        return errno == EWOULDBLOCK ? LOCK_HELD : LOCK_FAILED;
    }
    /* The former holder may have unlinked the file first. A lock on that file excludes nobody. */
    if (!is_the_lock(dir, fd)) {
        close(fd);
        return LOCK_RETRY;
    }
    dir_close(dir);
    dir->lock_fd = fd;
    return LOCK_GOT;
}

static bool process_lives(long pid)
{
    return pid > 0 && (kill((pid_t)pid, 0) == 0 || errno == EPERM);
}

static void explain_tmp(const struct host_dir *dir, char *error)
{
    str_format(error, DIR_ERROR_BYTES, "its files cannot be made in %s (PVM_TMP): %s; %s that "
               "directory, or set PVM_TMP on that host to one that you can write", dir->tmp_path,
               strerror(errno), errno == ENOENT ? "create" : "repair");
}

static enum dir_result lock_take(struct host_dir *dir, char *error)
{
    char lock_path[DIR_PATH_BYTES_MAX + 8];
    str_format(lock_path, sizeof(lock_path), "%s/lock", dir->path);
    long owner = 0;
    if (mkdir(dir->user_path, 0700) < 0 && errno != EEXIST) {
        explain_tmp(dir, error);
        return DIR_ERROR;
    }
    for (int tries = 0; tries < LOCK_TRIES; tries++) {
        if (ensure_directories(dir, error) < 0) {
            if (errno == ENOENT)
                continue; /* removed by another daemon between two calls */
            return DIR_ERROR;
        }
        switch (lock_try(dir, lock_path, &owner)) {
        case LOCK_GOT:
            return DIR_OK;
        case LOCK_RETRY:
            break;
        case LOCK_FAILED:
            fail(error, lock_path, strerror(errno));
            return DIR_ERROR;
        case LOCK_HELD:
            if (process_lives(owner)) {
                str_format(error, DIR_ERROR_BYTES,
                           "a pvmd already runs here: process %ld, %s; use it, halt it from the "
                           "console, or set PVM_VMID for a second virtual machine",
                           owner, dir->sock_path);
                return DIR_TAKEN;
            }
            poll(NULL, 0, LOCK_WAIT_MS); /* the daemon is dead, but its watchdog still cleans up */
            break;
        }
    }
    str_format(error, DIR_ERROR_BYTES, "%s: is still locked by a process of a former pvmd",
               lock_path);
    return DIR_TAKEN;
}

static void remove_file(const struct host_dir *dir, const char *name)
{
    char path[DIR_PATH_BYTES_MAX + 16];
    str_format(path, sizeof(path), "%s/%s", dir->path, name);
    unlink(path);
}

static void remove_prefixed(const struct host_dir *dir, const char *prefix)
{
    DIR *listing = opendir(dir->path);
    if (!listing)
        return;
    struct dirent *entry;
    while ((entry = readdir(listing))) {
        if (str_has_prefix(entry->d_name, prefix))
            unlinkat(dirfd(listing), entry->d_name, 0);
    }
    closedir(listing);
}

/* Tokens contain secrets, so none may outlive its daemon. */
void dir_remove_token(const struct host_dir *dir, uint64_t number)
{
    char prefix[32] = "join-";
    if (number)
        str_format(prefix, sizeof(prefix), "join-%llu-", (unsigned long long)number);
    remove_prefixed(dir, prefix);
}

void dir_carry_name(const uint8_t *key, char name[DIR_CARRY_BYTES])
{
    str_to_hex(name + str_format(name, DIR_CARRY_BYTES, "carry-"), key, 8);
}

void dir_remove_carry(const struct host_dir *dir)
{
    remove_prefixed(dir, "carry-");
}

/* Calls |is_wanted| with the path of each entry of |parent|, until it returns true. */
static bool find_below(const char *parent, const char *name, char path[DIR_PATH_BYTES_MAX],
                       bool (*is_wanted)(const char *child, const char *name, char *path))
{
    char child[DIR_PATH_BYTES_MAX];
    bool is_found = false;
    DIR *listing = opendir(parent);
    for (const struct dirent *entry; listing && !is_found && (entry = readdir(listing));)
        is_found = entry->d_name[0] != '.' && join_path(child, parent, entry->d_name) == 0 &&
                   is_wanted(child, name, path);
    if (listing)
        closedir(listing);
    return is_found;
}

static bool host_has(const char *host_path, const char *name, char *path)
{
    return join_path(path, host_path, name) == 0 && access(path, F_OK) == 0;
}

static bool machine_has(const char *vm_path, const char *name, char *path)
{
    return find_below(vm_path, name, path, host_has);
}

/* Anybody can make pvm-<uid> in /tmp, so its content is believed only if we own it. */
static bool has_user_directory(const struct host_dir *dir)
{
    struct stat st;
    char error[DIR_ERROR_BYTES];
    return lstat(dir->user_path, &st) == 0 && ensure_private(dir->user_path, error) == 0;
}

bool dir_find_carry(const char *tmp, const char *name, char path[DIR_PATH_BYTES_MAX])
{
    struct host_dir dir;
    char error[DIR_ERROR_BYTES];
    return dir_locate(&dir, tmp, NULL, "any", error) == 0 && has_user_directory(&dir) &&
           find_below(dir.user_path, name, path, machine_has);
}

/* ---- machines of one starter ---- */

enum { NUMBER_BYTES = 17 };

/* The link starter-STARTER has the machine's number as its target. */
void dir_set_starter(const struct host_dir *dir, uint64_t starter, uint64_t machine)
{
    char path[DIR_PATH_BYTES_MAX + 32], target[NUMBER_BYTES];
    str_format(path, sizeof(path), "%s/starter-%llx", dir->path, (unsigned long long)starter);
    str_format(target, sizeof(target), "%llx", (unsigned long long)machine);
    if (starter)
        (void)!symlink(target, path);
}

/* Returns as dir_owner(). */
static long owner_of(const char *host_path)
{
    char path[DIR_PATH_BYTES_MAX];
    const int fd = join_path(path, host_path, "lock") < 0 ? -1 : open(path, O_RDWR | O_CLOEXEC);
    if (fd < 0)
        return 0;
    long pid = flock(fd, LOCK_SH | LOCK_NB) < 0 ? lock_owner(fd) : 0;
    if (pid != 0 && (pid == getpid() || proctable_lacks_file((pid_t)pid, fd)))
        pid = DIR_OWNER_UNSEEN;
    close(fd);
    return pid;
}

long dir_owner(const struct host_dir *dir)
{
    return owner_of(dir->path);
}

/* |numbers| is STARTER/MACHINE. Leaves |host_path| in |path|. */
static bool host_is_forerunner(const char *host_path, const char *numbers, char *path)
{
    char target[NUMBER_BYTES] = "";
    const int length = (int)strcspn(numbers, "/");
    str_format(path, DIR_PATH_BYTES_MAX, "%s/starter-%.*s", host_path, length, numbers);
    if (readlink(path, target, sizeof(target) - 1) <= 0 || str_equal(target, numbers + length + 1))
        return false;
    str_copy(path, DIR_PATH_BYTES_MAX, host_path);
    return owner_of(path) != 0;
}

static bool machine_is_forerunner(const char *vm_path, const char *numbers, char *path)
{
    return find_below(vm_path, numbers, path, host_is_forerunner);
}

long dir_find_forerunner(const struct host_dir *dir, uint64_t starter, uint64_t machine)
{
    char numbers[2 * NUMBER_BYTES], path[DIR_PATH_BYTES_MAX];
    str_format(numbers, sizeof(numbers), "%llx/%llx", (unsigned long long)starter,
               (unsigned long long)machine);
    const bool is_found =
        has_user_directory(dir) && find_below(dir->user_path, numbers, path, machine_is_forerunner);
    return is_found ? owner_of(path) : 0;
}

/* ---- opening ---- */

/* systemd-tmpfiles skips a locked directory. The lock fails while such a cleaner is at work there;
 * the next dir_restore() tries again. */
static void keep_cleaners_out(struct host_dir *dir)
{
    if (dir->user_fd < 0)
        dir->user_fd = open(dir->user_path, O_RDONLY | O_DIRECTORY | O_CLOEXEC | O_NOFOLLOW);
    if (dir->user_fd >= 0)
        (void)flock(dir->user_fd, LOCK_SH | LOCK_NB);
}

static void remove_side_files(const struct host_dir *dir)
{
    static const char *const links[] = {DIR_LIBRARY_LINKS};
    for (size_t i = 0; i < ARRAY_LEN(links); i++)
        remove_file(dir, links[i]);
    dir_remove_carry(dir);
    remove_prefixed(dir, "starter-");
    remove_prefixed(dir, "told-");
    remove_prefixed(dir, "account");
}

/* Called with a new lock, when socket and log file may be those of a dead daemon. */
static void remove_stale_files(struct host_dir *dir)
{
    keep_cleaners_out(dir);
    remove_file(dir, "sock");
    remove_file(dir, "log");
    remove_side_files(dir);
}

enum dir_result dir_open(struct host_dir *dir, const char *tmp, const char *vmid, const char *host,
                         char error[DIR_ERROR_BYTES])
{
    if (dir_locate(dir, tmp, vmid, host, error) < 0)
        return DIR_ERROR;
    enum dir_result result = lock_take(dir, error);
    if (result == DIR_OK) {
        remove_stale_files(dir);
        dir_remove_token(dir, 0);
    }
    return result;
}

int dir_restore(struct host_dir *dir, char error[DIR_ERROR_BYTES])
{
    char lock_path[DIR_PATH_BYTES_MAX + 8];
    long owner;
    if (is_the_lock(dir, dir->lock_fd)) {
        keep_cleaners_out(dir);
        return 0;
    }
    (void)mkdir(dir->tmp_path, 0700); /* /tmp/pvm* may have matched PVM_TMP itself */
    if (ensure_directories(dir, error) < 0)
        return -1;
    str_format(lock_path, sizeof(lock_path), "%s/lock", dir->path);
    const enum lock_result result = lock_try(dir, lock_path, &owner);
    if (result != LOCK_GOT)
        return fail(error, lock_path,
                    result == LOCK_HELD ? "another pvmd holds it now" : strerror(errno));
    remove_stale_files(dir);
    dir_set_owner(dir, (long)getpid());
    return 1;
}

void dir_set_owner(const struct host_dir *dir, long pid)
{
    char text[32];
    size_t length = str_format(text, sizeof(text), "%ld\n", pid);
    /* The pid only appears in a message, so ignore a full disk. */
    if (ftruncate(dir->lock_fd, 0) == 0)
        (void)!pwrite(dir->lock_fd, text, length, 0);
}

int dir_open_log(const struct host_dir *dir)
{
    char path[DIR_PATH_BYTES_MAX + 16];
    str_format(path, sizeof(path), "%s/log", dir->path);
    return open(path, O_RDWR | O_CREAT | O_TRUNC | O_APPEND | O_CLOEXEC | O_NOFOLLOW, 0600);
}

/* ---- here ---- */

/* A lock on the directory itself serialises changes of `here`. The wait is bounded, because the
 * holder may be stopped. */
static int vm_lock(const struct host_dir *dir)
{
    int fd = open(dir->vm_path, O_RDONLY | O_DIRECTORY | O_CLOEXEC | O_NOFOLLOW);
    for (int tries = 0; fd >= 0 && flock(fd, LOCK_EX | LOCK_NB) < 0; tries++) {
        if (tries == VM_LOCK_TRIES || (errno != EWOULDBLOCK && errno != EINTR)) {
            close(fd);
            errno = EBUSY;
            return -1;
        }
        poll(NULL, 0, VM_LOCK_WAIT_MS);
    }
    return fd;
}

static bool host_is_alive(const char *vm_path, const char *host)
{
    char path[2 * DIR_PATH_BYTES_MAX];
    str_format(path, sizeof(path), "%s/%s/lock", vm_path, host);
    int fd = open(path, O_RDWR | O_CLOEXEC | O_NOFOLLOW);
    if (fd < 0)
        return false;
    bool alive = flock(fd, LOCK_SH | LOCK_NB) < 0;
    close(fd);
    str_format(path, sizeof(path), "%s/%s/sock", vm_path, host);
    return alive && access(path, F_OK) == 0; /* without a socket it is starting or ending */
}

bool dir_is_served(const struct host_dir *dir)
{
    return host_is_alive(dir->vm_path, program_last_name(dir->path));
}

static int here_set(const struct host_dir *dir, const char *host)
{
    char here[DIR_PATH_BYTES_MAX + 8], fresh[DIR_PATH_BYTES_MAX + 16];
    str_format(here, sizeof(here), "%s/here", dir->vm_path);
    str_format(fresh, sizeof(fresh), "%s/.here", dir->vm_path); /* no host has such a name */
    unlink(fresh);
    if (symlink(host, fresh) < 0)
        return -1;
    if (rename(fresh, here) == 0)
        return 0;
    int saved = errno;
    unlink(fresh);
    errno = saved;
    return -1;
}

/* Reads the target of `here`; "" if there is none. */
static void here_get(const struct host_dir *dir, char *host, size_t size_bytes)
{
    char here[DIR_PATH_BYTES_MAX + 8];
    str_format(here, sizeof(here), "%s/here", dir->vm_path);
    ssize_t length = readlink(here, host, size_bytes - 1);
    host[length > 0 ? length : 0] = '\0';
    if (strchr(host, '/'))
        host[0] = '\0';
}

bool dir_is_here(const struct host_dir *dir)
{
    char host[512];
    here_get(dir, host, sizeof(host));
    return str_equal(host, program_last_name(dir->path));
}

/* True if `here` points to another live daemon. */
static bool here_is_good(const struct host_dir *dir)
{
    char host[512];
    here_get(dir, host, sizeof(host));
    return host[0] != '\0' && !str_equal(host, program_last_name(dir->path)) &&
           host_is_alive(dir->vm_path, host);
}

int dir_claim_here(const struct host_dir *dir, bool take_over)
{
    if (!take_over && here_is_good(dir))
        return 0;
    int fd = vm_lock(dir);
    if (fd < 0)
        return -1;
    int result = 0;
    if (take_over || !here_is_good(dir))
        result = here_set(dir, program_last_name(dir->path));
    close(fd);
    return result;
}

/* Some other daemon of this virtual machine on this machine, or "". */
static void other_host(const struct host_dir *dir, char *host, size_t size_bytes)
{
    host[0] = '\0';
    DIR *listing = opendir(dir->vm_path);
    if (!listing)
        return;
    struct dirent *entry;
    while (host[0] == '\0' && (entry = readdir(listing))) {
        const char *name = entry->d_name;
        if (name[0] != '.' && !str_equal(name, "here") &&
            !str_equal(name, program_last_name(dir->path)) && host_is_alive(dir->vm_path, name))
            str_copy(host, size_bytes, name);
    }
    closedir(listing);
}

bool dir_find_living(const struct host_dir *dir, char sock_path[DIR_PATH_BYTES_MAX])
{
    char host[512];
    other_host(dir, host, sizeof(host));
    return host[0] != '\0' && str_format(sock_path, DIR_PATH_BYTES_MAX, "%s/%s/sock", dir->vm_path,
                                         host) + 1 < DIR_PATH_BYTES_MAX;
}

/* Sets |outer| to the virtual machine without the job, and |target| to our path relative to it.
 * Returns false outside of a job. */
static bool locate_outer(const struct host_dir *dir, struct host_dir *outer,
                         char target[DIR_PATH_BYTES_MAX])
{
    const size_t length = vm_name_base_length(dir->vm_path);
    *outer = *dir;
    outer->vm_path[length] = '\0';
    str_format(target, DIR_PATH_BYTES_MAX, "..%s", dir->path + strlen(dir->user_path));
    return dir->vm_path[length];
}

void dir_link_job(const struct host_dir *dir, bool take_over)
{
    struct host_dir outer;
    char target[DIR_PATH_BYTES_MAX], host[512], error[DIR_ERROR_BYTES];
    if (!locate_outer(dir, &outer, target) || ensure_private(outer.vm_path, error) < 0)
        return;
    const int fd = vm_lock(&outer);
    if (fd < 0)
        return;
    here_get(&outer, host, sizeof(host)); /* "" for the link of another job */
    if ((take_over && !host[0]) || !host_is_alive(outer.vm_path, "here"))
        here_set(&outer, target);
    close(fd);
}

static void unlink_job(const struct host_dir *dir)
{
    struct host_dir outer;
    char target[DIR_PATH_BYTES_MAX], here[DIR_PATH_BYTES_MAX];
    const int fd = locate_outer(dir, &outer, target) ? vm_lock(&outer) : -1;
    if (fd < 0)
        return;
    if (!host_is_alive(outer.vm_path, "here") && join_path(here, outer.vm_path, "here") == 0)
        unlink(here);
    rmdir(outer.vm_path);
    close(fd);
}

static void here_release(const struct host_dir *dir)
{
    char host[512];
    unlink_job(dir);
    int fd = vm_lock(dir);
    if (fd < 0)
        return;
    if (dir_is_here(dir)) {
        char here[DIR_PATH_BYTES_MAX + 8];
        str_format(here, sizeof(here), "%s/here", dir->vm_path);
        other_host(dir, host, sizeof(host));
        if (host[0] == '\0' || here_set(dir, host) < 0)
            unlink(here);
    }
    close(fd);
}

static bool is_taken_over(const struct host_dir *dir)
{
    return !is_the_lock(dir, dir->lock_fd) && !dir_lacks(dir, "lock");
}

void dir_abandon(const struct host_dir *dir)
{
    if (is_taken_over(dir))
        return;
    remove_file(dir, "sock");
    here_release(dir);
}

void dir_remove(const struct host_dir *dir, bool keep_log)
{
    if (is_taken_over(dir))
        return;
    dir_remove_token(dir, 0);
    remove_side_files(dir);
    remove_file(dir, "sock");
    if (!keep_log)
        remove_file(dir, "log");
    remove_file(dir, "lock");
    /* After the lock: two daemons that end together must not each give `here` to the other. */
    here_release(dir);
    if (rmdir(dir->path) == 0 && rmdir(dir->vm_path) == 0)
        rmdir(dir->user_path);
}

void dir_close(struct host_dir *dir)
{
    if (dir->lock_fd < 0)
        return;
    fd_close(&dir->lock_fd);
    fd_close(&dir->user_fd);
}
