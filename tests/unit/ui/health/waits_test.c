/* SPDX-License-Identifier: BSD-3-Clause */
/* src/ui/health/waits.c: which answers prove a deadlock, and when a barrier is late. */
#include "tasks.h"

#include "tap.h"

/* A digit for each deadlocked task. */
static const char *deadlocked(double now_s)
{
    static char digits[TASK_COUNT + 1];
    size_t count = 0;
    waits_find_deadlocks(&tasks, now_s);
    for (int tid = 1; tid <= TASK_COUNT; tid++)
        if (task[tid].wait.is_deadlocked)
            digits[count++] = (char)('0' + tid);
    digits[count] = '\0';
    return digits;
}

static void cycles_are_deadlocks(void)
{
    begin();
    answer(1, 100, "from \"t2\"\nfor 5\n\n");
    OK(task[2].wait.is_urgent, "the awaited task is asked next");
    answer(2, 100, "from \"t3\"\nfor 5\n\n");
    answer(9, 100, "from \"t1\"\nfor 5\n\n");
    answer(8, 100, "from \"t77\"\nfor 5\n\n");
    SAME_TEXT(deadlocked(100), "", "a chain is none");
    answer(3, 100, "from \"t1\"\nfor 5\n\n");
    answer(5, 100, "from \"t5\"\nfor 5\n\n");
    SAME_TEXT(deadlocked(100), "1235", "cycles are, without those that wait for them");
    OK(!task[1].wait.is_urgent, "a fresh answer is not asked for again");
    deadlocked(100.5 + WAITS_CONFIRM_S);
    OK(task[1].wait.is_urgent, "an old one is");
    answer(2, 104, "state \"runs\"\n\n");
    SAME_TEXT(deadlocked(104), "5", "a task that runs has left its cycle");
}

#define AT_BARRIER "call \"barrier\"\ngroup \"a\"\n"
#define AT_OTHER "call \"allreduce\"\ngroup \"a\"\n"

static void barriers_are_part_of_cycles(void)
{
    begin();
    answer(1, 100, AT_BARRIER "for 5\n\n");
    answer(2, 100, "state \"runs\"\n\n");
    answer(3, 100, "from \"t4\"\nfor 5\n\n");
    answer(4, 100, "from \"t1\"\nfor 5\n\n");
    waits_take_barriers(&tasks, AT_BARRIER "count 3\nmembers 3\nmissing \"t2 t3\"\n\n");
    SAME_TEXT(deadlocked(100), "134", "a missing member waits for one at the barrier");
    waits_take_barriers(&tasks, AT_BARRIER "count 2\nmembers 3\nmissing \"t2 t3\"\n\n");
    SAME_TEXT(deadlocked(100), "", "but it may not be needed");
    answer(2, 100, AT_BARRIER "for 5\n\n");
    waits_take_barriers(&tasks, AT_BARRIER "count 2\nmembers 2\nmissing \"t2\"\n\n");
    SAME_TEXT(deadlocked(100), "", "or the master has not heard of its call");
    answer(2, 100, AT_OTHER "for 5\n\n");
    waits_take_barriers(&tasks, AT_BARRIER "count 2\nmembers 2\nmissing \"t2\"\n\n" AT_OTHER
                                           "count 2\nmembers 2\nmissing \"t1\"\n\n");
    SAME_TEXT(deadlocked(100), "12", "two calls of a group wait for each other");
}

static void other_waits_may_end(void)
{
    static const char *const reports[] = {"from \"t1\"\nfor 5\nleft 60\n\n", "tag 3\nfor 5\n\n",
                                          "from \"t1\"\nfor 5\n\nfor 5\n\n", ""};
    for (size_t i = 0; i < ARRAY_LEN(reports); i++) {
        begin();
        answer(1, 100, "from \"t2\"\nfor 5\n\n");
        answer(2, 100, reports[i]);
        SAME_TEXT(deadlocked(100), "", "a limit, any sender, a second thread or no answer");
    }
}

