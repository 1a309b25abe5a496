/* SPDX-License-Identifier: BSD-3-Clause */
/* Counts and visits the elements of a datatype by descending through its blocks. */
#include "datatype/elements.h"

enum unit { UNIT_BYTES, UNIT_ELEMENTS };

static size_t size_in(const struct datatype *type, enum unit unit)
{
    return unit == UNIT_BYTES ? type->size : type->elements;
}

/* Takes as many whole elements from the stream as fit into *|left|, which is in the unit |from|.
 * Returns their size in the unit |to|. */
static size_t take(const struct datatype *type, size_t *left, enum unit from, enum unit to)
{
    if (type->size == 0)
        return 0;
    size_t taken = *left / size_in(type, from) * size_in(type, to);
    *left %= size_in(type, from);
    if (*left == 0 || type->block_count == 0)
        return taken;
    const size_t repeat = size_in(type, from) / type->repeats;
    taken += *left / repeat * (size_in(type, to) / type->repeats);
    *left %= repeat;
    const struct block *block = type->blocks;
    for (; *left >= block->length * size_in(block->type, from); block++) {
        *left -= block->length * size_in(block->type, from);
        taken += block->length * size_in(block->type, to);
    }
    return taken + take(block->type, left, from, to);
}

bool elements_in(const struct datatype *type, size_t bytes, size_t *elements)
{
    *elements = take(type, &bytes, UNIT_BYTES, UNIT_ELEMENTS);
    return bytes == 0;
}

size_t elements_bytes(const struct datatype *type, size_t elements)
{
    return take(type, &elements, UNIT_ELEMENTS, UNIT_BYTES);
}

static bool walk(struct datatype *type, ptrdiff_t at, size_t count, row_visit_f visit,
                 void *context)
{
    if (type->alike == type)
        return visit(context, type, at, count);
    if (type->alike && type->is_dense && type->alike->is_dense)
        return visit(context, type->alike, at + type->true_lb,
                     count * (type->size / type->alike->size));
    for (size_t item = 0; item < count; item++, at += type->extent)
        for (size_t repeat = 0; repeat < type->repeats; repeat++)
            for (size_t i = 0; i < type->block_count; i++) {
                const struct block *block = &type->blocks[i];
                if (!walk(block->type, at + (ptrdiff_t)repeat * type->stride + block->at,
                          block->length, visit, context))
                    return false;
            }
    return true;
}

bool elements_walk(struct datatype *type, size_t count, row_visit_f visit, void *context)
{
    return type->size == 0 || count == 0 || walk(type, 0, count, visit, context);
}
