/* SPDX-License-Identifier: BSD-3-Clause */
/* The program's arrays of counts and displacements, whose elements have 32 or 64 bits. They are
 * read in place, because only the call knows their length, and whether it uses them at all. */
#ifndef DATATYPE_COUNTS_H
#define DATATYPE_COUNTS_H

#include <stddef.h>

struct counts {
    const void *values; /* may be NULL */
    bool is_wide;
};

static inline struct counts counts_of_ints(const int *values)
{
    return (struct counts){.values = values};
}

/* For an array of MPI_Count or of MPI_Aint. */
static inline struct counts counts_of_wide(const void *values)
{
    return (struct counts){.values = values, .is_wide = true};
}

static inline ptrdiff_t counts_at(struct counts counts, ptrdiff_t index)
{
    typedef ptrdiff_t __attribute__((may_alias)) wide;
    if (counts.is_wide)
        return ((const wide *)counts.values)[index];
    return ((const int *)counts.values)[index];
}

#endif
