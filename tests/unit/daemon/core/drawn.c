/* SPDX-License-Identifier: BSD-3-Clause */
/* Builds and drives random machines from a seed. */
#include "drawn.h"

#include <stdio.h>
#include <stdlib.h>

uint64_t draw(struct drawn *drawn, uint64_t below)
{
    return rng_below(&drawn->rng, below);
}

void fault(struct drawn *drawn, const char *what)
{
    if (drawn->faults++ == 0)
        printf("# fault: %s\n", what);
}

bool lives(const struct drawn *drawn, int task)
{
    const struct fake_node *node = &drawn->fake->nodes[drawn->tasks[task]->node];
    return drawn->tasks[task]->is_open && !node->is_stopped && !node->is_cut && !node->is_lost;
}

static bool play_seed(uint64_t seed, void (*play)(struct drawn *drawn))
{
    struct drawn drawn = {.fake = fake_create("")};
    rng_seed(&drawn.rng, seed);
    fake_machine(drawn.fake, DRAWN_HOSTS);
    for (int i = 0; i < DRAWN_TASKS; i++)
        drawn.tasks[i] = fake_task(drawn.fake, i % DRAWN_HOSTS, 0, 0);
    fake_advance(drawn.fake, UINT64_C(2000000000));
    play(&drawn);
    if (drawn.faults)
        printf("# seed %llu, %d hosts lost\n", (unsigned long long)seed, drawn.losses);
    fake_destroy(drawn.fake);
    return drawn.faults == 0;
}

int drawn_play(uint64_t seeds, void (*play)(struct drawn *drawn))
{
    const char *only = getenv("PVM_TEST_SEED");
    int bad = 0;
    if (only)
        return !play_seed(strtoull(only, NULL, 10), play);
    for (uint64_t seed = 1; seed <= seeds; seed++)
        bad += !play_seed(seed, play);
    return bad;
}
