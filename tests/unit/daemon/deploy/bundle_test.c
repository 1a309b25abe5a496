/* SPDX-License-Identifier: BSD-3-Clause */
/* The index of a bundle, the list of bundles, and the rules of the cache. */
#include "deploy/bundle.h"

#include "base/check.h"
#include "base/str.h"
#include "base/version.h"
#include "tap.h"

#include <string.h>

#define HASH "0123456789abcdef"
#define REST " 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0" /* the sizes from the console on */

static void test_index(void)
{
    const struct bundle written = {.processor = "x86_64", .member_bytes = {70, 0, 20, 10}};
    char file[100 + BUNDLE_INDEX_BYTES] = "", index[BUNDLE_INDEX_BYTES];
    struct bundle read;
    int accepted = 0;
    bundle_index_write(&written, index);
    memcpy(file + 100, index, BUNDLE_INDEX_BYTES);
    EQUAL(bundle_index_read(&read, file, sizeof(file)), 0, "an index is read");
    SAME_TEXT(read.processor, "x86_64", "with its processor");
    SAME_TEXT(index, "pvm-bundle-3 x86_64 70 0 20 10 0 0" REST, "it has all members");
    EQUAL(bundle_disk_bytes(&read), sizeof(file) + 30, "unpacked members count twice");
    for (size_t cut = 1; cut <= sizeof(file); cut++)
        accepted += bundle_index_read(&read, file, sizeof(file) - cut) == 0 ||
                    bundle_index_read(&read, file + cut, sizeof(file) - cut) == 0;
    EQUAL(accepted, 0, "a file that is cut at either end is no bundle");
}

static void test_needs(void)
{
    static char file[(2 + BUNDLE_NEEDS_MAX) * BUNDLE_BLOCK_BYTES + BUNDLE_INDEX_BYTES];
    struct bundle written = {.processor = "x86_64", .member_bytes = {4096, 0, 0, 0, 0, 4096}}, read;
    struct bundle_part part = {0};
    char name[BUNDLE_NAME_BYTES];
    for (int i = 0; i < BUNDLE_NEEDS_MAX; i++) {
        bundle_add_need(&written, name, str_format(name, sizeof(name), "lib%044d", i));
        written.needs[i].bytes = BUNDLE_BLOCK_BYTES;
    }
    EQUAL(bundle_add_need(&written, "libz.so", 7), -1, "the needs are bounded");
    bundle_index_write(&written, file + sizeof(file) - BUNDLE_INDEX_BYTES);
    EQUAL(bundle_index_read(&read, file, sizeof(file)), 0, "the longest index is read");
    OK(bundle_next_part(&read, &part) && str_equal(part.run_path, "$ORIGIN/lib"), "the daemon");
    OK(bundle_next_part(&read, &part) && str_equal(part.run_path, "$ORIGIN/.."), "the module");
    OK(bundle_next_part(&read, &part) && part.offset == 8192, "a need follows the members");
    OK(str_has_prefix(part.path, "lib/pvm000"), "under its private name");
}

static void test_list(void)
{
    static const char *const wrong[] = {HASH,
                                        "abc pvm-bundle-3 x 1 0 0 0 0 0" REST,
                                        HASH " pvm-bundle-2 x 1 0 0 0 0 0" REST,
                                        HASH " pvm-bundle-3 x86_64.old 1 0 0 0 0 0" REST,
                                        HASH " pvm-bundle-3 x 0 1 0 0 0 0" REST,
                                        HASH " pvm-bundle-3 x 1 0 0 0 0" REST,
                                        HASH " pvm-bundle-3 x 1 0 0 0 0 0" REST " 0",
                                        HASH " pvm-bundle-3 x 4096 0 0 0 0 0" REST " libz.so 1",
                                        HASH " pvm-bundle-3 x 4096 0 0 0 0 0" REST " libz.so",
                                        HASH " pvm-bundle-3 x 4096 0 0 0 0 0" REST " lib/../z 4096",
                                        HASH " pvm-bundle-3 x 4096 0 0 0 0 0" REST " lib'z 4096",
                                        HASH " pvm-bundle-3 x 1 -1 0 0 0 0" REST,
                                        HASH " pvm-bundle-3 x 999999999 999999999 0 0 0 0" REST};
    struct bundles bundles = {0};
    for (size_t i = 0; i < ARRAY_LEN(wrong); i++)
        EQUAL(bundles_add(&bundles, wrong[i]), -1, wrong[i]);
    for (int i = 0; i <= BUNDLES_MAX; i++)
        bundles_add(&bundles, HASH " pvm-bundle-3 aarch64 5 0 0 0 0 1" REST);
    EQUAL(bundles.count, BUNDLES_MAX, "the list is bounded");
    SAME_TEXT(bundles.items[0].hash, HASH, "an entry has its hash");
}

static bool is_stale(const char *file, char release[BUNDLE_RELEASE_BYTES])
{
    return bundle_is_stale(file, strlen(file), release);
}

static void test_release(void)
{
    char release[BUNDLE_RELEASE_BYTES];
    OK(is_stale("pvmd , compatible with PVM pvmd 4.5.0, compatible with PVM", release), "another");
    SAME_TEXT(release, "4.5.0", "it is named");
    OK(!is_stale("pvmd " PVM_VERSION_WORDS, release), "ours");
    OK(!is_stale("pvmd " PVM_RELEASE "1, compatible with PVM", release), "a patch release");
    OK(!is_stale("pvmd 4.5", release), "a file that does not tell");
}

static void test_cache(void)
{
    OK(!bundle_is_expired(HASH, 30 * S_PER_DAY), "a bundle stays for 30 days");
    OK(bundle_is_expired(HASH, 30 * S_PER_DAY + 1), "and no longer");
    OK(!bundle_is_expired(HASH ".saved", INT64_MAX), "other names stay for ever");
}

int main(void)
{
    TEST(test_index);
    TEST(test_needs);
    TEST(test_list);
    TEST(test_release);
    TEST(test_cache);
    return tap_done();
}
