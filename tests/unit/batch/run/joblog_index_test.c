/* SPDX-License-Identifier: BSD-3-Clause */
/* The keys of commands, and the entries of a log. */
#include "run/output/joblog_index.h"
#include "tap.h"

static void keys_ignore_quoting(void)
{
    static const char *const same[][2] = {{"x a=b", "x 'a=b'"},
                                          {"x \"'\"'a'", "x ''\"'\"'a'"},
                                          {"x a\\ b", "x \"a b\""},
                                          {"get h/?a=1", "get 'h/?a=1'"}};
    static const char *const other[][2] = {
        {"x a b", "x 'a b'"}, {"x > f", "x '>' f"},  {"x \"$a\"", "x '$a'"}, {"x *", "x '*'"},
        {"x '' a", "x a"},    {"x '\\n'", "x '\n'"}, {"x $a", "x \"$a\""},   {"x 1", "x 12"}};
    for (size_t i = 0; i < ARRAY_LEN(same); i++)
        OK(joblog_index_key(same[i][0]) == joblog_index_key(same[i][1]),
           "other quotes, the same command");
    for (size_t i = 0; i < ARRAY_LEN(other); i++)
        OK(joblog_index_key(other[i][0]) != joblog_index_key(other[i][1]),
           "another meaning, another key");
}

static void each_entry_is_one_job(void)
{
    struct joblog_index index = {0};
    joblog_index_add(&index, joblog_entry_of(7, 3, 0, true));
    joblog_index_add(&index, joblog_entry_of(7, 2, 0, true));
    joblog_index_add(&index, joblog_entry_of(8, 5, 0, true));
    joblog_index_add(&index, joblog_entry_of(7, 3, UINT64_MAX, false));
    joblog_index_seal(&index);
    EQUAL(index.count, 3, "a later line replaces one of its key and number");
    OK(!joblog_index_find(&index, 7, 3)->has_failed, "with its result");
    OK(joblog_index_find(&index, 7, 3)->output_bytes > 1000000000, "a large size stays large");
    OK(!joblog_index_find(&index, 7, 5) && joblog_index_has_number(&index, 5),
       "a number alone is no match");
    EQUAL(joblog_index_find_free(&index, 7, 1)->number, 3,
          "a later failure is left to its own job");
    EQUAL(joblog_index_find_free(&index, 8, 1)->number, 5, "unless its command is there once");
    joblog_index_take(&index, joblog_index_find_free(&index, 7, 2));
    OK(joblog_index_find(&index, 7, 2)->is_taken, "the lowest number goes first");
    joblog_index_take(&index, joblog_index_find_free(&index, 7, 2));
    OK(!joblog_index_find_free(&index, 7, 9) && index.taken_count == 2,
       "two entries serve two jobs");
    joblog_index_fini(&index);
}

int main(void)
{
    TEST(keys_ignore_quoting);
    TEST(each_entry_is_one_job);
    return tap_done();
}
