/* SPDX-License-Identifier: BSD-3-Clause */
/* src/ui/health/problems.c: the problems of a survey, their order and their words. */
#include "health/problems.h"

#include "base/mem.h"
#include "tasks.h"

#include "tap.h"

static char exit_3[] = "exit 3", signal_6[] = "signal 6";
static const char barriers[] = "group \"a\"\ncount 3\ncame 1\nmissing \"t8 t77\"\n\n"
                               "group \"b\"\ncount 2\ncame 1\nmissing \"\"\n\n";

/* A line for each problem. */
static const char *found(struct survey survey)
{
    static char text[2000];
    struct problems problems;
    size_t used = str_format(text, sizeof(text), "%s", "");
    survey.now_s = 100;
    survey.tasks = &tasks;
    const int status = problems_find(&survey, &problems);
    for (size_t i = 0; i < problems.count; i++)
        used += str_format(text + used, sizeof(text) - used, "%s | %s\n",
                           strbuf_text(&problems.items[i].title),
                           strbuf_text(&problems.items[i].text));
    problems_fini(&problems);
    return status < 0 ? "no memory" : text;
}

static void fail(int tid, char *how, double at_s)
{
    task[tid].failure = how;
    task[tid].ended_s = at_s;
}

static void hosts_are_judged(void)
{
    const struct seen_host hosts[] = {
        {.name = "full", .state = HOST_WELL, .queued_bytes = 120e6},
        {.name = "busy", .state = HOST_WELL, .queued_bytes = QUEUED_BYTES_MAX},
        {.name = "slow", .state = HOST_SILENT, .heard_s = 97},
        {.name = "off", .state = HOST_SILENT, .heard_s = 0},
        {.name = "gone", .state = HOST_LOST, .heard_s = 30, .lost_tasks = 2, .queued_bytes = 120e6},
        {.name = "seen", .state = HOST_LOST, .is_dismissed = true},
        {.name = "back", .state = HOST_LOST, .heard_s = 30},
        {.name = "back", .state = HOST_WELL, .heard_s = 99},
        {.name = "deleted", .state = HOST_DELETED, .heard_s = 30}};
    begin();
    SAME_TEXT(found((struct survey){.hosts = hosts, .host_count = ARRAY_LEN(hosts)}),
              "host gone is lost | It was removed 1 min 10 s ago, with 2 tasks.\n"
              "host slow is silent | Its last answer came 3.0 s ago.\n"
              "host off is silent | It does not answer, so its tasks are unknown.\n"
              "120 MB are queued on full | Messages are sent faster than they are received.\n",
              "lost, silent, full; not one that is back, deleted or dismissed");
}

static void waits_are_named(void)
{
    begin();
    answer(4, 100, "for 500\n\n");
    SAME_TEXT(found((struct survey){.barriers = barriers}), "", "waiting alone is no problem");
    answer(2, 100, "from \"t1\"\nfor 5\n\n");
    answer(1, 100, "from \"t2\"\nfor 5\n\n");
    answer(3, 100, "from \"t3\"\nfor 5\n\n");
    answer(5, 100, "group \"a\"\nfor 11\n\n");
    answer(6, 100, "group \"b\"\nfor 11\n\n");
    SAME_TEXT(found((struct survey){.barriers = barriers}),
              "a task waits for itself | Deadlock of t3 \"solve\" on north.\n"
              "2 tasks wait for each other | "
              "Deadlock of t1 \"solve\" on north, t2 \"solve\" on north.\n"
              "barrier \"a\" is not full | 1 of 3 have arrived. Missing: t8 \"solve\" on north, "
              "t77.\n"
              "barrier \"b\" is not full | 1 of 2 have arrived. The group has too few members.\n",
              "each cycle once, and late barriers");
}

static void calls_of_one_group_are_told_apart(void)
{
    static const char calls[] =
        "group \"a\"\ncall \"barrier\"\ncount 3\ncame 1\nmissing \"t7\"\n\n"
        "group \"a\"\ncall \"allreduce\"\ncount 3\ncame 2\nmissing \"t8\"\n\n";
    begin();
    answer(5, 100, "group \"a\"\ncall \"barrier\"\nfor 11\n\n");
    answer(6, 100, "group \"a\"\ncall \"allreduce\"\nfor 11\n\n");
    SAME_TEXT(
        found((struct survey){.barriers = calls}),
        "barrier \"a\" is not full | 1 of 3 have arrived. Missing: t7 \"solve\" on north. Other "
        "members wait in pvm_allreduce or a similar call; all must make the same call.\n"
        "pvm_allreduce or a similar call waits for members of \"a\" | 2 of 3 have arrived. "
        "Missing: t8 "
        "\"solve\" on north. Other members wait in pvm_barrier; all must make the same call.\n",
        "each has its name, and names the other");
}

