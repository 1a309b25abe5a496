/* SPDX-License-Identifier: BSD-3-Clause */
/* A choice follows the cheaper way and spends little on the other. */
#include "share/choice.h"

#include "tap.h"

/* Returns how many of |jobs| went the second way. A change of way adds |change| to one job. */
static int play(struct choice *choice, int jobs, uint64_t first, uint64_t second, uint64_t change)
{
    int seconds = 0;
    for (int i = 0, last = choice->way; i < jobs; i++) {
        const int way = choice->way;
        choice_learn(choice, (way ? second : first) + (way != last ? change : 0), 1);
        seconds += way;
        last = way;
    }
    return seconds;
}

static void test_follows(void)
{
    struct choice choice = {0};
    EQUAL(play(&choice, 60, 200, 500, 0), 2, "a much dearer way is not soon tried again");
    OK(play(&choice, 1000, 200, 500, 0) <= 25, "the dearer way gets only trials");
    OK(play(&choice, 2, 99999, 500, 0) + play(&choice, 9, 200, 500, 0) == 0,
       "two interrupted jobs change nothing");
    OK(play(&choice, 1000, 1500, 500, 0) >= 970, "a way that becomes dear is left");
    OK(play(&choice, 1000, 200, 500, 0) <= 155, "a trial notices that it is cheap again");
}

static void test_is_not_misled(void)
{
    struct choice choice = {0};
    OK(play(&choice, 1000, 600, 500, 400) >= 970, "the cost of changing ways is not counted");
    play(&choice, 1, 600, UINT64_MAX, 0);
    OK(play(&choice, 30, 600, 500, 0) >= 18, "a change that one slow job caused is soon undone");
}

/* The first way is the cheaper one, but only once it has done four jobs in a row. */
static void test_cold_jobs(void)
{
    struct choice choice = {0};
    int seconds = 0;
    for (int i = 0, in_a_row = 0; i < 2000; i++) {
        const int way = choice.way;
        in_a_row = way ? 0 : in_a_row + 1;
        choice_learn(&choice, way ? 500 : in_a_row > 4 ? 400 : 900, 4);
        seconds += way;
    }
    OK(seconds <= 100, "a way is judged when it is warm");
}

int main(void)
{
    TEST(test_follows);
    TEST(test_is_not_misled);
    TEST(test_cold_jobs);
    return tap_done();
}
