/* SPDX-License-Identifier: BSD-3-Clause */
/* Most datatypes have a short list of strips, and a walk only cuts that list at its two ends. For
 * the others it descends through the blocks until it meets one that has. */
#include "datatype/strips.h"

#include "base/mem.h"

enum { STRIPS_MAX = 64, STRIPS_PER_BLOCK_MAX = 4 };

static size_t smaller(size_t a, size_t b)
{
    return a < b ? a : b;
}

/* Makes |repeats| copies of |strip|, which are |step| apart, if one strip can describe them. */
static bool strip_repeat(struct strip *strip, size_t repeats, ptrdiff_t step)
{
    if (repeats == 1)
        return true;
    if (strip->count == 1)
        strip->stride = step;
    else if ((ptrdiff_t)strip->count * strip->stride != step)
        return false;
    strip->count *= repeats;
    if (strip->stride == (ptrdiff_t)strip->bytes) {
        strip->bytes *= strip->count;
        strip->count = 1;
    }
    return true;
}

bool strip_extend(struct strip *last, const struct strip *next)
{
    const ptrdiff_t distance = next->at - last->at;
    if (last->count == 1 && next->count == 1 && distance == (ptrdiff_t)last->bytes) {
        last->bytes += next->bytes;
        return true;
    }
    const ptrdiff_t stride = last->count == 1 ? distance : last->stride;
    if (last->bytes != next->bytes || distance != (ptrdiff_t)last->count * stride ||
        (next->count > 1 && next->stride != stride))
        return false;
    last->stride = stride;
    last->count += next->count;
    return true;
}

/* ---- Compiling ---- */

struct strip_list {
    struct strip *strips;
    size_t count, capacity;
};

static bool list_add(struct strip_list *list, struct strip strip, ptrdiff_t base)
{
    strip.at += base;
    if (list->count > 0 && strip_extend(&list->strips[list->count - 1], &strip))
        return true;
    if (list->count == list->capacity)
        return false;
    list->strips[list->count++] = strip;
    return true;
}

/* Returns false if the list is too short. */
static bool list_add_pattern(struct strip_list *list, const struct pattern *pattern)
{
    if (pattern->count == 1) {
        struct strip all = pattern->strips[0];
        if (strip_repeat(&all, pattern->repeats, pattern->step))
            return list_add(list, all, pattern->base);
    }
    if (pattern->repeats > list->capacity - list->count)
        return false;
    for (size_t repeat = 0; repeat < pattern->repeats; repeat++) {
        const ptrdiff_t base = pattern->base + (ptrdiff_t)repeat * pattern->step;
        for (size_t i = 0; i < pattern->count; i++)
            if (!list_add(list, pattern->strips[i], base))
                return false;
    }
    return true;
}

static bool list_add_blocks(struct strip_list *list, const struct datatype *type)
{
    for (size_t i = 0; i < type->block_count; i++) {
        const struct block *block = &type->blocks[i];
        const struct datatype *part = block->type;
        const struct strip whole = {.at = part->true_lb, .bytes = part->size, .count = 1};
        struct pattern pattern = {&whole, 1, block->length, block->at, part->extent};
        if (!part->is_dense) {
            pattern.strips = part->strips;
            pattern.count = part->strip_count;
        }
        if (!pattern.strips || !list_add_pattern(list, &pattern))
            return false;
    }
    return true;
}

static struct strip_list list_new(size_t capacity)
{
    return (struct strip_list){mem_alloc(capacity * sizeof(struct strip)), 0, capacity};
}

static void adopt_strips(struct datatype *type, const struct strip_list *list)
{
    size_t offset = 0;
    for (size_t i = 0; i < list->count; i++) {
        list->strips[i].offset = offset;
        offset += list->strips[i].bytes * list->strips[i].count;
    }
    struct strip *fitted = mem_realloc(list->strips, list->count * sizeof(*fitted));
    type->strips = fitted ? fitted : list->strips;
    type->strip_count = list->count;
}

bool strips_compile(struct datatype *type)
{
    struct strip_list list = list_new(STRIPS_MAX + STRIPS_PER_BLOCK_MAX * type->block_count);
    if (!list.strips)
        return false;
    bool fits = list_add_blocks(&list, type);
    if (fits && type->repeats > 1) {
        const struct strip_list once = list;
        const struct pattern pattern = {once.strips, once.count, type->repeats, 0, type->stride};
        list = list_new(once.capacity);
        fits = list.strips && list_add_pattern(&list, &pattern);
        mem_free(once.strips);
        if (!list.strips)
            return false;
    }
    if (fits && list.count > 0)
        adopt_strips(type, &list);
    else
        mem_free(list.strips);
    return true;
}

/* ---- Walking ---- */

struct walk {
    pattern_visit_f visit;
    void *context;
};

static void visit_strips(const struct walk *walk, const struct strip *strips, size_t count,
                         ptrdiff_t base)
{
    walk->visit(walk->context, &(struct pattern){strips, count, 1, base, 0});
}

static void visit_run(const struct walk *walk, ptrdiff_t at, size_t bytes)
{
    visit_strips(walk, &(struct strip){.bytes = bytes, .count = 1}, 1, at);
}

