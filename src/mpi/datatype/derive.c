/* SPDX-License-Identifier: BSD-3-Clause */
/* Sizes and bounds come from the program, so all arithmetic on them is checked. */
#include "datatype/derive.h"

#include "base/mem.h"
#include "datatype/strips.h"

#include <stdckdint.h>

bool derive_follows_mpich;

/* The lowest or highest of some places. A marked bound overrides all that are not. */
struct bound {
    enum { BOUND_NONE, BOUND_PLAIN, BOUND_MARKED } rank;
    ptrdiff_t at;
};

struct measure {
    struct bound lb, ub, true_lb, true_ub;
    ptrdiff_t size, external_size;
    bool has_overflowed;
};

static ptrdiff_t plus(struct measure *measure, ptrdiff_t a, ptrdiff_t b)
{
    ptrdiff_t sum;
    if (ckd_add(&sum, a, b))
        measure->has_overflowed = true;
    return sum;
}

static ptrdiff_t times(struct measure *measure, size_t count, ptrdiff_t each)
{
    ptrdiff_t product;
    if (ckd_mul(&product, count, each))
        measure->has_overflowed = true;
    return product;
}

static ptrdiff_t distance(struct measure *measure, struct bound low, struct bound high)
{
    ptrdiff_t difference;
    if (ckd_sub(&difference, high.at, low.at))
        measure->has_overflowed = true;
    return difference;
}

static struct bound bound_at(ptrdiff_t at, bool is_marked)
{
    return (struct bound){is_marked ? BOUND_MARKED : BOUND_PLAIN, at};
}

static void lower(struct bound *bound, struct bound other)
{
    if (other.rank > bound->rank || (other.rank == bound->rank && other.at < bound->at))
        *bound = other;
}

static void lift(struct bound *bound, struct bound other)
{
    if (other.rank > bound->rank || (other.rank == bound->rank && other.at > bound->at))
        *bound = other;
}

/* Widens [*first, *last] to cover |count| copies of it, which are |step| apart. */
static void spread(struct measure *measure, size_t count, ptrdiff_t step, ptrdiff_t *first,
                   ptrdiff_t *last)
{
    ptrdiff_t *end = step < 0 ? first : last;
    *end = plus(measure, *end, times(measure, count - 1, step));
}

static void measure_block(struct measure *measure, const struct datatype *whole,
                          const struct block *block)
{
    const struct datatype *type = block->type;
    ptrdiff_t first = block->at, last = block->at; /* the places of the outermost items */
    spread(measure, block->length, type->extent, &first, &last);
    spread(measure, whole->repeats, whole->stride, &first, &last);
    lower(&measure->lb, bound_at(plus(measure, first, type->lb), type->has_lb));
    lift(&measure->ub, bound_at(plus(measure, last, type->lb + type->extent), type->has_ub));
    if (type->size == 0)
        return;
    lower(&measure->true_lb, bound_at(plus(measure, first, type->true_lb), false));
    lift(&measure->true_ub,
         bound_at(plus(measure, last, type->true_lb + type->true_extent), false));
    measure->size = plus(measure, measure->size,
                         times(measure, block->length, (ptrdiff_t)type->size));
    measure->external_size = plus(measure, measure->external_size,
                                  times(measure, block->length, (ptrdiff_t)type->external_size));
}

static void keep_block(struct datatype *type, struct block block, size_t offset)
{
    if (type->block_count == 0)
        type->alike = block.type->alike;
    else if (type->alike != block.type->alike)
        type->alike = NULL;
    if (block.type->alignment > type->alignment)
        type->alignment = block.type->alignment;
    type->elements += type->repeats * block.length * block.type->elements;
    object_hold(&block.type->object);
    block.offset = offset;
    type->blocks[type->block_count++] = block;
}

static void set_bounds(struct datatype *type, struct measure *measure, bool is_padded)
{
    const ptrdiff_t alignment = (ptrdiff_t)type->alignment;
    type->has_lb = measure->lb.rank == BOUND_MARKED;
    type->has_ub = measure->ub.rank == BOUND_MARKED;
    type->lb = measure->lb.at;
    type->extent = distance(measure, measure->lb, measure->ub);
    if (is_padded && !type->has_ub && type->extent % alignment > 0)
        type->extent = plus(measure, type->extent, alignment - type->extent % alignment);
    plus(measure, type->lb, type->extent);
    type->true_lb = measure->true_lb.at;
    type->true_extent = distance(measure, measure->true_lb, measure->true_ub);
}

static void judge_density(struct datatype *type)
{
    type->is_dense = type->size == 0 || (type->strip_count == 1 && type->strips->count == 1 &&
                                         type->extent == (ptrdiff_t)type->size);
}

/* Keeps only the blocks that have data. The others can still move the bounds. */
static enum derive_result fill(struct datatype *type, const struct block *blocks, size_t count,
                               bool is_padded)
{
    struct measure measure = {0};
    type->blocks = mem_calloc(count, sizeof(*blocks));
    if (!type->blocks)
        return DERIVE_NO_MEMORY;
    for (size_t i = 0; i < count && type->repeats > 0; i++) {
        if (blocks[i].length == 0)
            continue;
        if (blocks[i].type->size > 0)
            keep_block(type, blocks[i], (size_t)measure.size);
        measure_block(&measure, type, &blocks[i]);
    }
    type->size = (size_t)times(&measure, type->repeats, measure.size);
    type->external_size = (size_t)times(&measure, type->repeats, measure.external_size);
    set_bounds(type, &measure, is_padded);
    if (measure.has_overflowed)
        return DERIVE_TOO_LARGE;
    if (type->size > 0 && !strips_compile(type))
        return DERIVE_NO_MEMORY;
    judge_density(type);
    return DERIVE_DONE;
}

static enum derive_result make(const struct block *blocks, size_t count, size_t repeats,
                               ptrdiff_t stride, bool is_padded, struct datatype **made)
{
    struct datatype *type = mem_alloc(sizeof(*type));
    if (!type)
        return DERIVE_NO_MEMORY;
    *type = (struct datatype){.repeats = repeats, .stride = stride, .alignment = 1};
    object_init(&type->object, OBJECT_DATATYPE);
    const enum derive_result result = fill(type, blocks, count, is_padded);
    if (result == DERIVE_DONE)
        *made = type;
    else
        datatype_release(type);
    return result;
}

enum derive_result derive(const struct block *blocks, size_t count, size_t repeats,
                          ptrdiff_t stride, struct datatype **made)
{
    return make(blocks, count, repeats, stride, !derive_follows_mpich, made);
}

enum derive_result derive_struct(const struct block *blocks, size_t count, struct datatype **made)
{
    return make(blocks, count, 1, 0, count > 1 || !derive_follows_mpich, made);
}

void derive_resize(struct datatype *type, ptrdiff_t lb, ptrdiff_t extent)
{
    type->lb = lb;
    type->extent = extent;
    type->has_lb = type->has_ub = !derive_follows_mpich;
    judge_density(type);
}
