/* SPDX-License-Identifier: BSD-3-Clause */
/* Turns the messages that a task published into frames for the core. A large body is a loan: its
 * frames point into the task's memory, which is returned after the last of them. Small bodies are
 * copied, because a queued frame costs as much memory as the copy. */
#ifndef PVMD_SHARE_IN_H
#define PVMD_SHARE_IN_H

#include "pvmd/conns/conn.h"

/* Reads a bounded number of frames from the task's pair. Returns true if more remain. */
bool share_turn(struct conn *conn);
/* True if the pair is drained, or will never be read again. */
bool share_is_read(const struct conn *conn);
/* True while the core has paused reading from the pair. */
bool share_is_paused(const struct conn *conn);

#endif
