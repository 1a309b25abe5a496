/* SPDX-License-Identifier: BSD-3-Clause */
/* Where streams are cut, whatever the pieces in which they arrive. */
#include "run/input/cutter.h"
#include "tap.h"

struct example {
    const char *what, *end, *start;
    uint64_t block_bytes, records, lines;
    bool is_csv;
    const char *blocks; /* each ends with | */
};

static const struct example examples[] = {
    {"a block ends with the last record that fits", "\\n", "", 5, 0, 0, false,
     "a\nb\n|c\nd\n|e\n|"},
    {"the rest is one block", "\\n", "", 5, 0, 0, false, "a\nb\n|c\nd|"},
    {"but not if it fills a step", "\\n", "", 3, 0, 0, false, "a\n|b|"},
    {"a long record makes the steps longer", "\\n", "", 2, 0, 0, false, "abc\n|d\ne\n|f\n|"},
    {"a record may have only a start", "", ">", 5, 0, 0, false, ">a>b|>c>d|"},
    {"end and start must meet", ";", "x", 6, 0, 0, false, "xa;b;|xc;|"},
    {"without separators bytes are counted", "", "", 3, 0, 0, false, "abc|def|g|"},
    {"records are counted", "\\n", "", 1, 2, 0, false, "a\nb\n|c\nd\n|e|"},
    {"a separator at the first byte is not", "\\n", "", 9, 1, 0, false, "a\n|\nb\n|"},
    {"a record may be lines", "\\n", "", 9, 0, 2, false, "a\nb\nc\nd\n|e\nf\n|g\n|"},
    {"and those are counted too", "\\n", "", 99, 2, 2, false, "1\n2\n3\n4\n|5\n|"},
    {"quotes keep a row together", "\\n", "", 6, 0, 0, true, "a\n|\"b\nc\"\n|d\n|"},
    {"no bytes give no block", "\\n", "", 6, 0, 0, false, ""},
};

static struct strbuf cut(const struct cutter_rules *rules, const char *blocks, size_t piece_bytes)
{
    struct strbuf stream = {0}, result = {0};
    struct cutter cutter;
    struct piece piece;
    for (const char *at = blocks; *at; at++)
        text_add(&stream, at, *at != '|');
    cutter_init(&cutter, rules);
    for (size_t at = 0; !cutter.has_ended; at += piece_bytes) {
        cutter.has_ended = at >= stream.length;
        if (!cutter.has_ended)
            cutter_add(&cutter, stream.text + at, MIN_OF(piece_bytes, stream.length - at));
        while (cutter_next(&cutter, &piece))
            text_addf(&result, "%.*s%s", (int)piece.length, piece.bytes,
                      piece.ends_block ? "|" : "");
    }
    cutter_fini(&cutter);
    strbuf_fini(&stream);
    return result;
}

static void cuts_the_examples(void)
{
    for (const struct example *row = examples; row < examples + ARRAY_LEN(examples); row++) {
        struct cutter_rules rules = {.block_bytes = row->block_bytes,
                                     .records = row->records,
                                     .lines = row->lines,
                                     .is_csv = row->is_csv};
        struct strbuf got = {0};
        separator_parse(&rules.end, row->end);
        separator_parse(&rules.start, row->start);
        for (size_t piece_bytes = 1; piece_bytes < 20; piece_bytes++) {
            strbuf_fini(&got);
            got = cut(&rules, row->blocks, piece_bytes);
            if (!str_equal(strbuf_text(&got), row->blocks))
                break;
        }
        SAME_TEXT(strbuf_text(&got), row->blocks, row->what);
        strbuf_fini(&got);
        strbuf_fini(&rules.end);
        strbuf_fini(&rules.start);
    }
}

static void holds_no_block(void)
{
    struct cutter_rules rules = {.block_bytes = 1 << 30};
    struct cutter cutter;
    struct piece piece;
    separator_parse(&rules.end, "\\0\\\\");
    OK(rules.end.length == 2 && memcmp(rules.end.text, "\0\\", 2) == 0, "escapes are understood");
    cutter_init(&cutter, &rules);
    for (int i = 0; i < 10000; i++) {
        cutter_add(&cutter, "record\0\\", 8);
        while (cutter_next(&cutter, &piece))
            continue;
    }
    OK(cutter.buffer.length <= 16, "whole records are given at once");
    cutter_fini(&cutter);
    strbuf_fini(&rules.end);
}

int main(void)
{
    TEST(cuts_the_examples);
    TEST(holds_no_block);
    return tap_done();
}
