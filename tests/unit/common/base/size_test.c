/* SPDX-License-Identifier: BSD-3-Clause */
/* The spellings of sizes, and their meaning for each reader. */
#include "base/size.h"

#include "base/each.h"
#include "base/setting.h"
#include "base/str.h"
#include "base/thresholds.h"

#include "tap.h"

static const struct spelling {
    const char *text;
    double binary, of_parallel;
} spellings[] = {
    {"0", 0, 0},
    {"512", 512, 512},
    {"512B", 512, 512},
    {"1e6", 1e6, 1e6},
    {"0x400", 1024, 1024},
    {"1k", 1024, 1000},
    {"1K", 1024, 1024},
    {"1ki", 1024, 1024},
    {"1.5m", 0x1.8p20, 1.5e6},
    {".5G", 0x1p29, 0x1p29},
    {"2.G", 0x1p31, 0x1p31},
    {"8g", 0x1p33, 8e9},
    {"8gb", 0x1p33, 8e9},
    {"8GB", 0x1p33, 0x1p33},
    {"8gib", 0x1p33, 0x1p33},
    {"8GIB", 0x1p33, 0x1p33},
    {" +8 GiB\r\n", 0x1p33, 0x1p33},
    {"1t", 0x1p40, 1e12},
    {"1P", 0x1p50, 0x1p50},
};

static void test_each_reader_takes_each_spelling(void)
{
    ARRAY_EACH(row, spellings, ARRAY_LEN(spellings)) {
        struct thresholds thresholds = {0};
        char what[64];
        double binary;
        double of_parallel;
        const struct setting_value value = setting_parse(SETTING_PVMDLOGMAX, row->text);
        const bool is_taken = size_parse(row->text, SIZE_BINARY, &binary) &&
                              size_parse(row->text, SIZE_OF_PARALLEL, &of_parallel) &&
                              thresholds_set_memfree(&thresholds, row->text) && !value.is_bad;
        str_format(what, sizeof(what), "\"%.*s\" is a size", (int)strcspn(row->text, "\r"),
                   row->text);
        OK(is_taken && binary == row->binary && value.number == row->binary &&
               of_parallel == row->of_parallel &&
               (double)thresholds.memfree_bytes == row->of_parallel,
           what);
    }
}

static void test_other_text_is_refused(void)
{
    static const char *const texts[] = {"",     " ",   "G",     ".",   "8X",  "8i",   "8 G B",
                                        "8G8M", "8kk", "1.5.G", "nan", "inf", "2000P"};
    double bytes;
    for (size_t i = 0; i < ARRAY_LEN(texts); i++)
        OK(!size_parse(texts[i], SIZE_BINARY, &bytes), texts[i]);
    OK(size_parse("-10", SIZE_BINARY, &bytes) && bytes == -10 &&
           !thresholds_set_memfree(&(struct thresholds){0}, "-10"),
       "the reader decides on a negative size");
    OK(setting_parse(SETTING_PVMDLOGMAX, "010k").number == 8192, "a setting keeps its octal form");
}

int main(void)
{
    TEST(test_each_reader_takes_each_spelling);
    TEST(test_other_text_is_refused);
    return tap_done();
}
