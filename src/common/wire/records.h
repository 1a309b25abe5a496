/* SPDX-License-Identifier: BSD-3-Clause */
/* The fields and records of wire/msgs.def as C structs. Unlike wire/msgs.h, this header can stand
 * beside pvmproto.h, which has the same names for other messages. */
#ifndef WIRE_RECORDS_H
#define WIRE_RECORDS_H

#include "wire/msgs.def"

#include <stddef.h>
#include <stdint.h>

enum { WIRE_KEY_BYTES = 32 };

struct wire_bytes {
    const uint8_t *data;
    size_t length;
};
struct wire_key {
    uint8_t bytes[WIRE_KEY_BYTES];
};
struct wire_u32s {
    size_t count;
    const uint32_t *items;
};
struct wire_i32s {
    size_t count;
    const int32_t *items;
};
struct wire_texts {
    size_t count;
    const char *const *items;
};

#define WIRE_TYPE_U8 uint8_t
#define WIRE_TYPE_U16 uint16_t
#define WIRE_TYPE_U32 uint32_t
#define WIRE_TYPE_I32 int32_t
#define WIRE_TYPE_U64 uint64_t
#define WIRE_TYPE_KEY struct wire_key
#define WIRE_TYPE_TEXT const char *
#define WIRE_TYPE_BYTES struct wire_bytes
#define WIRE_TYPE_U32S struct wire_u32s
#define WIRE_TYPE_I32S struct wire_i32s
#define WIRE_TYPE_TEXTS struct wire_texts

#define WIRE_FIELD(kind, name) WIRE_TYPE_##kind name;

/* struct wire_host, struct wire_host_list and so on for each record. The typedef is the type of a
 * field LIST_host. */
#define WIRE_RECORD(record)                                                                        \
    struct wire_##record {                                                                         \
        RECORD_##record(WIRE_FIELD)                                                                \
    };                                                                                             \
    typedef struct wire_##record##_list {                                                          \
        size_t count;                                                                              \
        const struct wire_##record *items;                                                         \
    } WIRE_TYPE_LIST_##record;
RECORD_TABLE(WIRE_RECORD)

#endif