static void walk_in_strip(const struct walk *walk, struct strip strip, ptrdiff_t base,
                          size_t offset, size_t bytes)
{
    const size_t skipped = offset % strip.bytes;
    strip.at += (ptrdiff_t)(offset / strip.bytes) * strip.stride;
    if (skipped > 0) {
        const size_t rest = smaller(bytes, strip.bytes - skipped);
        visit_run(walk, base + strip.at + (ptrdiff_t)skipped, rest);
        bytes -= rest;
        strip.at += strip.stride;
    }
    strip.count = bytes / strip.bytes;
    if (strip.count > 0)
        visit_strips(walk, &strip, 1, base);
    if (bytes % strip.bytes > 0)
        visit_run(walk, base + strip.at + (ptrdiff_t)strip.count * strip.stride,
                  bytes % strip.bytes);
}

/* The index of the last of the ascending |offsets|, which are |step| bytes apart, that is at most
 * |offset|. */
static size_t search(const size_t *offsets, size_t step, size_t count, size_t offset)
{
    size_t low = 0;
    while (count - low > 1) {
        const size_t middle = low + (count - low) / 2;
        if (*(const size_t *)((const char *)offsets + middle * step) <= offset)
            low = middle;
        else
            count = middle;
    }
    return low;
}

static const struct strip *strip_at(const struct datatype *type, size_t offset)
{
    return type->strips +
           search(&type->strips->offset, sizeof(struct strip), type->strip_count, offset);
}

static void walk_in_strips(const struct walk *walk, const struct datatype *type, ptrdiff_t base,
                           size_t offset, size_t bytes)
{
    const size_t end = offset + bytes;
    const struct strip *first = strip_at(type, offset), *last = strip_at(type, end - 1);
    if (first == last) {
        walk_in_strip(walk, *first, base, offset - first->offset, bytes);
        return;
    }
    walk_in_strip(walk, *first, base, offset - first->offset, first[1].offset - offset);
    if (last - first > 1)
        visit_strips(walk, first + 1, (size_t)(last - first - 1), base);
    walk_in_strip(walk, *last, base, 0, end - last->offset);
}

static void walk_items(const struct walk *walk, const struct datatype *type, ptrdiff_t base,
                       ptrdiff_t step, size_t offset, size_t bytes);

static void walk_in_blocks(const struct walk *walk, const struct datatype *type, ptrdiff_t base,
                           size_t offset, size_t bytes)
{
    const struct block *block = type->blocks;
    if (type->block_count == 1 && block->length == 1) {
        walk_items(walk, block->type, base + block->at, type->stride, offset, bytes);
        return;
    }
    const size_t repeat_bytes = type->size / type->repeats;
    base += (ptrdiff_t)(offset / repeat_bytes) * type->stride;
    offset %= repeat_bytes;
    block += search(&block->offset, sizeof(*block), type->block_count, offset);
    for (offset -= block->offset; bytes > 0; offset = 0) {
        const size_t part = smaller(bytes, block->length * block->type->size - offset);
        walk_items(walk, block->type, base + block->at, block->type->extent, offset, part);
        bytes -= part;
        if (++block == type->blocks + type->block_count) {
            block = type->blocks;
            base += type->stride;
        }
    }
}

static void walk_in_item(const struct walk *walk, const struct datatype *type, ptrdiff_t base,
                         size_t offset, size_t bytes)
{
    if (type->strips)
        walk_in_strips(walk, type, base, offset, bytes);
    else
        walk_in_blocks(walk, type, base, offset, bytes);
}

static void walk_whole_items(const struct walk *walk, const struct datatype *type, ptrdiff_t base,
                             ptrdiff_t step, size_t count)
{
    if (!type->strips) {
        for (size_t i = 0; i < count; i++)
            walk_in_blocks(walk, type, base + (ptrdiff_t)i * step, 0, type->size);
        return;
    }
    struct strip all = type->strips[0];
    if (type->strip_count == 1 && strip_repeat(&all, count, step))
        visit_strips(walk, &all, 1, base);
    else
        walk->visit(walk->context,
                    &(struct pattern){type->strips, type->strip_count, count, base, step});
}

static void walk_items(const struct walk *walk, const struct datatype *type, ptrdiff_t base,
                       ptrdiff_t step, size_t offset, size_t bytes)
{
    const size_t size = type->size;
    if (offset > 0) {
        base += (ptrdiff_t)(offset / size) * step;
        offset %= size;
    }
    if (offset > 0) {
        const size_t rest = smaller(bytes, size - offset);
        walk_in_item(walk, type, base, offset, rest);
        bytes -= rest;
        base += step;
    }
    const size_t whole = bytes / size;
    if (whole > 0)
        walk_whole_items(walk, type, base, step, whole);
    if (bytes % size > 0)
        walk_in_item(walk, type, base + (ptrdiff_t)whole * step, 0, bytes % size);
}

void strips_walk(const struct datatype *type, size_t offset, size_t bytes, pattern_visit_f visit,
                 void *context)
{
    const struct walk walk = {visit, context};
    if (bytes == 0)
        return;
    if (type->is_dense)
        visit_run(&walk, type->true_lb + (ptrdiff_t)offset, bytes);
    else
        walk_items(&walk, type, 0, type->extent, offset, bytes);
}