static void like_failures_are_one_problem(void)
{
    begin();
    for (int tid = 1; tid <= 6; tid++)
        fail(tid, exit_3, 90 + tid);
    fail(7, signal_6, 99);
    task[6].is_dismissed = true;
    SAME_TEXT(found((struct survey){0}),
              "1 task failed | t7 \"solve\" on north ended 1.0 s ago: signal 6.\n"
              "5 tasks failed | t5 \"solve\" on north, t4 \"solve\" on north, t3 \"solve\" on "
              "north, t2 \"solve\" on north and 1 more ended 5.0 s ago: exit 3.\n",
              "the newest first, without those dismissed");
}

static void runs_tell_their_causes(void)
{
    struct run_job jobs[] = {
        {.count = 1, .host = "north", .status = "signal 9"},
        {.count = 1, .host = "north", .status = "exit 3"},
        {.count = 2, .host = "south", .status = "exit 3", .last_lines = "a\nno model\n"},
        {.count = 1, .host = "north", .status = "signal 9", .last_lines = ""},
        {.count = 1, .host = "south", .status = "exit 1", .last_lines = "diverged"},
        {.count = 1, .host = "south", .status = "exit 2", .last_lines = "unlisted"}};
    const struct run_report sweep = {.id = 1, .failed = 15, .failures = {jobs, ARRAY_LEN(jobs)}};
    const struct run_report well = {.id = 2, .done = 7, .total = 9}, bare = {.id = 3, .failed = 1};
    const struct surveyed_run runs[] = {{.name = "sweep", .report = &sweep},
                                        {.name = "well", .report = &well},
                                        {.name = "gone", .report = &well, .is_lost = true},
                                        {.name = "bare", .report = &bare}};
    begin();
    SAME_TEXT(found((struct survey){.runs = runs, .run_count = ARRAY_LEN(runs)}),
              "run gone is lost | It was killed or lost with its host. When last seen, 7 of 9 jobs "
              "had ended.\n"
              "15 jobs failed | In run sweep: 3 on several hosts with exit 3 (the last printed "
              "\"no model\"); 2 on north with signal 9; 1 on south with exit 1 (it printed "
              "\"diverged\"); 9 more.\n"
              "1 job failed | In run bare.\n",
              "the commonest first, with the host that they share");
}

static void json_is_escaped(void)
{
    const struct seen_host hosts[] = {{.name = "a\"b", .state = HOST_LOST, .heard_s = 1},
                                      {.name = "c", .state = HOST_LOST, .heard_s = 1}};
    struct problems problems;
    struct strbuf json = {0};
    begin();
    problems_find(&(struct survey){.now_s = 2, .hosts = hosts, .host_count = 2, .tasks = &tasks},
                  &problems);
    OK(problems.items[0].key != problems.items[1].key, "keys differ");
    problems.items[0].key = 0xab;
    problems_write(&problems, 1, &json);
    SAME_TEXT(strbuf_text(&json),
              "[{\"kind\":\"lost host\",\"key\":\"ab\",\"title\":\"host a\\\"b is lost\","
              "\"text\":\"It was removed 1.0 s ago.\",\"host\":\"a\\\"b\",\"tasks\":[]}]",
              "the first problem");
    strbuf_fini(&json);
    problems_fini(&problems);
}

static void lack_of_memory_is_told(void)
{
    const struct seen_host host = {.name = "gone", .state = HOST_LOST, .heard_s = 30};
    const struct survey survey = {.hosts = &host, .host_count = 1, .barriers = barriers};
    begin();
    answer(3, 100, "from \"t3\"\nfor 5\n\n");
    answer(5, 100, "group \"a\"\nfor 11\n\n");
    fail(7, signal_6, 99);
    char *whole = mem_strdup(found(survey));
    uint64_t nth = 0;
    const char *text;
    do {
        mem_fail_at(++nth, 1);
        text = found(survey);
        mem_fail_at(0, 0);
    } while (str_equal(text, "no memory"));
    OK(nth > 10, "many allocations can fail");
    SAME_TEXT(text, whole, "and the first answer is the whole one");
    mem_free(whole);
}

int main(void)
{
    TEST(hosts_are_judged);
    TEST(waits_are_named);
    TEST(calls_of_one_group_are_told_apart);
    TEST(like_failures_are_one_problem);
    TEST(runs_tell_their_causes);
    TEST(json_is_escaped);
    TEST(lack_of_memory_is_told);
    map_fini(&tasks);
    return tap_done();
}
