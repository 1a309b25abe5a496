/* SPDX-License-Identifier: BSD-3-Clause */
/* Sealed records: a changed, repeated, missing or forged one must not open. */
#include "ends.h"

static const enum seal_mode modes[] = {SEAL_ENCRYPT, SEAL_INTEGRITY};

/* |length| bytes as if they had come; what they are taken for. */
static enum direct_in_result feed(struct ends *ends, const uint8_t *bytes, size_t length)
{
    size_t space;
    memcpy(direct_in_room(&ends->in, &space), bytes, length);
    direct_in_filled(&ends->in, length);
    return direct_in_next(&ends->in);
}

static size_t one_record(struct ends *ends, uint8_t *record)
{
    const uint8_t *bytes;
    put(ends, 100);
    const size_t length = direct_out_bytes(&ends->out, &bytes);
    memcpy(record, bytes, length);
    direct_out_sent(&ends->out, length);
    return length;
}

static void changed(void)
{
    int bad = 1;
    for (size_t m = 0; m < 2; m++) {
        uint8_t record[500];
        struct ends ends;
        ends_open(&ends, modes[m]);
        const size_t length = one_record(&ends, record);
        for (size_t i = 0; i < length; i++) {
            struct direct_in in = ends.in;
            direct_in_init(&ends.in, &ends.secret, DIRECT_CALLER, room);
            record[i] ^= 4;
            const enum direct_in_result result = feed(&ends, record, length);
            /* A longer length is believed until its bytes are there. */
            bad &= result == DIRECT_IN_BAD || (result == DIRECT_IN_NONE && i < 4);
            record[i] ^= 4;
            direct_in_fini(&ends.in);
            ends.in = in;
        }
        EQUAL(feed(&ends, record, length), DIRECT_IN_MESSAGE, "as it was it opens");
        direct_in_consume(&ends.in);
        ends_close(&ends);
    }
    OK(bad, "a record with a changed bit does not open");
}

static void repeated(void)
{
    uint8_t first[500], second[500];
    struct ends ends;
    ends_open(&ends, SEAL_ENCRYPT);
    const size_t first_length = one_record(&ends, first);
    EQUAL(feed(&ends, first, first_length), DIRECT_IN_MESSAGE, "a record opens once");
    direct_in_consume(&ends.in);
    EQUAL(feed(&ends, first, first_length), DIRECT_IN_BAD, "and not again");
    ends_close(&ends);
    ends_open(&ends, SEAL_ENCRYPT);
    one_record(&ends, first);
    const size_t second_length = one_record(&ends, second);
    EQUAL(feed(&ends, second, second_length), DIRECT_IN_BAD, "nor before its turn");
    ends_close(&ends);
}

static void keys(void)
{
    uint8_t record[500];
    struct ends ends;
    ends_open(&ends, SEAL_ENCRYPT);
    const size_t length = one_record(&ends, record);
    direct_in_fini(&ends.in);
    direct_in_init(&ends.in, &ends.secret, DIRECT_CALLED, room);
    EQUAL(feed(&ends, record, length), DIRECT_IN_BAD, "each direction has a key of its own");
    direct_in_fini(&ends.in);
    ends.secret.key[3] ^= 1;
    direct_in_init(&ends.in, &ends.secret, DIRECT_CALLER, room);
    EQUAL(feed(&ends, record, length), DIRECT_IN_BAD, "another secret does not open it");
    ends_close(&ends);
}

static void next_key(void)
{
    struct ends ends;
    int same = 1;
    ends_open(&ends, SEAL_ENCRYPT);
    uint8_t before[SEAL_KEY_BYTES];
    memcpy(before, ends.out.seal.key, sizeof(before));
    for (int i = 0; i < RECORDS_PER_KEY + 10; i++) {
        put(&ends, 3);
        same &= next(&ends, SIZE_MAX) == DIRECT_IN_MESSAGE;
        direct_in_consume(&ends.in);
        direct_out_acked(&ends.out, ends.in.taken);
    }
    OK(same, "more records than one key may seal");
    OK(memcmp(before, ends.out.seal.key, sizeof(before)) != 0, "the key is another");
    ends_close(&ends);
}

static void preambles(void)
{
    struct ends ends;
    uint8_t preamble[PREAMBLE_BYTES];
    enum direct_side side = DIRECT_CALLER;
    ends_open(&ends, SEAL_ENCRYPT);
    preamble_write(&ends.secret, DIRECT_CALLED, preamble);
    EQUAL(preamble_id(preamble), 99, "a preamble says which invitation it has");
    OK(preamble_check(&ends.secret, preamble, &side) == 0 && side == DIRECT_CALLED,
       "and which direction it is for");
    int refused = 1;
    for (size_t i = 0; i < sizeof(preamble); i++) {
        preamble[i] ^= 1;
        refused &= preamble_check(&ends.secret, preamble, &side) < 0;
        preamble[i] ^= 1;
    }
    OK(refused, "changed anywhere it is refused");
    ends.secret.key[0] ^= 1;
    EQUAL(preamble_check(&ends.secret, preamble, &side), -1, "and by another invitation");
    ends_close(&ends);
}

int main(void)
{
    TEST(changed);
    TEST(repeated);
    TEST(keys);
    TEST(next_key);
    TEST(preambles);
    return tap_done();
}
