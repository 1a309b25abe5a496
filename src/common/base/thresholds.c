/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads loads and sizes. */
#include "base/thresholds.h"

#include "base/size.h"
#include "base/str.h"

#include <string.h>

enum { LOAD_MAX = 1000000 };

/* Reads a number such as 12 or 1.5, in any locale. Returns the rest of |text|, or NULL. */
static const char *read_decimal(const char *text, double *number)
{
    const char *at = text;
    double divisor = 1;
    if (strlen(text) >= THRESHOLD_TEXT_BYTES - 1)
        return NULL;
    for (*number = 0; *at >= '0' && *at <= '9'; at++)
        *number = *number * 10 + (*at - '0');
    if (at == text)
        return NULL;
    if (*at == '.') {
        for (at++; *at >= '0' && *at <= '9'; at++) {
            *number = *number * 10 + (*at - '0');
            divisor *= 10;
        }
    }
    *number /= divisor;
    return at;
}

/* A load is a count of threads, so "below 2.5" means "below 3". */
static int32_t round_up(double number)
{
    const int32_t whole = (int32_t)number;
    return whole < number ? whole + 1 : whole;
}

bool thresholds_set_load(struct thresholds *thresholds, const char *text)
{
    double number;
    const bool is_relative = *text == '+' || *text == '-';
    const char *rest = read_decimal(is_relative ? text + 1 : text, &number);
    if (!rest || number > LOAD_MAX || (*rest && (is_relative || !str_equal(rest, "%"))))
        return false;
    if (*rest) {
        thresholds->load_percent = round_up(number);
        thresholds->load_offset = number > 0 ? 0 : 1;
    } else {
        thresholds->load_percent = is_relative ? 100 : 0;
        thresholds->load_offset = round_up(*text == '-' ? -number : number);
    }
    return true;
}

bool thresholds_set_memfree(struct thresholds *thresholds, const char *text)
{
    double bytes;
    if (strlen(text) >= THRESHOLD_TEXT_BYTES - 1 || !size_parse(text, SIZE_OF_PARALLEL, &bytes) ||
        bytes < 0)
        return false;
    thresholds->memfree_bytes = (uint64_t)bytes;
    return true;
}

uint32_t thresholds_load_limit(const struct thresholds *thresholds, uint32_t processors)
{
    if (!thresholds->load_percent && !thresholds->load_offset)
        return UINT32_MAX;
    const int64_t part = ((int64_t)processors * thresholds->load_percent + 99) / 100;
    return (uint32_t)MIN_OF(MAX_OF(part + thresholds->load_offset, 1), LOAD_MAX);
}
