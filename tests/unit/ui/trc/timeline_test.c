/* SPDX-License-Identifier: BSD-3-Clause */
/* Timelines: slices, texts as JSON has them, and arrows that find their other end. */
#include "events.h"

#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

enum { A = 0x40001, B = 0x80001 };

static struct trc_field number(const char *name, const long long *value)
{
    return (struct trc_field){
        .name = name, .text = name, .type = TRC_INT, .count = 1, .ints = value};
}

static void message(struct trc_writer *writer, bool is_sent, int tid, long long other,
                    long long tag)
{
    static const long long context = 0;
    const struct trc_field fields[] = {number(is_sent ? "DST" : "SRC", &other), number("MC", &tag),
                                       number("MCX", &context)};
    const struct trc_event event = {.name = is_sent ? "send" : "recv",
                                    .step = is_sent ? TRC_ENTERED : TRC_LEFT,
                                    .tid = tid,
                                    .field_count = ARRAY_LEN(fields),
                                    .fields = fields};
    trc_write(writer, &event);
}

/* The |number|th arrow end of |phase| in |text|; 0 = there is none. */
static unsigned long long arrow(const char *text, const char *phase, int number)
{
    char entry[32];
    str_format(entry, sizeof(entry), "{\"ph\":\"%s\"", phase);
    const char *at = strstr(text, entry);
    while (at && number-- > 0)
        at = strstr(at + 1, entry);
    const char *id = at ? strstr(at, "\"id\":") : NULL;
    return id ? strtoull(id + 5, NULL, 10) : 0;
}

static void test_arrows(void)
{
    struct trc_writer *writer = trc_writer_create(TRC_TIMELINE, "", "");
    size_t length;
    message(writer, false, B, A, 5); /* its sender tells later */
    message(writer, true, A, B, 5);
    message(writer, true, A, B, 6);
    message(writer, true, A, B, 5);
    message(writer, false, B, A, 5);
    message(writer, false, B, A, 6);
    message(writer, true, A, -1111, 5); /* to a tracer */
    const char *text = trc_writer_take(writer, &length);
    OK(arrow(text, "s", 0) && arrow(text, "s", 0) == arrow(text, "f", 0), "the first of a tag");
    EQUAL(arrow(text, "s", 2), arrow(text, "f", 1), "the second");
    EQUAL(arrow(text, "s", 1), arrow(text, "f", 2), "another tag");
    OK(arrow(text, "s", 0) != arrow(text, "s", 1) && arrow(text, "s", 0) != arrow(text, "s", 2),
       "no two are the same");
    EQUAL(arrow(text, "s", 3), 0, "events of the program's own are no messages");
    trc_writer_destroy(writer);
}

static void test_a_multicast(void)
{
    static const long long to[] = {A, B, 0xc0001}, tag = 3, source = A;
    const struct trc_field fields[] = {
        {.name = "MDL", .text = "", .type = TRC_INT, .is_array = 1, .count = 3, .ints = to},
        number("MC", &tag)};
    const struct trc_event event = {.name = "mcast", .step = TRC_ENTERED, .tid = A,
                                    .field_count = 2, .fields = fields};
    struct trc_writer *writer = trc_writer_create(TRC_TIMELINE, "", "");
    size_t length;
    trc_write(writer, &event);
    message(writer, false, B, source, tag);
    const char *text = trc_writer_take(writer, &length);
    EQUAL(arrow(text, "s", 0), arrow(text, "f", 0), "an arrow to each");
    OK(arrow(text, "s", 1) && !arrow(text, "s", 2), "but to the sender itself");
    trc_writer_destroy(writer);
}

static void test_texts(void)
{
    static const char *const words = "a\"\\\n\xc3\xa4\xff\xe0\x80\x80";
    const struct trc_field fields[] = {
        {.name = "OS", .text = "said", .type = TRC_TEXT, .count = 1, .texts = &words}};
    const struct trc_event event = {.name = "output", .time_us = 5, .tid = A, .field_count = 1,
                                    .fields = fields};
    struct trc_writer *writer = trc_writer_create(TRC_TIMELINE, "", "");
    size_t length;
    trc_write(writer, &event);
    trc_write(writer, &event);
    trc_write_end(writer);
#define ENTRY                                                                                      \
    "\n{\"ph\":\"i\",\"pid\":1,\"tid\":262145,\"name\":\"output\",\"ts\":5,\"s\":\"t\",\"args\":"  \
    "{\"said\":\"a\\\"\\\\\\n\xc3\xa4\\ufffd\\ufffd\\ufffd\\ufffd\"}}"
    SAME_TEXT(trc_writer_take(writer, &length), "{\"traceEvents\":[" ENTRY "," ENTRY "\n]}\n",
              "quotes, lines, UTF-8, and what is none");
    trc_writer_destroy(writer);
}

int main(void)
{
    test_arrows();
    test_a_multicast();
    test_texts();
    return tap_done();
}
