/* SPDX-License-Identifier: BSD-3-Clause */
/* Wraps malloc() so that tests can make it fail. */
#include "base/mem.h"

#include "base/hints.h"

#include <stdckdint.h>
#include <stdlib.h>
#include <string.h>

static _Thread_local uint64_t fail_countdown;
static _Thread_local int fail_repeat;

/* If this is inlined, GCC moves its lookup of thread-local storage up to paths that allocate
 * nothing. */
static NOINLINE int mem_must_fail(void)
{
    if (fail_countdown == 0)
        return 0;
    if (fail_countdown > 1) {
        fail_countdown--;
        return 0;
    }
    if (!fail_repeat)
        fail_countdown = 0;
    return 1;
}

void mem_fail_at(uint64_t nth, int repeat)
{
    fail_countdown = nth;
    fail_repeat = repeat;
}

void *mem_alloc(size_t size_bytes)
{
    if (mem_must_fail())
        return NULL;
    return malloc(size_bytes ? size_bytes : 1);
}

void *mem_calloc(size_t count, size_t size_bytes)
{
    size_t total_bytes;
    if (ckd_mul(&total_bytes, count, size_bytes) || mem_must_fail())
        return NULL;
    return calloc(count ? count : 1, size_bytes ? size_bytes : 1);
}

void *mem_realloc(void *ptr, size_t size_bytes)
{
    if (mem_must_fail())
        return NULL;
    return realloc(ptr, size_bytes ? size_bytes : 1);
}

int mem_grow(void **items, size_t *capacity, size_t need, size_t size_bytes)
{
    if (need <= *capacity)
        return 0;
    size_t wanted = *capacity ? *capacity : 8;
    while (wanted < need)
        if (ckd_mul(&wanted, wanted, 2))
            return -1;
    size_t total_bytes;
    if (ckd_mul(&total_bytes, wanted, size_bytes))
        return -1;
    void *grown = mem_realloc(*items, total_bytes);
    if (!grown)
        return -1;
    *items = grown;
    *capacity = wanted;
    return 0;
}

int mem_grow_queue(void **items, size_t *capacity, size_t *first, size_t *end, size_t size_bytes)
{
    if (*end < *capacity)
        return 0;
    if (*first == 0 || *first < *end / 2)
        return mem_grow(items, capacity, *end + 1, size_bytes);
    *end -= *first;
    memmove(*items, (uint8_t *)*items + *first * size_bytes, *end * size_bytes);
    *first = 0;
    return 0;
}

void *mem_dup(const void *bytes, size_t size_bytes)
{
    void *copy = mem_alloc(size_bytes);
    if (copy && size_bytes)
        memcpy(copy, bytes, size_bytes);
    return copy;
}

char *mem_strndup(const char *text, size_t length)
{
    char *copy = mem_alloc(length + 1);
    if (copy) {
        memcpy(copy, text, length);
        copy[length] = '\0';
    }
    return copy;
}

char *mem_strdup(const char *text)
{
    return mem_strndup(text, strlen(text));
}

void mem_free(void *ptr)
{
    free(ptr);
}
