/* SPDX-License-Identifier: BSD-3-Clause */
/* Trace records byte by byte, as PVM 3.4.6 sends them. */
#include "wire/trace.h"

#include "tap.h"

#include <string.h>

/* |words| as they are on the wire; a text is given by its four bytes. */
static int is_written(const struct wr *wr, const uint32_t *words, size_t count)
{
    struct rd rd = rd_init(wr->bytes, wr->length);
    for (size_t i = 0; i < count; i++)
        if (rd_u32(&rd) != words[i])
            return 0;
    return rd_done(&rd);
}

#define IS_WRITTEN(wr, ...)                                                                        \
    is_written(wr, (const uint32_t[]){__VA_ARGS__},                                                \
               sizeof((const uint32_t[]){__VA_ARGS__}) / sizeof(uint32_t))

enum { TIME_S = 1797534540, TIME_US = 627888, TID = 0x40004 };

static struct trace_record record_of(uint32_t event, const struct trace_field *fields)
{
    return (struct trace_record){.event = event,
                                 .time_us = (int64_t)TIME_S * 1000000 + TIME_US,
                                 .tid = TID,
                                 .fields = fields};
}

static void test_with_and_without_names(void)
{
    const struct trace_field fields[] = {{TRACE_FIELD_MT, TRACE_INT, TID, NULL}, {0}};
    struct trace_record record = record_of(TRACE_mytid | TRACE_EXIT, fields);
    struct wr wr;
    wr_init(&wr);
    trace_write(&wr, &record);
    OK(IS_WRITTEN(&wr, (uint32_t)-5, 0x8000 | 26, 6, 0x6d797469, 0x64000000, 106, 6, TIME_S, 107, 6,
                  TIME_US, 88, 6, TID, 90, 6, TID, (uint32_t)-6),
       "the first record says names and types");
    wr_fini(&wr);
    wr_init(&wr);
    record.is_known = true;
    trace_write(&wr, &record);
    OK(IS_WRITTEN(&wr, (uint32_t)-7, 0x8000 | 26, TIME_S, TIME_US, TID, TID, (uint32_t)-8),
       "the next only values");
    wr_fini(&wr);
}

static void test_kinds_of_values(void)
{
    static const int tids[] = {5, 6};
    static const char *const names[] = {"ab", NULL};
    const struct trace_field fields[] = {
        {TRACE_FIELD_SE, TRACE_STRING, 0, "xyz"},
        {TRACE_FIELD_SW, TRACE_STRING, 0, NULL},
        {TRACE_FIELD_STL, TRACE_INT | TRACE_ARRAY, 2, tids},
        {TRACE_FIELD_NTL, TRACE_INT | TRACE_ARRAY, -3, tids},
        {TRACE_FIELD_MDL, TRACE_INT | TRACE_ARRAY, 9, NULL},
        {TRACE_FIELD_HNL, TRACE_STRING | TRACE_ARRAY, 2, names},
        {TRACE_FIELD_PDA, TRACE_LONG, -1, NULL},
        {0},
    };
    struct trace_record record = record_of(TRACE_spawn, fields);
    struct wr wr;
    wr_init(&wr);
    record.is_known = true;
    trace_write(&wr, &record);
    OK(IS_WRITTEN(&wr, (uint32_t)-7, 52, TIME_S, TIME_US, TID, 4, 0x78797a00, 1, 0, 2, 5, 6, 0, 0,
                  2, 3, 0x61620000, 1, 0, UINT32_MAX, (uint32_t)-8),
       "texts, arrays, and what is not there");
    wr_fini(&wr);
}

static void test_names(void)
{
    struct wr wr;
    wr_init(&wr);
    trace_write_names(&wr);
    EQUAL(wr.length, 4468, "the list of fields is as long as the original's");
    wr_fini(&wr);
    wr_init(&wr);
    trace_write_user(&wr, 1000001);
    EQUAL(wr.length, TRACE_USER_BYTES, "so is the head of a program's own event");
    wr_fini(&wr);
    EQUAL(trace_event_find("send"), 47, "an event by its name");
    EQUAL(trace_event_find("pvm_send"), 47, "or by that of the call");
    EQUAL(trace_event_find("pvm_"), -1, "or not at all");
    SAME_TEXT(trace_event_name(TRACE_EXIT | 47), "send", "a name, whatever the step");
    OK(!trace_event_name(109) && !trace_field_name(123), "none beyond the last");
}

int main(void)
{
    test_with_and_without_names();
    test_kinds_of_values();
    test_names();
    return tap_done();
}
