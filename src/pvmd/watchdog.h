/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The watchdog: a small process beside each daemon that outlives it by a moment (decisions D11 and
 * D12, docs/faults.md).
 *
 * What it needs to know stands in memory that it shares with the daemon: which processes belong to
 * that, what to tell which other daemons, until when anything may act here. So telling it costs no
 * call of the system and does not wake it, and it has all of it whenever the daemon stops, in the
 * middle of whatever.
 *
 * - The daemon is gone without having said so: its processes and their descendants are killed, the
 *   death notices go out, `here` goes to another daemon, the files go. Nothing of this host acts
 *   any more when the others hear of it, so nobody gets a last word.
 * - The lease is over and no later one was told: its processes and their descendants are stopped
 *   (os/freezer.h) until one is. The daemon plays no part in that, for it may be stopped itself.
 * - The daemon ended in order: what still runs gets SIGTERM and SIGKILL a second later.
 *
 * It shares the lock of the directory, so that nobody moves in before it is done. The inside of the
 * process: pvmd/watchdog_process.c.
 */
#ifndef PVMD_WATCHDOG_H
#define PVMD_WATCHDOG_H

#include "base/map.h"
#include "os/dir.h"
#include "os/netif.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

enum {
    WATCHDOG_DEATH_NOTICES_MAX = 32,
    WATCHDOG_DEATH_NOTICE_BYTES_MAX = 64,
    WATCHDOG_PIDS_MAX = 65536 /* further processes are found by their environment only */
};

/* A sealed datagram that says that this daemon is dead. */
struct watchdog_death_notice {
    struct net_address to;
    uint32_t length;
    uint8_t bytes[WATCHDOG_DEATH_NOTICE_BYTES_MAX];
};

struct watchdog_shared;

struct watchdog {
    pid_t pid;
    int fd; /* a pipe that closes when the daemon ends; -1 = no watchdog */
    const struct host_dir *dir;
    bool keep_log;
    struct watchdog_shared *shared;
    struct map slots; /* pid -> its index in |shared|, plus 1 */
};

/* Forks the watchdog. Call before creating threads or the event loop; |dir| must outlive it.
 * Returns 0, or -1 with errno, after which all other calls do nothing. */
int watchdog_start(struct watchdog *watchdog, const struct host_dir *dir, bool keep_log);
/* Replaces a watchdog that was killed and reaped; the new one has the same state. Returns 0, or -1
 * with errno, and may be retried. */
int watchdog_restart(struct watchdog *watchdog);
/* Registers |pid| if it |runs|, else unregisters it. Returns -1 if the list or memory is full. */
int watchdog_tell(struct watchdog *watchdog, pid_t pid, bool runs);
/* Replaces all death notices; those above the limit are left out. */
void watchdog_set_death_notices(struct watchdog *watchdog,
                                const struct watchdog_death_notice *death_notices, size_t count);
/* The tasks may run until |until_ns| (os/clock.h); UINT64_MAX = for ever. */
void watchdog_set_lease(struct watchdog *watchdog, uint64_t until_ns);
/* Call when the host was removed: kills the stopped processes and lifts the lease. */
void watchdog_drop_lease(struct watchdog *watchdog);
/* Begins an orderly end and waits up to 4 s for it. The watchdog ends the remaining processes and
 * removes the files, even if the daemon is killed meanwhile. */
void watchdog_finish(struct watchdog *watchdog, bool keep_log);

#endif
