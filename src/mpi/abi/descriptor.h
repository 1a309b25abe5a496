/* SPDX-License-Identifier: BSD-3-Clause */
/* The buffers of MPICH's module mpi_f08, which gfortran passes by descriptors.
 *
 * A contiguous buffer is simply its address. A section with gaps becomes a datatype if it has its
 * own count and datatype. The buffers of collective calls share these, or have a block for each
 * rank, so such a section gets a stage (datatype/section.h), as packed data does. */
#ifndef ABI_DESCRIPTOR_H
#define ABI_DESCRIPTOR_H

#include "mpi.h"

struct datatype;
struct descriptor;
struct request;
struct stage;

/* The arguments that a call gets in place of a buffer, and perhaps of its count and datatype. */
struct buffer_use {
    void *items;
    MPI_Count count;
    struct datatype *type;
    bool owns_type;
    struct stage *stage;
};

/* That of the first element, or MPI_IN_PLACE or MPI_BOTTOM. */
void *descriptor_address(const struct descriptor *descriptor);

/* These return an error class. The first is for memory that must be contiguous. */
int descriptor_check_whole(const struct descriptor *descriptor, const char *parameter);
int descriptor_retype(const struct descriptor *descriptor, MPI_Count count, struct datatype *type,
                      struct buffer_use *use);
int descriptor_stage(const struct descriptor *descriptor, bool is_output, struct buffer_use *use);

/* Follows the call. If that has made a |request|, the request takes over the stage. */
void descriptor_end_use(struct buffer_use *use, struct request *request);

#endif
