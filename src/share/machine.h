/* SPDX-License-Identifier: BSD-3-Clause */
/* The memory and processors that this process may use, given the hardware, its affinity and its
 * cgroups (versions 1 and 2). Nothing is cached, so callers should keep the results. */
#ifndef SHARE_MACHINE_H
#define SHARE_MACHINE_H

#include <stdint.h>

/* |root| is where proc and sys are found: "" outside of tests. */

/* Bytes of memory. */
uint64_t machine_memory_bytes(const char *root);
/* Processors this process may run on now: one system call. At least 1. */
unsigned machine_cpus_affine(void);
/* Whole processors that the quota of its cgroups allows, at least 1; UINT32_MAX: no quota. */
unsigned machine_cpus_quota(const char *root);
/* Processors of the machine, whether or not this process may use them. At least 1. */
unsigned machine_cpus_online(void);
/* Moves the calling thread to another processor of its affinity, which stays as it was. */
void machine_leave_processor(void);

#endif
