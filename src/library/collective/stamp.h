/* SPDX-License-Identifier: BSD-3-Clause */
/* The stamp of a part tells which call with a root has sent it (client/parts.h). */
#ifndef COLLECTIVE_STAMP_H
#define COLLECTIVE_STAMP_H

#include <stdbool.h>

enum {
    STAMP_VERDICT = 1, /* no part, but the root's answer to STAMP_ASKS */
    STAMP_REDUCE = 1 << 1,
    STAMP_GATHER = 2 << 1,
    STAMP_SCATTER = 3 << 1,
    STAMP_OPERATION = 3 << 1,
    STAMP_FUNCTION_SHIFT = 3,
    STAMP_FUNCTION = 7 << STAMP_FUNCTION_SHIFT,
    STAMP_COMBINED = 1 << 6, /* the sender has applied its function */
    STAMP_ASKS = 1 << 7,     /* the sender sees a gap, and waits to hear whether the root does */
    STAMP_ROOT_SHIFT = 8     /* the rest is 1 + the instance of the root */
};

enum stamp_function { STAMP_NONE, STAMP_OWN, STAMP_MAX, STAMP_MIN, STAMP_SUM, STAMP_PRODUCT };

static inline unsigned stamp_of_root(int instance)
{
    return ((unsigned)instance + 1) << STAMP_ROOT_SHIFT;
}

static inline unsigned stamp_of_reduction(enum stamp_function function)
{
    return STAMP_REDUCE | (unsigned)function << STAMP_FUNCTION_SHIFT;
}

/* True if a call with the stamp |own| may use a part with the stamp |sent|. Nobody can compare a
 * program's own function with another. In PVM 3.4 members that only give may pass any or none. */
static inline bool stamps_agree(unsigned own, unsigned sent)
{
    const unsigned mine = (own & STAMP_FUNCTION) >> STAMP_FUNCTION_SHIFT;
    const unsigned theirs = (sent & STAMP_FUNCTION) >> STAMP_FUNCTION_SHIFT;
    if ((own ^ sent) & STAMP_OPERATION)
        return false;
    return mine == theirs || mine == STAMP_NONE ||
           (!(sent & STAMP_COMBINED) && (mine == STAMP_OWN || theirs <= STAMP_OWN));
}

#endif
