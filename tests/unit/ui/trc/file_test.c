/* SPDX-License-Identifier: BSD-3-Clause */
/* Trace files: written as PVM 3.4's tracer does, and read again; its own files too. */
#include "events.h"

static const long long ints[] = {5, 6};
static const double reals[] = {1.5, -2};
static const char *const texts[] = {"a \"b\";; c", "d"};

static const struct trc_field every_type[] = {
    {.name = "MC", .text = "Message Code", .type = TRC_INT, .count = 1, .ints = ints},
    {.name = "MDL", .text = "List", .type = TRC_INT, .is_array = 1, .count = 2, .ints = ints},
    {.name = "GN", .text = "Name", .type = TRC_TEXT, .count = 1, .texts = texts},
    {.name = "HNL", .text = "Names", .type = TRC_TEXT, .is_array = 1, .count = 2, .texts = texts},
    {.name = "USR0", .text = "0", .type = TRC_DOUBLE, .is_array = 1, .count = 2, .reals = reals},
    {.name = "USR1", .text = "1", .type = TRC_FLOAT, .count = 1, .reals = reals},
    {.name = "USR2", .text = "2", .type = TRC_CHAR, .count = 1, .ints = (const long long[]){'z'}},
    {.name = "USR3", .text = "3", .type = TRC_INT, .is_array = 1, .count = 0, .ints = ints},
};

static struct trc_event event_of(enum trc_step step, int fields)
{
    return (struct trc_event){.name = "send", .number = 47, .step = step, .time_us = 7000008,
                              .tid = 0x40001, .field_count = fields, .fields = every_type};
}

static void test_as_the_original_writes(void)
{
    struct trc_writer *writer = trc_writer_create(TRC_FILE, "today", "a test");
    const struct trc_event in = event_of(TRC_ENTERED, 1), out = event_of(TRC_LEFT, 0);
    size_t length;
    trc_write(writer, &in);
    trc_write(writer, &in);
    trc_write(writer, &out);
    SAME_TEXT(trc_writer_take(writer, &length),
              "/*\n * \"Creation Date\" \"today\"\n * \"Machine\" \"a test\"\n */ ;;\n\n"
              "\n#1094: \"send(0.0)\"\n{\n\t// \"TS\" \"Time Seconds\"\n\tint \"TS\";\n"
              "\t// \"TU\" \"Time Microseconds\"\n\tint \"TU\";\n\t// \"TID\" \"Task ID\"\n"
              "\tint \"TID\";\n\t// \"MC\" \"Message Code\"\n\tint \"MC\";\n};;\n\n"
              "\"send(0.0)\" { 7, 8, 262145, 5 };;\n\"send(0.0)\" { 7, 8, 262145, 5 };;\n"
              "\n#2095: \"send(1.1)\"\n{\n\t// \"TS\" \"Time Seconds\"\n\tint \"TS\";\n"
              "\t// \"TU\" \"Time Microseconds\"\n\tint \"TU\";\n\t// \"TID\" \"Task ID\"\n"
              "\tint \"TID\";\n};;\n\n\"send(1.1)\" { 7, 8, 262145 };;\n",
              "a description before the first of a kind");
    trc_writer_destroy(writer);
}

static int read_back(const char *file, struct strbuf *events)
{
    struct trc_reader *reader = trc_reader_create(tell_event, events);
    const int line = trc_read_file(reader, file, strlen(file));
    trc_reader_destroy(reader);
    return line;
}

static void test_there_and_back(void)
{
    struct trc_writer *writer = trc_writer_create(TRC_FILE, "", "");
    const struct trc_event event = event_of(TRC_HAPPENED, ARRAY_LEN(every_type));
    struct strbuf events;
    size_t length;
    strbuf_init(&events);
    trc_write(writer, &event);
    trc_write_end(writer);
    EQUAL(read_back(trc_writer_take(writer, &length), &events), 0, "every type can be read again");
    SAME_TEXT(strbuf_text(&events),
              "send 7.000008 t40001 MC=5 MDL=[5 6] GN='a 'b';: c' HNL=['a 'b';: c' 'd'] "
              "USR0=[1.50 -2.00] USR1=1.50 USR2=122 USR3=[]\n",
              "and is what it was, but for what the format cannot say");
    trc_writer_destroy(writer);
    strbuf_fini(&events);
}

#define OUTPUT_KIND                                                                                \
    "#1808: \"output(0)\"\n{\n\tint \"TID\";\n\tint \"TS\";\n\tchar \"OS\"[];\n};;\n"

static void test_what_others_write(void)
{
    struct strbuf events;
    strbuf_init(&events);
    EQUAL(read_back(OUTPUT_KIND "\"output(0)\" { 3, 7, [6] { \"a\"b\"c\" } };;\n", &events), 0,
          "quotes as PVM's tracer leaves them");
    SAME_TEXT(strbuf_text(&events), "output 7.000000 t3 OS='a\"b\"c'\n", "the length says the end");
    strbuf_fini(&events);
    strbuf_init(&events);
    EQUAL(read_back(OUTPUT_KIND "\"output(0)\" { 3, seven };;\n"
                                "\"output(0)\" { 4, 7, [2] { \"a\" } };;\n", &events),
          7, "the line of a record that makes no sense");
    SAME_TEXT(strbuf_text(&events), "output 7.000000 t4 OS='a'\n", "what follows is read");
    EQUAL(read_back("\"output(0)\" { 3 };;", &events), 1, "a record of an unknown kind");
    EQUAL(read_back("#1: \"a\"\n{ int \"b\";", &events), 2, "a description without its end");
    EQUAL(read_back(OUTPUT_KIND "\"output(0)\" { 3, 7, [999999999] { \"a\" } };;", &events), 7,
          "a length that cannot be");
    strbuf_fini(&events);
}

int main(void)
{
    test_as_the_original_writes();
    test_there_and_back();
    test_what_others_write();
    return tap_done();
}
