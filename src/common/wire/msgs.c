/* SPDX-License-Identifier: BSD-3-Clause */
/* Expands wire/msgs.def into encoders and decoders. */
#include "wire/msgs.h"

#include <string.h>

/* The minimum encoded size of a list item. It bounds the allocation that a count can cause. */
enum { ITEM_BYTES_MIN = 4 };

/* ---- writing ---- */

static void write_U8(struct wr *wr, const uint8_t *value)
{
    wr_u8(wr, *value);
}

static void write_U16(struct wr *wr, const uint16_t *value)
{
    wr_u16(wr, *value);
}

static void write_U32(struct wr *wr, const uint32_t *value)
{
    wr_u32(wr, *value);
}

static void write_I32(struct wr *wr, const int32_t *value)
{
    wr_u32(wr, (uint32_t)*value);
}

static void write_U64(struct wr *wr, const uint64_t *value)
{
    wr_u64(wr, *value);
}

static void write_KEY(struct wr *wr, const struct wire_key *value)
{
    wr_bytes(wr, value->bytes, sizeof(value->bytes));
}

static void write_BYTES(struct wr *wr, const struct wire_bytes *value)
{
    if (value->length > WIRE_MESSAGE_BYTES_MAX) {
        wr->bad = true;
        return;
    }
    wr_u32(wr, (uint32_t)value->length);
    wr_bytes(wr, value->data, value->length);
}

static void write_TEXT(struct wr *wr, const char *const *value)
{
    const char *text = *value ? *value : "";
    size_t length = strlen(text);
    if (length > WIRE_TEXT_BYTES_MAX) {
        wr->bad = true;
        return;
    }
    wr_u32(wr, (uint32_t)length);
    wr_bytes(wr, text, length);
}

/* In one piece, because each of n members gets the list of all n. */
static void write_U32S(struct wr *wr, const struct wire_u32s *value)
{
    wr_u32(wr, (uint32_t)value->count);
    wr_u32s(wr, value->items, value->count);
}

#define WRITE_LIST(function, write_item, list_type)                                                \
    static void function(struct wr *wr, const list_type *value)                                    \
    {                                                                                              \
        wr_u32(wr, (uint32_t)value->count);                                                        \
        for (size_t i = 0; i < value->count; i++)                                                  \
            write_item(wr, &value->items[i]);                                                      \
    }
WRITE_LIST(write_I32S, write_I32, struct wire_i32s)
WRITE_LIST(write_TEXTS, write_TEXT, struct wire_texts)

