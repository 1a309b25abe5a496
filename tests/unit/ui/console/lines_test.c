/* SPDX-License-Identifier: BSD-3-Clause */
/* The output of several tasks in one stream: no byte is added or lost, and no line is split. */
#include "console/tasks/lines.h"

#include "tap.h"

#include <stdlib.h>
#include <string.h>

static struct strbuf written;
static struct lines lines;
static struct held a, b;

static void collect(void *context, const char *bytes, size_t length)
{
    strbuf_add(context, bytes, length);
}

static void begin(void)
{
    strbuf_fini(&written);
    strbuf_init(&written);
    lines = (struct lines){.write = collect, .context = &written};
}

static void add(struct held *held, const char *label, const char *text)
{
    lines_add(&lines, held, label, text, strlen(text));
}

static void test_order(void)
{
    begin();
    add(&a, "", "one\ntw");
    add(&b, "", "other\nend");
    add(&a, "", "o\n");
    lines_end(&lines, &b, false);
    SAME_TEXT(strbuf_text(&written), "one\nother\ntwo\nend", "a line waits for its end");
    begin();
    add(&a, "0: ", "one\n\ntw");
    add(&a, "0: ", "o");
    lines_end(&lines, &a, true);
    SAME_TEXT(strbuf_text(&written), "0: one\n0: \n0: two\n", "each line has one label");
}

static void test_prompt(bool is_terminal, const char *expected)
{
    begin();
    lines.is_terminal = is_terminal;
    add(&a, "", "n? ");
    lines_show(&lines, &a);
    add(&b, "", "other\nend");
    lines_show(&lines, &b);
    lines_end(&lines, &b, false);
    add(&a, "", "5\n");
    SAME_TEXT(strbuf_text(&written), expected, "others wait for a prompt, but not on a terminal");
}

static void test_long(const char *folder, bool has_file)
{
    enum { PIECES = 1000 };
    char piece[1001] = "";
    memset(piece, 'x', sizeof(piece) - 1);
    setenv("TMPDIR", folder, 1);
    begin();
    for (int i = 0; i < PIECES; i++)
        add(&a, "", piece);
    EQUAL(a.text.length < 2 * (size_t)LINES_MEMORY_BYTES, has_file, "a file holds it, if any can");
    add(&b, "", "b\n");
    add(&a, "", "\n");
    OK(written.length == 3 + PIECES * strlen(piece) &&
           strspn(written.text + 2, "x") == PIECES * strlen(piece) && !lines.has_lost,
       "a long line is whole");
}

static void test_last_lines(void)
{
    struct strbuf kept = {0};
    lines_keep_last(&kept, "one\nt\0o\n", 8, 10);
    SAME_TEXT(kept.text, "one\nt\032o\n", "a NUL does not end the last lines");
    lines_keep_last(&kept, "three\n", 6, 10);
    SAME_TEXT(kept.text, "t\032o\nthree\n", "whole lines are dropped");
    lines_keep_last(&kept, "a very long line\n", 17, 10);
    SAME_TEXT(kept.text, "long line\n", "of a line beyond the limit the end stays");
    strbuf_fini(&kept);
}

int main(void)
{
    test_last_lines();
    test_order();
    test_prompt(false, "n? 5\nother\nend");
    test_prompt(true, "n? other\nend5\n");
    test_long("", true);
    test_long("/dev/null", false);
    strbuf_fini(&written);
    return tap_done();
}
