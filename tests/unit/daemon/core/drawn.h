/* SPDX-License-Identifier: BSD-3-Clause */
/* Random machines: a test makes their tasks send requests, removes hosts, and reports errors. A
 * seed is reproducible: PVM_TEST_SEED=N runs only that one. */
#ifndef TESTS_UNIT_CORE_DRAWN_H
#define TESTS_UNIT_CORE_DRAWN_H

#include "fake.h"

#include "base/rng.h"

enum { DRAWN_HOSTS = 5, DRAWN_TASKS = 15 };

struct drawn {
    struct fake *fake;
    struct rng rng;
    struct fake_task *tasks[DRAWN_TASKS]; /* as many on each host */
    int losses;                           /* hosts that the test has struck */
    int faults;
};

/* Plays |seeds| machines, each until it is done or has a fault; so many had one. */
int drawn_play(uint64_t seeds, void (*play)(struct drawn *drawn));

uint64_t draw(struct drawn *drawn, uint64_t below);
/* Something is wrong; the first time says what. */
void fault(struct drawn *drawn, const char *what);
/* The task is there, and so is its host. */
bool lives(const struct drawn *drawn, int task);

#endif
