/* SPDX-License-Identifier: BSD-3-Clause */
/* Remembers the blocks of a list. */
#include "libpvm/common/list_memory.h"

#include "base/mem.h"

#include <string.h>

void *list_memory_calloc(struct list_memory *memory, size_t count, size_t size_bytes)
{
    const size_t need = memory->count + 1;
    if (MEM_GROW(&memory->blocks, &memory->capacity, need) < 0)
        return NULL;
    void *block = mem_calloc(count, size_bytes);
    if (block)
        memory->blocks[memory->count++] = block;
    return block;
}

char *list_memory_text(struct list_memory *memory, const char *text)
{
    const size_t size_bytes = strlen(text) + 1;
    char *copy = list_memory_calloc(memory, 1, size_bytes);
    return copy ? memcpy(copy, text, size_bytes) : NULL;
}

void list_memory_free(struct list_memory *memory)
{
    for (size_t i = 0; i < memory->count; i++)
        mem_free(memory->blocks[i]);
    mem_free(memory->blocks);
    *memory = (struct list_memory){0};
}
