/* SPDX-License-Identifier: BSD-3-Clause */
/* Compares random datatypes with their typemaps, which list each element as the standard does. */
#include "base/rng.h"
#include "datatype/construct.h"
#include "datatype/elements.h"
#include "datatype/external.h"
#include "datatype/strips.h"

#include "tap.h"

enum { ENTRIES_MAX = 20000, REACH = 1 << 17, ITEMS = 3, LIST_MAX = 5, DIMENSIONS_MAX = 3 };

struct entry {
    ptrdiff_t at;
    size_t bytes;
};

struct sample {
    struct datatype *type;
    struct entry *entries;
    size_t count; /* above ENTRIES_MAX if the typemap is too long to keep */
};

static struct rng rng;

static int between(int low, int high)
{
    return low + (int)rng_below(&rng, (uint64_t)high - (uint64_t)low + 1);
}

static struct sample empty_sample(void)
{
    return (struct sample){.entries = malloc(ENTRIES_MAX * sizeof(struct entry))};
}

static void drop(struct sample sample)
{
    if (sample.type->contents)
        datatype_release(sample.type);
    free(sample.entries);
}

static void add_items(struct sample *to, const struct sample *old, ptrdiff_t at, int count)
{
    if (old->count > ENTRIES_MAX)
        to->count = old->count;
    for (int item = 0; item < count; item++, at += old->type->extent)
        for (size_t i = 0; i < old->count && to->count <= ENTRIES_MAX; i++, to->count++)
            if (to->count < ENTRIES_MAX)
                to->entries[to->count] = (struct entry){at + old->entries[i].at,
                                                        old->entries[i].bytes};
}

static struct sample basic_sample(void)
{
    static const int choices[] = {DATATYPE_CHAR,   DATATYPE_SHORT,          DATATYPE_INT,
                                  DATATYPE_DOUBLE, DATATYPE_DOUBLE_COMPLEX, DATATYPE_SHORT_INT};
    struct sample sample = empty_sample();
    const int choice = choices[between(0, 5)];
    sample.type = &datatype_predefined[choice];
    sample.entries[sample.count++] = (struct entry){0, sample.type->size};
    if (choice == DATATYPE_SHORT_INT) {
        sample.entries[0].bytes = sizeof(short);
        sample.entries[sample.count++] = (struct entry){sizeof(int), sizeof(int)};
    }
    return sample;
}

static void add_integers(struct contents *contents, const int values[], int count)
{
    for (int i = 0; i < count; i++)
        contents->integers[contents->integer_count++] = values[i];
}

static void draw_vector(struct contents *contents, const struct sample *old, struct sample *sample)
{
    const int count = between(0, 9) == 0 ? 80 : between(0, 4), length = between(0, 4);
    const int stride = between(-6, 9);
    add_integers(contents, (int[]){count, length, stride}, 3);
    ptrdiff_t step = stride * old->type->extent;
    if (contents->combiner == COMBINER_HVECTOR) {
        contents->integer_count--;
        step = contents->addresses[contents->address_count++] = between(-40, 90);
    }
    for (int i = 0; i < count; i++)
        add_items(sample, old, i * step, length);
}

static void draw_list(struct contents *contents, const struct sample olds[], struct sample *sample)
{
    const enum combiner combiner = contents->combiner;
    const bool is_even = combiner == COMBINER_INDEXED_BLOCK || combiner == COMBINER_HINDEXED_BLOCK;
    const bool in_bytes = combiner != COMBINER_INDEXED && combiner != COMBINER_INDEXED_BLOCK;
    const int count = combiner == COMBINER_STRUCT ? contents->type_count : between(0, LIST_MAX);
    int lengths[LIST_MAX] = {between(0, 3)}, places[LIST_MAX];
    for (int i = 0; i < count; i++) {
        const struct sample *old = &olds[combiner == COMBINER_STRUCT ? i : 0];
        lengths[i] = is_even ? lengths[0] : between(0, 3);
        places[i] = between(0, 1) ? 4 * i : between(-9, 30);
        add_items(sample, old, in_bytes ? places[i] : places[i] * old->type->extent, lengths[i]);
        if (in_bytes)
            contents->addresses[contents->address_count++] = places[i];
    }
    add_integers(contents, &count, 1);
    add_integers(contents, lengths, is_even ? 1 : count);
    add_integers(contents, places, in_bytes ? 0 : count);
}

