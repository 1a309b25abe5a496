/* SPDX-License-Identifier: BSD-3-Clause */
/* Journals and logs store digests, so their values never change. */
#include "os/digest.h"
#include "tap.h"

static char bytes[5000];

static const char *text_of(struct digest digest)
{
    static char text[DIGEST_TEXT_BYTES];
    return digest_format(digest, text);
}

static struct digest in_pieces(struct hasher hasher, size_t piece_bytes)
{
    while (hasher.length < sizeof(bytes)) {
        const size_t left = sizeof(bytes) - (size_t)hasher.length;
        hasher_add(&hasher, bytes + hasher.length, left < piece_bytes ? left : piece_bytes);
    }
    return hasher_digest(&hasher);
}

static void new_digests(void)
{
    const struct digest whole = digest_of_bytes(bytes, sizeof(bytes));
    struct digest read;
    SAME_TEXT(text_of(whole), "0acf3f2690e48fadeb0f5845c1ec4cc2", "it is what xxh128sum prints");
    for (size_t piece_bytes = 1; piece_bytes < sizeof(bytes); piece_bytes *= 7)
        OK(digest_equal(in_pieces(hasher_begin(), piece_bytes), whole), "however the bytes come");
    OK(!*digest_parse(text_of(whole), &read) && digest_equal(read, whole), "it is read back");
    OK(digest_equal(in_pieces(hasher_begin_like(whole, sizeof(bytes)), 99), whole),
       "and content is compared with it");
}

static void old_digests(void)
{
    struct digest old;
    digest_parse("a4b4ecafef216ffc name", &old);
    OK(digest_is_old(old), "a digest of 4.5.0 is recognised");
    SAME_TEXT(text_of(in_pieces(hasher_begin_like(old, sizeof(bytes)), 99)), "a4b4ecafef216ffc",
              "and content is compared with it as that release did");
}

int main(void)
{
    for (size_t i = 0; i < sizeof(bytes); i++)
        bytes[i] = (char)('a' + i % 26);
    TEST(new_digests);
    TEST(old_digests);
    return tap_done();
}
