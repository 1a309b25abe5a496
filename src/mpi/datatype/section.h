/* SPDX-License-Identifier: BSD-3-Clause */
/* A section of a Fortran array, such as a(1:9:2, :). As a buffer it behaves like a contiguous copy
 * of its elements (MPI 4.0, section 19.1.12). */
#ifndef DATATYPE_SECTION_H
#define DATATYPE_SECTION_H

#include "datatype/derive.h"

enum { SECTION_DIMENSIONS_MAX = 15 };

/* It consists of contiguous *runs*. Without dimensions it is one run. */
struct section {
    char *base;
    size_t run_bytes;
    int dimension_count;
    struct {
        size_t count;
        ptrdiff_t stride;
    } dimensions[SECTION_DIMENSIONS_MAX];
};

/* Repeats the section |count| times, |stride| bytes apart. */
void section_add_dimension(struct section *section, size_t count, ptrdiff_t stride);
size_t section_bytes(const struct section *section);
/* True if |count| items of |type| lie within the section. Neither may be empty. */
bool section_holds(const struct section *section, size_t count, const struct datatype *type);
/* Makes a datatype of which one item at the section's base is those items, which it must hold. */
enum derive_result section_retype(const struct section *section, size_t count,
                                  struct datatype *type, struct datatype **made);

/* A contiguous copy of a section, for a call that no single datatype can direct to it. */
struct stage {
    struct stage *next;
    void *base;
    struct datatype *type; /* one item is the bytes of the section */
    char *copy;
    char *before; /* the copy as it was filled; NULL if the call only reads it */
};

/* Returns a filled stage, or NULL without memory. */
struct stage *stage_new(const struct section *section, bool is_output);
/* These three take a list, which may be empty. The second returns only those bytes to the section
 * that the call has changed, because the program may use the others meanwhile. */
void stages_fill(struct stage *list);
void stages_drain(struct stage *list);
void stages_free(struct stage *list);

#endif
