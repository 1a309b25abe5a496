/* SPDX-License-Identifier: BSD-3-Clause */
/* A streaming copy is exact. */
#include "share/stream_copy.h"

#include "base/bulk_copy.h"
#include "tap.h"

static void test_bytes(void)
{
    uint8_t from[3 * BULK_LINE_BYTES + 2], to[sizeof(from) + BULK_LINE_BYTES + 1];
    int failed = 0;
    for (size_t i = 0; i < sizeof(from); i++)
        from[i] = (uint8_t)(i + 1);
    for (size_t start = 1; start <= BULK_LINE_BYTES; start++) {
        for (size_t length = 0; length < sizeof(from); length++) {
            memset(to, 0, sizeof(to));
            stream_copy(to + start, from + 1, length);
            failed += memcmp(to + start, from + 1, length) || to[start - 1] || to[start + length];
        }
    }
    EQUAL(failed, 0, "every length is copied to every alignment, and no byte more");
}

int main(void)
{
    TEST(test_bytes);
    return tap_done();
}