/* Which indexes of each dimension belong to a subarray or darray. */
struct array {
    int count, order, sizes[DIMENSIONS_MAX];
    bool has[DIMENSIONS_MAX][10];
};

static void draw_subarray(struct contents *contents, struct array *array)
{
    int lengths[DIMENSIONS_MAX] = {0}, starts[DIMENSIONS_MAX] = {0};
    for (int i = 0; i < array->count; i++) {
        starts[i] = between(0, array->sizes[i] - 1);
        lengths[i] = between(1, array->sizes[i] - starts[i]);
        for (int j = 0; j < lengths[i]; j++)
            array->has[i][starts[i] + j] = true;
    }
    add_integers(contents, &array->count, 1);
    add_integers(contents, array->sizes, array->count);
    add_integers(contents, lengths, array->count);
    add_integers(contents, starts, array->count);
}

static void draw_darray(struct contents *contents, struct array *array)
{
    int ways[DIMENSIONS_MAX] = {0}, lengths[DIMENSIONS_MAX] = {0}, grid[DIMENSIONS_MAX] = {0};
    int size = 1, rank = 0;
    for (int i = 0; i < array->count; i++) {
        ways[i] = between(DISTRIBUTE_BLOCK, DISTRIBUTE_NONE);
        grid[i] = ways[i] == DISTRIBUTE_NONE ? 1 : between(1, 3);
        const int own = between(0, grid[i] - 1);
        const int least = ways[i] == DISTRIBUTE_CYCLIC ? 1 : (array->sizes[i] - 1) / grid[i] + 1;
        const int length = least + between(0, 2);
        lengths[i] = length == least ? DISTRIBUTE_DEFAULT_LENGTH : length;
        for (int j = 0; j < array->sizes[i]; j++)
            array->has[i][j] = j / length % grid[i] == own;
        size *= grid[i];
        rank = rank * grid[i] + own;
    }
    add_integers(contents, (int[]){size, rank, array->count}, 3);
    add_integers(contents, array->sizes, array->count);
    add_integers(contents, ways, array->count);
    add_integers(contents, lengths, array->count);
    add_integers(contents, grid, array->count);
}

static void draw_array(struct contents *contents, const struct sample *old, struct sample *sample)
{
    struct array array = {.count = between(1, DIMENSIONS_MAX), .order = between(0, 1)};
    int total = 1;
    for (int i = 0; i < array.count; i++)
        total *= array.sizes[i] = between(1, 9);
    (contents->combiner == COMBINER_SUBARRAY ? draw_subarray : draw_darray)(contents, &array);
    add_integers(contents, &array.order, 1);
    for (int element = 0; element < total; element++) {
        bool is_own = true;
        for (int i = 0, rest = element; i < array.count; i++) {
            const int dimension = array.order == ORDER_FORTRAN ? i : array.count - 1 - i;
            is_own = is_own && array.has[dimension][rest % array.sizes[dimension]];
            rest /= array.sizes[dimension];
        }
        add_items(sample, old, element * old->type->extent, is_own ? 1 : 0);
    }
}

static struct sample draw(int depth)
{
    if (depth == 0)
        return basic_sample();
    ptrdiff_t integers[32];
    ptrdiff_t addresses[LIST_MAX];
    struct datatype *types[LIST_MAX];
    struct sample olds[LIST_MAX], sample = empty_sample();
    struct contents contents = {.integers = integers, .addresses = addresses, .types = types};
    const int choice = between(COMBINER_DUP, COMBINER_DARRAY + 1);
    contents.combiner = choice > COMBINER_DARRAY ? COMBINER_RESIZED : (enum combiner)choice;
    const int old_count = choice == COMBINER_STRUCT ? between(1, LIST_MAX) : 1;
    contents.type_count = old_count;
    for (int i = 0; i == 0 || i < old_count; i++) {
        olds[i] = draw(between(depth / 2, depth - 1));
        types[i] = olds[i].type;
    }
    if (choice == COMBINER_CONTIGUOUS) {
        add_integers(&contents, (int[]){between(0, 5)}, 1);
        add_items(&sample, olds, 0, (int)integers[0]);
    } else if (choice == COMBINER_VECTOR || choice == COMBINER_HVECTOR) {
        draw_vector(&contents, olds, &sample);
    } else if (choice >= COMBINER_INDEXED && choice <= COMBINER_STRUCT) {
        draw_list(&contents, olds, &sample);
    } else if (choice == COMBINER_SUBARRAY || choice == COMBINER_DARRAY) {
        draw_array(&contents, olds, &sample);
    } else {
        addresses[0] = between(-8, 8);
        addresses[1] = between(-8, 40);
        contents.address_count = choice == COMBINER_DUP ? 0 : 2;
        add_items(&sample, olds, 0, 1);
    }
    if (construct(&contents, &sample.type) != DERIVE_DONE)
        abort();
    for (int i = 0; i == 0 || i < old_count; i++)
        drop(olds[i]);
    return sample;
}

