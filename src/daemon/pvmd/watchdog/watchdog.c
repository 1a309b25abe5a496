/* SPDX-License-Identifier: BSD-3-Clause */
/* The daemon's side of the watchdog: forks it and updates the memory that both share. */
#include "pvmd/watchdog/watchdog.h"

#include "base/check.h"
#include "os/clock.h"
#include "os/fds.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

enum { POLL_MS = 2, FINISH_WAIT_MS = 4000 };

/* Sends the watchdog the carrier at |place|, or none for WATCHDOG_CARRIERS_MAX. Either message also
 * makes it read the lease again. */
static void send_message(const struct watchdog *watchdog, uint32_t place)
{
    struct watchdog_message message = {.place = place};
    struct iovec part = {&message, sizeof(message)};
    struct fds fds = {0};
    if (place < WATCHDOG_CARRIERS_MAX && watchdog->carriers[place].number) {
        message.number = watchdog->carriers[place].number;
        fds.items[fds.count++] = watchdog->carriers[place].output;
    }
    if (watchdog->fd >= 0)
        (void)fds_send(watchdog->fd, &(struct msghdr){.msg_iov = &part, .msg_iovlen = 1}, &fds);
}

static int watchdog_fork(struct watchdog *watchdog)
{
    int ends[2];
    if (socketpair(AF_UNIX, SOCK_STREAM, 0, ends) < 0)
        return -1;
    fd_prepare(ends[1]); /* a stopped watchdog must not stop the daemon */
    const struct watchdog_setup setup = {
        .shared = watchdog->shared, .dir = watchdog->dir, .keep_log = watchdog->keep_log};
    sigset_t all, before;
    sigfillset(&all);
    sigprocmask(SIG_BLOCK, &all, &before); /* until the child ignores them */
    watchdog->pid = fork();
    if (watchdog->pid == 0) {
        close(ends[1]);
        watchdog_process_run(&setup, ends[0]);
    }
    int saved = errno;
    sigprocmask(SIG_SETMASK, &before, NULL);
    close(ends[0]);
    if (watchdog->pid < 0) {
        close(ends[1]);
        errno = saved;
        return -1;
    }
    watchdog->fd = ends[1];
    for (uint32_t place = 0; place < WATCHDOG_CARRIERS_MAX; place++) {
        if (watchdog->carriers[place].number)
            send_message(watchdog, place);
    }
    return 0;
}

