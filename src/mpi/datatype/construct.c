/* SPDX-License-Identifier: BSD-3-Clause */
/* Turns the arguments of each constructor into blocks (MPI 3.1, sections 4.1.2 to 4.1.4). */
#include "datatype/construct.h"

#include "base/mem.h"
#include <stdckdint.h>
#include <string.h>

static enum derive_result make_vector(struct datatype *old, ptrdiff_t at, size_t count,
                                      size_t length, ptrdiff_t stride, struct datatype **made)
{
    return derive(&(struct block){.at = at, .length = length, .type = old}, 1, count, stride, made);
}

static enum derive_result make_same(struct datatype *old, struct datatype **made)
{
    const enum derive_result result = make_vector(old, 0, 1, 1, 0, made);
    if (result == DERIVE_DONE)
        (*made)->is_committed = old->is_committed;
    return result;
}

static enum derive_result make_resized(struct datatype *old, ptrdiff_t lb, ptrdiff_t extent,
                                       struct datatype **made)
{
    ptrdiff_t ub;
    if (ckd_add(&ub, lb, extent))
        return DERIVE_TOO_LARGE;
    const enum derive_result result = make_vector(old, 0, 1, 1, 0, made);
    if (result == DERIVE_DONE)
        derive_resize(*made, lb, extent);
    return result;
}

/* For the four indexed constructors, and for structs. */
static enum derive_result make_list(const struct contents *contents, struct datatype **made)
{
    const size_t count = (size_t)contents->integers[0];
    const bool has_one_length = contents->combiner == COMBINER_INDEXED_BLOCK ||
                                contents->combiner == COMBINER_HINDEXED_BLOCK;
    const ptrdiff_t *lengths = contents->integers + 1;
    const ptrdiff_t *indexes = lengths + (has_one_length ? 1 : count);
    struct block *blocks = mem_calloc(count, sizeof(*blocks));
    if (!blocks)
        return DERIVE_NO_MEMORY;
    enum derive_result result = DERIVE_DONE;
    for (size_t i = 0; i < count; i++) {
        struct block *block = &blocks[i];
        block->type = contents->types[contents->combiner == COMBINER_STRUCT ? i : 0];
        block->length = (size_t)lengths[has_one_length ? 0 : i];
        if (contents->address_count > 0)
            block->at = contents->addresses[i];
        else if (ckd_mul(&block->at, indexes[i], block->type->extent))
            result = DERIVE_TOO_LARGE;
    }
    if (result == DERIVE_DONE)
        result = contents->combiner == COMBINER_STRUCT ? derive_struct(blocks, count, made)
                                                       : derive(blocks, count, 1, 0, made);
    mem_free(blocks);
    return result;
}

/* The share of one dimension of an array: |length| indexes from |first| on, and again after each
 * |period|, as far as they are below |size|. */
struct share {
    long long size, first, length, period;
};

static enum derive_result make_share(struct datatype *old, struct share share,
                                     struct datatype **made)
{
    ptrdiff_t extent;
    if (ckd_mul(&extent, share.size, old->extent))
        return DERIVE_TOO_LARGE;
    const long long room = share.size - share.first;
    long long whole = 0;
    if (share.length > 0 && room >= share.length)
        whole = (room - share.length) / share.period + 1;
    struct block blocks[2] = {{.length = 1}, {.type = old}};
    const long long last = share.first + whole * share.period;
    if (share.length > 0 && last < share.size) {
        blocks[1].at = last * old->extent;
        blocks[1].length = (size_t)(share.size - last);
    }
    enum derive_result result = make_vector(
        old, whole > 0 ? share.first * old->extent : 0, (size_t)whole, (size_t)share.length,
        whole > 1 ? share.period * old->extent : 0, &blocks[0].type);
    if (result == DERIVE_DONE)
        result = derive(blocks, 2, 1, 0, made);
    if (result == DERIVE_DONE)
        derive_resize(*made, 0, extent);
    datatype_release(blocks[0].type);
    return result;
}

static struct share subarray_share(const ptrdiff_t *integers, size_t dimension)
{
    const size_t count = (size_t)integers[0];
    const ptrdiff_t *sizes = integers + 1, *lengths = sizes + count, *starts = lengths + count;
    return (struct share){sizes[dimension], starts[dimension], lengths[dimension],
                          sizes[dimension]};
}

static struct share darray_share(const ptrdiff_t *integers, size_t dimension)
{
    const size_t count = (size_t)integers[2];
    const ptrdiff_t *sizes = integers + 3, *ways = sizes + count, *lengths = ways + count;
    const ptrdiff_t *grid = lengths + count;
    const long long size = sizes[dimension], processes = grid[dimension];
    if (ways[dimension] == DISTRIBUTE_NONE && processes == 1)
        return (struct share){size, 0, size, size};
    ptrdiff_t rank = integers[1]; /* The grid is in C's order, whatever the array's is. */
    for (size_t later = dimension + 1; later < count; later++)
        rank /= grid[later];
    long long length = lengths[dimension];
    if (length == DISTRIBUTE_DEFAULT_LENGTH || ways[dimension] == DISTRIBUTE_NONE)
        length = ways[dimension] == DISTRIBUTE_CYCLIC ? 1 : (size + processes - 1) / processes;
    return (struct share){size, rank % processes * length, length, processes * length};
}

