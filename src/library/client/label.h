/* SPDX-License-Identifier: BSD-3-Clause */
/* A *label* is a tag and a context in one word, for fences (client/fence.h). Labels may collide,
 * and one stands for any tag. Both only make a receiver wait where it need not. */
#ifndef CLIENT_LABEL_H
#define CLIENT_LABEL_H

#include "wire/reserved.h"

#include <stddef.h>

#define LABEL_ANY ((uint32_t)ENCODING_XDR)

uint32_t label_of(int context, int tag);
/* |context| and |tag| may be -1. */
bool label_matches(uint32_t label, int context, int tag);

enum { LABELS_MAX = 4 };

/* A set of labels, which matches anything once it has overflowed. */
struct labels {
    size_t count;
    uint32_t items[LABELS_MAX];
};

void labels_add(struct labels *labels, uint32_t label);

#endif
