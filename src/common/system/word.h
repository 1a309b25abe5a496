/* SPDX-License-Identifier: BSD-3-Clause */
/* Threads of one process sleep on a word of memory. In posix/ nothing wakes them, so they sleep
 * for 20 us. All calls are async-signal-safe, and may change errno. */
#ifndef SYSTEM_WORD_H
#define SYSTEM_WORD_H

#include <stdint.h>

/* Sleeps until the word may have changed from |seen|. */
void word_wait(_Atomic uint32_t *word, uint32_t seen);
/* Wakes one thread. */
void word_wake(_Atomic uint32_t *word);

#endif
