/* SPDX-License-Identifier: BSD-3-Clause */
/* The data signature (CST-15), by which two hosts know whether they can exchange raw data. */
#ifndef WIRE_SIGNATURE_H
#define WIRE_SIGNATURE_H

#include <stdint.h>

/* That of the compiler's target: three bits of log2(size) and two of byte order for short, int and
 * long; format and byte order for float and double, which have the order of integers. */
static inline uint32_t signature_native(void)
{
    const uint32_t order = __BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__ ? 0 : 3;
    const uint32_t long_log2 = sizeof(long) == 8 ? 3 : 2;
    return (1u | order << 3) | (2u | order << 3) << 5 | (long_log2 | order << 3) << 10 |
           (1u | order << 4) << 15 | (2u | order << 4) << 21;
}

#endif
