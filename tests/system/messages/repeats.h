/* SPDX-License-Identifier: BSD-3-Clause */
/* How much a test's program repeats, as size() in pvmtest.py. */
#ifndef SYSTEM_REPEATS_H
#define SYSTEM_REPEATS_H

#include <stdlib.h>
#include <string.h>

static inline int repeats(int usual, int full)
{
    const char *is_full = getenv("PVM_TEST_FULL");
    return is_full && strcmp(is_full, "1") == 0 ? full : usual;
}

#endif
