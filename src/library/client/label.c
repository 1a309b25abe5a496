/* SPDX-License-Identifier: BSD-3-Clause */
/* Makes and compares labels. */
#include "client/label.h"

#define LABEL_IS_EXACT (UINT32_C(1) << 31)
enum { TAG_BITS = 21, TAG_MASK = (1 << TAG_BITS) - 1 };
enum { CONTEXTS = 1021, TAGS = 2097143 }; /* the largest primes that fit */

uint32_t label_of(int context, int tag)
{
    return LABEL_IS_EXACT | ((uint32_t)context % CONTEXTS) << TAG_BITS | (uint32_t)tag % TAGS;
}

bool label_matches(uint32_t label, int context, int tag)
{
    const uint32_t difference = label ^ label_of(context, tag);
    if (!(label & LABEL_IS_EXACT))
        return true;
    return (context == -1 || difference >> TAG_BITS == 0) &&
           (tag == -1 || (difference & TAG_MASK) == 0);
}

void labels_add(struct labels *labels, uint32_t label)
{
    for (size_t i = 0; i < labels->count; i++)
        if (labels->items[i] == label)
            return;
    if (labels->count < LABELS_MAX)
        labels->items[labels->count++] = label;
    else
        labels->items[0] = LABEL_ANY;
}
