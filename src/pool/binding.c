/* SPDX-License-Identifier: BSD-3-Clause */
/* The rules for binding tasks to processors and GPUs. */
#include "pool/binding.h"

#include "base/check.h"

static bool fits(struct pool_place place, uint32_t total, uint32_t each)
{
    return each && place.place < total / each && place.together <= total / each;
}

struct binding binding_of_cpus(struct pool_place place, uint32_t total, uint32_t per_task)
{
    const uint32_t even = place.together && total % place.together == 0 ? total / place.together
                                                                        : 0;
    const uint32_t each = fits(place, total, per_task) ? per_task : even;
    return fits(place, total, each) ? (struct binding){place.place * each, each}
                                    : (struct binding){0, total};
}

struct binding binding_of_gpus(struct pool_place place, uint32_t total, uint32_t per_task)
{
    const uint32_t wanted = per_task ? per_task : place.together ? total / place.together : 1;
    const uint32_t each = MIN_OF(MAX_OF(wanted, 1u), total);
    return (struct binding){place.place % (total / each) * each, each};
}
