/* SPDX-License-Identifier: BSD-3-Clause */
/* Lists of marks, and their form on the wire. */
#include "client/marks.h"

#include <string.h>

enum { NAME_HAS_SOURCE = 1, NAME_HAS_LABEL = 2, NAME_FLAG_BITS = 2 };

void marks_add(struct marks *marks, const struct mark *mark)
{
    struct mark *items = marks->items;
    size_t kept = 0;
    for (size_t i = 0; i < marks->count; i++)
        if (items[i].label != mark->label && items[i].last < mark->last)
            items[kept++] = items[i];
    if (kept == MARKS_MAX) {
        items[1] = (struct mark){.last = items[1].last, .label = LABEL_ANY, .turn = items[1].turn};
        memmove(items, items + 1, --kept * sizeof(*items));
    }
    items[kept] = *mark;
    marks->count = kept + 1;
}

void name_write(struct wr *wr, struct name *before, const struct name *name)
{
    uint64_t head = (uint64_t)name->receiver << NAME_FLAG_BITS;
    if (name->source != before->source)
        head |= NAME_HAS_SOURCE;
    if (name->label != before->label)
        head |= NAME_HAS_LABEL;
    wr_varint(wr, head);
    wr_varint(wr, name->wait_id);
    if (head & NAME_HAS_SOURCE)
        wr_u32(wr, name->source);
    if (head & NAME_HAS_LABEL)
        wr_u32(wr, name->label);
    *before = *name;
}

bool name_read(struct rd *rd, struct name *name)
{
    const uint64_t head = rd_varint(rd);
    name->receiver = (uint32_t)(head >> NAME_FLAG_BITS) & TID_LOCAL;
    name->wait_id = (uint32_t)rd_varint(rd);
    if (head & NAME_HAS_SOURCE)
        name->source = rd_u32(rd);
    if (head & NAME_HAS_LABEL)
        name->label = rd_u32(rd);
    return rd_ok(rd);
}
