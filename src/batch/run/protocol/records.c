/* SPDX-License-Identifier: BSD-3-Clause */
/* Expands records.def into encoders and decoders. Numbers are big-endian, and texts begin with
 * their length (4). */
#include "accounting/admission.h"
#include "base/each.h"
#include "run/protocol/block.h"
#include "run/protocol/copy_records.h"

#include <string.h>

struct member_layout {
    enum {
        FIELD_FLAG,
        FIELD_U32,
        FIELD_U64,
        FIELD_STRING, /* an array of |size| characters */
        FIELD_TEXT,   /* a struct strbuf */
        FIELD_BYTES   /* a struct rd, which borrows from the body */
    } kind;
    size_t offset, size;
};

static void write_bytes(struct wr *out, struct rd bytes)
{
    wr_u32(out, (uint32_t)rd_left(&bytes));
    wr_bytes(out, bytes.at, rd_left(&bytes));
}

static void write_field(struct wr *out, const struct member_layout *field, const void *member)
{
    switch (field->kind) {
    case FIELD_FLAG:
        wr_u8(out, *(const bool *)member ? 1 : 0);
        break;
    case FIELD_U32:
        wr_u32(out, *(const uint32_t *)member);
        break;
    case FIELD_U64:
        wr_u64(out, *(const uint64_t *)member);
        break;
    case FIELD_STRING:
        write_bytes(out, rd_init(member, strlen(member)));
        break;
    case FIELD_TEXT:
        write_bytes(out, text_reader(member));
        break;
    case FIELD_BYTES:
        write_bytes(out, *(const struct rd *)member);
        break;
    }
}

static struct rd read_bytes(struct rd *in)
{
    const uint32_t length = rd_count(in, 1);
    return length > 0 ? rd_init(rd_bytes(in, length), length) : rd_init("", 0);
}

static void read_text(struct strbuf *text, struct rd bytes)
{
    text_cut(text, 0);
    if (rd_left(&bytes) > 0)
        text_add_rest(text, bytes);
}

static void read_field(struct rd *in, const struct member_layout *field, void *member)
{
    switch (field->kind) {
    case FIELD_FLAG:
        *(bool *)member = rd_u8(in) != 0;
        break;
    case FIELD_U32:
        *(uint32_t *)member = rd_u32(in);
        break;
    case FIELD_U64:
        *(uint64_t *)member = rd_u64(in);
        break;
    case FIELD_STRING:
        string_of_rest(member, field->size, read_bytes(in));
        break;
    case FIELD_TEXT:
        read_text(member, read_bytes(in));
        break;
    case FIELD_BYTES:
        *(struct rd *)member = read_bytes(in);
        break;
    }
}

/* A member of any other type does not compile. */
#define KIND_OF(member)                                                                            \
    _Generic((member),                                                                             \
        bool: FIELD_FLAG,                                                                          \
        uint32_t: FIELD_U32,                                                                       \
        int32_t: FIELD_U32,                                                                        \
        uint64_t: FIELD_U64,                                                                       \
        char *: FIELD_STRING,                                                                      \
        struct strbuf: FIELD_TEXT,                                                                 \
        struct rd: FIELD_BYTES)
#define FIELD(member)                                                                              \
    {KIND_OF(((owner *)0)->member), offsetof(owner, member), sizeof(((owner *)0)->member)},
#define FIELDS_OF(name)                                                                            \
    typedef struct name owner;                                                                     \
    static const struct member_layout fields[] = {BODY_##name(FIELD)}

#define DEFINE_CODEC(name)                                                                         \
    void name##_put(struct strbuf *batch, enum record_type type, uint64_t number,                  \
                    const struct name *value)                                                      \
    {                                                                                              \
        FIELDS_OF(name);                                                                           \
        struct wr out = {0};                                                                       \
        ARRAY_EACH(field, fields, ARRAY_LEN(fields))                                               \
            write_field(&out, field, (const char *)value + field->offset);                         \
        record_put_written(batch, type, number, &out);                                             \
    }                                                                                              \
    bool name##_read(struct rd body, struct name *value)                                           \
    {                                                                                              \
        FIELDS_OF(name);                                                                           \
        ARRAY_EACH(field, fields, ARRAY_LEN(fields))                                               \
            read_field(&body, field, (char *)value + field->offset);                               \
        return rd_done(&body);                                                                     \
    }
BODY_TABLE(DEFINE_CODEC)
