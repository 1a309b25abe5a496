/* SPDX-License-Identifier: BSD-3-Clause */
/* Finds the places of a part of a stream, as strips. */
#ifndef DATATYPE_STRIPS_H
#define DATATYPE_STRIPS_H

#include "datatype/datatype.h"

#include <stdint.h>

/* |repeats| copies of |strips|. The first is moved by |base|, and each other by |step| more. */
struct pattern {
    const struct strip *strips;
    size_t count, repeats;
    ptrdiff_t base, step;
};

typedef void (*pattern_visit_f)(void *context, const struct pattern *pattern);

/* Visits the places of the bytes [offset, offset + bytes) of the stream, in its order. */
void strips_walk(const struct datatype *type, size_t offset, size_t bytes, pattern_visit_f visit,
                 void *context);

/* Makes |next| a part of |last| if one strip can describe both. */
bool strip_extend(struct strip *last, const struct strip *next);

/* Gives a new |type| the strips of its blocks, unless they would take much more memory than the
 * blocks do. Returns false without memory. */
bool strips_compile(struct datatype *type);

/* |items| is NULL for MPI_BOTTOM, and C allows no arithmetic on that. */
static inline char *address_at(const void *items, ptrdiff_t at)
{
    return (char *)((uintptr_t)items + (uintptr_t)at); /* NOLINT(performance-no-int-to-ptr) */
}

#endif
