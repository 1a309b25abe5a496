/* SPDX-License-Identifier: BSD-3-Clause */
/* The rule by which programs travel, and their descriptions. */
#include "base/program.h"

#include "base/mem.h"
#include "base/rng.h"
#include "tap.h"

static struct program sample(void)
{
    return (struct program){.copy = PROGRAM_COPY_ON,
                            .kind = "x86_64",
                            .count = 2,
                            .files = {{"/home/ada/a b\n", "/home/ada/a b\n", 10, 1, -2, 3, {4}},
                                      {"libx.so", "/home/ada/lib/libx.so", 20, 5, 6, 7, {8}}}};
}

static void test_rule(void)
{
    enum { OWN = PROGRAM_RUN_OWN, WARN = PROGRAM_RUN_OWN_AND_WARN, COPY = PROGRAM_RUN_COPY };
    static const struct {
        const char *name, *kind;
        enum program_copy copy;
        bool may_copy;
        int verdicts[4]; /* absent, same, lacks a library, differs */
    } rows[] = {
        {"usually", "x86_64", PROGRAM_COPY_ON, true, {COPY, OWN, COPY, WARN}},
        {"with --copy", "x86_64", PROGRAM_COPY_ALWAYS, true, {COPY, OWN, COPY, COPY}},
        {"a script", "", PROGRAM_COPY_ON, true, {COPY, OWN, COPY, WARN}},
        {"another processor", "s390x", PROGRAM_COPY_ALWAYS, true, {PROGRAM_FOREIGN, OWN, OWN, OWN}},
        {"the origin forbids",
         "x86_64",
         PROGRAM_COPY_OFF,
         true,
         {PROGRAM_FORBIDDEN, OWN, OWN, WARN}},
        {"the host forbids", "", PROGRAM_COPY_ALWAYS, false, {PROGRAM_FORBIDDEN, OWN, OWN, WARN}},
        {"the system's", "", PROGRAM_OF_SYSTEM, true, {PROGRAM_NOT_USERS, OWN, OWN, OWN}}};
    struct program program = sample();
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        bool holds = true;
        program.kind = rows[i].kind;
        program.copy = rows[i].copy;
        for (int match = 0; match < 4; match++)
            holds &= (int)program_decide(&program, (enum program_match)match, "x86_64",
                                         rows[i].may_copy) == rows[i].verdicts[match];
        OK(holds, rows[i].name);
    }
    program = sample();
    program.files[1].size_bytes = PROGRAM_BYTES_MAX;
    EQUAL(program_decide(&program, PROGRAM_ABSENT, "x86_64", true), PROGRAM_TOO_LARGE, "a limit");
    program.copy = PROGRAM_COPY_ALWAYS;
    EQUAL(program_decide(&program, PROGRAM_DIFFERS, "x86_64", true), PROGRAM_TOO_LARGE,
          "another build does not run in place of one above it");
}

static void test_whose(void)
{
    OK(program_is_users("/home/ada/x", "/home/ada", 0, 1000), "what lies in the home");
    OK(program_is_users("/opt/x", "/home/ada", 1000, 1000), "what the user owns");
    OK(!program_is_users("/home/adam/x", "/home/ada", 1001, 1000), "not a neighbour's");
    OK(!program_is_users("/opt/x", "/", 0, 0) && program_is_users("/srv/x", NULL, 0, 0), "root");
    OK(program_is_in_system("/usr/bin/env") && program_is_of_pvm("pvm-run") &&
           program_is_of_pvm("/home/ada/lib/libpvm3.so.3") &&
           program_interpreter_folder("/home/ada/bin/python3.13t"),
       "each host has its own tools, PVM and interpreters");
    OK(!program_interpreter_folder("python_bench") && !program_interpreter_folder("./Run") &&
           !program_is_of_pvm("libpvm3d.so") && !program_is_in_system("/usr/bin/../../home/ada/x"),
       "but similar names are the user's");
    OK(program_needs_look("/home/ada/julia", false, true, 1), "a name alone decides nothing");
    OK(program_is_copy("/c/programs/0123456789abcdef/bin/x") && !program_is_copy("/bin/x") &&
           !program_is_copy("/c/programs/0123456789abcdeg/bin/x"),
       "a copy is known by its path");
    OK(!program_needs_look("/home/ada/x", false, false, 1) &&
           !program_needs_look("/bin/true", false, true, 9),
       "one task here, or a tool anywhere, costs no look");
}

static void test_description(void)
{
    const struct program program = sample();
    struct program back;
    struct strbuf text = {0}, again = {0};
    program_write(&program, &text);
    OK(program_read(&back, text.text, text.length), "a description is read");
    program_write(&back, &again);
    OK(again.length == text.length && !memcmp(text.text, again.text, text.length), "whole");
    OK(!back.is_complete, "one without the sign is incomplete");
    back.is_complete = true;
    strbuf_fini(&again);
    program_write(&back, &again);
    OK(program_read(&back, again.text, again.length) && back.is_complete, "and so is one of ours");
    program_read(&back, text.text, text.length);
    back.files[0].name = "/elsewhere/a b\n";
    back.files[0].stamp++;
    OK(program_id(&back) == program_id(&program), "the id depends on no folder and no time");
    back.files[1].digest[31]++;
    OK(program_id(&back) != program_id(&program), "but on each file");
    strbuf_fini(&again);
    back.files[1].name = "lib/..";
    program_write(&back, &again);
    OK(!program_read(&back, again.text, again.length), "no name leads out of an entry");
    strbuf_fini(&again);
    strbuf_fini(&text);
}

static void test_damage(void)
{
    const struct program program = sample();
    struct program back;
    struct strbuf text = {0};
    struct rng rng;
    bool is_sane = true;
    program_write(&program, &text);
    rng_seed(&rng, 1);
    for (int round = 0; round < 20000; round++) {
        const size_t length = round % 2 ? text.length : 1 + rng_below(&rng, text.length);
        char *bytes = mem_dup(text.text, length);
        for (uint64_t changes = rng_below(&rng, 4); changes > 0; changes--)
            bytes[rng_below(&rng, length)] = "\0/.f-x"[rng_below(&rng, 6)];
        if (program_read(&back, bytes, length))
            is_sane &= back.count > 0 && *program_last_name(back.files[back.count - 1].name) &&
                       program_bytes(&back) < UINT64_C(1) << 56;
        mem_free(bytes);
    }
    OK(is_sane, "a damaged description is refused or usable");
    strbuf_fini(&text);
}

int main(void)
{
    TEST(test_rule);
    TEST(test_whose);
    TEST(test_description);
    TEST(test_damage);
    return tap_done();
}
