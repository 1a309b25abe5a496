/* SPDX-License-Identifier: BSD-3-Clause */
/* The processors that this thread may run on. Only Linux binds; elsewhere the list is empty. */
#ifndef OS_AFFINITY_H
#define OS_AFFINITY_H

#include <stdint.h>

enum { AFFINITY_CPUS_MAX = 1024 };

/* Lists them by socket and core, so that the threads of a core are adjacent. Returns the count. */
uint32_t affinity_list(uint16_t cpus[AFFINITY_CPUS_MAX]);
/* Binds this thread, and so the processes that it starts. A refusal leaves it as it was. */
void affinity_set(const uint16_t *cpus, uint32_t count);

#endif
