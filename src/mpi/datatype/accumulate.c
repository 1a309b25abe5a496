/* SPDX-License-Identifier: BSD-3-Clause */
/* Operations work on arrays, so scattered places and the streams of padded pairs are copied. */
#include "datatype/accumulate.h"

#include "base/mem.h"

static bool is_array(const struct places *places, const struct datatype *element)
{
    return element->is_dense && places->count == 1 && places->strips->count == 1;
}

static bool apply_to_copy(const struct places *places, const struct op *op,
                          struct datatype *element, const void *in)
{
    const size_t bytes = places->bytes, count = bytes / element->size;
    const size_t array_bytes = element->is_dense ? 0 : count * (size_t)element->extent;
    char *stream = mem_alloc(bytes + 2 * array_bytes);
    if (!stream)
        return false;
    places_pack(places, stream);
    if (element->is_dense) {
        op_apply(op, in, stream, count, element);
    } else {
        char *operands = stream + bytes, *results = operands + array_bytes;
        datatype_unpack(element, operands, 0, in, bytes);
        datatype_unpack(element, results, 0, stream, bytes);
        op_apply(op, operands, results, count, element);
        datatype_pack(element, results, 0, stream, bytes);
    }
    places_unpack(places, stream);
    mem_free(stream);
    return true;
}

bool accumulate(const struct places *places, const struct op *op, struct datatype *element,
                const void *in)
{
    if (op == &op_predefined[OP_NO_OP])
        return true;
    if (op == &op_predefined[OP_REPLACE])
        places_unpack(places, in);
    else if (is_array(places, element))
        op_apply_to_array(op, in, address_at(places->base, places->strips->at),
                          places->bytes / element->size, element);
    else
        return apply_to_copy(places, op, element, in);
    return true;
}
