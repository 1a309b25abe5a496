/* SPDX-License-Identifier: BSD-3-Clause */
/* Allocates and frees the blocks of a segment. sweep.c returns memory to the system. */
#include "shm/heap.h"

#include "base/mem.h"
#include "shm/area.h"
#include "base/hints.h"

static void heap_destroy(struct shm_heap *heap)
{
    const struct shm_heap_ops ops = heap->ops;
    for (size_t i = 0; i < heap->area_count; i++) {
        mem_free(heap->areas[i]->blocks);
        mem_free(heap->areas[i]);
    }
    mem_free(heap->areas);
    mem_free(heap);
    ops.gone(ops.context);
}

struct shm_heap *shm_heap_create(uint8_t *base, uint64_t size_bytes, uint64_t reserved_bytes,
                                 uint64_t limit_bytes, const struct shm_heap_ops *ops)
{
    CHECK(size_bytes > 0 && size_bytes % SHM_AREA_BYTES == 0 && reserved_bytes >= PAGE_BYTES &&
          reserved_bytes < SHM_AREA_BYTES && (reserved_bytes & (reserved_bytes - 1)) == 0);
    struct shm_heap *heap = mem_calloc(1, sizeof(*heap));
    if (!heap)
        return NULL;
    heap->base = base;
    heap->size_bytes = size_bytes;
    heap->reserved_bytes = reserved_bytes;
    heap->limit_bytes = limit_bytes;
    heap->populated_bytes = reserved_bytes;
    heap->used_bytes = reserved_bytes;
    heap->ops = *ops;
    heap->area_max = (size_t)(size_bytes / SHM_AREA_BYTES);
    for (int i = 0; i < SHM_BLOCK_SIZES; i++)
        for (int state = 0; state < AREA_LISTS; state++)
            list_init(&heap->lists[i][state]);
    list_init(&heap->unused);
    return heap;
}

void shm_heap_close(struct shm_heap *heap)
{
    heap->is_closed = 1;
    if (heap->used_bytes == heap->reserved_bytes)
        heap_destroy(heap);
}

static void block_release(struct buf *buf)
{
    struct block *block = CONTAINER_OF(buf, struct block, buf);
    struct area *area = block->area;
    struct shm_heap *heap = area->heap;
    block->freed_at = heap->epoch;
    block->next = area->warm;
    area->warm = block;
    area->emptied_at = heap->epoch;
    area->used--;
    heap->used_bytes -= buf->capacity;
    if (UNLIKELY(heap->is_closed)) {
        if (heap->used_bytes == heap->reserved_bytes)
            heap_destroy(heap);
        return;
    }
    area_settle(area);
}

/* ---- populating pages ---- */

static int populate_run(struct area *area, uint32_t first, uint32_t count)
{
    struct shm_heap *heap = area->heap;
    const uint64_t bytes = (uint64_t)count * PAGE_BYTES;
    if (heap->populated_bytes > heap->limit_bytes ||
        bytes > heap->limit_bytes - heap->populated_bytes)
        return -1;
    const uint64_t offset = area->offset + (uint64_t)first * PAGE_BYTES;
    if (heap->ops.populate(heap->ops.context, offset, bytes) != 0)
        return -1;
    for (uint32_t page = first; page < first + count; page++)
        area->pages[page / 64] |= UINT64_C(1) << (page % 64);
    area->populated_pages += count;
    heap->populated_bytes += bytes;
    return 0;
}

static uint32_t missing_run(const struct area *area, uint32_t first, uint32_t end)
{
    uint32_t page = first;
    while (page < end && !area_has_page(area, page))
        page++;
    return page - first;
}

/* Populates the pages [first, end) and some after them. Fuller areas populate further ahead. */
static int area_populate(struct area *area, uint32_t first, uint32_t end)
{
    for (uint32_t page = first; page < end; page++) {
        const uint32_t missing = missing_run(area, page, end);
        if (missing == 0)
            continue;
        const uint32_t run_max =
            MIN_OF(MAX_OF(area->populated_pages, missing), RUN_BYTES_MAX / PAGE_BYTES);
        const uint32_t ahead = missing_run(area, page, MIN_OF(page + run_max, AREA_PAGES));
        if ((ahead <= missing || populate_run(area, page, ahead) != 0) &&
            populate_run(area, page, missing) != 0)
            return -1;
        page += missing;
    }
    return 0;
}

/* ---- areas ---- */

void area_reset(struct area *area)
{
    const uint32_t bytes = block_bytes(area->size_index);
    area->count = SHM_AREA_BYTES / bytes;
    area->used = 0;
    area->warm = area->cold = NULL;
    area->fresh = 0;
    if (area->offset == 0) /* skip the segment's header */
        area->fresh = (uint32_t)((area->heap->reserved_bytes + bytes - 1) / bytes);
    area->fresh_at = area->heap->epoch;
}

