/* SPDX-License-Identifier: BSD-3-Clause */
/* The safe length of a journal. */
#include "durable/copies.h"

void copies_wrote(struct copies *copies, uint64_t length)
{
    copies->written = length;
    if (copies->state == COPIES_ALONE)
        copies->safe = length;
}

void copies_sent(struct copies *copies, uint64_t end)
{
    if (copies->state == COPIES_ALONE && end >= copies->safe)
        copies->state = COPIES_JOINING;
}

bool copies_confirmed(struct copies *copies, uint64_t length)
{
    if (length < copies->safe)
        return false;
    const bool is_new = copies->state != COPIES_PAIRED;
    copies->state = COPIES_PAIRED;
    copies->safe = length;
    return is_new;
}

void copies_parted(struct copies *copies)
{
    copies->state = COPIES_ALONE;
    copies->safe = copies->written;
}

uint64_t copies_acknowledge(const struct copies *copies, struct receipt *receipt, uint64_t length)
{
    const uint64_t before = receipt->told_count;
    while (receipt->told_count < receipt->count && receipt->marked_length <= copies->safe) {
        receipt->told_count = receipt->marked_count;
        receipt->marked_count = receipt->count;
        receipt->marked_length = receipt->told_count < receipt->count ? length : 0;
    }
    return receipt->told_count > before ? receipt->told_count : 0;
}
