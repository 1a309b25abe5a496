/* SPDX-License-Identifier: BSD-3-Clause */
/* Copies between items and their stream, and frees datatypes. */
#include "datatype/datatype.h"

#include "base/bulk_copy.h"
#include "base/mem.h"
#include "datatype/contents.h"
#include "datatype/strips.h"

#define ALWAYS_INLINE inline __attribute__((always_inline))

enum { RELAY_BYTES = 4096 }; /* on the stack of a thread, which may have only 32 KiB */

void datatype_release(struct datatype *type)
{
    if (!type || !object_release(&type->object))
        return;
    for (size_t i = 0; i < type->block_count; i++)
        datatype_release(type->blocks[i].type);
    if (type->contents)
        for (int i = 0; i < type->contents->type_count; i++)
            datatype_release(type->contents->types[i]);
    mem_free(type->contents);
    mem_free(type->blocks);
    mem_free(type->strips);
    mem_free(type);
}

/* Runs that are to be copied. */
struct runs {
    char *to;
    const char *from;
    ptrdiff_t to_stride, from_stride;
    size_t bytes, count;
};

/* |bytes| is a constant, so that each run takes a few instructions and no call. */
static ALWAYS_INLINE void copy_exactly(struct runs runs, size_t bytes)
{
#pragma GCC unroll 4
    for (ptrdiff_t i = 0; i < (ptrdiff_t)runs.count; i++)
        memcpy(runs.to + i * runs.to_stride, runs.from + i * runs.from_stride, bytes);
}

/* Covers each run with two copies of the constant length |half|, which may overlap. */
static ALWAYS_INLINE void copy_in_halves(struct runs runs, size_t half)
{
    const size_t second = runs.bytes - half;
    for (ptrdiff_t i = 0; i < (ptrdiff_t)runs.count; i++) {
        char *to = runs.to + i * runs.to_stride;
        const char *from = runs.from + i * runs.from_stride;
        memcpy(to, from, half);
        memcpy(to + second, from + second, half);
    }
}

static ALWAYS_INLINE void copy_runs(struct runs runs)
{
    if (runs.bytes == 8)
        copy_exactly(runs, 8);
    else if (runs.bytes == 4)
        copy_exactly(runs, 4);
    else if (runs.bytes > 64)
        copy_exactly(runs, runs.bytes);
    else if (runs.bytes > 32)
        copy_in_halves(runs, 32);
    else if (runs.bytes > 16)
        copy_in_halves(runs, 16);
    else if (runs.bytes > 8)
        copy_in_halves(runs, 8);
    else if (runs.bytes > 4)
        copy_in_halves(runs, 4);
    else if (runs.bytes > 1)
        copy_in_halves(runs, 2);
    else
        copy_exactly(runs, 1);
}

struct cursor {
    const void *items;
    char *stream;
};

static ALWAYS_INLINE void copy_pattern(struct cursor *cursor, struct pattern pattern, bool packs)
{
    char *stream = cursor->stream;
    const void *items = cursor->items;
    for (; pattern.repeats > 0; pattern.repeats--, pattern.base += pattern.step) {
        for (size_t i = 0; i < pattern.count; i++) {
            const struct strip strip = pattern.strips[i];
            char *first = address_at(items, pattern.base + strip.at);
            const ptrdiff_t run = (ptrdiff_t)strip.bytes;
            struct runs runs = {stream, first, run, strip.stride, strip.bytes, strip.count};
            if (!packs)
                runs = (struct runs){first, stream, strip.stride, run, strip.bytes, strip.count};
            /* The compiler removes the loops from this first copy of the function. */
            if (runs.count == 1)
                copy_runs((struct runs){runs.to, runs.from, 0, 0, runs.bytes, 1});
            else
                copy_runs(runs);
            stream += strip.bytes * strip.count;
        }
    }
    cursor->stream = stream;
}

static void pack_pattern(void *cursor, const struct pattern *pattern)
{
    copy_pattern(cursor, *pattern, true);
}

static void unpack_pattern(void *cursor, const struct pattern *pattern)
{
    copy_pattern(cursor, *pattern, false);
}

void datatype_pack(const struct datatype *type, const void *items, size_t offset, void *to,
                   size_t bytes)
{
    if (!type->is_dense)
        strips_walk(type, offset, bytes, pack_pattern, &(struct cursor){items, to});
    else if (bytes > 0)
        bulk_copy(to, address_at(items, type->true_lb + (ptrdiff_t)offset), bytes);
}

void datatype_unpack(const struct datatype *type, void *items, size_t offset, const void *from,
                     size_t bytes)
{
    if (!type->is_dense)
        strips_walk(type, offset, bytes, unpack_pattern, &(struct cursor){items, (char *)from});
    else if (bytes > 0)
        bulk_copy(address_at(items, type->true_lb + (ptrdiff_t)offset), from, bytes);
}

void places_pack(const struct places *places, void *to)
{
    pack_pattern(&(struct cursor){places->base, to},
                 &(struct pattern){places->strips, places->count, 1, 0, 0});
}

void places_unpack(const struct places *places, const void *from)
{
    unpack_pattern(&(struct cursor){places->base, (char *)from},
                   &(struct pattern){places->strips, places->count, 1, 0, 0});
}

static NOINLINE void relay(const struct datatype *to_type, void *to,
                           const struct datatype *from_type, const void *from, size_t bytes)
{
    char piece[RELAY_BYTES];
    for (size_t done = 0; done < bytes; done += sizeof(piece)) {
        const size_t length = bytes - done < sizeof(piece) ? bytes - done : sizeof(piece);
        datatype_pack(from_type, from, done, piece, length);
        datatype_unpack(to_type, to, done, piece, length);
    }
}

void datatype_copy(const struct datatype *to_type, void *to, const struct datatype *from_type,
                   const void *from, size_t bytes)
{
    if (to_type->is_dense)
        datatype_pack(from_type, from, 0, address_at(to, to_type->true_lb), bytes);
    else if (from_type->is_dense)
        datatype_unpack(to_type, to, 0, address_at(from, from_type->true_lb), bytes);
    else
        relay(to_type, to, from_type, from, bytes);
}
