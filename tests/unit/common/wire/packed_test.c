/* SPDX-License-Identifier: BSD-3-Clause */
/* Items as programs pack them. */
#include "wire/packed.h"

#include "base/mem.h"
#include "tap.h"

static void test_there_and_back(void)
{
    static const char *const some[] = {"", "four", "eights"};
    const struct wire_texts texts = {3, some};
    struct arena arena;
    struct wr wr;
    arena_init(&arena);
    wr_init(&wr);
    pack_int(&wr, -2);
    pack_text(&wr, "abc");
    OK(wr.length == 12 && !memcmp(wr.bytes, "\xff\xff\xff\xfe\0\0\0\4abc", 12), "as XDR has it");
    pack_texts(&wr, &texts);
    struct rd rd = rd_init(wr.bytes, wr.length);
    EQUAL(unpack_int(&rd), -2, "an int");
    SAME_TEXT(unpack_text(&rd), "abc", "a text");
    const struct wire_texts back = unpack_texts(&rd, &arena);
    OK(back.count == 3 && rd_done(&rd), "several");
    SAME_TEXT(back.items[2], "eights", "each as it was");
    for (size_t length = 0; length < wr.length; length++) {
        rd = rd_init(wr.bytes, length);
        unpack_int(&rd);
        unpack_text(&rd);
        const struct wire_texts cut = unpack_texts(&rd, &arena);
        if (rd_ok(&rd) || cut.count)
            OK(false, "a message that is cut is bad");
    }
    wr_fini(&wr);
    arena_fini(&arena);
}

static void test_texts_that_cannot_be(void)
{
    static const uint8_t no_nul[] = {0, 0, 0, 2, 'a', 'b', 0, 0, 0, 0, 0, 7};
    static const uint8_t too_long[] = {0xff, 0xff, 0xff, 0xff, 'a', 0, 0, 0};
    struct rd rd = rd_init(no_nul, sizeof(no_nul));
    SAME_TEXT(unpack_text(&rd), "", "without its NUL a text is none");
    EQUAL(unpack_int(&rd), 7, "but what follows is found");
    rd = rd_init(too_long, sizeof(too_long));
    SAME_TEXT(unpack_text(&rd), "", "longer than the message");
    OK(!rd_ok(&rd), "is bad");
}

int main(void)
{
    TEST(test_there_and_back);
    TEST(test_texts_that_cannot_be);
    return tap_done();
}
