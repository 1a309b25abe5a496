/* SPDX-License-Identifier: BSD-3-Clause */
/* Private to the heap: an area of the segment, its blocks, and its populated pages.
 *
 * A block is allocated, warm (free and fully populated), cold (free, perhaps not populated) or
 * fresh (never allocated since the area got its block size; its struct is not initialised). Only
 * the bitmap |pages| records which pages are populated. */
#ifndef SHM_AREA_H
#define SHM_AREA_H

#include "base/list.h"
#include "shm/heap.h"

enum {
    PAGE_BYTES = 4096,
    AREA_PAGES = SHM_AREA_BYTES / PAGE_BYTES,
    PAGE_WORDS = AREA_PAGES / 64,
    RUN_BYTES_MAX = 65536 /* the most that is populated ahead of need */
};

enum area_state { AREA_EMPTY, AREA_WARM, AREA_COLD, AREA_LISTS,
                  AREA_FULL = AREA_LISTS, AREA_UNUSED };

struct area;

struct block {
    struct buf buf;
    struct block *next; /* warm or cold: the next such block of the area */
    struct area *area;
    uint32_t freed_at; /* heap->epoch */
};

struct area {
    struct list node; /* in heap->lists[size_index][state] or heap->unused */
    struct shm_heap *heap;
    uint64_t offset;
    struct block *blocks;
    uint32_t block_capacity; /* of |blocks| */
    enum area_state state;
    int size_index;
    uint32_t count;  /* blocks in the area */
    uint32_t used;   /* allocated blocks */
    uint32_t fresh;  /* index of the first fresh block */
    uint32_t fresh_at; /* epoch in which |fresh| changed */
    uint32_t emptied_at;
    uint32_t populated_pages;
    struct block *warm;
    struct block *cold;
    uint64_t pages[PAGE_WORDS];
};

struct shm_heap {
    uint8_t *base;
    uint64_t size_bytes;
    uint64_t reserved_bytes;
    struct shm_heap_ops ops;
    uint64_t used_bytes;
    uint64_t populated_bytes;
    uint64_t limit_bytes;
    uint32_t epoch; /* calls of shm_heap_trim() */
    int is_closed;
    struct list lists[SHM_BLOCK_SIZES][AREA_LISTS];
    struct list unused; /* areas without a size */
    struct area **areas; /* in the order of their offsets; the rest was never used */
    size_t area_count;
    size_t area_capacity;
    size_t area_max;
};

/* The powers of four, and those of two with a page more: arrays often have such a length, and a
 * head comes on top. */
static inline uint32_t block_bytes(int size_index)
{
    static const uint32_t sizes[SHM_BLOCK_SIZES] = {
        SHM_BLOCK_BYTES_MIN, 1 << 10, 4 << 10, 16 << 10, 20 << 10, 36 << 10, 64 << 10, 68 << 10,
        132 << 10, 256 << 10, 260 << 10, 516 << 10, SHM_BLOCK_BYTES_MAX};
    return sizes[size_index];
}

static inline int area_has_page(const struct area *area, uint32_t page)
{
    return (int)(area->pages[page / 64] >> (page % 64) & 1);
}

static inline enum area_state area_state_by_counts(const struct area *area)
{
    if (area->used == 0)
        return AREA_EMPTY;
    if (area->warm)
        return AREA_WARM;
    return area->cold || area->fresh < area->count ? AREA_COLD : AREA_FULL;
}

/* Moves the area to the list that matches its counts. */
static inline void area_settle(struct area *area)
{
    const enum area_state state = area_state_by_counts(area);
    if (state == area->state)
        return;
    area->state = state;
    list_remove(&area->node);
    if (state != AREA_FULL)
        list_push_front(&area->heap->lists[area->size_index][state], &area->node);
}

/* Makes every block fresh. No block may be allocated. */
void area_reset(struct area *area);
/* Frees the block structs and moves the area to heap->unused. */
void area_retire(struct area *area);

/* Discards up to |bytes_max| of memory that has been free for at least |age_min| epochs, oldest
 * first. Returns the bytes discarded; *young_bytes counts free memory that was too young. */
uint64_t heap_sweep(struct shm_heap *heap, uint64_t bytes_max, uint32_t age_min,
                    uint64_t *young_bytes);

#endif