int watchdog_start(struct watchdog *watchdog, const struct host_dir *dir, bool keep_log)
{
    *watchdog = (struct watchdog){.fd = -1, .dir = dir, .keep_log = keep_log};
    void *memory = mmap(NULL, sizeof(*watchdog->shared), PROT_READ | PROT_WRITE,
                        MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (memory == MAP_FAILED)
        return -1;
    watchdog->shared = memory;
    atomic_store(&watchdog->shared->lease_until_ns, UINT64_MAX);
    if (watchdog_fork(watchdog) == 0)
        return 0;
    int saved = errno;
    munmap(memory, sizeof(*watchdog->shared));
    watchdog->shared = NULL;
    errno = saved;
    return -1;
}

int watchdog_restart(struct watchdog *watchdog)
{
    if (!watchdog->shared)
        return 0;
    fd_close(&watchdog->fd);
    return watchdog_fork(watchdog);
}

/* ---- the list of processes ---- */

static int pid_add(struct watchdog *watchdog, pid_t pid)
{
    struct watchdog_shared *shared = watchdog->shared;
    uint32_t slot = atomic_load(&shared->pid_count);
    if (map_get(&watchdog->slots, (uint64_t)pid))
        return 0;
    if (slot == WATCHDOG_PIDS_MAX)
        return -1;
    if (map_put_flags(&watchdog->slots, (uint64_t)pid, slot + 1) < 0)
        return -1;
    atomic_store(&shared->pids[slot], (int32_t)pid);
    atomic_store(&shared->pid_count, slot + 1);
    return 0;
}

/* Moves the last pid into the hole. The watchdog may see it twice, but never misses it. */
static void pid_remove(struct watchdog *watchdog, pid_t pid)
{
    struct watchdog_shared *shared = watchdog->shared;
    const uint32_t found = map_get_flags(&watchdog->slots, (uint64_t)pid);
    if (!found)
        return;
    uint32_t hole = found - 1, last = atomic_load(&shared->pid_count) - 1;
    map_remove(&watchdog->slots, (uint64_t)pid);
    int32_t moved = atomic_load(&shared->pids[last]);
    atomic_store(&shared->pids[hole], moved);
    atomic_store(&shared->pid_count, last);
    if (hole != last) {
        /* |moved| is in the map already, so this needs no memory. */
        int result = map_put_flags(&watchdog->slots, (uint64_t)moved, hole + 1);
        CHECK(result == 0);
    }
}

int watchdog_track(struct watchdog *watchdog, pid_t pid, bool runs)
{
    if (!watchdog->shared)
        return 0; /* no watchdog; that was logged at the start */
    if (runs)
        return pid_add(watchdog, pid);
    pid_remove(watchdog, pid);
    return 0;
}

/* ---- carriers ---- */

void watchdog_track_carrier(struct watchdog *watchdog, pid_t pid, bool runs)
{
    for (size_t i = 0; watchdog->shared && i < WATCHDOG_CARRIERS_MAX; i++) {
        int32_t before = runs ? 0 : (int32_t)pid;
        if (atomic_compare_exchange_strong(&watchdog->shared->carrier_pids[i], &before,
                                           runs ? (int32_t)pid : 0))
            return;
    }
}

void watchdog_share_carrier(struct watchdog *watchdog, uint32_t number, int output)
{
    for (uint32_t place = 0; place < WATCHDOG_CARRIERS_MAX; place++) {
        struct watchdog_carrier *carrier = &watchdog->carriers[place];
        if (carrier->number != (output < 0 ? number : 0))
            continue;
        *carrier = (struct watchdog_carrier){output < 0 ? 0 : number, output};
        send_message(watchdog, place);
        return;
    }
}

/* ---- death notices, lease and end ---- */

void watchdog_set_death_notices(struct watchdog *watchdog,
                                const struct watchdog_death_notice *death_notices, size_t count)
{
    struct watchdog_shared *shared = watchdog->shared;
    if (!shared)
        return;
    uint32_t fresh = 1 - atomic_load(&shared->set_in_use);
    struct death_notice_set *set = &shared->sets[fresh];
    set->count = (uint32_t)MIN_OF(count, WATCHDOG_DEATH_NOTICES_MAX);
    if (count)
        memcpy(set->items, death_notices, set->count * sizeof(set->items[0]));
    atomic_store(&shared->set_in_use, fresh);
}

void watchdog_set_lease(struct watchdog *watchdog, uint64_t until_ns)
{
    struct watchdog_shared *shared = watchdog->shared;
    if (!shared)
        return;
    uint64_t before_ns = atomic_exchange(&shared->lease_until_ns, until_ns);
    /* An extension needs no wake-up: the watchdog rereads the lease when the old one expires. */
    if (until_ns < before_ns || before_ns <= clock_now_ns())
        send_message(watchdog, WATCHDOG_CARRIERS_MAX);
}

void watchdog_drop_lease(struct watchdog *watchdog)
{
    if (watchdog->shared)
        atomic_store(&watchdog->shared->was_removed, 1);
    watchdog_set_lease(watchdog, UINT64_MAX);
}

bool watchdog_finish(struct watchdog *watchdog, bool has_failed)
{
    int wait_status = -1;
    if (watchdog->shared) {
        atomic_store(&watchdog->shared->has_failed, has_failed);
        atomic_store(&watchdog->shared->in_order, 1);
    }
    if (watchdog->fd >= 0) {
        fd_close(&watchdog->fd);
        uint64_t until_ns = clock_now_ns() + (uint64_t)FINISH_WAIT_MS * 1000000;
        while (waitpid(watchdog->pid, &wait_status, WNOHANG) == 0 && clock_now_ns() < until_ns)
            poll(NULL, 0, POLL_MS);
    }
    if (watchdog->shared)
        munmap(watchdog->shared, sizeof(*watchdog->shared));
    watchdog->shared = NULL;
    map_fini(&watchdog->slots);
    return wait_status == 0;
}
