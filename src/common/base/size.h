/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Parses sizes for all options and settings, so that they accept the same spellings.
 *
 * A size is a number such as 8, .5 or 1e9, and an optional unit: k, m, g, t or p, which may be
 * followed by i and by B. Letters may be in either case, and blanks may surround both parts.
 */
#ifndef BASE_SIZE_H
#define BASE_SIZE_H

#include <stdbool.h>
#include <stddef.h>

enum size_units {
    SIZE_BINARY,     /* k and K are 1024 */
    SIZE_OF_PARALLEL /* as in GNU parallel: k is 1000, but K and ki are 1024 */
};

/* Returns false if |text| is no size, or is beyond 2^60 bytes. The size may be negative or have a
 * fraction, so the caller checks its own range. */
bool size_parse(const char *text, enum size_units units, double *bytes);

/* The two halves of size_parse(), for settings, which also have octal numbers and capped ranges. */

/* Reads the number at the start of |text| in any locale, and returns its length, or 0. */
size_t size_read_number(const char *text, double *number);
/* Returns the bytes in one |unit|: 1 if it is empty or "B", and 0 if it is no unit. */
double size_of_unit(const char *unit, enum size_units units);

#endif