static char source[2 * REACH], got[2 * REACH], wanted[2 * REACH];
static char stream[16 * ENTRIES_MAX], packed[sizeof(stream)];

/* Returns the first function that disagrees with the typemap |all| of ITEMS items, or NULL. */
static const char *compare(struct datatype *type, const struct sample *all)
{
    size_t size = 0, elements;
    memset(wanted, 0, sizeof(wanted));
    for (size_t i = 0; i < all->count; size += all->entries[i++].bytes) {
        const struct entry entry = all->entries[i];
        if (!elements_in(type, size, &elements) || elements != i ||
            (entry.bytes > 1 && elements_in(type, size + 1, &elements)))
            return "elements_in";
        if (elements_bytes(type, i) != size)
            return "elements_bytes";
        memcpy(stream + size, source + REACH + entry.at, entry.bytes);
        memcpy(wanted + REACH + entry.at, stream + size, entry.bytes);
    }
    if (size != ITEMS * type->size)
        return "size";
    memset(got, 0, sizeof(got));
    for (size_t done = 0, part; done < size; done += part) {
        const size_t left = size - done;
        part = 1 + rng_below(&rng, left > 20 && between(0, 1) ? 20 : left);
        packed[part] = '!';
        datatype_pack(type, source + REACH, done, packed, part);
        if (memcmp(packed, stream + done, part) != 0 || packed[part] != '!')
            return "datatype_pack";
        datatype_unpack(type, got + REACH, done, packed, part);
    }
    if (memcmp(got, wanted, sizeof(got)) != 0)
        return "datatype_unpack";
    memset(got, 0, sizeof(got));
    datatype_copy(type, got + REACH, type, source + REACH, size);
    if (memcmp(got, wanted, sizeof(got)) != 0)
        return "datatype_copy";
    memset(got, 0, sizeof(got));
    external_pack(type, source + REACH, ITEMS, packed);
    external_unpack(type, got + REACH, packed, ITEMS * type->external_size, &elements);
    return elements != size || memcmp(got, wanted, sizeof(got)) != 0 ? "external32" : NULL;
}

static bool has_true_bounds(const struct sample *sample)
{
    ptrdiff_t low = PTRDIFF_MAX, high = PTRDIFF_MIN;
    for (size_t i = 0; i < sample->count; i++) {
        const ptrdiff_t at = sample->entries[i].at, end = at + (ptrdiff_t)sample->entries[i].bytes;
        low = at < low ? at : low;
        high = end > high ? end : high;
    }
    return sample->count == 0 ||
           (sample->type->true_lb == low && sample->type->true_extent == high - low);
}

static bool fits(const struct sample *all)
{
    for (size_t i = 0; all->count < ENTRIES_MAX && i < all->count; i++)
        if (all->entries[i].at < -REACH || all->entries[i].at > REACH - 16)
            return false;
    return all->count < ENTRIES_MAX;
}

int main(void)
{
    int with_strips = 0, without_strips = 0, failures = 0;
    rng_seed(&rng, 0);
    for (size_t i = 0; i < sizeof(source); i++)
        source[i] = (char)between(1, 255);
    for (int seed = 0; seed < tap_size(2000, 50000); seed++) {
        rng_seed(&rng, (uint64_t)seed);
        struct sample sample = draw(between(1, 4)), all = empty_sample();
        add_items(&all, &sample, 0, ITEMS);
        if (fits(&all)) {
            const char *fault = has_true_bounds(&sample) ? compare(sample.type, &all) : "bounds";
            if (fault && failures++ < 10)
                printf("# seed %d: %s\n", seed, fault);
            if (sample.type->strips)
                with_strips++;
            else if (sample.type->size > 0)
                without_strips++;
        }
        free(all.entries);
        drop(sample);
    }
    EQUAL(failures, 0, "all datatypes behave as their typemaps");
    OK(with_strips > 500 && without_strips > 50, "both ways to walk a datatype were tried");
    return tap_done();
}
