/* SPDX-License-Identifier: BSD-3-Clause */
/* Helpers for segment.c and barrier.c. Each sets errno on failure. */
#ifndef SHARE_MAP_H
#define SHARE_MAP_H

#include <stdint.h>

/* Creates a memfd whose size is sealed. Returns it, or -1. */
int share_file_create(const char *name, uint64_t size_bytes);
/* Maps |fd| without populating it, and excludes it from fork() and core dumps. NULL on failure. */
uint8_t *share_map(int fd, uint64_t size_bytes, int protection);
/* Checks that |fd| is a memfd of sealed size, and gets the size. Rejects huge pages, because
 * reading one can raise SIGBUS. Returns 0 or -1. */
int share_file_check(int fd, uint64_t *size_bytes);

#endif
