/* SPDX-License-Identifier: BSD-3-Clause */
/* The parts of which segment.c and barrier.c make shared memory. Each fails with errno. */
#ifndef SHARE_MAP_H
#define SHARE_MAP_H

#include <stdint.h>

/* A sealed file in memory, or -1. */
int share_file_create(const char *name, uint64_t size_bytes);
/* Nothing is populated by it, nothing inherited, nothing dumped. Or NULL. */
uint8_t *share_map(int fd, uint64_t size_bytes, int protection);
/* A file in memory, of ordinary pages, that will for ever have |*size_bytes|. Huge pages could lack
 * when they are read. 0, or -1. */
int share_file_check(int fd, uint64_t *size_bytes);

#endif
