/* SPDX-License-Identifier: BSD-3-Clause */
/* How many jobs a worker gets at a time. */
#include "run/controller/pacing.h"

#include "tap.h"

static uint32_t slots_for(struct slots asked, struct hello hello, uint32_t named_processors)
{
    const struct options options = {0};
    const struct plan plan = {.options = &options};
    const struct listed_host entry = {.processors = named_processors};
    struct pacing pacing = {.plan = &plan, .limits.slots = asked};
    struct remote remote = {.site = {.hello = hello, .entry = &entry}};
    sender_init(&remote.site.sender);
    pacing_greet(&pacing, &remote);
    sender_fini(&remote.site.sender);
    return remote.site.slots;
}

static void test_allocations(void)
{
    const struct hello small = {.processors = 1, .node = 1, .is_allocated = true};
    const struct hello large = {.processors = 8, .node = 1, .is_allocated = true};
    const struct slots four = {.offset = 4}, each = {.percent = 100}, twice = {.percent = 200};
    EQUAL(slots_for(four, small, 0), 1, "-j 4 does not overbook one processor");
    EQUAL(slots_for(four, large, 0), 4, "and still limits a larger allocation");
    EQUAL(slots_for(each, small, 4), 1, "nor does 4/host overbook it");
    EQUAL(slots_for(twice, small, 0), 2, "-j 200% overbooks on purpose");
    EQUAL(slots_for(four, (struct hello){.processors = 1, .node = 1}, 0), 4,
          "in the user's own Slurm job -j holds");
    EQUAL(slots_for(four, (struct hello){.processors = 1}, 0), 4, "as on any computer");
}

int main(void)
{
    TEST(test_allocations);
    return tap_done();
}
