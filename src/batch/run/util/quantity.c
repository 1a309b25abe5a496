/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads times. */
#include "run/util/quantity.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

/* Reads a number with an optional unit at *|at|, which moves on. Returns the seconds, or -1 if
 * there is no such number. */
static double read_part(const char **at)
{
    static const char units[] = "smhd";
    static const double factors[] = {1, 60, 3600, 86400};
    char *end;
    const double number = strtod(*at, &end);
    const char *unit = *end ? strchr(units, tolower((unsigned char)*end)) : units;
    if (end == *at || !unit || !(number >= 0))
        return -1;
    *at = *end ? end + 1 : end;
    return number * factors[unit - units];
}

double quantity_seconds(const char *text)
{
    double total_s = 0, part_s;
    if (!*text)
        return -1;
    while ((part_s = read_part(&text)) >= 0)
        total_s += part_s;
    return *text || total_s > 1e9 ? -1 : total_s;
}
