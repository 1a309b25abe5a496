/* SPDX-License-Identifier: BSD-3-Clause */
/* Reaps child processes, by pidfd or SIGCHLD. */
#include "os/watchpid.h"

#include "base/list.h"
#include "base/mem.h"
#include "os/fds.h"
#include "os/limits.h"
#include "system/children.h"
#include "system/proctable.h"

#include <errno.h>
#include <signal.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <unistd.h>

struct pid_watcher {
    struct loop *loop;
    const struct log_sink *log;
    struct list by_signal; /* watches without a descriptor */
    bool signal_on;
    bool no_pidfd;
};

struct pid_watch {
    struct pid_watcher *watcher;
    struct list link; /* in by_signal, or unlinked */
    pid_t pid;
    int pidfd; /* -1 = by signal */
    struct loop_watch *watch;
    void (*ended)(void *context, int wait_status);
    void *context;
    struct pid_usage usage;
};

struct pid_watcher *pid_watcher_create(struct loop *loop, const struct log_sink *log)
{
    struct pid_watcher *watcher = mem_calloc(1, sizeof(*watcher));
    if (!watcher)
        return NULL;
    watcher->loop = loop;
    watcher->log = log;
    list_init(&watcher->by_signal);
    return watcher;
}

void pid_watcher_destroy(struct pid_watcher *watcher)
{
    mem_free(watcher);
}

void pid_watcher_refuse_pidfd(struct pid_watcher *watcher)
{
    watcher->no_pidfd = true;
}

static uint64_t microseconds(const struct timeval *time)
{
    return (uint64_t)time->tv_sec * 1000000 + (uint64_t)time->tv_usec;
}

const struct pid_usage *pid_watch_usage(const struct pid_watch *watch)
{
    return &watch->usage;
}

/* Reaps the process if it has ended, and calls |ended|. */
static void try_reap(struct pid_watch *watch)
{
    int status;
    pid_t got;
    struct rusage used = {0};
    do
        got = wait4(watch->pid, &status, WNOHANG, &used);
    while (got < 0 && errno == EINTR);
    if (got == 0)
        return;
    if (got < 0) /* reaped elsewhere: the status is unknown */
        status = 0;
    watch->usage = (struct pid_usage){microseconds(&used.ru_utime), microseconds(&used.ru_stime),
                                      proctable_peak_kib(&used)};
    list_remove(&watch->link);
    loop_watch_close(watch->watch);
    watch->watch = NULL;
    watch->ended(watch->context, status);
}

static void child_signal(void *context, int number)
{
    struct pid_watcher *watcher = context;
    /* |ended| may close any watch: walk a list of our own, from which a close also unlinks. */
    struct list unchecked;
    list_init(&unchecked);
    list_splice_back(&unchecked, &watcher->by_signal);
    while (!list_is_empty(&unchecked)) {
        struct pid_watch *watch = LIST_FIRST_ENTRY(struct pid_watch, &unchecked, link);
        list_move_back(&watcher->by_signal, &watch->link);
        try_reap(watch);
    }
}

static void pidfd_ready(void *context, int events)
{
    try_reap(context);
}

static int watch_by_pidfd(struct pid_watch *watch)
{
    struct pid_watcher *watcher = watch->watcher;
    if (watcher->no_pidfd)
        return -1;
    watch->pidfd = children_end_descriptor(watch->pid);
    if (watch->pidfd < 0) {
        watcher->no_pidfd = errno != EMFILE && errno != ENFILE;
        if (watcher->no_pidfd && errno != ENOTSUP)
            log_line(watcher->log, LOG_LEVEL_INFO,
                     "pidfd_open refused (%s): children are watched by SIGCHLD", strerror(errno));
        return -1;
    }
    if (limits_is_within(watch->pidfd, LIMITS_QUARTER))
        watch->watch = loop_watch_input(watcher->loop, watch->pidfd, pidfd_ready, watch);
    if (watch->watch)
        return 0;
    fd_close(&watch->pidfd);
    return -1;
}

static bool may_have_ended(pid_t pid)
{
    siginfo_t info = {0};
    return waitid(P_PID, (id_t)pid, &info, WEXITED | WNOHANG | WNOWAIT) < 0 || info.si_pid != 0;
}

struct pid_watch *pid_watch_open(struct pid_watcher *watcher, pid_t pid,
                                 void (*ended)(void *context, int wait_status), void *context)
{
    struct pid_watch *watch = mem_calloc(1, sizeof(*watch));
    if (!watch)
        return NULL;
    *watch = (struct pid_watch){
        .watcher = watcher, .pid = pid, .pidfd = -1, .ended = ended, .context = context};
    list_init(&watch->link);
    if (watch_by_pidfd(watch) == 0)
        return watch;
    if (!watcher->signal_on && loop_signal(watcher->loop, SIGCHLD, child_signal, watcher) < 0) {
        mem_free(watch);
        return NULL;
    }
    watcher->signal_on = true;
    list_push_back(&watcher->by_signal, &watch->link);
    if (may_have_ended(pid)) /* perhaps before the handler was installed */
        raise(SIGCHLD);
    return watch;
}

void pid_watch_close(struct pid_watch *watch)
{
    if (!watch)
        return;
    list_remove(&watch->link);
    loop_close_watched(&watch->watch, &watch->pidfd);
    mem_free(watch);
}
