/* SPDX-License-Identifier: BSD-3-Clause */
/* A datatype says where the bytes of an item are in memory. A message is the *stream* of these
 * bytes, for one item after the other and without gaps. */
#ifndef DATATYPE_DATATYPE_H
#define DATATYPE_DATATYPE_H

#include "object/object.h"

#include <stddef.h>

struct attributes;

struct datatype {
    struct object object;
    size_t size; /* of one item in the stream */
    ptrdiff_t lb, extent, true_lb, true_extent;
    bool is_dense; /* any number of items are their own stream, from |true_lb| on */
    bool is_committed;
    struct attributes *attributes;
};

struct datatype *datatype_byte(void);
struct datatype *datatype_int(void);
/* Drops a reference, which object_hold() takes. */
void datatype_release(struct datatype *type);

/* These copy the bytes [offset, offset + bytes) of the stream of the items at |items|. */
void datatype_pack(const struct datatype *type, const void *items, size_t offset, void *to,
                   size_t bytes);
void datatype_unpack(const struct datatype *type, void *items, size_t offset, const void *from,
                     size_t bytes);
/* Copies the first |bytes| of one stream to another. */
void datatype_copy(const struct datatype *to_type, void *to, const struct datatype *from_type,
                   const void *from, size_t bytes);

#endif
