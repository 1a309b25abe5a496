/* SPDX-License-Identifier: BSD-3-Clause */
/* One host's part in a series of barriers among |count| hosts.
 *
 * In round r a host sends a token to the host 2^r places away, and then waits for a token itself.
 * After ceil(log2(count)) rounds a chain of tokens has reached it from every host, so all have
 * arrived (a dissemination barrier). If |count| is a power of two, the hosts of a round form pairs,
 * so that a token can carry the link's acknowledgement of the opposite one.
 *
 * A host that has passed barrier n knows that all have arrived at it. So no host is more than one
 * barrier ahead, and tokens are for the next barrier or the one after.
 *
 * Each host says at its arrival whether it is *ready*, and each host that passes learns whether all
 * were.
 *
 * Daemons follow these rules (core/groups/view_barrier.h), and so do tasks (client/tokens.h). */
#ifndef WIRE_ROUNDS_H
#define WIRE_ROUNDS_H

#include <stdbool.h>
#include <stdint.h>

enum { ROUNDS_MAX = 12 }; /* for 4,096 hosts */

struct rounds_token {
    uint64_t barrier; /* counted from 1 */
    uint8_t round;
    bool is_ready; /* true if its sender is, and all hosts that the sender has heard of */
};

/* Initially zero. Tokens may come before |count| and |place| are set. */
struct rounds {
    uint32_t count;
    uint32_t place;   /* of this host, from 0 */
    uint64_t passed;  /* barriers */
    bool has_arrived; /* at the next one */
    uint8_t sent;     /* rounds */
    /* The tokens of odd and even barriers: a bit for each round. */
    uint16_t heard[2];
    bool has_unready[2];
    bool were_all_ready; /* at the last barrier */
};

enum rounds_move { ROUNDS_WAIT, ROUNDS_SEND, ROUNDS_PASS };

void rounds_arrive(struct rounds *rounds, bool is_ready);
/* Ignores a token that no host can have sent. */
void rounds_hear(struct rounds *rounds, const struct rounds_token *token);
/* Makes the next move. After ROUNDS_SEND, send |token| to the place |to| and call again. */
enum rounds_move rounds_step(struct rounds *rounds, struct rounds_token *token, uint32_t *to);

/* The places to which this host sends in |round|, and from which it hears. */
uint32_t rounds_receiver(const struct rounds *rounds, unsigned round);
uint32_t rounds_sender(const struct rounds *rounds, unsigned round);
/* True if news for the host at |place| must go with the token of |round|. If each host follows
 * this, the news has come there when that host passes. */
bool rounds_lead_to(const struct rounds *rounds, unsigned round, uint32_t place);

#endif
