/* SPDX-License-Identifier: BSD-3-Clause */
/* A descriptor that is readable once it was rung. All are non-blocking and close-on-exec. Linux has
 * an eventfd, and posix/ a pair of sockets. */
#ifndef SYSTEM_DOORBELL_H
#define SYSTEM_DOORBELL_H

#include <stdbool.h>

/* Wait on ends[0] and ring ends[1], which other processes can be given. Both may be the same
 * descriptor. Returns 0; or -1 and errno, and both are -1. */
int doorbell_open(int ends[2]);
/* Closes those that are open, and sets both to -1. */
void doorbell_close(int ends[2]);
/* True if |fd|, which another process has sent, is an end to ring. */
bool doorbell_is_valid(int fd);
/* Returns false if that failed, mostly because sockets are full and ring already. Raises no signal.
 * Blocks only while the system lacks buffers, or if another holder has cleared O_NONBLOCK and
 * filled it. */
bool doorbell_ring(int fd);
/* Silences a doorbell. Returns false if it was silent. */
bool doorbell_clear(int fd);

#endif
