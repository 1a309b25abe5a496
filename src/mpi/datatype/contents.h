/* SPDX-License-Identifier: BSD-3-Clause */
/* The arguments of a constructor, in the order of MPI_Type_get_contents(). */
#ifndef DATATYPE_CONTENTS_H
#define DATATYPE_CONTENTS_H

#include <stddef.h>

struct datatype;

enum combiner {
    COMBINER_DUP,
    COMBINER_CONTIGUOUS,
    COMBINER_VECTOR,
    COMBINER_HVECTOR,
    COMBINER_INDEXED,
    COMBINER_HINDEXED,
    COMBINER_INDEXED_BLOCK,
    COMBINER_HINDEXED_BLOCK,
    COMBINER_STRUCT,
    COMBINER_SUBARRAY,
    COMBINER_DARRAY,
    COMBINER_F90_REAL,
    COMBINER_F90_COMPLEX,
    COMBINER_F90_INTEGER,
    COMBINER_RESIZED
};

/* These are in the order of the constants in mpi.h. */
enum { ORDER_C, ORDER_FORTRAN };
enum { DISTRIBUTE_BLOCK, DISTRIBUTE_CYCLIC, DISTRIBUTE_NONE, DISTRIBUTE_DEFAULT_LENGTH = -1 };

/* One allocation, which includes the arrays. The contents of a datatype hold their |types|. Those
 * of Fortran 90's datatypes have one, which the program is not shown: the predefined equivalent. */
struct contents {
    enum combiner combiner;
    int integer_count, address_count, type_count;
    ptrdiff_t *integers;
    ptrdiff_t *addresses;
    struct datatype **types;
    bool is_large; /* the constructor was that for large counts */
};

#endif
