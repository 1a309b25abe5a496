/* SPDX-License-Identifier: BSD-3-Clause */
/* The safe length of a journal. */
#include "durable/replication.h"

void replication_wrote(struct replication *replication, uint64_t length)
{
    replication->written = length;
    if (replication->state == REPLICATION_ALONE)
        replication->safe = length;
}

void replication_sent(struct replication *replication, uint64_t end)
{
    if (replication->state == REPLICATION_ALONE && end >= replication->safe)
        replication->state = REPLICATION_JOINING;
}

bool replication_confirmed(struct replication *replication, uint64_t length)
{
    if (length < replication->safe)
        return false;
    const bool is_new = replication->state != REPLICATION_PAIRED;
    replication->state = REPLICATION_PAIRED;
    replication->safe = length;
    return is_new;
}

void replication_parted(struct replication *replication)
{
    replication->state = REPLICATION_ALONE;
    replication->safe = replication->written;
}

uint64_t replication_acknowledge(const struct replication *replication, struct receipt *receipt,
                                 uint64_t length)
{
    const uint64_t before = receipt->told_count;
    while (receipt->told_count < receipt->count && receipt->marked_length <= replication->safe) {
        receipt->told_count = receipt->marked_count;
        receipt->marked_count = receipt->count;
        receipt->marked_length = receipt->told_count < receipt->count ? length : 0;
    }
    return receipt->told_count > before ? receipt->told_count : 0;
}
