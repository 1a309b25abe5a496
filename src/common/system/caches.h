/* SPDX-License-Identifier: BSD-3-Clause */
/* The sizes of the first processor's caches for data. posix/ knows none. sysconf() is not asked,
 * because glibc can report the sum over all chips of a package. */
#ifndef SYSTEM_CACHES_H
#define SYSTEM_CACHES_H

#include <stdint.h>

/* 0 = unknown. */
struct caches {
    uint64_t second_bytes; /* of level 2, which is usually a core's own */
    uint64_t last_bytes;   /* of the largest level */
};

/* |root| is where sys is found: "" outside of tests. It reads several files. */
struct caches caches_read(const char *root);

#endif
