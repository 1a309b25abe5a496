/* SPDX-License-Identifier: BSD-3-Clause */
/* Both ways copy exactly, and the choice follows the faster one. */
#include "share/copy.h"

#include "tap.h"

#include <string.h>

static void test_bytes(void)
{
    _Alignas(16) uint8_t to[101];
    uint8_t from[101];
    int failed = 0;
    for (size_t i = 0; i < sizeof(from); i++)
        from[i] = (uint8_t)(i + 1);
    for (size_t length = 0; length < sizeof(to); length++) {
        for (enum copy_way way = 0; way < COPY_WAYS; way++) {
            memset(to, 0, sizeof(to));
            copy_body(way, to, from + 1, length);
            failed += memcmp(to, from + 1, length) != 0 || to[length] != 0;
        }
    }
    EQUAL(failed, 0, "every length is copied, and no byte more");
}

/* Returns how many of |copies| were streamed. */
static int play(struct copy_choice *choice, int copies, uint64_t cached, uint64_t streaming)
{
    int streamed = 0;
    for (int i = 0; i < copies; i++) {
        const enum copy_way way = copy_choose(choice);
        copy_learn(choice, way, 4096, way == COPY_CACHED ? cached : streaming);
        streamed += way == COPY_STREAMING;
    }
    return streamed;
}

static void test_choice(void)
{
    struct copy_choice choice = {0};
    OK(play(&choice, 320, 200, 500) <= 11, "with a shared cache only the trials stream");
    OK(play(&choice, 1, 99999, 500) + play(&choice, 9, 200, 500) == 0,
       "one interrupted copy changes nothing");
    OK(play(&choice, 320, 1500, 500) >= 300, "when the reader moves away, copies stream");
    OK(play(&choice, 320, 200, 500) <= 10 + COPY_TRIAL_EVERY, "a trial notices its return");
}

int main(void)
{
    TEST(test_bytes);
    TEST(test_choice);
    return tap_done();
}
