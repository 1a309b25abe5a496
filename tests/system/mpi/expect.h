/* SPDX-License-Identifier: BSD-3-Clause */
/* The check of the MPI programs that test themselves. */
#ifndef MPI_EXPECT_H
#define MPI_EXPECT_H

#include <stdio.h>
#include <stdlib.h>

static inline void expect_at(int holds, const char *condition, const char *file, int line)
{
    if (holds)
        return;
    fprintf(stderr, "%s:%d: expected %s\n", file, line, condition);
    exit(1);
}

#define EXPECT(condition) expect_at(condition, #condition, __FILE__, __LINE__)

#endif