/* Nests the dimensions, beginning with the one whose elements are adjacent. */
static enum derive_result make_array(const struct contents *contents, struct datatype **made)
{
    const ptrdiff_t *integers = contents->integers;
    const bool is_subarray = contents->combiner == COMBINER_SUBARRAY;
    const size_t count = (size_t)integers[is_subarray ? 0 : 2];
    const bool is_fortran = integers[contents->integer_count - 1] == ORDER_FORTRAN;
    struct datatype *type = contents->types[0];
    if (count == 0)
        return make_vector(type, 0, 0, 0, 0, made);
    for (size_t i = 0; i < count; i++) {
        const size_t dimension = is_fortran ? i : count - 1 - i;
        const struct share share = is_subarray ? subarray_share(integers, dimension)
                                               : darray_share(integers, dimension);
        struct datatype *inner = type;
        const enum derive_result result = make_share(inner, share, &type);
        if (i > 0)
            datatype_release(inner);
        if (result != DERIVE_DONE)
            return result;
    }
    *made = type;
    return DERIVE_DONE;
}

static enum derive_result make(const struct contents *contents, struct datatype **made)
{
    const ptrdiff_t *integers = contents->integers;
    struct datatype *const *types = contents->types;
    ptrdiff_t stride;
    switch (contents->combiner) {
    case COMBINER_DUP:
    case COMBINER_F90_REAL:
    case COMBINER_F90_COMPLEX:
    case COMBINER_F90_INTEGER:
        return make_same(types[0], made);
    case COMBINER_CONTIGUOUS:
        return make_vector(types[0], 0, 1, (size_t)integers[0], 0, made);
    case COMBINER_VECTOR:
        if (ckd_mul(&stride, integers[2], types[0]->extent))
            return DERIVE_TOO_LARGE;
        return make_vector(types[0], 0, (size_t)integers[0], (size_t)integers[1], stride, made);
    case COMBINER_HVECTOR:
        return make_vector(types[0], 0, (size_t)integers[0], (size_t)integers[1],
                           contents->addresses[0], made);
    case COMBINER_SUBARRAY:
    case COMBINER_DARRAY:
        return make_array(contents, made);
    case COMBINER_RESIZED:
        return make_resized(types[0], contents->addresses[0], contents->addresses[1], made);
    default:
        return make_list(contents, made);
    }
}

/* The copy does not hold its types yet. */
static struct contents *copy_contents(const struct contents *contents)
{
    const size_t type_bytes = (size_t)contents->type_count * sizeof(struct datatype *);
    const size_t address_bytes = (size_t)contents->address_count * sizeof(ptrdiff_t);
    const size_t integer_bytes = (size_t)contents->integer_count * sizeof(ptrdiff_t);
    struct contents *copy = mem_alloc(sizeof(*copy) + type_bytes + address_bytes + integer_bytes);
    if (!copy)
        return NULL;
    *copy = *contents;
    copy->types = (struct datatype **)(copy + 1);
    copy->addresses = (ptrdiff_t *)(copy->types + copy->type_count);
    copy->integers = copy->addresses + copy->address_count;
    if (type_bytes > 0)
        memcpy(copy->types, contents->types, type_bytes);
    if (address_bytes > 0)
        memcpy(copy->addresses, contents->addresses, address_bytes);
    if (integer_bytes > 0)
        memcpy(copy->integers, contents->integers, integer_bytes);
    return copy;
}

enum derive_result construct(const struct contents *contents, struct datatype **made)
{
    struct contents *copy = copy_contents(contents);
    const enum derive_result result = copy ? make(contents, made) : DERIVE_NO_MEMORY;
    if (result != DERIVE_DONE) {
        mem_free(copy);
        return result;
    }
    for (int i = 0; i < contents->type_count; i++)
        object_hold(&contents->types[i]->object);
    (*made)->contents = copy;
    return DERIVE_DONE;
}

bool datatype_is_permanent(const struct datatype *type)
{
    const struct contents *contents = type->contents;
    return !contents || contents->combiner == COMBINER_F90_REAL ||
           contents->combiner == COMBINER_F90_COMPLEX || contents->combiner == COMBINER_F90_INTEGER;
}

static enum derive_result make_twin(struct datatype *type, struct datatype **made)
{
    if (datatype_is_permanent(type)) {
        *made = type;
        return DERIVE_DONE;
    }
    const enum derive_result result = construct(type->contents, made);
    if (result == DERIVE_DONE) {
        (*made)->is_committed = type->is_committed;
        memcpy((*made)->name, type->name, sizeof(type->name));
    }
    return result;
}

enum derive_result construct_twins(struct datatype *const types[], int count,
                                   struct datatype *twins[])
{
    for (int i = 0; i < count; i++) {
        const enum derive_result result = make_twin(types[i], &twins[i]);
        if (result == DERIVE_DONE)
            continue;
        while (i-- > 0) {
            if (twins[i] != types[i])
                datatype_release(twins[i]);
            twins[i] = NULL;
        }
        return result;
    }
    return DERIVE_DONE;
}

enum derive_result construct_scaled(struct datatype *type, size_of_f size_of, void *context,
                                    struct datatype **made)
{
    if (!type->contents && type->size == 0)
        return make_same(type, made);
    if (!type->contents)
        return make_vector(datatype_byte(), 0, 1, size_of(context, type), 0, made);
    struct contents *scaled = copy_contents(type->contents);
    if (!scaled)
        return DERIVE_NO_MEMORY;
    enum derive_result result = DERIVE_DONE;
    int count = 0;
    for (; count < scaled->type_count; count++) {
        result = construct_scaled(type->contents->types[count], size_of, context,
                                  &scaled->types[count]);
        if (result != DERIVE_DONE)
            break;
    }
    if (result == DERIVE_DONE)
        result = make(scaled, made);
    while (count > 0)
        datatype_release(scaled->types[--count]);
    mem_free(scaled);
    return result;
}
