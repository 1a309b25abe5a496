/* SPDX-License-Identifier: BSD-3-Clause */
/* The rounds of a barrier between hosts. */
#include "wire/rounds.h"

#include "wire/tid.h"

_Static_assert(HOST_NUMBER_MAX <= 1 << ROUNDS_MAX, "enough rounds for all hosts");

void rounds_arrive(struct rounds *rounds, bool is_ready)
{
    rounds->has_unready[(rounds->passed + 1) & 1] |= !is_ready;
    rounds->has_arrived = true;
    rounds->sent = 0;
}

void rounds_hear(struct rounds *rounds, const struct rounds_token *token)
{
    const uint64_t ahead = token->barrier - rounds->passed;
    if (token->round >= ROUNDS_MAX || ahead < 1 || ahead > 2)
        return;
    rounds->heard[token->barrier & 1] |= (uint16_t)(1u << token->round);
    rounds->has_unready[token->barrier & 1] |= !token->is_ready;
}

static bool has_pairs(const struct rounds *rounds)
{
    return (rounds->count & (rounds->count - 1)) == 0;
}

uint32_t rounds_receiver(const struct rounds *rounds, unsigned round)
{
    const uint32_t distance = 1u << round;
    return has_pairs(rounds) ? rounds->place ^ distance
                             : (rounds->place + distance) % rounds->count;
}

uint32_t rounds_sender(const struct rounds *rounds, unsigned round)
{
    const uint32_t distance = 1u << round;
    return has_pairs(rounds) ? rounds->place ^ distance
                             : (rounds->place + rounds->count - distance) % rounds->count;
}

bool rounds_lead_to(const struct rounds *rounds, unsigned round, uint32_t place)
{
    const uint32_t way = has_pairs(rounds)
                             ? place ^ rounds->place
                             : (place + rounds->count - rounds->place) % rounds->count;
    return way >> round & 1;
}

enum rounds_move rounds_step(struct rounds *rounds, struct rounds_token *token, uint32_t *to)
{
    const uint64_t barrier = rounds->passed + 1;
    const uint32_t distance = 1u << rounds->sent;
    if (!rounds->has_arrived)
        return ROUNDS_WAIT;
    if (rounds->sent > 0 && !(rounds->heard[barrier & 1] & 1u << (rounds->sent - 1)))
        return ROUNDS_WAIT;
    if (distance < rounds->count) {
        *to = rounds_receiver(rounds, rounds->sent);
        *token = (struct rounds_token){barrier, rounds->sent++, !rounds->has_unready[barrier & 1]};
        return ROUNDS_SEND;
    }
    rounds->heard[barrier & 1] = 0;
    rounds->were_all_ready = !rounds->has_unready[barrier & 1];
    rounds->has_unready[barrier & 1] = false;
    rounds->has_arrived = false;
    rounds->passed = barrier;
    return ROUNDS_PASS;
}
