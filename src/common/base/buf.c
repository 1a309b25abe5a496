/* SPDX-License-Identifier: BSD-3-Clause */
/* Reference-counted buffers, slices and lists of slices. */
#include "base/buf.h"

#include "base/check.h"
#include "base/hints.h"
#include "base/mem.h"

#include <stdckdint.h>
#include <string.h>

static _Thread_local uint64_t live_count;

/* Not inlined, for the same reason as mem_must_fail(). */
static NOINLINE void count_live(int change)
{
    live_count += (uint64_t)change;
}

struct buf *buf_create(size_t capacity)
{
    size_t total_bytes;
    if (ckd_add(&total_bytes, sizeof(struct buf), capacity))
        return NULL;
    struct buf *buf = mem_alloc(total_bytes);
    if (!buf)
        return NULL;
    *buf = (struct buf){.references = 1, .capacity = capacity, .data = (uint8_t *)(buf + 1)};
    count_live(1);
    return buf;
}

void buf_hold(struct buf *buf)
{
    CHECK(buf->references > 0 && buf->references < UINT32_MAX);
    buf->references++;
}

void buf_drop(struct buf *buf)
{
    if (!buf)
        return;
    CHECK(buf->references > 0);
    if (--buf->references > 0)
        return;
    if (buf->release) {
        buf->release(buf);
        return;
    }
    count_live(-1);
    mem_free(buf);
}

struct slice slice_of(struct buf *buf, size_t offset, size_t length)
{
    CHECK(offset <= buf->capacity && length <= buf->capacity - offset);
    buf_hold(buf);
    return (struct slice){.buf = buf, .data = buf->data + offset, .length = length};
}

struct slice slice_copy(const void *bytes, size_t length)
{
    if (length == 0)
        return (struct slice){0};
    struct buf *buf = buf_create(length);
    if (!buf)
        return (struct slice){0};
    memcpy(buf->data, bytes, length);
    return (struct slice){.buf = buf, .data = buf->data, .length = length};
}

struct slice slice_hold(struct slice slice)
{
    if (slice.buf)
        buf_hold(slice.buf);
    return slice;
}

struct slice slice_part(struct slice slice, size_t offset, size_t length)
{
    CHECK(offset <= slice.length && length <= slice.length - offset);
    if (slice.buf)
        buf_hold(slice.buf);
    return (struct slice){.buf = slice.buf, .data = slice.data + offset, .length = length};
}

void slice_drop(struct slice *slice)
{
    buf_drop(slice->buf);
    *slice = (struct slice){0};
}

uint64_t buf_live_count(void)
{
    return live_count;
}

int slices_add(struct slices *slices, const struct slice *items, size_t count)
{
    if (MEM_GROW(&slices->items, &slices->capacity, slices->count + count) < 0)
        return -1;
    for (size_t i = 0; i < count; i++) {
        slices->items[slices->count++] = slice_hold(items[i]);
        slices->bytes += items[i].length;
    }
    return 0;
}

int slices_add_copy(struct slices *slices, const void *bytes, size_t length)
{
    struct slice copy = slice_copy(bytes, length);
    const int failed = copy.length == length ? slices_add(slices, &copy, 1) : -1;
    slice_drop(&copy);
    return failed;
}

void slices_fini(struct slices *slices)
{
    for (size_t i = 0; i < slices->count; i++)
        slice_drop(&slices->items[i]);
    mem_free(slices->items);
    *slices = (struct slices){0};
}
