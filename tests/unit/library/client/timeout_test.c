/* SPDX-License-Identifier: BSD-3-Clause */
/* Timeouts over a suspension, and after a process stood still. */
#include "client/timeout.h"

#include "tap.h"

static const int64_t second = 1000000000;

static void test_outages(void)
{
    struct client_identity host = {0};
    struct timeout timeout = {.length_ns = 5 * second};
    EQUAL(timeout_deadline(&timeout, &host, second), 6 * second, "it begins at the first look");
    host.is_suspended = true;
    EQUAL(timeout_deadline(&timeout, &host, 6 * second), INT64_MAX, "a suspension holds it");
    host = (struct client_identity){.resumptions = 1};
    EQUAL(timeout_deadline(&timeout, &host, 7 * second), 12 * second, "then it begins anew");
    EQUAL(timeout_deadline(&timeout, &host, 12 * second), 0, "and runs out");
    EQUAL(timeout_deadline(&timeout, &host, 20 * second), 25 * second, "a late look renews it");
    EQUAL(timeout_deadline(&timeout, &host, 40 * second), 0, "once");
}

int main(void)
{
    TEST(test_outages);
    return tap_done();
}
