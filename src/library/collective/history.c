/* SPDX-License-Identifier: BSD-3-Clause */
/* A word has flags, and above them the last call of some member. */
#include "collective/history.h"

/* A newcomer has no last call. It is behind if its first has failed, and had a result in others. */
enum { IS_WORD = 2, REPEATS = 4, ARE_APART = 8, HAS_NEWCOMER = 16, HAD_NEWCOMER = 32 };
enum { FIRST_HAS_FAILED = 64, LAST_SHIFT = 7, FLAGS = (1 << LAST_SHIFT) - IS_WORD };
enum { ARE_LEAN = 1 }; /* libraries before 4.3.0 neither set it nor pass it on */
enum { CALL_BIT = 1 << 23, ERA_FACTOR = 1000003 };

int32_t history_word(const struct history *history, uint64_t signature)
{
    const int32_t word = IS_WORD | ARE_LEAN | (history->failed == signature ? REPEATS : 0);
    if (!history->last)
        return word | HAS_NEWCOMER | (history->failed ? FIRST_HAS_FAILED : 0);
    return word | history->last << LAST_SHIFT | (history->had_newcomer ? HAD_NEWCOMER : 0);
}

int32_t history_merge(int32_t word, int32_t other)
{
    const int32_t last = word >> LAST_SHIFT, others_last = other >> LAST_SHIFT;
    if (!(word & other & IS_WORD))
        return 0;
    word |= other & FLAGS;
    word &= other | ~ARE_LEAN;
    if (!last)
        return word | others_last << LAST_SHIFT;
    return others_last && others_last != last ? word | ARE_APART : word;
}

bool history_forbids(int32_t word)
{
    return (word & REPEATS) &&
           ((word & ARE_APART) || ((word & FIRST_HAS_FAILED) && (word & HAD_NEWCOMER)));
}

bool history_allows_lean(int32_t word)
{
    return word & ARE_LEAN;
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
