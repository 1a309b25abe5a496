/* SPDX-License-Identifier: BSD-3-Clause */
/* The loops of the predefined operations have no branches, so the compiler vectorises them. */
#include "datatype/op.h"

#include "base/mem.h"
#include "datatype/elements.h"
#include "datatype/numbers.h"
#include "datatype/strips.h"

#include <limits.h>
#include <stdint.h>

struct op op_predefined[OPS_PREDEFINED] = {
#define OP(name)                                                                                   \
    [OP_##name] = {.object = OBJECT_STATIC(op_predefined[OP_##name], OBJECT_OP),                   \
                   .commutes = OP_##name != OP_REPLACE && OP_##name != OP_NO_OP},
#include "datatype/ops.def"
#undef OP
};

enum { WIDE_COUNT_MIN = 16 };

static bool has_wide_vectors;

void op_use_wide_vectors(bool is_possible)
{
    has_wide_vectors = is_possible;
}

typedef void (*loop_f)(const void *restrict in, void *restrict inout, size_t count);

/* The members are packed, since a derived datatype may put an element at any address. */
#define LOOP(name, members, statement)                                                             \
    static void name(const void *restrict in, void *restrict inout, size_t count)                  \
    {                                                                                              \
        struct __attribute__((packed, may_alias)) item {                                           \
            members;                                                                               \
        };                                                                                         \
        const struct item *a = in;                                                                 \
        _Pragma("GCC unroll 4") for (struct item *b = inout; count > 0; count--, a++, b++)         \
        {                                                                                          \
            statement;                                                                             \
        }                                                                                          \
    }
/* Wider vectors are chosen at run time. They have no fused operations, so the bits stay equal. */
#if defined(__x86_64__)
#define WIDE_LOOP(name, members, statement) [[gnu::target("avx2")]] LOOP(name, members, statement)
#define VECTOR_LOOP(name, members, statement)                                                      \
    LOOP(name##_narrow, members, statement)                                                        \
    WIDE_LOOP(name##_wide, members, statement)                                                     \
    static void name(const void *restrict in, void *restrict inout, size_t count)                  \
    {                                                                                              \
        if (count >= WIDE_COUNT_MIN && has_wide_vectors)                                           \
            name##_wide(in, inout, count);                                                         \
        else                                                                                       \
            name##_narrow(in, inout, count);                                                       \
    }
#else
#define VECTOR_LOOP LOOP
#endif

#define SIMPLE(KIND, name, type, result) KIND(name, type x, b->x = (type)(result))

#define ORDER_LOOPS(KIND, name, type)                                                              \
    SIMPLE(KIND, max_##name, type, b->x > a->x ? b->x : a->x)                                      \
    SIMPLE(KIND, min_##name, type, b->x < a->x ? b->x : a->x)

/* Sums and products wrap around, and so are the same with and without a sign. */
#define INTEGER_LOOPS(KIND, name, signed_type, type)                                               \
    ORDER_LOOPS(KIND, signed_##name, signed_type)                                                  \
    ORDER_LOOPS(KIND, unsigned_##name, type)                                                       \
    SIMPLE(KIND, sum_##name, type, a->x + b->x)                                                    \
    SIMPLE(KIND, prod_##name, type, 1U * a->x * b->x)                                              \
    SIMPLE(KIND, land_##name, type, (a->x != 0) & (b->x != 0))                                     \
    SIMPLE(KIND, lor_##name, type, (a->x | b->x) != 0)                                             \
    SIMPLE(KIND, lxor_##name, type, (a->x != 0) ^ (b->x != 0))                                     \
    SIMPLE(KIND, band_##name, type, a->x & b->x)                                                   \
    SIMPLE(KIND, bor_##name, type, a->x | b->x)                                                    \
    SIMPLE(KIND, bxor_##name, type, a->x ^ b->x)

#define REAL_LOOPS(KIND, name, type)                                                               \
    ORDER_LOOPS(KIND, name, type)                                                                  \
    SIMPLE(KIND, sum_##name, type, a->x + b->x)                                                    \
    SIMPLE(KIND, prod_##name, type, a->x * b->x)                                                   \
    KIND(sum_complex_##name, type x; type y, b->x += a->x; b->y += a->y)                           \
    LOOP(prod_complex_##name, type x; type y, const type x = a->x * b->x - a->y * b->y;            \
         b->y = a->x * b->y + a->y * b->x; b->x = x)

/* Of equal values, the one with the lower index wins. The padding of a pair is left alone. */
#define LOCATION_LOOP(name, value_type, index_type, beats)                                         \
    static void name(const void *restrict in, void *restrict inout, size_t count)                  \
    {                                                                                              \
        struct pair {                                                                              \
            value_type value;                                                                      \
            index_type index;                                                                      \
        };                                                                                         \
        typedef struct pair __attribute__((aligned(1))) item;                                      \
        const item *a = in;                                                                        \
        for (item *b = inout; count > 0; count--, a++, b++) {                                      \
            const bool wins = (a->value beats b->value) |                                          \
                              ((a->value == b->value) & (a->index < b->index));                    \
            const item *const both[] = {b, a}, *winner = both[wins ? 1 : 0];                       \
            b->value = winner->value;                                                              \
            b->index = winner->index;                                                              \
        }                                                                                          \
    }
#define LOCATION_LOOPS(name, value_type, index_type)                                               \
    LOCATION_LOOP(maxloc_##name, value_type, index_type, >)                                        \
    LOCATION_LOOP(minloc_##name, value_type, index_type, <)

INTEGER_LOOPS(VECTOR_LOOP, 8, int8_t, uint8_t)
INTEGER_LOOPS(VECTOR_LOOP, 16, int16_t, uint16_t)
INTEGER_LOOPS(VECTOR_LOOP, 32, int32_t, uint32_t)
INTEGER_LOOPS(VECTOR_LOOP, 64, int64_t, uint64_t)
INTEGER_LOOPS(LOOP, 128, widest_int, widest_unsigned)
REAL_LOOPS(LOOP, half, half)
REAL_LOOPS(VECTOR_LOOP, float, float)
REAL_LOOPS(VECTOR_LOOP, double, double)
REAL_LOOPS(LOOP, extended, long double)
REAL_LOOPS(LOOP, quad, quad)
LOCATION_LOOPS(float_int, float, int)
LOCATION_LOOPS(double_int, double, int)
LOCATION_LOOPS(extended_int, long double, int)
LOCATION_LOOPS(long_int, long, int)
LOCATION_LOOPS(short_int, short, int)
LOCATION_LOOPS(ints, int, int)
LOCATION_LOOPS(floats, float, float)
LOCATION_LOOPS(doubles, double, double)

/* The loops for the basic datatypes that have this representation. */
struct arithmetic {
    enum family family;
    int numbers;
    size_t number_bytes;
    loop_f loops[OPS_PREDEFINED];
};

/* clang-format off */
#define LOGICAL_ENTRIES(name)                                                                      \
    [OP_LAND] = land_##name, [OP_LOR] = lor_##name, [OP_LXOR] = lxor_##name
#define INTEGER_ENTRIES(name, sign)                                                                \
    [OP_MAX] = max_##sign##_##name, [OP_MIN] = min_##sign##_##name, [OP_SUM] = sum_##name,         \
    [OP_PROD] = prod_##name, [OP_BAND] = band_##name, [OP_BOR] = bor_##name,                       \
    [OP_BXOR] = bxor_##name, LOGICAL_ENTRIES(name)
#define INTEGER_ROWS(name, bytes)                                                                  \
    {FAMILY_SIGNED, 1, bytes, {INTEGER_ENTRIES(name, signed)}},                                    \
    {FAMILY_UNSIGNED, 1, bytes, {INTEGER_ENTRIES(name, unsigned)}},                                \
    {FAMILY_LOGICAL, 1, bytes, {LOGICAL_ENTRIES(name)}}
#define REAL_ROWS(name, family, bytes)                                                             \
    {family, 1, bytes, {[OP_MAX] = max_##name, [OP_MIN] = min_##name, [OP_SUM] = sum_##name,       \
                        [OP_PROD] = prod_##name}},                                                 \
    {family, 2, bytes, {[OP_SUM] = sum_complex_##name, [OP_PROD] = prod_complex_##name}}
#define LOCATION_ROW(name) {maxloc_##name, minloc_##name}
/* clang-format on */

/* The most common come first. */
static const struct arithmetic arithmetics[] = {
    REAL_ROWS(double, FAMILY_REAL, sizeof(double)),
    INTEGER_ROWS(32, 4),
    INTEGER_ROWS(64, 8),
    REAL_ROWS(float, FAMILY_REAL, sizeof(float)),
    INTEGER_ROWS(8, 1),
    INTEGER_ROWS(16, 2),
    INTEGER_ROWS(128, sizeof(widest_int)),
    REAL_ROWS(extended, FAMILY_EXTENDED, sizeof(long double)),
    REAL_ROWS(quad, FAMILY_REAL, sizeof(quad)),
    REAL_ROWS(half, FAMILY_REAL, sizeof(half)),
};

static const struct {
    loop_f maxloc, minloc;
} locations[DATATYPES_PREDEFINED] = {
    [DATATYPE_FLOAT_INT] = LOCATION_ROW(float_int),
    [DATATYPE_DOUBLE_INT] = LOCATION_ROW(double_int),
    [DATATYPE_LONG_DOUBLE_INT] = LOCATION_ROW(extended_int),
    [DATATYPE_LONG_INT] = LOCATION_ROW(long_int),
    [DATATYPE_SHORT_INT] = LOCATION_ROW(short_int),
    [DATATYPE_2INT] = LOCATION_ROW(ints),
    [DATATYPE_2INTEGER] = LOCATION_ROW(ints),
    [DATATYPE_2REAL] = LOCATION_ROW(floats),
    [DATATYPE_2DOUBLE_PRECISION] = LOCATION_ROW(doubles),
};

static const struct arithmetic *search_arithmetic(const struct datatype *type)
{
    for (size_t i = 0; i < sizeof(arithmetics) / sizeof(*arithmetics); i++) {
        const struct arithmetic *row = &arithmetics[i];
        if (row->family == type->family && row->numbers == type->numbers &&
            row->number_bytes * (size_t)row->numbers == type->size)
            return row;
    }
    return NULL;
}

/* The search would be a quarter of a short accumulating call, so each result is kept. */
static const struct arithmetic *arithmetic_of(const struct datatype *type)
{
    static const struct arithmetic *_Atomic known[DATATYPES_PREDEFINED];
    const ptrdiff_t index = type - datatype_predefined;
    const struct arithmetic *row = known[index];
    if (!row)
        known[index] = row = search_arithmetic(type);
    return row;
}

/* Returns NULL if the predefined |op| is not defined for the predefined |type|. */
static loop_f find_loop(const struct op *op, const struct datatype *type)
{
    const ptrdiff_t index = op - op_predefined;
    if (index == OP_MAXLOC)
        return locations[type - datatype_predefined].maxloc;
    if (index == OP_MINLOC)
        return locations[type - datatype_predefined].minloc;
    const struct arithmetic *row = arithmetic_of(type);
    return row ? row->loops[index] : NULL;
}

void op_release(struct op *op)
{
    if (object_release(&op->object))
        mem_free(op);
}

bool op_accepts(const struct op *op, const struct datatype *type)
{
    return op->invoke || (type->alike && find_loop(op, type->alike));
}

struct operands {
    loop_f loop;
    const void *in;
    void *inout;
};

static bool apply_to_row(void *context, struct datatype *predefined, ptrdiff_t at, size_t count)
{
    const struct operands *operands = context;
    operands->loop(address_at(operands->in, at), address_at(operands->inout, at), count);
    return true;
}

void op_apply_to_array(const struct op *op, const void *in, void *inout, size_t count,
                       const struct datatype *element)
{
    find_loop(op, element)(in, inout, count);
}

void op_apply(const struct op *op, const void *in, void *inout, size_t count, struct datatype *type)
{
    if (!op->invoke) {
        struct operands operands = {find_loop(op, type->alike), in, inout};
        elements_walk(type, count, apply_to_row, &operands);
        return;
    }
    for (size_t done = 0; done < count; done += INT_MAX) {
        const ptrdiff_t at = (ptrdiff_t)done * type->extent;
        op->invoke(op, address_at(in, at), address_at(inout, at),
                   count - done < INT_MAX ? (int)(count - done) : INT_MAX, type);
    }
}
