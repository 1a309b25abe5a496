/* SPDX-License-Identifier: BSD-3-Clause */
/* In external32 all numbers are big-endian, and those with a fraction are in the formats of IEEE
 * 754. Only long, wchar_t and long double have another size or format than in memory. */
#include "datatype/external.h"

#include "datatype/elements.h"
#include "datatype/numbers.h"
#include "datatype/strips.h"

#include <string.h>

struct conversion {
    const void *items;
    unsigned char *stream;
    size_t left; /* of the stream */
    bool packs;
    size_t converted; /* bytes in memory */
    const struct datatype *refused;
};

/* Copies a number between the processor's byte order and big-endian. */
static void copy_big_endian(void *to, const void *from, size_t bytes)
{
#if __BYTE_ORDER__ == __ORDER_BIG_ENDIAN__
    memcpy(to, from, bytes);
#else
    for (size_t i = 0; i < bytes; i++)
        ((unsigned char *)to)[i] = ((const unsigned char *)from)[bytes - 1 - i];
#endif
}

/* The byte with which the big-endian integer |number| is widened. */
static unsigned char sign_of(const struct datatype *type, const unsigned char *number)
{
    return type->family == FAMILY_SIGNED && number[0] >= 0x80 ? 0xff : 0;
}

/* Changes the size of a big-endian integer. Returns false if that changes its value. */
static bool resize_integer(const struct datatype *type, unsigned char *to, size_t to_bytes,
                           const unsigned char *from, size_t from_bytes)
{
    if (to_bytes > from_bytes) {
        memset(to, sign_of(type, from), to_bytes - from_bytes);
        memcpy(to + to_bytes - from_bytes, from, from_bytes);
        return true;
    }
    memcpy(to, from + from_bytes - to_bytes, to_bytes);
    for (size_t i = 0; i < from_bytes - to_bytes; i++)
        if (from[i] != sign_of(type, to))
            return false;
    return true;
}

static bool pack_number(const struct datatype *type, unsigned char *to, size_t to_bytes,
                        const void *from, size_t from_bytes)
{
    if (type->family == FAMILY_EXTENDED) {
        long double value;
        memcpy(&value, from, sizeof(value));
        const quad wide = value;
        copy_big_endian(to, &wide, sizeof(wide));
        return true;
    }
    if (to_bytes == from_bytes) {
        copy_big_endian(to, from, to_bytes);
        return true;
    }
    unsigned char number[sizeof(long long)] = {0};
    copy_big_endian(number, from, from_bytes);
    return resize_integer(type, to, to_bytes, number, from_bytes);
}

static void unpack_number(const struct datatype *type, void *to, size_t to_bytes,
                          const unsigned char *from, size_t from_bytes)
{
    if (type->family == FAMILY_EXTENDED) {
        quad wide;
        copy_big_endian(&wide, from, sizeof(wide));
        const long double value = (long double)wide;
        memcpy(to, &value, sizeof(value));
    } else if (to_bytes == from_bytes) {
        copy_big_endian(to, from, to_bytes);
    } else {
        unsigned char number[sizeof(long long)] = {0};
        resize_integer(type, number, to_bytes, from, from_bytes);
        copy_big_endian(to, number, to_bytes);
    }
}

static bool convert_basic(struct conversion *conversion, const struct datatype *type, ptrdiff_t at,
                          size_t count)
{
    if (type->family == FAMILY_EXTENDED && sizeof(quad) != QUAD_BYTES) {
        conversion->refused = type;
        return false;
    }
    const size_t available = conversion->left / type->external_size;
    const size_t taken = count < available ? count : available;
    const size_t inner = type->size / (size_t)type->numbers;
    const size_t outer = type->external_size / (size_t)type->numbers;
    char *place = address_at(conversion->items, at);
    unsigned char *stream = conversion->stream;
    for (size_t i = 0; i < taken * (size_t)type->numbers; i++, place += inner, stream += outer) {
        if (!conversion->packs) {
            unpack_number(type, place, inner, stream, outer);
        } else if (!pack_number(type, stream, outer, place, inner)) {
            conversion->refused = type;
            return false;
        }
    }
    conversion->stream = stream;
    conversion->left -= taken * type->external_size;
    conversion->converted += taken * type->size;
    return taken == count;
}

static bool convert_row(void *conversion, struct datatype *type, ptrdiff_t at, size_t count)
{
    if (type->family != FAMILY_NONE)
        return convert_basic(conversion, type, at, count);
    for (size_t pair = 0; pair < count; pair++, at += type->extent)
        for (size_t i = 0; i < type->block_count; i++)
            if (!convert_basic(conversion, type->blocks[i].type, at + type->blocks[i].at, 1))
                return false;
    return true;
}

const struct datatype *external_pack(struct datatype *type, const void *items, size_t count,
                                     void *to)
{
    struct conversion conversion = {items, to, count * type->external_size, true, 0, NULL};
    elements_walk(type, count, convert_row, &conversion);
    return conversion.refused;
}

const struct datatype *external_unpack(struct datatype *type, void *items, const void *from,
                                       size_t bytes, size_t *converted)
{
    struct conversion conversion = {items, (unsigned char *)from, bytes, false, 0, NULL};
    if (bytes > 0)
        elements_walk(type, (bytes - 1) / type->external_size + 1, convert_row, &conversion);
    *converted = conversion.converted;
    return conversion.refused;
}
