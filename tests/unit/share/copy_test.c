/* SPDX-License-Identifier: BSD-3-Clause */
/* Both ways copy exactly. */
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

int main(void)
{
    TEST(test_bytes);
    return tap_done();
}
