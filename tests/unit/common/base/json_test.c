/* SPDX-License-Identifier: BSD-3-Clause */
/* The writer sets commas and quotes. Strings are valid for any input, and survive a round trip. */
#include "base/json.h"

#include "tap.h"

#include <stdbool.h>

static const char *written(struct strbuf *sb, const char *text)
{
    strbuf_fini(sb);
    json_add_text(sb, text);
    return strbuf_text(sb);
}

static void writing(void)
{
    struct strbuf sb;
    strbuf_init(&sb);
    SAME_TEXT(written(&sb, ""), "\"\"", "nothing");
    SAME_TEXT(written(&sb, "a \"b\" \\ c"), "\"a \\\"b\\\" \\\\ c\"", "marks and backslashes");
    SAME_TEXT(written(&sb, "a\tb\nc\x01\x7f"), "\"a\\tb\\nc\\u0001\\u007f\"", "control characters");
    SAME_TEXT(written(&sb, "gr\xc3\xbc\xc3\x9f \xe2\x82\xac \xf0\x9f\x98\x80"),
              "\"gr\xc3\xbc\xc3\x9f \xe2\x82\xac \xf0\x9f\x98\x80\"", "UTF-8 stays");
    SAME_TEXT(written(&sb, "\xfc|\xc3|\xe2\x82|\xc0\xaf|\xed\xa0\x80"),
              "\"\\ufffd|\\ufffd|\\ufffd\\ufffd|\\ufffd\\ufffd|\\ufffd\\ufffd\\ufffd\"",
              "what is none does not: other encodings, torn ones, overlong ones, halves of pairs");
    strbuf_fini(&sb);
}

static void objects_and_lists(void)
{
    struct strbuf sb = {0};
    json_addf(&sb, "{host:%s load:%.2f up:%c tasks:['t%x' null] none:{} deep:[[] [%c]]}", "a\"{",
              0.5, 1, 0x40002, 0);
    SAME_TEXT(strbuf_text(&sb),
              "{\"host\":\"a\\\"{\",\"load\":0.50,\"up\":true,\"tasks\":[\"t40002\",null],"
              "\"none\":{},\"deep\":[[],[false]]}",
              "all kinds of values");
    strbuf_fini(&sb);
    json_addf(&sb, "[%d %u %ld %zu %llu '%016llx' %.6g]", -1, ~0u, -2L, (size_t)3, ~0ull,
              1ull << 40, 1e-7);
    SAME_TEXT(strbuf_text(&sb),
              "[-1,4294967295,-2,3,18446744073709551615,\"0000010000000000\",1e-07]",
              "numbers of each width");
    strbuf_fini(&sb);
}

static void in_pieces(void)
{
    const char *volatile none = NULL;
    struct strbuf sb = {0};
    json_addf(&sb, "{gone:%s %s:[", none, "a\n");
    json_insert(&sb, NULL, "", 0);
    json_addf(&sb, "%s:%d %s", none, 1, "");
    json_insert(&sb, NULL, "2,3 and more", 3);
    json_addf(&sb, "] late:");
    json_add_text(&sb, "b");
    json_insert(&sb, "empty", "", 0);
    json_insert(&sb, "raw", "{}", 2);
    json_addf(&sb, "}");
    SAME_TEXT(strbuf_text(&sb), "{\"a\\n\":[1,\"\",2,3],\"late\":\"b\",\"raw\":{}}",
              "what is left out leaves no name and no comma");
    strbuf_fini(&sb);
}

static void reading(void)
{
    static const char *const texts[] = {"", "a \"b\" \\ c", "a\tb\nc\x01", "gr\xc3\xbc\xc3\x9f"};
    static const char *const bad[] = {"",         "abc",        "\"abc",    "\"a\\",
                                      "\"a\\x\"", "\"a\\u12\"", "\"a\\u12", "12"};
    struct strbuf json, text;
    strbuf_init(&json);
    strbuf_init(&text);
    for (size_t i = 0; i < ARRAY_LEN(texts); i++) {
        strbuf_fini(&text);
        const char *end = json_read_text(written(&json, texts[i]), &text);
        OK(end && !*end, "reads what was written, to its end");
        SAME_TEXT(strbuf_text(&text), texts[i], "as it was");
    }
    strbuf_fini(&text);
    OK(json_read_text("\"\\u00fc\\u20ac\\ud83d\" x", &text) != NULL, "code points are read");
    SAME_TEXT(strbuf_text(&text), "\xc3\xbc\xe2\x82\xac\xef\xbf\xbd", "as UTF-8");
    for (size_t i = 0; i < ARRAY_LEN(bad); i++)
        OK(!json_read_text(bad[i], &text), "what is no string is refused");
    strbuf_fini(&json);
    strbuf_fini(&text);
}

int main(void)
{
    TEST(writing);
    TEST(objects_and_lists);
    TEST(in_pieces);
    TEST(reading);
    return tap_done();
}
