/* SPDX-License-Identifier: BSD-3-Clause */
/* Ends the run through the launcher. */
#include "runtime/world.h"

#include "base/mem.h"
#include "runtime/library.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

struct launched world;

void world_fail(const char *format, ...)
{
    char cause[400], text[480];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(cause, sizeof(cause), format, arguments);
    va_end(arguments);
    snprintf(text, sizeof(text), "%s: %s", library.call ? library.call : "MPI", cause);
    launcher_abort(1, text);
}

void world_fail_for_memory(void)
{
    world_fail("there is not enough memory");
}

void *world_alloc(size_t bytes)
{
    void *memory = mem_alloc(bytes);
    if (!memory)
        world_fail_for_memory();
    return memory;
}

void *world_calloc(size_t count, size_t size)
{
    void *memory = mem_calloc(count, size);
    if (!memory)
        world_fail_for_memory();
    return memory;
}

int *world_copy_ints(const int *numbers, int count)
{
    int *copy = world_alloc((size_t)count * sizeof(*copy));
    if (count > 0)
        memcpy(copy, numbers, (size_t)count * sizeof(*copy));
    return copy;
}
