/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What daemon and watchdog share, and the watchdog's process. For watchdog.c and watchdog_process.c
 * alone.
 */
#ifndef PVMD_WATCHDOG_PROCESS_H
#define PVMD_WATCHDOG_PROCESS_H

#include "os/freezer.h"
#include "pvmd/watchdog.h"

#include <stdatomic.h>

struct death_notice_set {
    uint32_t count;
    struct watchdog_death_notice items[WATCHDOG_DEATH_NOTICES_MAX];
};

/* Written by the daemon, which may stop between any two instructions: so each of these is
 * whole at any moment. Only pages that were used take memory. */
struct watchdog_shared {
    _Atomic uint64_t lease_until_ns;
    _Atomic uint32_t in_order;      /* the daemon removes its files itself */
    _Atomic uint32_t keeps_log;     /* it says why the daemon ended */
    _Atomic uint32_t was_removed;   /* stopped processes are to be killed, not to go on */
    _Atomic uint32_t set_in_use;    /* the other one is being written */
    struct death_notice_set sets[2];
    _Atomic uint32_t pid_count;
    _Atomic int32_t pids[WATCHDOG_PIDS_MAX]; /* 0 = a hole */
    struct freezer freezer;         /* written by the watchdog, for one that may follow it */
};

struct watchdog_setup {
    struct watchdog_shared *shared;
    const struct host_dir *dir;
    bool keep_log;
};

/* The watchdog's life: |fd| ends when the daemon does, and a byte comes when the lease has to be
 * looked at again. */
_Noreturn void watchdog_process_run(const struct watchdog_setup *setup, int fd);

#endif
