/* SPDX-License-Identifier: BSD-3-Clause */
/* Reports: written line by line, read back, and read whatever they hold. */
#include "base/report.h"

#include "tap.h"

static void round_trip(void)
{
    struct strbuf report;
    struct report_line line;
    strbuf_init(&report);
    report_text(&report, "name", "a b\n\"c\"");
    report_tid(&report, "task", 0x40002);
    report_number(&report, "tag", -7);
    report_us(&report, "for", 12045000);
    report_end(&report);
    const char *at = strbuf_text(&report);
    SAME_TEXT(at, "name \"a b\\n\\\"c\\\"\"\ntask \"t40002\"\ntag -7\nfor 12.045\n\n",
              "one line each");
    OK(report_next(&at, &line) && line.length == 12, "the first line");
    SAME_TEXT(line.name, "name", "by its name");
    OK(report_next(&at, &line) && report_next(&at, &line) && report_next(&at, &line), "the others");
    OK(strncmp(line.value, "12.045", line.length) == 0, "with their values");
    OK(report_next(&at, &line) && !line.name[0], "the end of the record");
    OK(!report_next(&at, &line), "and of all");
    strbuf_fini(&report);
}

static void others(void)
{
    const char *at = "word\n =\n1234567890123456789012345678901234567890 1\nx  \nlast 5";
    struct report_line line;
    OK(report_next(&at, &line) && line.name[0] == 'x' && line.length == 1,
       "lines that are none are passed over");
    OK(report_next(&at, &line) && line.length == 1 && *line.value == '5', "the last needs no end");
    OK(!report_next(&at, &line), "then it is over");
}

int main(void)
{
    TEST(round_trip);
    TEST(others);
    return tap_done();
}
