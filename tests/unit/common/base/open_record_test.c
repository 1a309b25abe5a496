/* SPDX-License-Identifier: BSD-3-Clause */
/* The table of base/open_record.h. system/watch/test_recorder.py has the flags of real calls. */
#include "base/open_record.h"

#include "base/str.h"
#include "tap.h"

#include <stdlib.h>
#include <string.h>

static struct open_record *record;

static void begin(uint32_t site_count)
{
    free(record);
    record = calloc(1, OPEN_RECORD_BYTES_MIN);
    open_record_init(record, 0, site_count);
}

static struct open_entry *use(const char *name, enum open_event event)
{
    struct open_entry *entry = open_record_find(record, OPEN_RECORD_BYTES_MIN, name, strlen(name));
    if (entry)
        open_entry_note(record, entry, event, 1);
    return entry;
}

static size_t count_changed(uint32_t since)
{
    size_t count = 0;
    for (const struct open_entry *entry = nullptr;
         (entry = open_record_next_changed(record, entry, since));)
        count++;
    return count;
}

static void test_full_record(void)
{
    char name[32];
    size_t added = 0;
    begin(0);
    while (str_format(name, sizeof(name), "%zu", added) && use(name, OPEN_MISSES))
        added++;
    OK(added > 100 && count_changed(0) == added, "a full record lists all its names");
    OK(use("7", OPEN_READS) == open_record_lookup(record, "7"), "and still finds them");
    record->busy_count = 1;
    OK(!open_record_empty(record), "it is not emptied under a writer");
    record->busy_count = 0;
    OK(open_record_empty(record) && !open_record_next(record, nullptr) &&
           !open_record_lookup(record, "7") && use("8", OPEN_READS)->flags & OPEN_HAS_READ,
       "an emptied record begins anew");
}

static void test_news(void)
{
    begin(0);
    use("a", OPEN_READS);
    use("b", OPEN_READS);
    open_record_find(record, OPEN_RECORD_BYTES_MIN, "unused", strlen("unused"));
    OK(count_changed(0) == 2 && !open_record_lookup(record, "unused"), "only uses are seen");
    const uint32_t since = record->change_count, tick = record->tick;
    use("a", OPEN_READS);
    OK(record->change_count == since && record->tick > tick, "a repeated use is no news");
    use("b", OPEN_APPENDS);
    EQUAL(count_changed(since), 1, "another kind of use is");
    open_record_note_gap(record, OPEN_GAP_SETUID, "first");
    open_record_note_gap(record, OPEN_GAP_NO_ROOM, "second");
    OK(record->gap == OPEN_GAP_SETUID && str_equal(record->gap_program, "first"),
       "the first gap is kept");
}

static void test_order(void)
{
    begin(2);
    use("/outside", OPEN_READS);
    EQUAL(record->version, 0, "a use outside does not move the clock");
    use("file", OPEN_MAY_WRITE);
    open_record_learn(record, 1, 5);
    const struct open_entry *entry = use("file", OPEN_OVERWRITES);
    EQUAL(entry->clocks[OPEN_UNCHANGED * 2 + 1], 5, "a write that is seen has its own moment");
    struct open_entry *streamed = use("streamed", OPEN_MAY_WRITE);
    open_record_learn(record, 1, 6);
    open_entry_compare(record, streamed, (struct open_file_state){1, 1, 1}, 1);
    OK(streamed->flags & OPEN_HAS_WRITTEN && streamed->clocks[OPEN_UNCHANGED * 2 + 1] == 5,
       "one that is found later may be as early as the opening");
}

int main(void)
{
    test_full_record();
    test_news();
    test_order();
    free(record);
    return tap_done();
}