#define WRITE_FIELD(kind, name) write_##kind(wr, &value->name);
#define WRITE_RECORD(record)                                                                       \
    static void write_record_##record(struct wr *wr, const struct wire_##record *value)            \
    {                                                                                              \
        RECORD_##record(WRITE_FIELD)                                                               \
    }                                                                                              \
    WRITE_LIST(write_LIST_##record, write_record_##record, struct wire_##record##_list)
RECORD_TABLE(WRITE_RECORD)

#define WRITE_MESSAGE(TYPE, message, number)                                                      \
    static void write_##message(struct wr *wr, const struct wire_##message *value)                \
    {                                                                                             \
        MSG_##message(WRITE_FIELD)                                                                \
    }
MSG_TABLE(WRITE_MESSAGE)

void message_encode(struct wr *wr, const struct message *message)
{
    wr_u16(wr, (uint16_t)message->type);
    switch (message->type) {
#define WRITE_CASE(TYPE, member, number)                                                          \
    case TYPE:                                                                                    \
        write_##member(wr, &message->member);                                                     \
        break;
        MSG_TABLE(WRITE_CASE)
    case MESSAGE_NONE:
        wr->bad = true;
        break;
    }
}

/* ---- reading ---- */

static void read_U8(struct rd *rd, struct arena *arena, uint8_t *value)
{
    *value = rd_u8(rd);
}

static void read_U16(struct rd *rd, struct arena *arena, uint16_t *value)
{
    *value = rd_u16(rd);
}

static void read_U32(struct rd *rd, struct arena *arena, uint32_t *value)
{
    *value = rd_u32(rd);
}

static void read_I32(struct rd *rd, struct arena *arena, int32_t *value)
{
    *value = (int32_t)rd_u32(rd);
}

static void read_U64(struct rd *rd, struct arena *arena, uint64_t *value)
{
    *value = rd_u64(rd);
}

static void read_KEY(struct rd *rd, struct arena *arena, struct wire_key *value)
{
    const uint8_t *bytes = rd_bytes(rd, sizeof(value->bytes));
    if (bytes)
        memcpy(value->bytes, bytes, sizeof(value->bytes));
}

/* Every reader of this file is the first member of a decoder. */
struct decoder {
    struct rd rd;
    bool lacks_memory;
};

static void *allocated(struct rd *rd, void *memory)
{
    ((struct decoder *)rd)->lacks_memory |= !memory;
    return memory;
}

static void read_BYTES(struct rd *rd, struct arena *arena, struct wire_bytes *value)
{
    uint32_t length = rd_count(rd, 1);
    const uint8_t *bytes = rd_bytes(rd, length);
    uint8_t *copy = bytes ? allocated(rd, arena_alloc(arena, length)) : NULL;
    if (!copy) {
        rd->bad = true;
        return;
    }
    if (length)
        memcpy(copy, bytes, length);
    *value = (struct wire_bytes){.data = copy, .length = length};
}

static void read_TEXT(struct rd *rd, struct arena *arena, const char **value)
{
    uint32_t length = rd_count(rd, 1);
    const uint8_t *bytes = rd_bytes(rd, length);
    *value = "";
    if (!bytes || length > WIRE_TEXT_BYTES_MAX || memchr(bytes, '\0', length)) {
        rd->bad = true;
        return;
    }
    const char *copy = allocated(rd, arena_strndup(arena, (const char *)bytes, length));
    if (copy)
        *value = copy;
    else
        rd->bad = true;
}

static void read_U32S(struct rd *rd, struct arena *arena, struct wire_u32s *value)
{
    const uint32_t count = rd_count(rd, sizeof(uint32_t));
    uint32_t *items = allocated(rd, arena_calloc(arena, count, sizeof(*items)));
    rd->bad |= !items;
    rd_u32s(rd, items, count);
    *value = (struct wire_u32s){.count = rd->bad ? 0 : count, .items = items};
}

#define READ_LIST(function, read_item, list_type, item_type)                                       \
    static void function(struct rd *rd, struct arena *arena, list_type *value)                     \
    {                                                                                              \
        uint32_t count = rd_count(rd, ITEM_BYTES_MIN);                                             \
        item_type *items = allocated(rd, arena_calloc(arena, count, sizeof(*items)));              \
        if (!items)                                                                                \
            rd->bad = true;                                                                        \
        for (uint32_t i = 0; i < count && !rd->bad; i++)                                           \
            read_item(rd, arena, &items[i]);                                                       \
        *value = (list_type){.count = rd->bad ? 0 : count, .items = items};                        \
    }
READ_LIST(read_I32S, read_I32, struct wire_i32s, int32_t)
READ_LIST(read_TEXTS, read_TEXT, struct wire_texts, const char *)

#define READ_FIELD(kind, name) read_##kind(rd, arena, &value->name);
#define READ_RECORD(record)                                                                        \
    static void read_record_##record(struct rd *rd, struct arena *arena,                           \
                                     struct wire_##record *value)                                  \
    {                                                                                              \
        RECORD_##record(READ_FIELD)                                                                \
    }                                                                                              \
    READ_LIST(read_LIST_##record, read_record_##record, struct wire_##record##_list,               \
              struct wire_##record)
RECORD_TABLE(READ_RECORD)

#define READ_MESSAGE(TYPE, message, number)                                                       \
    static void read_##message(struct rd *rd, struct arena *arena, struct wire_##message *value)  \
    {                                                                                             \
        MSG_##message(READ_FIELD)                                                                 \
    }
MSG_TABLE(READ_MESSAGE)

int message_decode(const void *bytes, size_t length, struct arena *arena, struct message *message)
{
    struct decoder decoder = {.rd = rd_init(bytes, length)};
    struct rd *rd = &decoder.rd;
    memset(message, 0, sizeof(*message));
    uint16_t type = rd_u16(rd);
    switch (type) {
#define READ_CASE(TYPE, member, number)                                                           \
    case number:                                                                                  \
        message->type = TYPE;                                                                     \
        read_##member(rd, arena, &message->member);                                               \
        break;
        MSG_TABLE(READ_CASE)
    default:
        return -1;
    }
    if (rd_done(rd))
        return 0;
    message->type = MESSAGE_NONE;
    return decoder.lacks_memory ? MESSAGE_NO_MEMORY : -1;
}

/* ---- names ---- */

const char *message_name(enum message_type type)
{
    switch (type) {
#define NAME_CASE(TYPE, member, number)                                                           \
    case TYPE:                                                                                    \
        return #TYPE;
        MSG_TABLE(NAME_CASE)
    case MESSAGE_NONE:
        break;
    }
    return "?";
}
