/* SPDX-License-Identifier: BSD-3-Clause */
/* The detector's entry points: invalid messages, changes of members, no memory. */
#include "base/mem.h"
#include "few.h"
#include "tap.h"

static struct few few;
enum { LEFT_MS_MIN = 600 };

static int receive_renewal(const uint64_t *hops, size_t hop_count,
                           const struct wire_piggyback *piggybacks, size_t piggyback_count,
                           uint8_t next, uint8_t leader)
{
    struct wire_voter items[64];
    for (size_t i = 0; i < hop_count; i++)
        items[i].id = hops[i];
    struct message message = {.type = DM_RENEWAL,
                              .dm_renewal = {.next = next,
                                           .leader = leader,
                                           .term = 1,
                                           .voters_index = 1,
                                           .hops = {hop_count, items},
                                           .piggybacks = {piggyback_count, piggybacks}}};
    return detect_receive(few.at[1], 2, &message, few.now_ns);
}

static void nonsense(void)
{
    uint64_t hops[64] = {2, 1, 3};
    struct wire_piggyback piggybacks[64] = {{.hop = 0, .round = 1}};
    struct message message = {.type = DM_HALT};
    few_start(&few, 3, 3);
    EQUAL(detect_receive(few.at[1], 2, &message, few.now_ns), -1, "a message of others is refused");
    EQUAL(receive_renewal(hops, 3, piggybacks, 1, 1, 0), 0, "a renewal is taken");
    EQUAL(receive_renewal(hops, 0, piggybacks, 0, 0, 0), -1, "one without hops is not");
    EQUAL(receive_renewal(hops, 64, piggybacks, 1, 1, 0), -1, "nor one with too many");
    EQUAL(receive_renewal(hops, 3, piggybacks, 4, 1, 0), -1,
          "nor one with too many piggybacked renewals");
    EQUAL(receive_renewal(hops, 3, piggybacks, 1, 3, 0), -1, "nor one that goes nowhere");
    EQUAL(receive_renewal(hops, 3, piggybacks, 1, 1, 4), -1, "nor one led from nowhere");
    piggybacks[0].hop = 3;
    EQUAL(receive_renewal(hops, 3, piggybacks, 1, 1, 0), -1,
          "nor one with a piggybacked renewal from nowhere");
    piggybacks[0] = (struct wire_piggyback){.hop = 1, .round = 0x7fffffff, .seen = 0xffff};
    uint64_t until_ns = detect_lease_until(few.at[1]);
    EQUAL(receive_renewal(hops, 3, piggybacks, 1, 1, 0), 0, "a departure that never was");
    OK(detect_lease_until(few.at[1]) == until_ns, "confirms nothing");
    few_end(&few);
}

static void endless_renewal(void)
{
    uint64_t hops[3] = {2, 1, 3};
    struct wire_piggyback piggyback = {.hop = 0, .round = 1};
    few_start(&few, 3, 3);
    struct wire_voter items[3] = {{2}, {1}, {3}};
    struct message message = {.type = DM_RENEWAL,
                              .dm_renewal = {.forwards = 200, .next = 1, .voters_index = 1,
                                           .hops = {3, items}, .piggybacks = {1, &piggyback}}};
    uint64_t to;
    struct arena arena;
    arena_init(&arena);
    few_settle(&few);
    detect_receive(few.at[1], 2, &message, few.now_ns);
    OK(!detect_pull(few.at[1], &arena, &to, &message), "a renewal ends after so many hops");
    arena_fini(&arena);
    (void)hops;
    few_end(&few);
}

static void members_change(void)
{
    few_start(&few, 5, 3);
    few_run(&few, 1000);
    few_members(&few, 4);
    few_cut_off(&few, 5, true);
    few_forget_news(&few);
    few_run(&few, 2000);
    OK(!few_told(&few, 1, DETECT_REMOVE, 5) && !few_told(&few, 1, DETECT_SUSPECTED, 5),
       "who is no member is not watched");
    few_end(&few);
}

/* Everything that takes memory, with each allocation failing once and from then on: nothing breaks,
 * and when memory is back the lease is renewed as before. */
static void without_memory(void)
{
    bool good = true;
    for (uint64_t nth = 1; nth < 120; nth++) {
        few_start(&few, 4, 3);
        few_run(&few, 300);
        struct detect_voter list[4];
        const uint64_t ids[] = {1, 2, 3, 4, 6, 7, 8};
        few_voter_list(list, 4);
        mem_fail_at(nth, nth % 2);
        int members = detect_set_members(few.at[1], ids, 7, few.now_ns);
        int voters = detect_set_voters(few.at[1], list, 4, 2, few.now_ns);
        few_cut_off(&few, 4, true);
        few_run(&few, 400);
        detect_dead(few.at[2], 3, few.now_ns);
        few_settle(&few);
        mem_fail_at(0, 0);
        few_cut_off(&few, 4, false);
        if (members || voters) {
            good &= detect_set_members(few.at[1], ids, 7, few.now_ns) == 0;
            good &= detect_set_voters(few.at[1], list, 4, 2, few.now_ns) == 0;
        }
        few_run(&few, 300);
        good &= few_lease_left_ms(&few, 2) > 500;
        few_end(&few);
    }
    OK(good, "without memory notes are lost, nothing else");
    mem_fail_at(1, 0);
    const struct detect_config config = {.self = 1, .dead_after_ns = 1000 * MS};
    OK(!detect_create(&config, 0), "none begins without memory");
    mem_fail_at(0, 0);
}

/* Whichever voter stands still, one that does not vote has the others confirm it soon: its next
 * renewal goes the other way round. */
static void a_voter_stands_still(void)
{
    uint64_t least_ms = UINT64_MAX;
    for (size_t voter = 2; voter <= 7; voter++) {
        few_start(&few, 8, 7);
        few_run(&few, 2000);
        few.is_frozen[voter] = true;
        for (int i = 0; i < 600; i++) {
            few_run(&few, 1);
            least_ms = MIN_OF(least_ms, few_lease_left_ms(&few, 8));
        }
        few_end(&few);
    }
    OK(least_ms >= LEFT_MS_MIN, "so much is left of a lease at least");
}

int main(void)
{
    TEST(nonsense);
    TEST(a_voter_stands_still);
    TEST(endless_renewal);
    TEST(members_change);
    TEST(without_memory);
    return tap_done();
}
