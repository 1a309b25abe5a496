/* SPDX-License-Identifier: BSD-3-Clause */
/* The spin budget shrinks when spinning fails, and recovers when it would pay. */
#include "libpvm/wait/spin.h"

#include "tap.h"

enum { MOST = 1000 };

static struct spin spin;

static void vain(void)
{
    int waits = 0;
    spin_init(&spin, MOST, false);
    EQUAL(spin_budget(&spin), MOST, "begins with the full budget");
    while (spin_budget(&spin) > 0 && waits < 100) {
        spin_failed(&spin);
        spin_slept(&spin, 10 * MOST);
        waits++;
    }
    OK(waits <= SPIN_HALVINGS + 1, "a few spins in vain end it");
    for (int i = 0; i < 100000; i++)
        spin_slept(&spin, 10 * MOST);
    EQUAL(spin_budget(&spin), 0, "long waits do not bring it back");
}

static void short_waits(void)
{
    vain();
    int waits = 0;
    while (spin_budget(&spin) == 0 && waits++ < 100)
        spin_slept(&spin, MOST / 2);
    EQUAL(waits, SPIN_NEAR_FIRST, "a few short waits do");
    EQUAL(spin_budget(&spin), MOST, "with the full budget");
    spin_paid(&spin, MOST / 2);
    EQUAL(spin_budget(&spin), MOST, "which stays when it pays");
    spin_failed(&spin);
    EQUAL(spin_budget(&spin), MOST / 2, "then one failure does not end it");
    spin_paid(&spin, 10);
    EQUAL(spin_budget(&spin), MOST, "and success doubles it");
}

/* More tasks than cores: every wait is short because the waiter sleeps, every spin is in vain. */
static void crowd(void)
{
    int spun = 0;
    spin_init(&spin, MOST, false);
    for (int i = 0; i < 10000; i++) {
        if (spin_budget(&spin) > 0) {
            spun++;
            spin_failed(&spin);
        }
        spin_slept(&spin, MOST / 10);
    }
    OK(spun <= 5 + 8 + 10000 / SPIN_NEAR_MAX, "trials become rare");
    int waits = 0;
    while (spin_budget(&spin) == 0 && waits <= SPIN_NEAR_MAX) {
        spin_slept(&spin, MOST / 10);
        waits++;
    }
    OK(waits <= SPIN_NEAR_MAX, "but never end");
}

static void fixed(void)
{
    spin_init(&spin, MOST, true);
    for (int i = 0; i < 100; i++)
        spin_failed(&spin);
    EQUAL(spin_budget(&spin), MOST, "a fixed budget stays");
    spin_init(&spin, 0, true);
    spin_paid(&spin, 5);
    EQUAL(spin_budget(&spin), 0, "also none");
}

static void scale(void)
{
    spin_init(&spin, MOST, false);
    spin_failed(&spin);
    spin_scale(&spin, 3 * MOST);
    EQUAL(spin_budget(&spin), 3 * MOST / 2, "another rate of the clock keeps the part");
    spin_paid(&spin, 1);
    EQUAL(spin_budget(&spin), 3 * MOST, "of another whole");
}

static void long_yield(void)
{
    spin_init(&spin, MOST, false);
    spin_yield_failed(&spin, 4 * MOST);
    EQUAL(spin_budget(&spin), MOST, "one vain yield among a few tasks proves nothing");
    spin_yield_failed(&spin, 100 * MOST);
    EQUAL(spin_budget(&spin), 0, "among hundreds it is the last");
    for (int i = 0; i < SPIN_NEAR_FIRST; i++)
        spin_slept(&spin, MOST);
    EQUAL(spin_budget(&spin), MOST, "until waits are short again");
}

static int waits_until_move(struct spin_move *move)
{
    int waits = 1;
    while (!spin_move_is_due(move))
        waits++;
    return waits;
}

static void moves(void)
{
    struct spin_move move = {0};
    EQUAL(waits_until_move(&move), SPIN_MOVE_FIRST, "a task soon leaves its peer's processor");
    for (int i = 0; i < 10; i++)
        waits_until_move(&move);
    EQUAL(waits_until_move(&move), SPIN_MOVE_FIRST + SPIN_MOVE_MAX, "useless moves become rare");
    for (int i = 0; i < SPIN_MOVE_MAX; i++)
        spin_move_paid(&move);
    EQUAL(waits_until_move(&move), SPIN_MOVE_FIRST, "spins that pay earn them back");
}

static void turns(void)
{
    struct spin_turns seen = {.least = 10, .most = MOST, .shortest = 1};
    OK(spin_was_turn(&seen, 0, 10) && seen.probes_from == 0, "a yield has let another run");
    OK(!spin_was_turn(&seen, 0, 9), "one that returns at once has not");
    EQUAL(seen.probes_from, 33 * 9, "and is not repeated at once");
    OK(!spin_was_turn(&seen, 0, 2 * MOST), "a process that keeps the processor takes no turns");
    spin_was_turn(&seen, 0, 1);
    EQUAL(seen.probes_from, 2 * 2 * MOST, "the first pause is short, and is not cut");
    for (int i = 0; i < 100; i++)
        spin_was_turn(&seen, 0, 2 * MOST);
    EQUAL(seen.probes_from, 33 * 2 * MOST, "later ones grow to a limit");
    OK(spin_was_turn(&seen, 0, MOST) && seen.hogs == 0, "a turn ends that");
    struct spin_turns slow = {.least = 10, .most = MOST};
    for (int i = 0; i < 100; i++)
        spin_was_turn(&slow, 0, 20);
    EQUAL(slow.probes_from, 1025 * 20, "a slow system call is no turn, and becomes rare");
    OK(spin_was_turn(&slow, 0, 30) && slow.misses == 0, "a longer one is");
}

int main(void)
{
    TEST(vain);
    TEST(short_waits);
    TEST(crowd);
    TEST(fixed);
    TEST(scale);
    TEST(long_yield);
    TEST(moves);
    TEST(turns);
    return tap_done();
}
