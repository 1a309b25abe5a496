/* SPDX-License-Identifier: BSD-3-Clause */
/* Sleeps briefly: the library never holds its lock for a wait. */
#include "system/word.h"

#include <time.h>

void word_wait(_Atomic uint32_t *word, uint32_t seen)
{
    const struct timespec moment = {.tv_nsec = 20000};
    nanosleep(&moment, NULL);
}

void word_wake(_Atomic uint32_t *word)
{
}
