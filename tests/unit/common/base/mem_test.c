/* SPDX-License-Identifier: BSD-3-Clause */
/* Memory with a switch for failing. */
#include "base/mem.h"

#include "base/bulk_copy.h"
#include "tap.h"

static void test_bulk_copy(void)
{
    static const size_t lengths[] = {
        BULK_STEP_BYTES,       BULK_STEP_BYTES + 1,   7000,
        BULK_STRIDE_BYTES + 1, 2 * BULK_STRIDE_BYTES, 4 * BULK_STRIDE_BYTES - 1,
        BULK_VECTOR_BYTES_MIN};
    static uint8_t areas[2][BULK_VECTOR_BYTES_MIN + BULK_PAGE_BYTES];
    int wrong = 0;
    for (size_t i = 0; i < sizeof(areas[0]); i++)
        areas[0][i] = (uint8_t)(1 + i % 251);
    for (size_t distance = 0; distance <= BULK_LINE_BYTES; distance++) {
        for (size_t i = 0; i < sizeof(lengths) / sizeof(lengths[0]); i++) {
            uint8_t *to = memset(areas[1] + distance, 0, lengths[i] + 1);
            bulk_copy(to, areas[0], lengths[i]);
            wrong += memcmp(to, areas[0], lengths[i]) || to[lengths[i]];
        }
    }
    EQUAL(wrong, 0, "each way of copying writes all its bytes and no others");
}

/* A queue that is always nearly as long as its array is the worst case. */
static void test_queue_moves_little(void)
{
    enum { LENGTH = 1023, STEPS = 10000 };
    size_t *items = NULL, capacity = 0, first = 0, end = 0, moved = 0, wrong = 0;
    for (size_t i = 0; i < STEPS; i++) {
        const size_t before = first;
        mem_grow_queue((void **)&items, &capacity, &first, &end, sizeof(*items));
        moved += first != before ? end : 0;
        items[end++] = i;
        if (i >= LENGTH)
            wrong += items[first++] != i - LENGTH;
    }
    EQUAL(wrong, 0, "a queue keeps its order");
    OK(moved <= STEPS && capacity < 4 * LENGTH, "and moves at most one element for each new one");
    mem_free(items);
}

int main(void)
{
    TEST(test_queue_moves_little);
    TEST(test_bulk_copy);
    int *items = NULL;
    size_t capacity = 0;
    mem_fail_at(2, 0);
    void *first = mem_alloc(0);
    OK(first, "the first one is given, also of nothing");
    OK(!mem_calloc(1, 1), "the second fails");
    void *third = mem_strdup("x");
    OK(third, "the third is given again");
    mem_fail_at(1, 1);
    OK(!mem_alloc(1) && !mem_dup("x", 1) && !mem_strndup("x", 1), "all fail when told so");
    EQUAL(mem_grow((void **)&items, &capacity, 1, sizeof(*items)), -1, "growing too");
    mem_fail_at(0, 0);
    EQUAL(mem_grow((void **)&items, &capacity, 100, sizeof(*items)), 0, "until switched off");
    OK(capacity >= 100 && items, "with room for what was asked");
    EQUAL(mem_grow((void **)&items, &capacity, SIZE_MAX, sizeof(*items)), -1, "not for everything");
    OK(!mem_calloc(SIZE_MAX, 2), "a product that overflows is no memory");
    mem_free(first);
    mem_free(third);
    mem_free(items);
    mem_free(NULL);
    return tap_done();
}
