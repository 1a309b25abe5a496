/* SPDX-License-Identifier: BSD-3-Clause */
/* The watchdog is a small process beside each daemon that briefly outlives it (docs/faults.md,
 * docs/decisions/0023). This is the daemon's interface to it; watchdog_process.c is the process.
 *
 * The daemon writes its tasks' pids, its death notices and its lease into memory that both share.
 * An update normally needs no system call, and the data is consistent wherever the daemon dies. The
 * watchdog acts on the tasks and their descendants:
 *
 * - If the daemon crashes, it kills them, sends the death notices, passes the link `here` to
 *   another daemon and removes the files. Tasks get no grace period, because none may still act
 *   when other hosts learn of the death.
 * - If the lease expires, it stops them (os/freezer.h) until the lease is renewed. It needs no help
 *   from the daemon, which may be stopped itself.
 * - If the daemon ends in order, it sends them SIGTERM, and SIGKILL a second later or when the
 *   lease expires. If the daemon has given up, the death notices follow once all have ended.
 *
 * It has a copy of each carrier's output, for the death notices, and it ends their commands last.
 * These keep running without a lease, since its renewals may need them.
 *
 * The watchdog shares the directory's lock, so no new daemon starts there before it is done. Only
 * watchdog_finish() blocks. */
#ifndef PVMD_WATCHDOG_H
#define PVMD_WATCHDOG_H

#include "base/map.h"
#include "pvmd/watchdog/watchdog_process.h"

#include <sys/types.h>

struct watchdog {
    pid_t pid;
    int fd; /* a socket that closes when the daemon ends; -1 = no watchdog */
    const struct host_dir *dir;
    bool keep_log;
    struct watchdog_shared *shared;
    struct map slots; /* pid -> its index in |shared|, plus 1 */
    struct watchdog_carrier carriers[WATCHDOG_CARRIERS_MAX];
};

/* Forks the watchdog. Call before creating threads or the event loop; |dir| must outlive it.
 * Returns 0, or -1 with errno, after which all other calls do nothing. */
int watchdog_start(struct watchdog *watchdog, const struct host_dir *dir, bool keep_log);
/* Replaces a watchdog that was killed and reaped; the new one has the same state. Returns 0, or -1
 * with errno, and may be retried. */
int watchdog_restart(struct watchdog *watchdog);
/* Registers |pid| if it |runs|, else unregisters it. -|pid| is a process group. Returns -1 if the
 * list or memory is full. */
int watchdog_track(struct watchdog *watchdog, pid_t pid, bool runs);
/* The same for the command of a carrier, which leads a process group. */
void watchdog_track_carrier(struct watchdog *watchdog, pid_t pid, bool runs);
/* Gives the watchdog a copy of the |output| of a carrier. Call again with -1 before closing it. */
void watchdog_share_carrier(struct watchdog *watchdog, uint32_t number, int output);
/* Replaces all death notices; those above the limit are left out. */
void watchdog_set_death_notices(struct watchdog *watchdog,
                                const struct watchdog_death_notice *death_notices, size_t count);
/* The tasks may run until |until_ns| (os/clock.h); UINT64_MAX = for ever. */
void watchdog_set_lease(struct watchdog *watchdog, uint64_t until_ns);
/* Call when the host was removed: kills the stopped processes and lifts the lease. */
void watchdog_drop_lease(struct watchdog *watchdog);
/* Begins an orderly end and waits up to 4 s for it. The watchdog ends the remaining processes and
 * removes the files, even if the daemon is killed meanwhile. Returns true if it has done so. */
bool watchdog_finish(struct watchdog *watchdog, bool has_failed);

#endif
