/* SPDX-License-Identifier: BSD-3-Clause */
/* Packs and unpacks XDR integers and strings. */
#include "wire/packed.h"

#include <string.h>

enum { UNIT = 4 };

static size_t padding(size_t length)
{
    return (UNIT - length % UNIT) % UNIT;
}

void pack_int(struct wr *wr, int32_t value)
{
    wr_u32(wr, (uint32_t)value);
}

void pack_bytes(struct wr *wr, const void *bytes, size_t length)
{
    static const uint8_t zeros[UNIT];
    wr_u32(wr, (uint32_t)length);
    wr_bytes(wr, bytes, length);
    wr_bytes(wr, zeros, padding(length));
}

void pack_text(struct wr *wr, const char *text)
{
    pack_bytes(wr, text, strlen(text) + 1);
}

void pack_texts(struct wr *wr, const struct wire_texts *texts)
{
    wr_u32(wr, (uint32_t)texts->count);
    for (size_t i = 0; i < texts->count; i++)
        pack_text(wr, texts->items[i]);
}

int32_t unpack_int(struct rd *rd)
{
    return (int32_t)rd_u32(rd);
}

const char *unpack_text(struct rd *rd)
{
    const uint32_t length = rd_count(rd, 1);
    const char *text = (const char *)rd_bytes(rd, length);
    rd_bytes(rd, padding(length));
    return rd_ok(rd) && length > 0 && text[length - 1] == '\0' ? text : "";
}

struct wire_texts unpack_texts(struct rd *rd, struct arena *arena)
{
    struct wire_texts texts = {.count = rd_count(rd, UNIT)};
    const char **items = arena_calloc(arena, texts.count, sizeof(*items));
    if (!items)
        rd->bad = true;
    for (size_t i = 0; items && i < texts.count; i++)
        items[i] = unpack_text(rd);
    texts.items = items;
    if (rd->bad)
        texts.count = 0;
    return texts;
}
