/* SPDX-License-Identifier: BSD-3-Clause */
/* Bodies that span slots, and parts: only between peers that know them. */
#include "bodies.h"
#include "pair_pair.h"
#include "tap.h"

static struct pair_pair both;
static uint8_t bytes[1024];

static void begin(void)
{
    CHECK(pair_pair_open(&both, 8));
    shm_pair_extend(both.a.pair);
    shm_pair_extend(both.b.pair);
}

static bool send_of(size_t length)
{
    const struct msg_desc desc = {.sequence = length, .bytes = bytes, .length = length};
    body_write(bytes, length, length, 0);
    return shm_pair_send(both.a.pair, &desc) == SHM_OK;
}

static bool receive_of(size_t length)
{
    struct msg_desc got;
    if (shm_pair_receive(both.b.pair, &got) != SHM_OK)
        return false;
    const bool is_right = got.sequence == length && desc_is(&got, length, length);
    shm_pair_taken(both.b.pair);
    return is_right;
}

static void test_every_length(void)
{
    int failed = 0;
    begin();
    for (size_t length = 0; length <= SHM_SPAN_BYTES_MAX; length++)
        failed += !send_of(length) || !receive_of(length) || shm_pair_has_input(both.b.pair);
    EQUAL(failed, 0, "each length arrives, also across the end of the ring");
    EQUAL(shm_pair_lent_bytes(both.a.pair), 0, "and none was lent");
    for (size_t length = 0; length < sizeof(bytes); length++)
        failed += !send_of(length);
    for (size_t length = 0; length < sizeof(bytes); length++)
        failed += !receive_of(length);
    EQUAL(failed, 0, "a burst that fills several rings arrives in order");
    pair_pair_close(&both);
}

static void claim_for(size_t length)
{
    if (length > SHM_SPAN_BYTES_MAX)
        shm_pair_claim_blocks(both.a.pair, length, length);
    else if (length > SHM_INLINE_BYTES_MAX)
        shm_pair_claim_slots(both.a.pair, length);
}

/* The reader stays |behind| by so many messages, so the claims meet full rings and loans. */
static void test_claims_spare_unread_messages(void)
{
    int failed = 0;
    for (size_t behind = 1; behind < 40; behind++) {
        begin();
        for (size_t length = 0; length < sizeof(bytes); length++) {
            failed += !send_of(length);
            shm_pair_claim_ahead(both.a.pair);
            claim_for(length * 7 % sizeof(bytes));
            failed += length >= behind && !receive_of(length - behind);
        }
        pair_pair_close(&both);
    }
    EQUAL(failed, 0, "each message arrives whole");
}

static void test_claim_takes_the_next_block(void)
{
    struct msg_desc got;
    begin();
    struct buf *block = shm_heap_get(both.a.ground.heap, 4096);
    const uint8_t *data = memset(block->data, 1, 4096);
    buf_drop(block);
    CHECK(shm_pair_send(both.b.pair, &(struct msg_desc){.bytes = bytes}) == SHM_OK);
    claim_for(2048);
    OK(!memchr(data, 0, 4096), "with input waiting nothing is claimed");
    CHECK(shm_pair_receive(both.a.pair, &got) == SHM_OK);
    shm_pair_taken(both.a.pair);
    claim_for(2048);
    OK(memchr(data, 0, SHM_LINE_BYTES) && memchr(data + 2048 - SHM_LINE_BYTES, 0, SHM_LINE_BYTES),
       "else the lines of the body are");
    OK(!memchr(data + 2048, 0, 2048), "and no others");
    pair_pair_close(&both);
}

static void test_held_body(void)
{
    struct msg_desc got;
    begin();
    CHECK(send_of(200) && shm_pair_receive(both.b.pair, &got) == SHM_OK);
    struct slice held = slice_hold(got.pieces[0]);
    shm_pair_taken(both.b.pair);
    OK(send_of(199) && receive_of(199), "the next body arrives");
    OK(bytes_are(held.data, 200, 200, 0), "and leaves the one that is held alone");
    slice_drop(&held);
    pair_pair_close(&both);
}

/* Sends 100 bytes at |offset| of a message of 1,000. */
static enum shm_result pass_part(size_t offset, struct msg_desc *got)
{
    const struct msg_desc head = {.tag = 5, .length = 1000};
    struct buf *buf = shm_heap_get(both.a.ground.heap, 100);
    body_write(buf->data, 100, 1, 0);
    const struct slice part = {.data = buf->data, .length = 100};
    CHECK(shm_pair_send_part(both.a.pair, &head, part, offset) == SHM_OK);
    buf_drop(buf);
    return shm_pair_receive(both.b.pair, got);
}

static void test_parts(void)
{
    struct msg_desc got;
    begin();
    EQUAL(pass_part(900, &got), SHM_GOT_PART, "a part arrives");
    const struct shm_part part = shm_pair_part(both.b.pair);
    OK(got.tag == 5 && desc_is(&got, 1, 100) && part.offset == 900 && part.total_bytes == 1000,
       "with head, bytes and place");
    EQUAL(shm_pair_receive(both.b.pair, &got), SHM_GOT_PART, "and stays until it is taken");
    shm_pair_taken(both.b.pair);
    EQUAL(pass_part(901, &got), SHM_BAD, "a part beyond its message is invalid");
    pair_pair_close(&both);
}

static void test_older_peer(void)
{
    struct msg_desc got;
    CHECK(pair_pair_open(&both, 8));
    OK(send_of(200) && receive_of(200), "a daemon receives the body");
    EQUAL(shm_pair_lent_bytes(both.a.pair), 200, "as a loan");
    EQUAL(pass_part(0, &got), SHM_BAD, "and refuses parts");
    pair_pair_close(&both);
}

int main(void)
{
    TEST(test_every_length);
    TEST(test_claims_spare_unread_messages);
    TEST(test_claim_takes_the_next_block);
    TEST(test_held_body);
    TEST(test_parts);
    TEST(test_older_peer);
    return tap_done();
}
