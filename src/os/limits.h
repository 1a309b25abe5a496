/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What this machine allows one daemon: memory and open descriptors.
 */
#ifndef OS_LIMITS_H
#define OS_LIMITS_H

#include <stdint.h>

/* Bytes of memory that the machine has. share/machine.h also knows the limits of cgroups. */
uint64_t limits_physical_bytes(void);
/* Lets the allocator keep what a burst of datagrams needed (up to 16 MiB): the buffers of the next
 * one would else cost a page fault for each of their pages, a fifth of what moving their bytes
 * costs. */
void limits_keep_heap(void);
/* Gives back what the allocator keeps and nobody uses: to be called now and then. After hundreds of
 * hosts were added that is three quarters of a master's memory. */
void limits_trim_heap(void);
/* Asks the scheduler for short turns, which come the sooner: a daemon has little to do, and the
 * leases of others hang on when it does it. Its children are not concerned. Where the system does
 * not know this (Linux does from 6.12 on) nothing changes, nor under a policy set by chrt(1). */
void limits_short_turns(void);
/* Raises the soft limit of open files to the hard one. Returns the new limit. */
uint64_t limits_raise_files(void);
/* In a child before exec: the limit as it was before limits_raise_files(). Async-signal-safe. */
void limits_restore_files(void);

#endif
