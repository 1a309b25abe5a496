/* SPDX-License-Identifier: BSD-3-Clause */
/* The message of a vote: i64 balance, u32 oldest, u32 newest, u8 state. */
#include "team/vote.h"

#include "base/check.h"
#include "team/bytes.h"
#include "wire/status.h"

enum { VOTE_BYTES = 17 };

static void merge_vote(struct vote *vote, const uint8_t *at)
{
    vote->balance += (int64_t)number_get(&at, 8);
    const uint32_t oldest = (uint32_t)number_get(&at, 4), newest = (uint32_t)number_get(&at, 4);
    vote->oldest = MIN_OF(vote->oldest, oldest);
    vote->newest = MAX_OF(vote->newest, newest);
    const enum vote_state state = *at <= VOTE_LATE_STATE ? *at : VOTE_LATE_STATE;
    vote->state = MAX_OF(vote->state, state);
}

int vote_advance(struct vote *vote, const int *tids, uint32_t size, uint32_t seat,
                 const struct member_port *port, void *context)
{
    uint8_t bytes[VOTE_BYTES], *at = bytes;
    const uint32_t first = VOTE_FAN * seat + 1;
    for (; vote->heard < VOTE_FAN && first + vote->heard < size; vote->heard++) {
        const int length = port->receive(context, tids[first + vote->heard], TAG_VOTE, bytes,
                                         sizeof(bytes));
        if (length != VOTE_BYTES)
            return length < 0 ? length : STATUS_BAD_MSG;
        merge_vote(vote, bytes);
    }
    if (seat == 0)
        return 0;
    number_put(&at, (uint64_t)vote->balance, 8);
    number_put(&at, vote->oldest, 4);
    number_put(&at, vote->newest, 4);
    number_put(&at, vote->state, 1);
    return port->send(context, tids[(seat - 1) / VOTE_FAN], TAG_VOTE, bytes, sizeof(bytes));
}
