/* SPDX-License-Identifier: BSD-3-Clause */
/* The clock that all deadlines use. */
#include "os/clock.h"

#include "tap.h"

#include <time.h>

#define MS UINT64_C(1000000)

/* A timer of the system and the clock that is read must be the same one. */
static void test_clock(void)
{
    struct timespec now;
    uint64_t before_ns = clock_now_ns();
    EQUAL(clock_gettime((clockid_t)clock_id(), &now), 0, "the clock behind it can be read");
    uint64_t read_ns = (uint64_t)now.tv_sec * 1000 * MS + (uint64_t)now.tv_nsec;
    OK(before_ns <= read_ns && read_ns <= clock_now_ns(), "and is the same");
#ifdef PLATFORM_LINUX
    EQUAL(clock_id(), (int)CLOCK_BOOTTIME, "it goes on while the machine sleeps");
#endif
}

int main(void)
{
    TEST(test_clock);
    return tap_done();
}
