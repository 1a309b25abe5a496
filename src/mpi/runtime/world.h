/* SPDX-License-Identifier: BSD-3-Clause */
/* This run of the program, and the failures that end it. */
#ifndef RUNTIME_WORLD_H
#define RUNTIME_WORLD_H

#include "runtime/launcher.h"

#include <stddef.h>

extern struct launched world;

/* Ends all ranks, whatever error handlers the program has. */
__attribute__((format(printf, 1, 2))) _Noreturn void world_fail(const char *format, ...);
_Noreturn void world_fail_for_memory(void);

/* These never return NULL. A rank that could not take part in a call would leave the others
 * waiting, so a lack of memory ends the run. mem_free() frees the result. The second returns
 * zeros. */
__attribute__((returns_nonnull)) void *world_alloc(size_t bytes);
__attribute__((returns_nonnull)) void *world_calloc(size_t count, size_t size);
__attribute__((returns_nonnull)) int *world_copy_ints(const int *numbers, int count);

#endif
