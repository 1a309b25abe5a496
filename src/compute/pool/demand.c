/* SPDX-License-Identifier: BSD-3-Clause */
/* Writes and reads a demand. */
#include "pool/demand.h"

#include "base/str.h"

#include <inttypes.h>

const char *demand_size_write(const struct demand_size *size, char words[DEMAND_WORDS_BYTES])
{
    str_format(words, DEMAND_WORDS_BYTES, "%u %u %u %u %u %u %d %d %u", size->jobs, size->most,
               size->cpus, size->gpu_parts, size->mib, size->minutes, size->is_shared,
               size->can_drain, size->test_tasks);
    return words;
}

static uint32_t take_number(const char **at)
{
    char *end;
    const uintmax_t number = strtoumax(*at, &end, 10);
    *at = end;
    return (uint32_t)number;
}

const char *demand_size_read(struct demand_size *size, const char *words)
{
    size->jobs = take_number(&words);
    size->most = take_number(&words);
    size->cpus = take_number(&words);
    size->gpu_parts = take_number(&words);
    size->mib = take_number(&words);
    size->minutes = take_number(&words);
    size->is_shared = take_number(&words) != 0;
    size->can_drain = take_number(&words) != 0;
    size->test_tasks = take_number(&words);
    if (size->cpus == 0)
        size->cpus = 1;
    return words;
}
