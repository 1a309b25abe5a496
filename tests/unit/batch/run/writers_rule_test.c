/* SPDX-License-Identifier: BSD-3-Clause */
/* The rule for jobs that write the same file, by the habits of real programs. */
#include "run/storing/writers_rule.h"

#include "base/each.h"
#include "tap.h"

enum {
    APPEND = USE_CHANGES | USE_APPENDS,
    OVERWRITE = USE_CHANGES | USE_REPLACES,
    COUNT = OVERWRITE | USE_READS,
    MAKE_INDEX = OVERWRITE | USE_MISSES,
    WRITE_HEADER = MAKE_INDEX | USE_APPENDS,
    COPY = USE_CHANGES | USE_MISSES | USE_CLAIMS,
    INSERT_ROW = USE_CHANGES | USE_READS | USE_LOCKS
};

enum start { ABSENT, EMPTY, FILLED };

static struct writer writer_with(unsigned uses, enum start start)
{
    return (struct writer){uses, start != ABSENT, start == FILLED};
}

static void test_returned_files(void)
{
    static const struct story {
        unsigned uses;
        enum start start;
        enum ours ours;
        bool has_rival;
        enum writers_verdict verdict;
        const char *text;
    } stories[] = {
        {0, FILLED, OURS_STORED, true, WRITERS_USUAL, "a job of an earlier release"},
        {APPEND, FILLED, OURS_STORED, true, WRITERS_JOIN, "appends are joined"},
        {APPEND, ABSENT, OURS_EQUAL, true, WRITERS_JOIN, "also equal lines"},
        {APPEND, ABSENT, OURS_OLDER, false, WRITERS_JOIN, "also if the copy lacks the file"},
        {APPEND | USE_LOCKS, EMPTY, OURS_STORED, true, WRITERS_JOIN, "also under a lock"},
        {APPEND | USE_FINDS, FILLED, OURS_STORED, true, WRITERS_JOIN, "the header is there"},
        {APPEND | USE_FINDS, EMPTY, OURS_STORED, true, WRITERS_CONFLICT, "a header by test -s"},
        {APPEND | USE_READS, FILLED, OURS_AS_SENT, false, WRITERS_JOIN, "one reads and appends"},
        {APPEND | USE_READS, FILLED, OURS_STORED, true, WRITERS_CONFLICT, "several do"},
        {WRITE_HEADER, ABSENT, OURS_EQUAL, true, WRITERS_CONFLICT, "a header and equal rows"},
        {WRITE_HEADER, ABSENT, OURS_OLDER, false, WRITERS_CONFLICT, "a header in an ignored file"},
        {OVERWRITE, FILLED, OURS_STORED, false, WRITERS_USUAL, "all overwrite a log"},
        {OVERWRITE, FILLED, OURS_STORED, true, WRITERS_CONFLICT, "one overwrites others' lines"},
        {COUNT, FILLED, OURS_AS_SENT, false, WRITERS_USUAL, "one job counts"},
        {COUNT, FILLED, OURS_EQUAL, true, WRITERS_CONFLICT, "two count to the same number"},
        {COUNT, FILLED, OURS_UNKNOWN, false, WRITERS_CONFLICT, "a job here has counted too"},
        {COUNT, FILLED, OURS_OTHER_FAILURE, true, WRITERS_CONFLICT, "so has a job that failed"},
        {MAKE_INDEX, ABSENT, OURS_EQUAL, true, WRITERS_USUAL, "all make the same index"},
        {MAKE_INDEX, ABSENT, OURS_STORED, true, WRITERS_CONFLICT, "each makes another"},
        {MAKE_INDEX, ABSENT, OURS_UNKNOWN, false, WRITERS_USUAL, "a job here is still making it"},
        {COPY, ABSENT, OURS_EQUAL, true, WRITERS_CONFLICT, "two claim a name"},
        {COPY, ABSENT, OURS_OLDER, false, WRITERS_USUAL, "cp writes an ignored output again"},
        {COPY | USE_REPLACES, FILLED, OURS_STORED, false, WRITERS_USUAL, "all unpack an archive"},
        {INSERT_ROW, ABSENT, OURS_EQUAL, true, WRITERS_CONFLICT, "two make equal databases"},
        {INSERT_ROW, ABSENT, OURS_OLDER, false, WRITERS_CONFLICT, "the database is ignored"}};
    ARRAY_EACH(story, stories, ARRAY_LEN(stories)) {
        const struct writers_facts facts = {.writer = writer_with(story->uses, story->start),
                                            .ours = story->ours,
                                            .has_rival = story->has_rival,
                                            .can_join = true};
        EQUAL(writers_decide(&facts), story->verdict, story->text);
    }
}

