/* SPDX-License-Identifier: BSD-3-Clause */
/* Drives everything that is under way. A call that waits does so in a loop:
 *
 *     while (!transfer.is_done)
 *         progress_await(&transfer);
 *
 * Of the threads that wait, one takes the packets for all, and the others sleep until it has
 * handled one. */
#ifndef RUNTIME_PROGRESS_H
#define RUNTIME_PROGRESS_H

#include "runtime/message.h"

/* Work that has to follow the packet that is being handled. */
struct chore {
    struct list link; /* an empty list while the chore is not due */
    void (*run)(struct chore *own);
};

void progress_defer(struct chore *chore);
/* Handles packets in a turn of the background thread, and waits for more while it |may_go_on|. */
void progress_in_background(bool (*may_go_on)(void));
/* True during that call. */
bool progress_is_in_background(void);
/* Keeps a |chore| that the background must not do for the program's next wait or poll. */
void progress_leave_to_program(struct chore *chore);
/* Waits until something may have changed. |awaited| says what is expected, and may be NULL. */
void progress_wait(const struct envelope *awaited);
/* The same for a transfer that is under way. */
void progress_await(struct transfer *transfer);
/* Waits until |transfer| is done. */
void progress_finish(struct transfer *transfer);
/* Handles all packets that have arrived. */
void progress_poll(void);
/* Follows a poll that has not brought what the program asks for, and lets other ranks run. */
void progress_relax(void);
/* The same after many such polls. It sleeps briefly. */
void progress_nap(void);
/* For a loop that also watches something other than packets. It sleeps the longer the higher the
 * |turn| is, up to 10 ms, and then polls. */
void progress_doze(unsigned turn);
/* Follows a change that no packet has caused, and for which another thread may be waiting. */
void progress_announce(void);

#endif
