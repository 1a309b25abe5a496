/* SPDX-License-Identifier: BSD-3-Clause */
/* A word has flags, and above them the last call of some member. */
#include "collective/history.h"

/* A newcomer has no last call. It is behind if its first has failed, and had a result in others. */
enum { REPEATS = 1, ARE_APART = 2, HAS_NEWCOMER = 4, HAD_NEWCOMER = 8, FIRST_HAS_FAILED = 16 };
enum { LAST_SHIFT = 5, FLAGS = (1 << LAST_SHIFT) - 1 };
enum { CALL_BIT = 1 << 23, ERA_FACTOR = 1000003 };

int32_t history_word(const struct history *history, uint64_t signature)
{
    const int32_t word = history->failed == signature ? REPEATS : 0;
    if (!history->last)
        return word | HAS_NEWCOMER | (history->failed ? FIRST_HAS_FAILED : 0);
    return word | history->last << LAST_SHIFT | (history->had_newcomer ? HAD_NEWCOMER : 0);
}

int32_t history_merge(int32_t word, int32_t other)
{
    const int32_t last = word >> LAST_SHIFT, others_last = other >> LAST_SHIFT;
    word |= other & FLAGS;
    if (!last)
        return word | others_last << LAST_SHIFT;
    return others_last && others_last != last ? word | ARE_APART : word;
}

bool history_forbids(int32_t word)
{
    return (word & REPEATS) &&
           ((word & ARE_APART) || ((word & FIRST_HAS_FAILED) && (word & HAD_NEWCOMER)));
}

void history_succeeded(struct history *history, int32_t era, int32_t number, int32_t word)
{
    const uint32_t call = (uint32_t)era * ERA_FACTOR + (uint32_t)number;
    *history = (struct history){.last = (int32_t)(call % CALL_BIT | CALL_BIT),
                                .had_newcomer = word & HAS_NEWCOMER};
}

void history_failed(struct history *history, uint64_t signature)
{
    if (!history->failed)
        history->failed = signature;
}

void history_resume(struct history *history)
{
    history->failed = 0;
}
