/* SPDX-License-Identifier: BSD-3-Clause */
/* The text of scripts. system/run/test_scripts.py lets real shells read it. */
#include "run/options/script.h"

#include "tap.h"

#include <string.h>

/* @ stands for |value|. Returns the problem, if there is one. */
static const char *written(const char *pattern, const char *value, enum script_form form)
{
    static char result[1024];
    struct script script = {0};
    struct strbuf text = {0}, problem = {0};
    for (const char *at = pattern; *at; at++) {
        if (*at == '@')
            script_add_value(&script, value, strlen(value));
        else
            script_add_text(&script, at, 1);
    }
    const bool is_refused = script_write(&script, form, &text, &problem) < 0;
    str_copy(result, sizeof(result), is_refused ? problem.text : text.text);
    script_fini(&script);
    strbuf_fini(&text);
    strbuf_fini(&problem);
    return result;
}

/* Job logs hold this form, so --resume depends on it. */
static void test_shown(void)
{
    SAME_TEXT(written("p @ \"@\" '@'", "a.b", SCRIPT_TO_SHOW), "p a.b \"a.b\" 'a.b'", "plain");
    SAME_TEXT(written("p @ \"@\" '@' # @", "a b", SCRIPT_TO_SHOW),
              "p 'a b' \"\"'a b'\"\" '''a b''' # 'a b'", "in quotes");
    SAME_TEXT(written("p @", "a'b", SCRIPT_TO_SHOW), "p 'a'\"'\"'b'", "a quote");
}

static void test_run(void)
{
    SAME_TEXT(written("p x@ \"@y\"", ";", SCRIPT_TO_RUN),
              "pvm_value1=';'; pvm_value2=';'; p x\"$pvm_value1\" \"${pvm_value2}y\"",
              "odd values are only in assignments");
}

static void test_limits(void)
{
    struct strbuf deep = {0};
    for (int i = 0; i < 100000; i++)
        text_addf(&deep, "%s", i % 2 ? "$(" : "(");
    text_addf(&deep, "@");
    OK(strstr(written(deep.text, "a b", SCRIPT_TO_RUN), "is refused"), "nesting has an end");
    OK(strstr(written("p <<A <<B <<C <<D <<E\nA\nB\nC\nD\n@\nE", "a b", SCRIPT_TO_RUN), "refused"),
       "so have the here-documents of a line");
    strbuf_fini(&deep);
}

int main(void)
{
    TEST(test_shown);
    TEST(test_run);
    TEST(test_limits);
    return tap_done();
}
