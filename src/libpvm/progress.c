/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A thread that moves what comes and goes over the network of the nodes while the program computes:
 * most networks do nothing by themselves. Only on request (PVM_FABRIC_THREAD): it makes a process
 * that had one thread take locks.
 */
#include "libpvm/direct_state.h"

#include "libpvm/conn.h"
#include "libpvm/lock.h"

#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

enum { LOOK_MS = 1 };

/* Belongs to the thread, which outlives the network by a moment. */
struct progress {
    int network; /* readable when something came; or never */
    int end;     /* readable when the network is closed */
};

static struct {
    struct progress *current;
} moving;

static void progress_free(struct progress *progress)
{
    if (progress->network >= 0)
        close(progress->network);
    if (progress->end >= 0)
        close(progress->end);
    free(progress);
}

/* False: the network that it served is closed. */
static bool move(const struct progress *progress, bool *is_busy)
{
    lock_enter();
    const bool is_open = moving.current == progress;
    const bool came = is_open && routes_poll(ROUTES_DIRECT, true) != 0;
    if (came)
        lock_news();
    if (is_open && task_conn.xport)
        conn_flush();
    bool must_poll = true;
    /* A descriptor that is readable and brings nothing is not to be asked again at once. */
    *is_busy = is_open && (!network_may_sleep(&must_poll) || must_poll || !(came || *is_busy));
    lock_leave();
    return is_open;
}

static void *run(void *argument)
{
    struct progress *progress = argument;
    struct pollfd fds[] = {{.fd = progress->end, .events = POLLIN},
                           {.fd = progress->network, .events = POLLIN}};
    bool is_busy = true;
    do
        poll(fds, is_busy ? 1 : 2, is_busy ? LOOK_MS : -1);
    while (move(progress, &is_busy));
    progress_free(progress);
    return NULL;
}

/* The program's signals are for its own threads. A process that had one thread may not get another
 * while it is inside, so it steps out; the new one waits for it. */
static bool start(struct progress *progress)
{
    pthread_t thread;
    sigset_t all, own;
    const bool was_alone = LOCK_ALONE;
    const unsigned depth = was_alone ? lock_drop() : 0;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &own);
    const bool has_started = pthread_create(&thread, NULL, run, progress) == 0;
    pthread_sigmask(SIG_SETMASK, &own, NULL);
    if (was_alone)
        lock_take(depth);
    if (has_started)
        pthread_detach(thread);
    return has_started;
}

void progress_start(int network)
{
    const char *wanted = getenv("PVM_FABRIC_THREAD");
    if (!wanted || strcmp(wanted, "1") != 0)
        return;
    struct progress *progress = malloc(sizeof(*progress));
    if (!progress)
        return;
    *progress = (struct progress){.network = network < 0 ? -1 : dup(network),
                            .end = eventfd(0, EFD_CLOEXEC)};
    if (progress->end >= 0 && start(progress))
        moving.current = progress;
    else
        progress_free(progress);
}

void progress_end(void)
{
    const uint64_t one = 1;
    if (moving.current && write(moving.current->end, &one, sizeof(one)) < 0)
        return; /* cannot be: it is read by nobody */
    moving.current = NULL;
}

/* It was the parent's. */
void progress_forked(void)
{
    if (moving.current)
        progress_free(moving.current);
    moving.current = NULL;
}
