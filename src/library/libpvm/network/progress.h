/* SPDX-License-Identifier: BSD-3-Clause */
/* The optional thread that drives the fabric while the program computes. */
#ifndef LIBPVM_PROGRESS_H
#define LIBPVM_PROGRESS_H

#include <stdbool.h>

#pragma GCC visibility push(hidden)

/* One turn of the thread, with the lock held. It gets the result of the last one, and returns true
 * if the next is due after a millisecond and not at the next input. */
typedef bool (*progress_turn_f)(bool was_busy);

/* Starts the progress thread if PVM_FABRIC_THREAD=1. It sleeps on |network|, unless that is -1. */
void progress_start(int network, progress_turn_f turn);
void progress_end(void);
void progress_forked(void);

#pragma GCC visibility pop

#endif
