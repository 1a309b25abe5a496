/* SPDX-License-Identifier: BSD-3-Clause */
/* Turns items in a section into nested vectors if whole items fill its runs, and else into a list
 * of blocks. */
#include "datatype/section.h"

#include "base/check.h"
#include "base/mem.h"
#include "datatype/elements.h"

#include <stdckdint.h>
#include <string.h>

void section_add_dimension(struct section *section, size_t count, ptrdiff_t stride)
{
    if (count == 1)
        return;
    if (section->dimension_count == 0 && stride == (ptrdiff_t)section->run_bytes) {
        section->run_bytes *= count;
        return;
    }
    section->dimensions[section->dimension_count].count = count;
    section->dimensions[section->dimension_count++].stride = stride;
}

size_t section_bytes(const struct section *section)
{
    size_t bytes = section->run_bytes;
    for (int i = 0; i < section->dimension_count; i++)
        bytes *= section->dimensions[i].count;
    return bytes;
}

bool section_holds(const struct section *section, size_t count, const struct datatype *type)
{
    ptrdiff_t reach, first, end;
    return !ckd_mul(&reach, count - 1, type->extent) &&
           !ckd_add(&first, type->true_lb, MIN_OF(reach, 0)) &&
           !ckd_add(&end, type->true_lb + type->true_extent, MAX_OF(reach, 0)) && first >= 0 &&
           (size_t)end <= section_bytes(section);
}

/* ---- whole items in each run ---- */

/* A *slab* of level 0 is a run. One of level n + 1 is all slabs of level n along dimension n. The
 * items are some slabs of each level from the highest down, and then the beginning of a run. */
static enum derive_result make_vectors(const struct section *section, size_t count,
                                       struct datatype *type, struct datatype **made)
{
    struct datatype *slabs[SECTION_DIMENSIONS_MAX] = {};
    struct block blocks[SECTION_DIMENSIONS_MAX + 1] = {};
    const int levels = section->dimension_count;
    const struct block run = {.length = section->run_bytes / type->size, .type = type};
    enum derive_result result = derive(&run, 1, 1, 0, &slabs[0]);
    for (int i = 1; result == DERIVE_DONE && i < levels; i++)
        result = derive(&(struct block){.length = 1, .type = slabs[i - 1]}, 1,
                        section->dimensions[i - 1].count, section->dimensions[i - 1].stride,
                        &slabs[i]);
    size_t block_count = 0;
    ptrdiff_t at = 0;
    for (int i = levels - 1; result == DERIVE_DONE && i >= 0; i--) {
        const size_t slab_items = slabs[i]->size / type->size, whole = count / slab_items;
        if (whole == 0)
            continue;
        struct block *block = &blocks[block_count++];
        *block = (struct block){.at = at, .length = 1};
        result = derive(&(struct block){.length = 1, .type = slabs[i]}, 1, whole,
                        section->dimensions[i].stride, &block->type);
        at += (ptrdiff_t)whole * section->dimensions[i].stride;
        count -= whole * slab_items;
    }
    blocks[block_count] = (struct block){.at = at, .length = count, .type = type};
    if (result == DERIVE_DONE)
        result = derive(blocks, count > 0 ? block_count + 1 : block_count, 1, 0, made);
    for (size_t i = 0; i < block_count; i++)
        datatype_release(blocks[i].type);
    for (int i = 0; i < levels; i++)
        datatype_release(slabs[i]);
    return result;
}

/* ---- any items ---- */

struct listing {
    const struct section *section;
    struct block *blocks;
    size_t count, capacity;
};

/* Where the byte at |offset| of the contiguous copy is. */
static ptrdiff_t place_of(const struct section *section, size_t offset)
{
    ptrdiff_t at = (ptrdiff_t)(offset % section->run_bytes);
    size_t runs = offset / section->run_bytes;
    for (int i = 0; i < section->dimension_count; i++) {
        at += (ptrdiff_t)(runs % section->dimensions[i].count) * section->dimensions[i].stride;
        runs /= section->dimensions[i].count;
    }
    return at;
}

