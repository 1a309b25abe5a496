/* SPDX-License-Identifier: BSD-3-Clause */
/* Secure random bytes for keys and cookies. For jitter in timers use base/rng.h. */
#ifndef SYSTEM_RAND_H
#define SYSTEM_RAND_H

#include <stddef.h>
#include <stdint.h>

/* Returns 0, or -1 if the system provides none. */
int rand_fill(void *bytes, size_t length);
/* The same as a callback for the pure layers. Aborts on failure rather than make weak keys. */
void rand_bytes(void *context, uint8_t *bytes, size_t length);
uint64_t rand_u64(void);

#endif
