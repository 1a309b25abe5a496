/* SPDX-License-Identifier: BSD-3-Clause */
/* Makes a datatype of blocks, and computes its size and bounds (MPI 3.1, section 4.1). */
#ifndef DATATYPE_DERIVE_H
#define DATATYPE_DERIVE_H

#include "datatype/datatype.h"

enum derive_result { DERIVE_DONE, DERIVE_NO_MEMORY, DERIVE_TOO_LARGE };

/* MPICH departs from the standard, and its programs rely on the extents that it computes. There a
 * resized datatype does not override the bounds of its neighbours, and only a struct of several
 * members is padded. */
extern bool derive_follows_mpich;

/* An item of *|made| is |repeats| copies of the |blocks|, |stride| bytes apart. The offsets of the
 * blocks are ignored. */
enum derive_result derive(const struct block *blocks, size_t count, size_t repeats,
                          ptrdiff_t stride, struct datatype **made);
/* The same for the members of a struct. */
enum derive_result derive_struct(const struct block *blocks, size_t count, struct datatype **made);
/* Sets the bounds of a datatype that derive() has just made. */
void derive_resize(struct datatype *type, ptrdiff_t lb, ptrdiff_t extent);

#endif
