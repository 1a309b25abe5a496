/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads numbers and the units of sizes. */
#include "base/size.h"

#include "base/str.h"

#include <stdlib.h>
#include <string.h>

#define BLANKS " \t\r\n\v\f"
#define SIZE_BYTES_MAX 0x1p60

enum { NUMBER_BYTES = 128 };

size_t size_read_number(const char *text, double *number)
{
    char copy[NUMBER_BYTES];
    char *end;
    str_copy(copy, sizeof(copy), text);
    *number = strtod(copy, &end);
    /* The locale of the user's program may make strtod() expect a decimal comma. */
    char *point = strchr(copy, '.');
    if (point && point >= end) {
        *point = ',';
        *number = strtod(copy, &end);
    }
    return (size_t)(end - copy);
}

double size_of_unit(const char *unit, enum size_units units)
{
    static const char prefixes[] = "kKmMgGtTpP";
    double bytes = 1;
    unit += strspn(unit, BLANKS);
    const char *prefix = *unit ? strchr(prefixes, *unit) : NULL;
    if (prefix) {
        unit++;
        const bool is_capital = (prefix - prefixes) % 2 == 1;
        const bool is_binary = units == SIZE_BINARY || is_capital || *unit == 'i' || *unit == 'I';
        for (const char *at = prefixes; at <= prefix; at += 2)
            bytes *= is_binary ? 1024 : 1000;
    }
    if (prefix || *unit == 'b' || *unit == 'B')
        unit += strspn(unit, "iIbB");
    return unit[strspn(unit, BLANKS)] ? 0 : bytes;
}

bool size_parse(const char *text, enum size_units units, double *bytes)
{
    const size_t length = size_read_number(text, bytes);
    const double factor = size_of_unit(text + length, units);
    *bytes *= factor;
    return length > 0 && factor > 0 && *bytes >= -SIZE_BYTES_MAX && *bytes <= SIZE_BYTES_MAX;
}
