/* SPDX-License-Identifier: BSD-3-Clause */
/* Keeps calls of different number apart after a loss.
 *
 * A loss may end a call with a result in some members and with an error in others. If all then
 * repeat the call that has failed for them, they would combine two steps of the program. So each
 * message of a call carries a *word*, in which its sender has merged its own with
 * all that it has received. In the end each member has heard of all, so all judge alike.
 *
 * Members that are apart may still make a call that none of them repeats, since that is how a
 * program agrees on the step at which it resumes. */
#ifndef COLLECTIVE_HISTORY_H
#define COLLECTIVE_HISTORY_H

#include <stdbool.h>
#include <stdint.h>

/* One member's calls in one group, across its views. It begins as zero. */
struct history {
    int32_t last;      /* stands for the last call that had a result; 0 = none */
    bool had_newcomer; /* that call was the first of some member */
    uint64_t failed;   /* the signature of the first call that has failed since, or 0 */
};

/* A |signature| stands for the arguments that all members share, and is not 0. */
int32_t history_word(const struct history *history, uint64_t signature);
int32_t history_merge(int32_t word, int32_t other);
/* True if the call with this final |word| must fail. */
bool history_forbids(int32_t word);

/* Call |number| of view |era| has had a result, and the final |word|. */
void history_succeeded(struct history *history, int32_t era, int32_t number, int32_t word);
/* A call has failed that may have a result in others. */
void history_failed(struct history *history, uint64_t signature);
/* The program knows where it resumes, so its next call repeats none. */
void history_resume(struct history *history);

#endif
