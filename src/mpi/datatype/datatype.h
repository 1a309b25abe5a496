/* SPDX-License-Identifier: BSD-3-Clause */
/* A datatype says where the bytes of an item are in memory. A message is the *stream* of these
 * bytes, for one item after the other and without gaps. */
#ifndef DATATYPE_DATATYPE_H
#define DATATYPE_DATATYPE_H

#include "object/object.h"

#include <stddef.h>

struct attributes;
struct contents;

enum datatype_index {
#define BASIC(name, ...) DATATYPE_##name,
#define PAIR(name, ...) DATATYPE_##name,
#define MARKER(name) DATATYPE_##name,
#include "datatype/predefined.def"
#undef BASIC
#undef PAIR
#undef MARKER
    DATATYPES_PREDEFINED
};

enum { DATATYPE_NAME_BYTES = 128 };

/* How the numbers of a basic datatype are represented. */
enum family {
    FAMILY_NONE, /* the datatype is not basic */
    FAMILY_OPAQUE,
    FAMILY_LOGICAL,
    FAMILY_SIGNED,
    FAMILY_UNSIGNED,
    FAMILY_REAL,    /* IEEE 754 */
    FAMILY_EXTENDED /* long double */
};

/* |length| consecutive items of |type|, which are a part of an item of a derived datatype. */
struct block {
    ptrdiff_t at;
    size_t length;
    struct datatype *type;
    size_t offset; /* in the stream */
};

/* |count| runs of |bytes| contiguous bytes each. They begin at |at|, and are |stride| apart. */
struct strip {
    ptrdiff_t at;
    size_t bytes, count;
    ptrdiff_t stride;
    size_t offset; /* in the stream of an item; only the strips of a datatype have it */
};

struct datatype {
    struct object object;
    size_t size; /* of one item in the stream */
    ptrdiff_t lb, extent, true_lb, true_extent;
    bool is_dense; /* any number of items are their own stream, from |true_lb| on */
    bool is_committed;
    bool has_lb, has_ub; /* the bound was set by a marker or by resizing, and is inherited */
    struct attributes *attributes;
    char name[DATATYPE_NAME_BYTES];

    /* An item of a derived datatype or a pair is |repeats| copies of |blocks|, |stride| apart. */
    struct block *blocks;
    size_t block_count, repeats;
    ptrdiff_t stride;
    /* The bytes of an item in the order of the stream, or NULL if that takes too many strips. */
    struct strip *strips;
    size_t strip_count;

    enum family family;
    int numbers;            /* in a basic datatype: 2 if it is complex, else 1 */
    struct datatype *alike; /* the predefined datatype of all elements, or NULL if they differ */
    size_t elements;        /* the number of basic datatypes in an item */
    size_t external_size;   /* of an item in external32 */
    size_t alignment;
    struct contents *contents; /* the arguments of its constructor; NULL if it is predefined */
};

extern struct datatype datatype_predefined[DATATYPES_PREDEFINED];

static inline struct datatype *datatype_byte(void)
{
    return &datatype_predefined[DATATYPE_BYTE];
}

static inline struct datatype *datatype_int(void)
{
    return &datatype_predefined[DATATYPE_INT];
}

/* Drops a reference, which object_hold() takes. |type| may be NULL. */
void datatype_release(struct datatype *type);

/* These copy the bytes [offset, offset + bytes) of the stream of the items at |items|. */
void datatype_pack(const struct datatype *type, const void *items, size_t offset, void *to,
                   size_t bytes);
void datatype_unpack(const struct datatype *type, void *items, size_t offset, const void *from,
                     size_t bytes);
/* Copies the first |bytes| of one stream to another. */
void datatype_copy(const struct datatype *to_type, void *to, const struct datatype *from_type,
                   const void *from, size_t bytes);

/* The memory of a stream of |bytes|, where no datatype is at hand. */
struct places {
    void *base;
    const struct strip *strips;
    size_t count, bytes;
};

void places_pack(const struct places *places, void *to);
void places_unpack(const struct places *places, const void *from);

#endif
