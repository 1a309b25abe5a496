/* SPDX-License-Identifier: BSD-3-Clause */
/* Which word of a command is the user's code. */
#include "base/command_words.h"

#include "base/str.h"
#include "tap.h"

static void test_find(void)
{
    static const struct {
        const char *code; /* "" = none */
        const char *words[8];
    } cases[] = {{"s.py", {"python3", "s.py", "t.py"}},
                 {"s", {"/v/bin/python3.13t", "-u", "-W", "error", "-Wmodule::X", "s"}},
                 {"", {"python3", "-c", "s.py"}},
                 {"", {"python3", "-m", "pytest", "s.py"}},
                 {"", {"python3", "-", "s.py"}},
                 {"s", {"bash", "-euo", "pipefail", "s"}},
                 {"", {"sh", "-cx", "./m"}},
                 {"", {"perl", "-lne", "print", "data"}},
                 {"./m", {"timeout", "-s", "KILL", "9s", "./m", "./n"}},
                 {"s.py", {"env", "A=/b", "nice", "-n", "5", "python", "s.py"}},
                 {"s.py", {"conda", "run", "-n", "e", "python", "s.py"}},
                 {"./julia", {"env", "A=1", "./julia"}},
                 {"", {"time", "-p", "cat", "./m"}},
                 {"", {"sha256sum", "s.sh"}},
                 {"", {"./m", "s.py"}},
                 {"", {"sh"}}};
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        const char *const *argv = cases[i].words + 1;
        size_t count = 0;
        while (argv[count])
            count++;
        const size_t index = command_find_code(cases[i].words[0], argv, count);
        OK(str_equal(index < count ? argv[index] : "", cases[i].code), cases[i].words[0]);
    }
}

static void test_assignment(void)
{
    const char *const argv[] = {"env", "A=1", "AB=2", "A=3", "./m", "A=4"};
    OK(command_find_assignment("nice", argv, ARRAY_LEN(argv), "A=") == argv[3],
       "the last before the program counts");
    OK(!command_find_assignment("nice", argv, ARRAY_LEN(argv), "B="), "another name is not found");
    OK(!command_find_assignment("./n", argv, ARRAY_LEN(argv), "A="), "an argument is none");
}

int main(void)
{
    TEST(test_find);
    TEST(test_assignment);
    return tap_done();
}