static void test_all_facts(void)
{
    unsigned lost_count = 0, unwaived_count = 0, false_join_count = 0;
    for (unsigned number = 0; number < OURS_COUNT << 12; number++) {
        const unsigned uses = (number & 0xff) | USE_CHANGES;
        const struct writers_facts facts = {
            .writer = writer_with(uses, number & 0x100 ? FILLED : ABSENT),
            .has_rival = number & 0x200,
            .can_join = number & 0x400,
            .is_waived = number & 0x800,
            .ours = number >> 12};
        const enum writers_verdict verdict = writers_decide(&facts);
        const bool only_appends = uses & USE_APPENDS && !(uses & USE_REPLACES);
        if (verdict == WRITERS_USUAL && (only_appends || uses & USE_READS) && facts.has_rival &&
            !facts.is_waived && !writers_knows_ours(&facts))
            lost_count++;
        if (verdict == WRITERS_CONFLICT && facts.is_waived)
            unwaived_count++;
        if (verdict == WRITERS_JOIN && !(only_appends && facts.can_join))
            false_join_count++;
    }
    EQUAL(lost_count, 0, "no append or update is set aside in silence");
    EQUAL(unwaived_count, 0, "--per-host waives every conflict");
    EQUAL(false_join_count, 0, "only appends are joined");
}

static void test_blocked_name(void)
{
    const struct writers_facts facts = {
        .writer = writer_with(OVERWRITE, ABSENT), .ours = OURS_UNKNOWN, .is_blocked = true};
    EQUAL(writers_decide(&facts), WRITERS_CONFLICT, "a result that cannot get its name");
}

static void test_removals(void)
{
    struct writers_facts facts = {.writer = writer_with(OVERWRITE, FILLED), .ours = OURS_ABSENT};
    OK(!writers_removal_conflicts(&facts), "all remove a stale file");
    facts.writer.uses = COUNT;
    facts.has_rival = true;
    OK(writers_removal_conflicts(&facts), "two take the same item from a queue");
    facts.ours = OURS_AS_SENT;
    OK(!writers_removal_conflicts(&facts), "one does");
}

static void test_jobs_in_place(void)
{
    struct in_place_facts facts = {.writer = writer_with(COUNT, FILLED), .is_equal = true};
    OK(!writers_in_place_conflicts(&facts), "a job counts on from a returned number");
    facts.has_overlap = true;
    OK(writers_in_place_conflicts(&facts), "that number has come while it ran");
    facts.writer = writer_with(MAKE_INDEX, ABSENT);
    OK(!writers_in_place_conflicts(&facts), "it has made the index that came back");
    facts.writer = writer_with(APPEND, FILLED);
    OK(!writers_in_place_conflicts(&facts), "it appends among others");
    facts.is_beside = true;
    OK(writers_in_place_conflicts(&facts), "its lines have kept out another job's version");
}

int main(void)
{
    TEST(test_returned_files);
    TEST(test_all_facts);
    TEST(test_blocked_name);
    TEST(test_removals);
    TEST(test_jobs_in_place);
    return tap_done();
}
