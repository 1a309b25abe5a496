/* SPDX-License-Identifier: BSD-3-Clause */
/* The index of a bundle, the list of bundles, and the rules of the cache. */
#include "deploy/bundle.h"

#include "base/check.h"
#include "tap.h"

#define HASH "0123456789abcdef"

static void test_index(void)
{
    const struct bundle written = {.processor = "x86_64", .member_bytes = {70, 0, 20, 10}};
    char file[100 + BUNDLE_INDEX_BYTES] = "";
    struct bundle read;
    int accepted = 0;
    bundle_index_write(&written, file + 100);
    EQUAL(bundle_index_read(&read, file, sizeof(file)), 0, "an index is read");
    SAME_TEXT(read.processor, "x86_64", "with its processor");
    EQUAL(bundle_disk_bytes(&read), sizeof(file) + 30, "unpacked members count twice");
    for (size_t cut = 1; cut <= sizeof(file); cut++)
        accepted += bundle_index_read(&read, file, sizeof(file) - cut) == 0 ||
                    bundle_index_read(&read, file + cut, sizeof(file) - cut) == 0;
    EQUAL(accepted, 0, "a file that is cut at either end is no bundle");
}

static void test_list(void)
{
    static const char *const wrong[] = {
        HASH, "abc pvm-bundle-1 x 1 0 0 0 0 0", HASH " pvm-bundle-2 x 1 0 0 0 0 0",
        HASH " pvm-bundle-1 x86_64.old 1 0 0 0 0 0", HASH " pvm-bundle-1 x 0 1 0 0 0 0",
        HASH " pvm-bundle-1 x 1 0 0 0 0", HASH " pvm-bundle-1 x 1 0 0 0 0 0 0",
        HASH " pvm-bundle-1 x 1 -1 0 0 0 0", HASH " pvm-bundle-1 x 999999999 999999999 0 0 0 0"};
    struct bundles bundles = {0};
    for (size_t i = 0; i < ARRAY_LEN(wrong); i++)
        EQUAL(bundles_add(&bundles, wrong[i]), -1, wrong[i]);
    for (int i = 0; i <= BUNDLES_MAX; i++)
        bundles_add(&bundles, HASH " pvm-bundle-1 aarch64 5 0 0 0 0 1");
    EQUAL(bundles.count, BUNDLES_MAX, "the list is bounded");
    SAME_TEXT(bundles.items[0].hash, HASH, "an entry has its hash");
}

static void test_cache(void)
{
    OK(!bundle_is_expired(HASH, 30 * BUNDLE_DAY_S), "a bundle stays for 30 days");
    OK(bundle_is_expired(HASH, 30 * BUNDLE_DAY_S + 1), "and no longer");
    OK(!bundle_is_expired(HASH ".saved", INT64_MAX), "other names stay for ever");
    OK(!bundle_is_leftover("new.1f", 3600), "a copy that may be under way stays");
    OK(bundle_is_leftover("new.1f", 2 * BUNDLE_DAY_S), "an old one goes");
    OK(!bundle_is_leftover("pvmd", INT64_MAX), "the daemon is none");
}

int main(void)
{
    TEST(test_index);
    TEST(test_list);
    TEST(test_cache);
    return tap_done();
}
