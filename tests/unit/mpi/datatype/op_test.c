/* SPDX-License-Identifier: BSD-3-Clause */
/* The predefined operations. */
#include "datatype/op.h"

#include "datatype/derive.h"
#include "datatype/numbers.h"
#include "system/target.h"

#include "tap.h"

#include <limits.h>
#include <math.h>

#define TYPE(name) (&datatype_predefined[DATATYPE_##name])
#define OP(name) (&op_predefined[OP_##name])

enum { COUNT = 67 }; /* vectors and a remainder */

#define GIVES(op, name, type, a, b, result)                                                        \
    do {                                                                                           \
        type in[COUNT], inout[COUNT + 1];                                                          \
        for (int i = 0; i < COUNT; i++) {                                                          \
            in[i] = (a);                                                                           \
            inout[i] = inout[COUNT] = (b);                                                         \
        }                                                                                          \
        op_apply(OP(op), in, inout, COUNT, TYPE(name));                                            \
        OK(inout[0] == (result) && inout[COUNT - 1] == (result) && inout[COUNT] == (b),            \
           #op " of " #name);                                                                      \
    } while (0)

static void numbers(void)
{
    GIVES(MAX, INT, int, -1, 1, 1);
    GIVES(MAX, UNSIGNED, unsigned, UINT_MAX, 1, UINT_MAX);
    GIVES(MIN, SIGNED_CHAR, signed char, -3, 2, -3);
    GIVES(MIN, FLOAT, float, 2, -1, -1);
    GIVES(SUM, LONG, long, LONG_MAX, 1, LONG_MIN);
    GIVES(SUM, DOUBLE, double, 0.5, 2, 2.5);
    GIVES(SUM, REAL16, quad, 1, 0x1p-100, (quad)1 + 0x1p-100);
    GIVES(PROD, UNSIGNED_SHORT, unsigned short, USHRT_MAX, USHRT_MAX, 1);
    GIVES(PROD, INTEGER16, widest_int, LONG_MAX, 4, (widest_int)LONG_MAX * 4);
    GIVES(PROD, LONG_DOUBLE, long double, 3, 0.5L, 1.5L);
    GIVES(LAND, INT, int, 2, 4, 1);
    GIVES(LOR, C_BOOL, bool, true, false, true);
    GIVES(LXOR, LOGICAL, int, 1, -1, 0);
    GIVES(BAND, BYTE, unsigned char, 6, 3, 2);
    GIVES(BOR, SHORT, short, 6, 3, 7);
    GIVES(BXOR, AINT, ptrdiff_t, 6, 3, 5);
    double product[] = {3, 4};
    op_apply(OP(PROD), (double[]){1, 2}, product, 1, TYPE(DOUBLE_COMPLEX));
    OK(product[0] == -5 && product[1] == 10, "PROD of DOUBLE_COMPLEX");
}

static void locations(void)
{
    struct {
        double value;
        int index;
    } in[] = {{1, 7}, {2, 7}, {2, 1}, {3, 7}}, inout[] = {{2, 4}, {2, 4}, {2, 4}, {2, 4}};
    op_apply(OP(MAXLOC), in, inout, 4, TYPE(DOUBLE_INT));
    OK(inout[0].index == 4 && inout[3].index == 7 && inout[3].value == 3, "the larger value wins");
    OK(inout[1].index == 4 && inout[2].index == 1, "of equal values, the lower index");
    float pair[] = {2, 4};
    op_apply(OP(MINLOC), (float[]){1, 7}, pair, 1, TYPE(2REAL));
    OK(pair[0] == 1 && pair[1] == 7, "Fortran's indexes are reals");
}

static void derived_datatypes(void)
{
    struct datatype *odd, *mixed;
    derive(&(struct block){sizeof(int), 1, TYPE(INT), 0}, 1, 2, 2 * sizeof(int), &odd);
    int sums[] = {1, 2, 3, 4};
    op_apply(OP(SUM), (int[]){10, 20, 30, 40}, sums, 1, odd);
    OK(memcmp(sums, (int[]){1, 22, 3, 44}, sizeof(sums)) == 0, "gaps are left alone");
    derive((struct block[]){{0, 1, TYPE(INT), 0}, {4, 1, TYPE(FLOAT), 0}}, 2, 1, 0, &mixed);
    OK(op_accepts(OP(SUM), odd) && !op_accepts(OP(SUM), mixed), "the elements must be alike");
    datatype_release(odd);
    datatype_release(mixed);
}

static void refusals(void)
{
    OK(!op_accepts(OP(BAND), TYPE(DOUBLE)), "reals have no bits");
    OK(!op_accepts(OP(MAX), TYPE(COMPLEX)), "complex numbers have no order");
    OK(!op_accepts(OP(SUM), TYPE(C_BOOL)), "truth values have no sum");
    OK(!op_accepts(OP(SUM), TYPE(2INT)) && !op_accepts(OP(MAXLOC), TYPE(INT)),
       "pairs are only for locations");
    OK(!op_accepts(OP(REPLACE), TYPE(INT)), "MPI_REPLACE is no reduction");
}

/* Of two NaNs a processor keeps the first, and each loop may have its own order of operands. */
static void bits_do_not_depend_on_the_address(void)
{
    enum { LENGTH = 600, SHIFTS = 8 };
    double in[LENGTH], sums[SHIFTS][LENGTH + 1];
    bool is_same = true;
    for (int shift = 0; shift < SHIFTS; shift++) {
        for (int i = 0; i < LENGTH; i++) {
            in[i] = NAN;
            sums[shift][i] = -NAN;
        }
        op_apply(OP(SUM), in, sums[shift], LENGTH, TYPE(DOUBLE));
        for (int i = 0; i < LENGTH; i++)
            is_same &= !signbit(sums[shift][i]) == !signbit(sums[0][i]);
    }
    OK(is_same, "all ranks get the same NaN");
}

static void wide_vectors(void)
{
    op_use_wide_vectors(target_has_avx2());
    numbers();
    bits_do_not_depend_on_the_address();
    op_use_wide_vectors(false);
}

int main(void)
{
    TEST(numbers);
    TEST(wide_vectors);
    TEST(locations);
    TEST(derived_datatypes);
    TEST(refusals);
    return tap_done();
}
