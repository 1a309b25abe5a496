/* SPDX-License-Identifier: BSD-3-Clause */
/* The patterns of patterns.c that use collective operations. */
#ifndef BENCH_COLLECTIVES_H
#define BENCH_COLLECTIVES_H

#include <stdint.h>

/* COLLECTIVE_DATA is gather, scatter and broadcast, each of 8 B, 64 KiB and 1 MiB per rank. */
enum collective { COLLECTIVE_BARRIER, COLLECTIVE_SUM, COLLECTIVE_BOTH, COLLECTIVE_DATA };

/* Every rank calls this. It repeats each operation for about |ns|, and rank 0 prints the time
 * of one in microseconds. Wrong data ends the process. */
void collectives_time(enum collective kind, int own_rank, int size, int64_t ns);

#endif
