/* SPDX-License-Identifier: BSD-3-Clause */
/* Performs the core's effects for shared-memory barriers (core/groups/shm_barrier.h). Each
 * barrier is a segment and a doorbell, which tasks receive with TM_SHM_BARRIER. Nothing blocks. */
#ifndef PVMD_BARRIER_H
#define PVMD_BARRIER_H

#include "pvmd/conns/conn.h"

performer perform_shm_barrier_make;
performer perform_shm_barrier_open;
performer perform_shm_barrier_close;
/* Returns the descriptors of barrier |ticket|, which still owns them, or NULL. */
struct fds *barrier_fds(const struct conn *receiver, uint64_t ticket);
void barriers_destroy(struct daemon *daemon);

#endif