static bool add_block(struct listing *listing, struct datatype *type, size_t offset, size_t length)
{
    if (listing->count == listing->capacity) {
        const size_t capacity = 2 * listing->capacity + 16;
        struct block *grown = mem_realloc(listing->blocks, capacity * sizeof(*grown));
        if (!grown)
            return false;
        listing->blocks = grown;
        listing->capacity = capacity;
    }
    listing->blocks[listing->count++] = (struct block){
        .at = place_of(listing->section, offset), .length = length, .type = type};
    return true;
}

static bool add_row(void *context, struct datatype *type, ptrdiff_t at, size_t count);

/* For an element that crosses the end of a run. */
static bool add_pieces(struct listing *listing, const struct datatype *type, ptrdiff_t at)
{
    if (type->block_count == 0)
        return add_row(listing, datatype_byte(), at, type->size);
    return add_row(listing, type->blocks[0].type, at, 1) &&
           add_row(listing, type->blocks[1].type, at + type->blocks[1].at, 1);
}

static bool add_row(void *context, struct datatype *type, ptrdiff_t at, size_t count)
{
    struct listing *listing = context;
    const size_t run_bytes = listing->section->run_bytes;
    while (count > 0 && type->size > 0) {
        const size_t room = run_bytes - (size_t)at % run_bytes;
        const size_t fitting = MIN_OF(count, room / (size_t)type->extent);
        if (fitting > 0 ? !add_block(listing, type, (size_t)at, fitting)
                        : !add_pieces(listing, type, at))
            return false;
        at += (ptrdiff_t)MAX_OF(fitting, 1) * type->extent;
        count -= MAX_OF(fitting, 1);
    }
    return true;
}

static enum derive_result make_list(const struct section *section, size_t count,
                                    struct datatype *type, struct datatype **made)
{
    struct listing listing = {.section = section};
    const enum derive_result result = elements_walk(type, count, add_row, &listing)
                                          ? derive(listing.blocks, listing.count, 1, 0, made)
                                          : DERIVE_NO_MEMORY;
    mem_free(listing.blocks);
    return result;
}

enum derive_result section_retype(const struct section *section, size_t count,
                                  struct datatype *type, struct datatype **made)
{
    const bool fills_runs = type->is_dense && type->true_lb == 0 &&
                            section->run_bytes % type->size == 0;
    const enum derive_result result = fills_runs ? make_vectors(section, count, type, made)
                                                 : make_list(section, count, type, made);
    if (result == DERIVE_DONE)
        (*made)->is_committed = true;
    return result;
}

/* ---- stages ---- */

struct stage *stage_new(const struct section *section, bool is_output)
{
    const size_t bytes = section_bytes(section);
    struct stage *stage = mem_calloc(1, sizeof(*stage));
    if (!stage)
        return nullptr;
    stage->base = section->base;
    stage->copy = mem_alloc(is_output ? 2 * bytes : bytes);
    if (!stage->copy ||
        section_retype(section, bytes, datatype_byte(), &stage->type) != DERIVE_DONE) {
        stages_free(stage);
        return nullptr;
    }
    stage->before = is_output ? stage->copy + bytes : nullptr;
    stages_fill(stage);
    return stage;
}

void stages_fill(struct stage *list)
{
    for (const struct stage *stage = list; stage; stage = stage->next) {
        datatype_pack(stage->type, stage->base, 0, stage->copy, stage->type->size);
        if (stage->before)
            memcpy(stage->before, stage->copy, stage->type->size);
    }
}

static void drain(const struct stage *stage)
{
    char piece[1024];
    for (size_t done = 0; done < stage->type->size; done += sizeof(piece)) {
        const size_t length = MIN_OF(stage->type->size - done, sizeof(piece));
        const char *after = stage->copy + done, *before = stage->before + done;
        if (memcmp(after, before, length) == 0)
            continue;
        datatype_pack(stage->type, stage->base, done, piece, length);
        for (size_t i = 0; i < length; i++)
            if (after[i] != before[i])
                piece[i] = after[i];
        datatype_unpack(stage->type, stage->base, done, piece, length);
    }
}

void stages_drain(struct stage *list)
{
    for (const struct stage *stage = list; stage; stage = stage->next)
        if (stage->before)
            drain(stage);
}

void stages_free(struct stage *list)
{
    while (list) {
        struct stage *stage = list;
        list = stage->next;
        datatype_release(stage->type);
        mem_free(stage->copy);
        mem_free(stage);
    }
}
