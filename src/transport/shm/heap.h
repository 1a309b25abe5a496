/* SPDX-License-Identifier: BSD-3-Clause */
/* The allocator of a process's own segment: blocks of some sizes as reference-counted buffers.
 *
 * The segment is cut into areas of SHM_AREA_BYTES. An area holds blocks of one size and can change
 * that size when it is empty. The block freed last is reused first, while it is still in the cache.
 * A block is populated before it is handed out, so a lack of memory is an error and never a signal.
 * All bookkeeping is in private memory. One thread at a time may use a heap. */
#ifndef SHM_HEAP_H
#define SHM_HEAP_H

#include "base/buf.h"

#include <stdbool.h>
#include <stdint.h>

enum {
    SHM_AREA_BYTES = 1024 * 1024,
    SHM_BLOCK_BYTES_MIN = 256,
    SHM_BLOCK_BYTES_MAX = SHM_AREA_BYTES,
    SHM_BLOCK_SIZES = 13,
    SHM_TRIM_KEEP_BYTES = 256 * 1024 /* this much free memory is always kept */
};

struct shm_heap_ops {
    void *context;
    /* Backs whole pages at |offset| with memory. Returns 0, or -1 if there is none. */
    int (*populate)(void *context, uint64_t offset, uint64_t length);
    /* Returns their memory to the system. Their content is then undefined. */
    void (*discard)(void *context, uint64_t offset, uint64_t length);
    /* Called once the heap is closed and freed: the segment may now be unmapped. */
    void (*gone)(void *context);
};

struct shm_heap;

/* Manages |size_bytes| (a multiple of SHM_AREA_BYTES) at |base| and populates at most
 * |limit_bytes|. The first |reserved_bytes| (a power of two, at least 4096) are the header, which
 * the caller populates. Copies |ops|. Returns NULL without memory. */
struct shm_heap *shm_heap_create(uint8_t *base, uint64_t size_bytes, uint64_t reserved_bytes,
                                 uint64_t limit_bytes, const struct shm_heap_ops *ops);
/* Stops allocation. The heap frees itself when its last buffer is dropped, perhaps at once. */
void shm_heap_close(struct shm_heap *heap);

/* Returns the smallest block that holds |wanted| bytes, or the largest size if none does; NULL
 * without memory or at the limit. The block is uninitialised and aligned to its size, up to 4096.
 * buf_drop() frees it. */
struct buf *shm_heap_get(struct shm_heap *heap, size_t wanted);
bool shm_heap_contains(const struct shm_heap *heap, const void *data);
static inline uint64_t shm_heap_offset(const uint8_t *base, const void *data)
{
    return (uint64_t)((const uint8_t *)data - base);
}
uint8_t *shm_heap_base(const struct shm_heap *heap);

/* The least time between two trims. Free memory thus stays for twice as long, so a program that
 * computes for some seconds between long messages finds its pages still there. */
#define SHM_TRIM_INTERVAL_NS INT64_C(4000000000)

/* Discards memory that has stayed free over two calls, down to SHM_TRIM_KEEP_BYTES. Returns true if
 * later calls would discard more. */
bool shm_heap_trim(struct shm_heap *heap);

struct shm_heap_stats {
    uint64_t used_bytes;      /* allocated */
    uint64_t populated_bytes; /* backed by memory */
    uint64_t limit_bytes;
};
struct shm_heap_stats shm_heap_stats(const struct shm_heap *heap);
/* The block size for |left| bytes. Avoids large blocks that would be half empty. */
size_t shm_heap_block_for(size_t left);
/* The free block that shm_heap_get() will probably return after |skipped| others, or NULL. */
const struct buf *shm_heap_peek(const struct shm_heap *heap, size_t wanted, size_t skipped);

#endif
