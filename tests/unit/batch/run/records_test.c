/* SPDX-License-Identifier: BSD-3-Clause */
/* The codecs of records.def, with a member of each type. */
#include "run/protocol/block.h"

#include "tap.h"

static struct rd body_of(const struct strbuf *batch)
{
    struct rd rest = text_reader(batch);
    struct record record = {0};
    record_next(&rest, &record);
    return record.body;
}

static void test_round_trips(void)
{
    struct strbuf batch = {0};
    struct result sent = {.run_us = UINT64_MAX, .exit_status = -1, .is_cut = true}, got = {0};
    text_addf(&sent.reason, "cut");
    result_put(&batch, RECORD_RESULT, 1, &sent);
    OK(result_read(body_of(&batch), &got) && got.run_us == UINT64_MAX && got.exit_status == -1 &&
           got.is_cut && !got.is_cancelled && str_equal(got.reason.text, "cut"),
       "numbers, flags and texts arrive");

    struct hello hello;
    text_cut(&batch, 0);
    hello_put(&batch, RECORD_HELLO, 0, &(struct hello){.name = "north"});
    OK(hello_read(body_of(&batch), &hello) && str_equal(hello.name, "north") && !*hello.folder_mark,
       "and strings");

    struct delivery delivery;
    text_cut(&batch, 0);
    delivery_put(&batch, RECORD_BLOCK, 1, &(struct delivery){.bytes = rd_init("a\0b", 3)});
    const struct rd body = body_of(&batch);
    OK(delivery_read(body, &delivery) && rd_left(&delivery.ranges) == 0 &&
           rd_left(&delivery.bytes) == 3 && delivery.bytes.at[2] == 'b',
       "and bytes");

    size_t accepted = 0;
    for (size_t length = 0; length < rd_left(&body); length++)
        if (delivery_read(rd_init(body.at, length), &delivery))
            accepted++;
    EQUAL(accepted, 0, "a body that is cut short is refused");
    strbuf_fini(&batch);
    strbuf_fini(&sent.reason);
    strbuf_fini(&got.reason);
}

int main(void)
{
    TEST(test_round_trips);
    return tap_done();
}