void area_retire(struct area *area)
{
    mem_free(area->blocks);
    area->blocks = NULL;
    area->block_capacity = 0;
    area->state = AREA_UNUSED;
    list_remove(&area->node);
    list_push_front(&area->heap->unused, &area->node);
}

/* Makes an empty or unused area one of |size_index|. */
static int area_resize(struct area *area, int size_index)
{
    const uint32_t count = SHM_AREA_BYTES / block_bytes(size_index);
    if (count > area->block_capacity) {
        struct block *blocks = mem_alloc(count * sizeof(*blocks));
        if (!blocks)
            return -1;
        mem_free(area->blocks);
        area->blocks = blocks;
        area->block_capacity = count;
    }
    area->size_index = size_index;
    area->state = AREA_EMPTY;
    area->emptied_at = area->heap->epoch;
    area_reset(area);
    list_remove(&area->node);
    list_push_front(&area->heap->lists[size_index][AREA_EMPTY], &area->node);
    return 0;
}

static struct area *area_new(struct shm_heap *heap)
{
    if (heap->area_count == heap->area_max ||
        MEM_GROW(&heap->areas, &heap->area_capacity, heap->area_count + 1) != 0)
        return NULL;
    struct area *area = mem_calloc(1, sizeof(*area));
    if (!area)
        return NULL;
    area->heap = heap;
    area->offset = (uint64_t)heap->area_count * SHM_AREA_BYTES;
    if (area->offset == 0) {
        area->populated_pages = (uint32_t)(heap->reserved_bytes / PAGE_BYTES);
        for (uint32_t page = 0; page < area->populated_pages; page++)
            area->pages[page / 64] |= UINT64_C(1) << (page % 64);
    }
    heap->areas[heap->area_count++] = area;
    area->state = AREA_UNUSED;
    list_init(&area->node);
    list_push_front(&heap->unused, &area->node);
    return area;
}

/* The first area holds the header, so the largest blocks do not fit there. */
static int area_suits(const struct area *area, int size_index)
{
    return area->offset != 0 || block_bytes(size_index) <= SHM_AREA_BYTES / 2;
}

static struct area *find_empty(struct shm_heap *heap, int size_index)
{
    for (int i = SHM_BLOCK_SIZES - 1; i >= 0; i--)
        LIST_EACH (node, following, &heap->lists[i][AREA_EMPTY]) {
            struct area *area = LIST_ENTRY(node, struct area, node);
            if (i != size_index && area_suits(area, size_index))
                return area;
        }
    return NULL;
}

static struct area *find_unused(struct shm_heap *heap, int size_index)
{
    for (;;) {
        LIST_EACH (node, following, &heap->unused) {
            struct area *area = LIST_ENTRY(node, struct area, node);
            if (area_suits(area, size_index))
                return area;
        }
        if (!area_new(heap))
            return NULL;
    }
}

/* Adds an area for this block size. Large blocks prefer an empty area, which is populated already.
 * Small blocks avoid one unless much memory is free, because a few of them would pin all of it. */
static int heap_widen(struct shm_heap *heap, int size_index)
{
    enum { MUCH_FREE_BYTES = 16 * SHM_AREA_BYTES };
    const bool reuses = block_bytes(size_index) >= RUN_BYTES_MAX ||
                        heap->populated_bytes - heap->used_bytes > MUCH_FREE_BYTES;
    struct area *area = reuses ? find_empty(heap, size_index) : find_unused(heap, size_index);
    if (!area)
        area = reuses ? find_unused(heap, size_index) : find_empty(heap, size_index);
    return area ? area_resize(area, size_index) : -1;
}

/* ---- blocks ---- */

static struct buf *block_give(struct area *area, struct block *block)
{
    struct shm_heap *heap = area->heap;
    area->used++;
    heap->used_bytes += block->buf.capacity;
    block->buf.references = 1;
    area_settle(area);
    return &block->buf;
}

static int block_populate(struct area *area, uint32_t index)
{
    const uint32_t bytes = block_bytes(area->size_index);
    const uint32_t first = (uint32_t)((uint64_t)index * bytes / PAGE_BYTES);
    const uint32_t end = (uint32_t)(((uint64_t)(index + 1) * bytes + PAGE_BYTES - 1) / PAGE_BYTES);
    return area_populate(area, first, end);
}

static void block_init(struct area *area, uint32_t index)
{
    const uint32_t bytes = block_bytes(area->size_index);
    area->blocks[index] =
        (struct block){.area = area,
                       .buf = {.capacity = bytes,
                               .data = area->heap->base + area->offset + (uint64_t)index * bytes,
                               .release = block_release}};
}

