/* SPDX-License-Identifier: BSD-3-Clause */
/* Numbers and text for this layer, which is linked without wire. */
#ifndef TEAM_BYTES_H
#define TEAM_BYTES_H

#include "base/str.h"

#include <stdarg.h>

/* Both are big-endian, and advance *|at| by |bytes|. */
static inline void number_put(uint8_t **at, uint64_t number, size_t bytes)
{
    while (bytes-- > 0)
        *(*at)++ = (uint8_t)(number >> 8 * bytes);
}

static inline uint64_t number_get(const uint8_t **at, size_t bytes)
{
    uint64_t number = 0;
    while (bytes-- > 0)
        number = number << 8 | *(*at)++;
    return number;
}

/* Writes as much as fits, and returns |status|. */
static inline PRINTF_LIKE(4, 5) int text_put(int status, char *text, size_t size_bytes,
                                             const char *format, ...)
{
    va_list args;
    va_start(args, format);
    str_format_args(text, size_bytes, format, args);
    va_end(args);
    return status;
}

#endif
