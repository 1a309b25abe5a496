/* SPDX-License-Identifier: BSD-3-Clause */
/* Barriers of this host as the core wants them (core/replicated/shm_barrier.h): memory and a
 * doorbell, made, passed on with TM_SHM_BARRIER, closed. */
#ifndef PVMD_BARRIER_H
#define PVMD_BARRIER_H

#include "pvmd/conn.h"

void perform_shm_barrier_make(struct daemon *daemon, struct effect *effect);
void perform_shm_barrier_open(struct daemon *daemon, struct effect *effect);
void perform_shm_barrier_close(struct daemon *daemon, struct effect *effect);
/* Of the barrier |ticket|, or NULL: there is none. */
struct fds *barrier_fds(const struct daemon *daemon, uint64_t ticket);
void barriers_destroy(struct daemon *daemon);

#endif
