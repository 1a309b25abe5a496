/* SPDX-License-Identifier: BSD-3-Clause */
/* The progress thread drives the fabric while the program computes, because most providers do
 * nothing by themselves. It runs only with PVM_FABRIC_THREAD=1, since a second thread makes every
 * call take the lock. */
#include "libpvm/network/progress.h"

#include "libpvm/common/lock.h"
#include "settings/settings.h"
#include "system/descriptors.h"
#include "system/doorbell.h"

#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { LOOK_MS = 1 };

/* Owned by the thread, which briefly outlives the endpoint. */
struct progress {
    int network; /* the endpoint's descriptor, or -1 */
    int end[2];  /* a doorbell, rung when the network is closed */
    progress_turn_f turn;
};

static struct progress *current;

static void progress_free(struct progress *progress)
{
    fd_close(&progress->network);
    doorbell_close(progress->end);
    free(progress);
}

/* Returns false when the endpoint is closed. */
static bool move(const struct progress *progress, bool *is_busy)
{
    lock_enter();
    const bool is_open = current == progress;
    if (is_open)
        *is_busy = progress->turn(*is_busy);
    lock_leave();
    return is_open;
}

static void *run(void *argument)
{
    struct progress *progress = argument;
    struct pollfd fds[] = {{.fd = progress->end[0], .events = POLLIN},
                           {.fd = progress->network, .events = POLLIN}};
    bool is_busy = true;
    do
        poll(fds, is_busy ? 1 : 2, is_busy ? LOOK_MS : -1);
    while (move(progress, &is_busy));
    progress_free(progress);
    return NULL;
}

/* The thread blocks all signals. A process must not get its second thread inside the library
 * (lock.h), so the caller drops the lock meanwhile. */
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

void progress_start(int network, progress_turn_f turn)
{
    if (!settings_is_on(SETTING_PVM_FABRIC_THREAD))
        return;
    struct progress *progress = malloc(sizeof(*progress));
    if (!progress)
        return;
    *progress = (struct progress){.network = network < 0 ? -1 : dup(network), .turn = turn};
    if (doorbell_open(progress->end) == 0 && start(progress))
        current = progress;
    else
        progress_free(progress);
}

void progress_end(void)
{
    if (current)
        doorbell_ring(current->end[1]);
    current = NULL;
}

/* The child has no such thread. */
void progress_forked(void)
{
    if (current)
        progress_free(current);
    current = NULL;
}