static void waits_must_overlap(void)
{
    begin();
    answer(1, 100, "from \"t2\"\nfor 5\n\n");
    answer(2, 101, "from \"t1\"\nfor 0.9\n\n");
    SAME_TEXT(deadlocked(101), "", "the first may have gone on before the second waited");
    OK(task[1].wait.is_urgent, "so it is asked again");
    answer(1, 101, "from \"t2\"\nfor 6\n\n");
    SAME_TEXT(deadlocked(101), "12", "which proves it");
}

static void messages_under_way_break_cycles(void)
{
    begin();
    answer(1, 100, "from \"t2\"\nfor 50\ntallies \"t7:1:0:0 t2:3:4:0\"\n\n");
    answer(2, 100, "from \"t1\"\nfor 50\ntallies \"t1:5:3:0\"\n\n");
    SAME_TEXT(deadlocked(100), "", "the fifth message has not come");
    answer(1, 101, "from \"t2\"\nfor 51\ntallies \"\"\n\n");
    SAME_TEXT(deadlocked(101), "", "nor any");
    answer(1, 102, "from \"t2\"\nfor 52\ntallies \"t7:1:0:0 t2:3:5:0\"\n\n");
    SAME_TEXT(deadlocked(102), "12", "it has come, and the wait goes on");
    answer(1, 103, AT_BARRIER "for 53\n\n");
    waits_take_barriers(&tasks, AT_BARRIER "count 3\nmembers 3\nmissing \"t1 t2\"\n\n");
    SAME_TEXT(deadlocked(103), "", "the release from an earlier barrier has not come");
}

static bool is_t20(const void *context, int tid)
{
    return tid == 0x20;
}

static void any_message_may_be_under_way(void)
{
    static const struct {
        const char *report, *name;
        bool is_under_way;
    } cases[] = {{"tallies \"t2:0:2:1 t20:0:1:0 t21:9:0:1\"\n\n", "all have come", false},
                 {"for 5\n\n", "an old library tells nothing", false},
                 {"for 5\n\ntallies \"t2:0:1:0\"\n\n", "one is missing at a thread", true},
                 {"tallies \"t2:0:2:0 t21:0:0:2\"\n\n", "a part of a stranger's has come", true},
                 {"tallies \"t2:0:2:0 t20:0:1:1\"\n\n", "an ended task's route is open", true}};
    begin();
    answer(2, 100, "tallies \"t1:2:0:0\"\n\n");
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        answer(1, 100, cases[i].report);
        OK(waits_any_under_way(&tasks, is_t20, NULL) == cases[i].is_under_way, cases[i].name);
    }
}

static void barriers_become_late(void)
{
    struct map groups = {0};
    begin();
    answer(1, 100, "group \"a\"\nfor 1\n\n");
    answer(2, 100, "group \"a\"\nfor 1\n\n");
    answer(3, 100, "group \"b\"\nfor 0\n\n");
    waits_find_late_groups(&tasks, 98.5 + BARRIER_LATE_S, &groups);
    EQUAL(groups.count, 0, "not before their time");
    waits_find_late_groups(&tasks, 99.5 + BARRIER_LATE_S, &groups);
    OK(groups.count == 1 && map_get(&groups, task[1].wait.group), "then each by itself");
    EQUAL(task[1].wait.is_urgent + task[2].wait.is_urgent, 1, "one member confirms it");
    map_fini(&groups);
}

int main(void)
{
    TEST(cycles_are_deadlocks);
    TEST(barriers_are_part_of_cycles);
    TEST(other_waits_may_end);
    TEST(waits_must_overlap);
    TEST(messages_under_way_break_cycles);
    TEST(any_message_may_be_under_way);
    TEST(barriers_become_late);
    map_fini(&tasks);
    return tap_done();
}
