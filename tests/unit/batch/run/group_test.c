/* SPDX-License-Identifier: BSD-3-Clause */
/* Several inputs for a job: how many, when the job is known, and that its command fits. */
#include "run/input/group.h"

#include "tap.h"

#include <string.h>

static size_t longest_bytes, queue_bytes_max;

static void take_jobs(struct group *group, bool is_last, struct strbuf *story)
{
    struct binding job = {.number = 1};
    while (group_take(group, is_last, &job.values)) {
        struct strbuf argv = {0};
        template_arguments(group->template, &job, &argv);
        longest_bytes = MAX_OF(longest_bytes, argv.length);
        text_addf(story, "%zu ", words_count(&job.values));
        strbuf_fini(&argv);
    }
    strbuf_fini(&job.values);
}

/* The sizes of the jobs for |count| times |value| on three slots; | is the end of the inputs. */
static const char *jobs(char **argv, const char *value, int count)
{
    static char text[4096];
    struct strbuf story = {0}, error = {0}, input = {0};
    struct options options;
    struct group group;
    options_parse(&options, argv, &error);
    group_init(&group, &options, 3);
    words_add(&input, value);
    longest_bytes = queue_bytes_max = 0;
    while (count-- > 0) {
        group_add(&group, &input);
        queue_bytes_max = MAX_OF(queue_bytes_max, group.queue.length);
        take_jobs(&group, false, &story);
    }
    text_addf(&story, "| ");
    take_jobs(&group, true, &story);
    str_copy(text, sizeof(text), story.text);
    group_fini(&group);
    options_fini(&options);
    strbuf_fini(&story);
    strbuf_fini(&input);
    return text;
}

#define JOBS(value, count, ...) jobs((char *[]){__VA_ARGS__, NULL}, value, count)

static void test_counts(void)
{
    SAME_TEXT(JOBS("a", 5, "-N2", "p", "{}"), "2 2 | 1 ", "a full job waits for no more input");
    SAME_TEXT(JOBS("a", 0, "-X", "p", "{}"), "| ", "no input, no job");
    SAME_TEXT(JOBS("a", 7, "--xargs", "p", "{}"), "| 7 ", "--xargs fills one job");
    SAME_TEXT(JOBS("a", 7, "-m", "p", "{}"), "| 3 3 1 ", "-m uses all slots");
    SAME_TEXT(JOBS("a", 8, "-X", "-N4", "p", "{}"), "4 | 2 2 ", "only the last are divided");
}

static void test_length(void)
{
    JOBS("it's", 9000, "-X", "--shell", "p --a-long-option={} '{.}'");
    OK(longest_bytes > COMMAND_BYTES_MAX / 2 && longest_bytes <= COMMAND_BYTES_MAX, "a script");
    JOBS("word", 100000, "-m", "p", "{}");
    OK(longest_bytes > COMMAND_BYTES_MAX / 2 && longest_bytes <= COMMAND_BYTES_MAX, "arguments");
    OK(queue_bytes_max < (size_t)3 * COMMAND_BYTES_MAX, "only one job's inputs are held");
}

int main(void)
{
    TEST(test_counts);
    TEST(test_length);
    return tap_done();
}
