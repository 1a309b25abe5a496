/* SPDX-License-Identifier: BSD-3-Clause */
/* Programs that a restart would fill wrongly get a warning, and similar right ones get none. */
#include "team/restart_check.h"

#include "tap.h"

#include "pvmteam.h"

#include <string.h>

enum { CELLS = 100 };

static struct regions regions;
static struct restart_check check;
static int step, arrays[3][CELLS];
static char why[256];

static void keep(int *data, int count)
{
    regions_keep(&regions, data, count, PVM_INT);
    restart_check_kept(&check, &regions);
}

static void move(int from, int to)
{
    keep(arrays[from % 3], 0);
    keep(arrays[to % 3], CELLS);
}

static void commit(void)
{
    restart_check_commit(&check, &regions, why, sizeof(why));
    regions_end_setup(&regions);
    regions_measure(&regions);
}

/* The step and the first array are early regions. */
static void form_team(int cells)
{
    regions_fini(&regions);
    restart_check_fini(&check);
    *why = '\0';
    step = 0;
    keep(&step, 1);
    keep(arrays[0], cells);
    regions_measure(&regions);
    regions.restarts = regions.is_setting_up = true;
    restart_check_formed(&check, &regions);
}

static void swaps(void)
{
    form_team(CELLS);
    const uint16_t shape = regions.shape;
    for (step = 2; step < 6; step++) {
        move((step + 1) % 2, step % 2);
        commit();
    }
    OK(regions.count == 2 && regions.shape == shape && regions.items[1].data == arrays[1] && !*why,
       "two arrays share one region, also if the first commit finds them unswapped");
    form_team(CELLS);
    keep(arrays[1], 0);
    keep(arrays[0], CELLS);
    keep(arrays[1], 0);
    commit();
    EQUAL(regions.count, 3, "an empty region that is kept again holds its place");
}

static void rotations(void)
{
    form_team(CELLS);
    keep(arrays[1], CELLS);
    for (step = 0; step < 2; step++) {
        move(step, step + 2);
        commit();
    }
    OK(strstr(why, "former array of region 2 as region 3"), "three rotating arrays are found");
    form_team(CELLS);
    keep(arrays[1], CELLS);
    for (step = 0; step < 12; step += 2) {
        move(step, step + 2);
        move(step + 1, step);
        commit();
    }
    OK(!*why, "two regions may share a spare array");
}

static void late_and_grown(void)
{
    for (int steps_after = 0; steps_after < 2; steps_after++) {
        form_team(CELLS);
        step = 10;
        keep(arrays[1], CELLS);
        step += steps_after;
        commit();
        OK((strstr(why, "first kept region 3") != NULL) == (steps_after == 0),
           "a region is found that is first kept after the steps, and not one before them");
    }
    form_team(CELLS / 2);
    keep(arrays[0], CELLS);
    commit();
    OK(strstr(why, "room for 50"), "an early region must not outgrow its first count");
}

int main(void)
{
    TEST(swaps);
    TEST(rotations);
    TEST(late_and_grown);
    regions_fini(&regions);
    restart_check_fini(&check);
    return tap_done();
}
