/* SPDX-License-Identifier: BSD-3-Clause */
/* The namespace begins as that of the user's software, so all tasks keep one user namespace. */
#include "fs/directory/anchor.h"

#include "fs/directory/operations.h"
#include "run/protocol/shared_mount.h"
#include "system/descriptors.h"
#include "system/fuse_device.h"
#include "system/passing.h"
#include "system/private_mount.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>

/* The auto_unmount of libfuse 3.14 leaves the mount of an ordinary user behind. */
#define SWEEPER "trap '' HUP INT TERM; read -r line; exec fusermount3 -u -z -q -- \"$0\""

typedef void child_f(char *const *words, int fd);

/* It answers with one string, which is empty after a success. It must not keep the device, or
 * programs would wait for ever after the agent's death. */
static void keep_namespace(char *const *words, int fd)
{
    struct strbuf error = {};
    const pid_t software = (pid_t)strtol(words[MOUNT_SOFTWARE], nullptr, 10);
    int device_fd = -1;
    descriptors_close_others(&fd, 1);
    if (software && private_mount_join(software) < 0)
        text_fail(&error, "the mounts of your software are gone (%s); start again",
                  strerror(errno));
    else if (private_mount_enter(&error) == 0)
        device_fd = fuse_device_mount(words[MOUNT_PLACE], 0, &error);
    struct iovec text = {(char *)strbuf_text(&error), error.length + 1};
    (void)passing_send(fd, &text, 1, &device_fd, device_fd >= 0 ? 1 : 0);
    fd_close(&device_fd);
    (void)!read(fd, &(char){0}, 1);
}

/* Without the session and the variables of a task, it outlives a daemon that kills those. */
static void sweep_mount(char *const *words, int fd)
{
    char path[PATH_BYTES];
    const char *search = getenv("PATH");
    char *variables[] = {path_format(path, "PATH=%s:/usr/bin:/bin", search ? search : "/bin"),
                         nullptr};
    setsid();
    dup2(fd, STDIN_FILENO);
    descriptors_close_others(&(int){STDIN_FILENO}, 1);
    execle("/bin/sh", "sh", "-c", SWEEPER, words[MOUNT_PLACE], (char *)nullptr, variables);
}

static bool start_child(struct directory_anchor *anchor, child_f *run, char *const *words,
                        struct strbuf *error)
{
    int ends[2] = {-1, -1};
    const pid_t pid = socketpair(AF_UNIX, SOCK_STREAM, 0, ends) < 0 ? -1 : fork();
    if (pid == 0) {
        run(words, ends[1]);
        _exit(0);
    }
    if (pid < 0)
        text_fail(error, "no process starts there: %s; see `ulimit -a`", strerror(errno));
    fd_close(&ends[1]);
    *anchor = (struct directory_anchor){.pid = MAX_OF(pid, 0), .fd = ends[0]};
    fcntl(anchor->fd, F_SETFD, FD_CLOEXEC);
    return pid > 0;
}

static bool mount_in_namespace(struct directory_anchor *anchor, struct mount *mount,
                               struct strbuf *error)
{
    char text[2 * PATH_BYTES] = "";
    int device_fd = -1;
    if (!start_child(anchor, keep_namespace, mount->words, error))
        return false;
    (void)passing_receive(anchor->fd, &(struct iovec){text, sizeof(text) - 1}, 1, &device_fd,
                          &(size_t){0}, 1);
    anchor->has_namespace = device_fd >= 0;
    if (anchor->has_namespace)
        session_open(&mount->session, device_fd, &directory_operations, mount);
    else
        text_fail(error, "%s",
                  *text ? text : "the process for its mount was killed; try `unshare -rm true`");
    return anchor->has_namespace;
}

/* The tasks would not see a mount that is made outside the namespace of the user's software. */
bool directory_anchor_start(struct directory_anchor *anchor, struct mount *mount,
                            struct strbuf *error)
{
    if (mount_in_namespace(anchor, mount, error))
        return true;
    directory_anchor_stop(anchor);
    if (str_equal(mount->words[MOUNT_SOFTWARE], "0") &&
        start_child(anchor, sweep_mount, mount->words, error) &&
        session_mount(&mount->session, mount->words[MOUNT_PLACE], &directory_operations, mount)) {
        text_cut(error, 0);
        return true;
    }
    text_addf(error, "%s. Or leave out that host",
              strstr(error->text, "FUSE") ? "" : ", or for fusermount3 and the use of /dev/fuse");
    return false;
}

void directory_anchor_stop(struct directory_anchor *anchor)
{
    fd_close(&anchor->fd);
    while (anchor->pid && waitpid(anchor->pid, nullptr, 0) < 0 && errno == EINTR)
        continue;
    anchor->pid = 0;
}
