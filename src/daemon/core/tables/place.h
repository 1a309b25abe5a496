/* SPDX-License-Identifier: BSD-3-Clause */
/* Placement of spawned tasks (API-28, API-29): the eligible hosts, and how many tasks each gets.
 * These functions allocate nothing and cannot fail. */
#ifndef CORE_TABLES_PLACE_H
#define CORE_TABLES_PLACE_H

#include "core/tables/host.h"

/* Spawn flags, CST-5. */
enum {
    SPAWN_HOST = 1,
    SPAWN_ARCH = 2,
    SPAWN_DEBUG = 4,
    SPAWN_FRONT = 16,
    SPAWN_COMPLEMENT = 32,
    SPAWN_NO_PARENT = 64
};

struct spawn_part {
    uint32_t number; /* of the host */
    uint32_t count;
};

/* Fills |numbers| (room for table->count) with the hosts that |where| and |flags| allow, ascending;
 * "." is |own|. Returns how many. */
size_t place_choose(const struct host_table *table, uint32_t flags, const char *where, uint32_t own,
                    uint32_t *numbers);
/* Divides |count| tasks evenly among the hosts |numbers|, round robin from the first number not
 * below |*next|, and advances |*next|. Fills |parts| (room for number_count) and returns their
 * number. */
size_t place_divide(const uint32_t *numbers, size_t number_count, uint32_t count, uint32_t *next,
                    struct spawn_part *parts);
/* The part of |where| behind the first ':' that is not in an IPv6 address, or "". */
const char *place_directory(const char *where);

#endif
