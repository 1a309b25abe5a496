/* SPDX-License-Identifier: BSD-3-Clause */
/* Decoding events from valid, truncated and invalid messages. */
#include "events.h"

#include "wire/packed.h"
#include "wire/trace.h"

enum { TID = 0x40001 };

static void write_send(struct wr *wr, uint32_t step, bool is_known, int tag)
{
    const struct trace_field entry[] = {{TRACE_FIELD_DST, TRACE_INT, 0x40002, NULL},
                                        {TRACE_FIELD_MC, TRACE_INT, tag, NULL},
                                        {0}};
    const struct trace_field exit[] = {{TRACE_FIELD_CC, TRACE_INT, tag, NULL}, {0}};
    const struct trace_record record = {.event = TRACE_send | step,
                                        .is_known = is_known,
                                        .time_us = 12000005,
                                        .tid = TID,
                                        .fields = step == TRACE_EXIT ? exit : entry};
    trace_write(wr, &record);
}

static void test_records(void)
{
    struct strbuf text;
    struct wr wr;
    strbuf_init(&text);
    wr_init(&wr);
    struct trc_reader *reader = trc_reader_create(tell_event, &text);
    trace_write_names(&wr);
    pack_int(&wr, TRACE_MARK_BUFFER);
    write_send(&wr, TRACE_ENTRY, false, 3);
    write_send(&wr, TRACE_EXIT, false, 0);
    write_send(&wr, TRACE_ENTRY, true, 4);
    pack_int(&wr, TRACE_MARK_BUFFER - 1);
    EQUAL(trc_read_message(reader, TID, wr.bytes, wr.length), 0, "a message with several records");
    SAME_TEXT(strbuf_text(&text),
              "send> 12.000005 t40001 DST=262146 MC=3\nsend< 12.000005 t40001 CC=0\n"
              "send> 12.000005 t40001 DST=262146 MC=4\n",
              "each is an event, with and without names");
    wr.length = 0;
    write_send(&wr, TRACE_ENTRY, true, 5);
    EQUAL(trc_read_message(reader, TID + 1, wr.bytes, wr.length), -1,
          "without names from another task: nobody knows its fields");
    trc_reader_destroy(reader);
    wr_fini(&wr);
    strbuf_fini(&text);
}

static void test_own_events(void)
{
    static const uint32_t items[] = {
        TRACE_INT, 5, TRACE_INT | TRACE_ARRAY, 2, 6, 7, TRACE_DOUBLE, 0x3ff80000, 0,
        TRACE_CPLX, 0x3f800000, 0x40000000, TRACE_BYTE, 0x61000000,
        TRACE_BYTE | TRACE_ARRAY, 3, 0x78797a00, TRACE_FLOAT | TRACE_ARRAY, 0};
    struct strbuf text;
    struct wr wr;
    strbuf_init(&text);
    wr_init(&wr);
    struct trc_reader *reader = trc_reader_create(tell_event, &text);
    trace_write_user(&wr, 3000004);
    for (size_t i = 0; i < ARRAY_LEN(items); i++)
        wr_u32(&wr, items[i]);
    pack_int(&wr, TRACE_MARK_USER - 1);
    EQUAL(trc_read_message(reader, TID, wr.bytes, wr.length), 0, "an event of the program's own");
    SAME_TEXT(strbuf_text(&text),
              "user_defined 3.000004 t40001 USR0=5 USR1=[6 7] USR2=1.50 USR3=[1.00 2.00] USR4=97 "
              "USR5='xyz' USR6=[]\n",
              "all types");
    int wrong = 0;
    for (size_t length = 1; length < wr.length; length++)
        wrong += trc_read_message(reader, TID, wr.bytes, length) == 0;
    EQUAL(wrong, 0, "cut anywhere it is damaged");
    trc_reader_destroy(reader);
    wr_fini(&wr);
    strbuf_fini(&text);
}

static void output(struct trc_reader *reader, int what, const char *bytes)
{
    struct wr wr;
    wr_init(&wr);
    pack_int(&wr, TID);
    pack_int(&wr, what);
    wr_bytes(&wr, bytes, strlen(bytes));
    trc_read_output(reader, wr.bytes, wr.length);
    wr_fini(&wr);
}

static void test_output_and_clocks(void)
{
    struct strbuf text;
    struct wr wr;
    strbuf_init(&text);
    wr_init(&wr);
    struct trc_reader *reader = trc_reader_create(tell_event, &text);
    trc_add_host(reader, 0x40000, "here", "LINUX64", 1000, 10000000, 2000000);
    write_send(&wr, TRACE_EXIT, false, 0);
    trc_read_message(reader, TID, wr.bytes, wr.length);
    output(reader, -2, "");
    output(reader, 7, "one\ntwo");
    output(reader, 5, " go\nx");
    output(reader, 0, "");
    SAME_TEXT(strbuf_text(&text),
              "host_add 10.000000 t40000 HN='here' HNA='here' HA='LINUX64' HSP=1000\n"
              "send< 14.000005 t40001 CC=0\n"
              "output 14.000005 t40001 OS='CREATION'\noutput 14.000005 t40001 OS='one'\n"
              "output 14.000005 t40001 OS='two go'\noutput 14.000005 t40001 OS='x'\n"
              "output 14.000005 t40001 OS='GOTEOF'\n",
              "lines are whole, times are by our clock");
    EQUAL(trc_read_output(reader, "\0\4\0\1\0\0\0\11abc", 11), -1, "less than was promised");
    trc_reader_destroy(reader);
    wr_fini(&wr);
    strbuf_fini(&text);
}

int main(void)
{
    test_records();
    test_own_events();
    test_output_and_clocks();
    return tap_done();
}
