/* SPDX-License-Identifier: BSD-3-Clause */
/* Derives the architecture name and the data signature from the compiler's target. */
#include "pvmd/common/arch.h"

#include "system/target.h"
#include "wire/arch.h"

#include <string.h>

const char *arch_name(void)
{
    return ARCH_NAME;
}

const char *arch_name_of_nodes(void)
{
    return ARCH_NAME ARCH_SUFFIX_MPP;
}

enum { ORDER_LITTLE = 0, ORDER_BIG = 3, FORMAT_IEEE_SINGLE = 1, FORMAT_IEEE_DOUBLE = 2 };

/* On all current targets, floating-point numbers have the byte order of integers. */
static uint32_t byte_order(void)
{
    const uint32_t probe = 1;
    uint8_t first;
    memcpy(&first, &probe, 1);
    return first == 1 ? ORDER_LITTLE : ORDER_BIG;
}

static uint32_t integer_bits(size_t size_bytes)
{
    uint32_t log2 = 0;
    while (((size_t)1 << log2) < size_bytes)
        log2++;
    return log2 | byte_order() << 3;
}

uint32_t arch_signature(void)
{
    return integer_bits(sizeof(short)) | integer_bits(sizeof(int)) << 5 |
           integer_bits(sizeof(long)) << 10 | (FORMAT_IEEE_SINGLE | byte_order() << 4) << 15 |
           (FORMAT_IEEE_DOUBLE | byte_order() << 4) << 21;
}
