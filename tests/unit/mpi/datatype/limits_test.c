/* SPDX-License-Identifier: BSD-3-Clause */
/* Bounds, very large datatypes, and external32. */
#include "datatype/construct.h"
#include "datatype/external.h"
#include "datatype/strips.h"

#include "tap.h"

#include <limits.h>

#define TYPE(name) (&datatype_predefined[DATATYPE_##name])

static struct datatype *made[16];
static int made_count;

static struct datatype *make(struct contents contents)
{
    return construct(&contents, &made[made_count]) == DERIVE_DONE ? made[made_count++] : NULL;
}

static struct datatype *vector(int count, int length, int stride, struct datatype *old)
{
    return make((struct contents){COMBINER_VECTOR, 3, 0, 1, (ptrdiff_t[]){count, length, stride},
                                  NULL, &old, false});
}

static struct datatype *two(struct datatype *first, struct datatype *second, ptrdiff_t second_at)
{
    return make((struct contents){COMBINER_STRUCT, 3, 2, 2, (ptrdiff_t[]){2, 1, 1},
                                  (ptrdiff_t[]){0, second_at}, (struct datatype *[]){first, second},
                                  false});
}

static void bounds(void)
{
    EQUAL(two(TYPE(DOUBLE), TYPE(CHAR), 8)->extent, 16, "a struct is padded to its alignment");
    struct datatype *marked = two(TYPE(DOUBLE), TYPE(UB), 3);
    EQUAL(marked->extent, 3, "MPI_UB sets the upper bound");
    EQUAL(two(marked, TYPE(INT), 100)->extent, 3, "and an outer datatype inherits it");
    EQUAL(two(TYPE(INT), TYPE(LB), -5)->lb, -5, "MPI_LB sets the lower bound");
    OK(vector(1000, 2, 2, TYPE(2INT))->is_dense, "a vector without gaps is dense");
    OK(!two(TYPE(INT), TYPE(INT), -4)->is_dense, "adjacent blocks in another order are not");
}

struct seen {
    int patterns;
    ptrdiff_t at;
};

static void see(void *context, const struct pattern *pattern)
{
    struct seen *seen = context;
    seen->patterns++;
    seen->at = pattern->base + pattern->strips->at;
}

static void large_datatypes(void)
{
    struct datatype *column = vector(INT_MAX, 1, 3, TYPE(DOUBLE));
    EQUAL(column->size, 8LL * INT_MAX, "a size can exceed 2 GiB");
    EQUAL(column->strip_count, 1, "a vector is one strip");
    struct seen seen = {0};
    strips_walk(column, 8, column->size - 8, see, &seen);
    EQUAL(seen.patterns, 1, "also from any element on");
    struct datatype *sheet = vector(1000000, 1, 2, column);
    strips_walk(sheet, sheet->size - 1, 1, see, &seen);
    EQUAL(seen.at, sheet->true_extent - 1, "the last of 10^16 bytes is found without a search");
    OK(!vector(1000000, 1, 1, sheet), "a size beyond 2^63 is refused");
    OK(!vector(2, 1, INT_MAX, sheet), "and so is such an extent");
}

static bool converts(struct datatype *type, const void *value, const char *external)
{
    char packed[32], again[32];
    _Alignas(16) char unpacked[32] = {0};
    size_t bytes;
    return !external_pack(type, value, 1, packed) &&
           memcmp(packed, external, type->external_size) == 0 &&
           !external_unpack(type, unpacked, packed, type->external_size, &bytes) &&
           bytes == type->size && !external_pack(type, unpacked, 1, again) &&
           memcmp(packed, again, type->external_size) == 0;
}

static void external32(void)
{
    OK(converts(TYPE(INT), &(int){0x01020304}, "\1\2\3\4"), "an int is big-endian");
    OK(converts(TYPE(LONG), &(long){-2}, "\377\377\377\376"), "a long has four bytes");
    OK(converts(TYPE(UNSIGNED_LONG), &(unsigned long){UINT_MAX}, "\377\377\377\377"),
       "all of which an unsigned long can use");
    OK(converts(TYPE(WCHAR), L"\x20ac", "\x20\xac"), "a wchar_t has two");
    OK(converts(TYPE(COMPLEX), (float[]){1, -2}, "\x3f\x80\0\0\xc0\0\0\0"),
       "the real part comes first");
    OK(converts(TYPE(LONG_DOUBLE), &(long double){1.5L}, "\x3f\xff\x80\0\0\0\0\0\0\0\0\0\0\0\0\0"),
       "a long double has quadruple precision");
    char packed[4];
    OK(external_pack(TYPE(LONG), &(long){1L << 31}, 1, packed) == TYPE(LONG),
       "a long that does not fit is refused");
}

int main(void)
{
    TEST(bounds);
    TEST(large_datatypes);
    TEST(external32);
    while (made_count > 0)
        datatype_release(made[--made_count]);
    return tap_done();
}
