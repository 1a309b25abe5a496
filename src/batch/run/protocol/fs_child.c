/* SPDX-License-Identifier: BSD-3-Clause */
/* The child stays in its holder's session, or a worker would take it for a job's leftover. */
#include "run/protocol/fs_child.h"

#include "base/mem.h"
#include "base/program.h"
#include "base/software.h"
#include "os/spawn.h"
#include "system/descriptors.h"
#include "system/file.h"
#include "system/self.h"

#include <fcntl.h>
#include <poll.h>
#include <string.h>
#include <sys/wait.h>

extern char **environ;

bool fs_child_find_program(char path[PATH_BYTES])
{
    char self[PATH_BYTES];
    return self_program(self, sizeof(self)) &&
           file_is_executable(
               path_format(path, "%.*s" FS_PROGRAM, (int)(program_last_name(self) - self), self));
}

static bool has_string(const struct fs_child *child)
{
    return strlen(strbuf_text(&child->arrived)) < child->arrived.length;
}

/* Returns false at the end of the child's output. */
static bool read_more(struct fs_child *child)
{
    char piece[PATH_BYTES];
    const ssize_t got = read(child->fd, piece, sizeof(piece));
    if (got > 0)
        text_add(&child->arrived, piece, (size_t)got);
    return got > 0 || (got < 0 && errno == EINTR);
}

/* Returns 0 or an errno value. */
static int spawn_child(struct fs_child *child, const char *path, const struct strbuf *arguments)
{
    struct strbuf words = {};
    int ends[2];
    if (socketpair(AF_UNIX, SOCK_STREAM, 0, ends) < 0)
        return errno;
    words_add(&words, path);
    text_append(&words, arguments);
    char **argv = words_array(&words);
    const struct spawn_plan plan = {.path = path,
                                    .argv = argv,
                                    .environment = environ,
                                    .stdin_fd = ends[1],
                                    .stdout_fd = ends[1],
                                    .stderr_fd = -1};
    const int failure = spawn_process(&plan, &child->pid);
    child->fd = ends[0];
    fcntl(child->fd, F_SETFD, FD_CLOEXEC);
    close(ends[1]);
    if (failure)
        fd_close(&child->fd);
    mem_free((void *)argv);
    strbuf_fini(&words);
    return failure;
}

enum fs_answer fs_child_start(struct fs_child *child, const struct strbuf *arguments,
                              struct strbuf *text)
{
    char path[PATH_BYTES];
    *child = (struct fs_child){};
    if (!fs_child_find_program(path)) {
        text_addf(text, "its PVM lacks " FS_PROGRAM "; build PVM with libfuse 3");
        return FS_DECLINES;
    }
    const int failure = spawn_child(child, path, arguments);
    if (failure) {
        child->pid = 0;
        text_addf(text, "%s cannot be started: %s; see `ulimit -a`", path, strerror(failure));
        return FS_DECLINES;
    }
    while (!has_string(child) && read_more(child))
        continue;
    if (!has_string(child) || !*child->arrived.text) {
        fs_child_close(child);
        text_addf(text, "%s has ended at its start; run it there to see why", path);
        return FS_DECLINES;
    }
    const enum fs_answer answer = (enum fs_answer)child->arrived.text[0];
    text_addf(text, "%s", child->arrived.text + 1);
    text_drop(&child->arrived, strlen(child->arrived.text) + 1);
    if (answer != FS_SERVES)
        fs_child_close(child);
    return answer;
}

const char *fs_child_fault(struct fs_child *child)
{
    while (child->pid && !has_string(child) &&
           poll(&(struct pollfd){.fd = child->fd, .events = POLLIN}, 1, 0) > 0) {
        if (read_more(child))
            continue;
        text_cut(&child->arrived, 0);
        text_addf(&child->arrived,
                  "%cmay have missed files, because " FS_PROGRAM " was killed; start again%c",
                  FS_LOST, 0);
    }
    return has_string(child) ? child->arrived.text + 1 : nullptr;
}

bool fs_child_is_lost(const struct fs_child *child)
{
    return *strbuf_text(&child->arrived) == FS_LOST;
}

/* A child that has let go of the socket may serve for long, so it is reaped only if it is gone. */
void fs_child_close(struct fs_child *child)
{
    if (!child->pid)
        return;
    shutdown(child->fd, SHUT_WR);
    while (read_more(child))
        continue;
    close(child->fd);
    waitpid(child->pid, nullptr, WNOHANG);
    strbuf_fini(&child->arrived);
    child->pid = 0;
}