/* Returns NULL if the area is full or the block cannot be populated. */
static struct buf *area_get(struct area *area)
{
    struct block *block = area->warm;
    if (block) {
        area->warm = block->next;
        return block_give(area, block);
    }
    block = area->cold;
    if (block) {
        if (block_populate(area, (uint32_t)(block - area->blocks)) != 0)
            return NULL;
        area->cold = block->next;
        return block_give(area, block);
    }
    if (area->fresh == area->count || block_populate(area, area->fresh) != 0)
        return NULL;
    block_init(area, area->fresh);
    area->fresh_at = area->heap->epoch;
    return block_give(area, &area->blocks[area->fresh++]);
}

static struct buf *get_of_size(struct shm_heap *heap, int size_index)
{
    static const enum area_state order[] = {AREA_WARM, AREA_EMPTY, AREA_COLD};
    for (size_t i = 0; i < ARRAY_LEN(order); i++) {
        struct list *first = list_first(&heap->lists[size_index][order[i]]);
        struct buf *buf = first ? area_get(LIST_ENTRY(first, struct area, node)) : NULL;
        if (buf)
            return buf;
    }
    return NULL;
}

/* Tries the existing areas, then a new area, then larger blocks. */
static struct buf *get_anyhow(struct shm_heap *heap, int size_index)
{
    struct buf *buf = get_of_size(heap, size_index);
    if (!buf && heap_widen(heap, size_index) == 0)
        buf = get_of_size(heap, size_index);
    for (int i = size_index + 1; !buf && i < SHM_BLOCK_SIZES; i++)
        buf = get_of_size(heap, i);
    return buf;
}

static COLD struct buf *heap_get_slow(struct shm_heap *heap, int size_index)
{
    if (heap->is_closed)
        return NULL;
    struct buf *buf = get_anyhow(heap, size_index);
    uint64_t young_bytes;
    if (!buf && heap_sweep(heap, MAX_OF(block_bytes(size_index), PAGE_BYTES), 0, &young_bytes) > 0)
        buf = get_anyhow(heap, size_index);
    return buf;
}

static inline int size_index_of(size_t wanted)
{
    if (wanted <= SHM_BLOCK_BYTES_MIN)
        return 0;
    int index = MIN_OF((bit_width(wanted - 1) - 7) / 2, SHM_BLOCK_SIZES - 1); /* or a later one */
    while (index < SHM_BLOCK_SIZES - 1 && block_bytes(index) < wanted)
        index++;
    return index;
}

struct buf *shm_heap_get(struct shm_heap *heap, size_t wanted)
{
    const int size_index = size_index_of(wanted);
    struct list *first = list_first(&heap->lists[size_index][AREA_WARM]);
    if (!first)
        first = list_first(&heap->lists[size_index][AREA_EMPTY]);
    if (LIKELY(first && !heap->is_closed)) {
        struct area *area = LIST_ENTRY(first, struct area, node);
        struct block *block = area->warm;
        if (LIKELY(block)) {
            area->warm = block->next;
            return block_give(area, block);
        }
    }
    return heap_get_slow(heap, size_index);
}

/* ---- queries ---- */

bool shm_heap_contains(const struct shm_heap *heap, const void *data)
{
    return (uintptr_t)data - (uintptr_t)heap->base < heap->size_bytes;
}

uint8_t *shm_heap_base(const struct shm_heap *heap)
{
    return heap->base;
}

struct shm_heap_stats shm_heap_stats(const struct shm_heap *heap)
{
    return (struct shm_heap_stats){.used_bytes = heap->used_bytes - heap->reserved_bytes,
                                   .populated_bytes = heap->populated_bytes,
                                   .limit_bytes = heap->limit_bytes};
}

size_t shm_heap_block_for(size_t left)
{
    size_t bytes = SHM_BLOCK_BYTES_MIN;
    while (bytes < left && bytes < SHM_BLOCK_BYTES_MAX)
        bytes *= 4;
    return bytes > 16384 && left <= bytes / 2 ? bytes / 4 : bytes;
}

const struct buf *shm_heap_peek(const struct shm_heap *heap, size_t wanted, size_t skipped)
{
    static const enum area_state order[] = {AREA_WARM, AREA_EMPTY};
    for (size_t i = 0; i < ARRAY_LEN(order); i++)
        LIST_EACH_ENTRY(struct area, area, &heap->lists[size_index_of(wanted)][order[i]], node)
            for (const struct block *block = area->warm; block; block = block->next)
                if (skipped-- == 0)
                    return &block->buf;
    return NULL;
}
