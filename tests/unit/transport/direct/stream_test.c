/* SPDX-License-Identifier: BSD-3-Clause */
/* One direction of a direct route: messages arrive whole and in order, are kept until confirmed,
 * and fall back to the daemon when the connection breaks or is full. */
#include "ends.h"
#include "wire/halves.h"

static const size_t sizes[] = {0,     1,     8,     4095,    4096,    4097,    65535,
                               65536, 65537, 70000, 1048575, 1048576, 1048577, 3000000};
enum { SIZES = sizeof(sizes) / sizeof(sizes[0]) };

static void all_sizes_by(enum seal_mode mode, size_t step)
{
    struct ends ends;
    int same = 1;
    ends_open(&ends, mode);
    for (size_t i = 0; i < SIZES; i++) {
        same &= put(&ends, sizes[i]) == 0;
        same &= next(&ends, step) == DIRECT_IN_MESSAGE;
        same &= is_message(&ends.in.desc, i + 1, sizes[i]);
        direct_in_consume(&ends.in);
    }
    OK(same, "messages of all sizes arrive unchanged");
    EQUAL(next(&ends, step), DIRECT_IN_NONE, "and nothing else");
    OK(!direct_in_is_torn(&ends.in), "the connection ends between two records");
    OK(direct_in_next(&ends.in) == DIRECT_IN_NONE && ends.in.bytes == ends.in.small &&
           ends.out.bytes == ends.out.small,
       "an idle route has no large buffer");
    EQUAL(direct_out_acked(&ends.out, ends.in.taken), 0, "all are taken");
    EQUAL(ends.out.unacked_bytes, 0, "and forgotten");
    ends_close(&ends);
}

static void all_sizes(void)
{
    all_sizes_by(SEAL_ENCRYPT, SIZE_MAX);
    all_sizes_by(SEAL_ENCRYPT, 1001);
    all_sizes_by(SEAL_INTEGRITY, 5000);
    all_sizes_by(SEAL_OFF, 5000);
}

static void words(void)
{
    struct ends ends;
    ends_open(&ends, SEAL_ENCRYPT);
    direct_out_control(&ends.out, RECORD_BYE);
    direct_out_control(&ends.out, RECORD_READY);
    direct_out_control(&ends.out, RECORD_WELCOME);
    direct_out_ack(&ends.out, 17, false);
    put(&ends, 10);
    EQUAL(next(&ends, SIZE_MAX), DIRECT_IN_WELCOME, "welcome comes first");
    EQUAL(next(&ends, SIZE_MAX), DIRECT_IN_READY, "then that all is ready");
    EQUAL(next(&ends, SIZE_MAX), DIRECT_IN_MESSAGE, "then messages");
    EQUAL(ends.in.told, 17, "which say what was taken");
    direct_in_consume(&ends.in);
    EQUAL(next(&ends, SIZE_MAX), DIRECT_IN_BYE, "the farewell comes last");
    direct_out_ack(&ends.out, 18, true);
    EQUAL(carry(&ends, SIZE_MAX), RECORD_OVERHEAD + 8, "what is to be told at once is");
    EQUAL(direct_in_next(&ends.in), DIRECT_IN_ACK, "and is heard");
    EQUAL(ends.in.told, 18, "as it was said");
    ends_close(&ends);
}

/* ---- in memory of the program ---- */

enum { LANDS = 3000000 };

/* Until a message has begun, which then lies at |memory|; a bit of it comes. */
static void begin_at(struct ends *ends, uint8_t *memory)
{
    put(ends, LANDS);
    while (!direct_in_can_land(&ends->in, 0))
        if (direct_in_next(&ends->in) == DIRECT_IN_NONE)
            carry(ends, 200);
    direct_in_set_target(&ends->in, memory, 0);
}

static void lands(void)
{
    struct ends ends;
    uint8_t *memory = malloc(LANDS);
    ends_open(&ends, SEAL_ENCRYPT);
    begin_at(&ends, memory);
    EQUAL(next(&ends, 50000), DIRECT_IN_MESSAGE, "a message comes");
    OK(ends.in.desc.pieces->data == memory && is_message(&ends.in.desc, 1, LANDS),
       "to where the program waits");
    EQUAL(direct_in_reclaim(&ends.in), 0, "who does not wait any more");
    memset(memory, 0, LANDS);
    EQUAL(direct_in_next(&ends.in), DIRECT_IN_MESSAGE, "has its memory, and the message is there");
    OK(is_message(&ends.in.desc, 1, LANDS), "as it was");
    direct_in_consume(&ends.in);
    begin_at(&ends, memory);
    for (int i = 0; i < 25; i++) {
        carry(&ends, 100000);
        while (direct_in_next(&ends.in) == DIRECT_IN_ACK)
            continue;
    }
    OK(ends.in.body_filled > DIRECT_PIECE_BYTES && !ends.in.has_desc, "the half of the next");
    EQUAL(direct_in_reclaim(&ends.in), 0, "is copied out, too");
    memset(memory, 0, LANDS);
    EQUAL(next(&ends, SIZE_MAX), DIRECT_IN_MESSAGE, "the rest comes");
    OK(is_message(&ends.in.desc, 2, LANDS), "behind it");
    direct_in_consume(&ends.in);
    OK(!ends.in.target, "the next one lies elsewhere");
    ends_close(&ends);
    free(memory);
}

/* The program begins to wait after |from| bytes, and perhaps ends at |until|. */
static void land_behind_head(enum seal_mode mode, size_t from, size_t until)
{
    enum { HEAD = 24 };
    struct ends ends;
    uint8_t *memory = calloc(1, LANDS - HEAD);
    ends_open(&ends, mode);
    put(&ends, LANDS);
    while (!direct_in_can_land(&ends.in, HEAD) || ends.in.body_filled < from)
        if (direct_in_next(&ends.in) == DIRECT_IN_NONE)
            carry(&ends, 5000);
    direct_in_set_target(&ends.in, memory, HEAD);
    while (ends.in.body_filled < until || (until == LANDS && !ends.in.has_desc))
        if (direct_in_next(&ends.in) == DIRECT_IN_NONE)
            carry(&ends, 5000);
    if (until == LANDS) {
        const struct slice last = ends.in.desc.pieces[ends.in.desc.piece_count - 1];
        OK(last.data + last.length == memory + LANDS - HEAD && is_message(&ends.in.desc, 1, LANDS),
           "the rest of a message arrives in its place");
    }
    EQUAL(direct_in_reclaim(&ends.in), 0, "the program takes its memory back");
    free(memset(memory, 0, LANDS - HEAD));
    OK(next(&ends, SIZE_MAX) == DIRECT_IN_MESSAGE && is_message(&ends.in.desc, 1, LANDS),
       "and the message is whole");
    ends_close(&ends);
}

static void lands_in_the_middle(void)
{
    static const size_t starts[] = {0, DIRECT_PIECE_BYTES, DIRECT_PIECE_BYTES + 100000};
    for (size_t i = 0; i < ARRAY_LEN(starts); i++) {
        land_behind_head(SEAL_ENCRYPT, starts[i], i == 1 ? 2200000 : LANDS);
        land_behind_head(SEAL_OFF, starts[i], i == 0 ? 2200000 : LANDS);
    }
}

/* ---- another way ---- */

static uint64_t given[10];
static int given_count, given_status, given_same;

static int take(void *context, const struct msg_desc *desc)
{
    (void)context;
    if (given_status == 0) {
        given_same &= is_message(desc, desc->sequence, desc->length);
        given[given_count++] = desc->sequence;
    }
    return given_status;
}

static void given_reset(void)
{
    given_count = given_status = 0;
    given_same = 1;
}

static void connection_breaks(void)
{
    struct ends ends;
    given_reset();
    ends_open(&ends, SEAL_ENCRYPT);
    put(&ends, 100);
    put(&ends, 100000);
    EQUAL(next(&ends, SIZE_MAX), DIRECT_IN_MESSAGE, "the first comes over");
    direct_in_consume(&ends.in);
    direct_out_acked(&ends.out, 1);
    carry(&ends, 30000);
    OK(!direct_out_is_idle(&ends.out), "the second is under way");
    put(&ends, 7);
    given_status = -10;
    EQUAL(direct_out_divert(&ends.out, true, take, NULL), -10, "without memory it is told");
    given_status = 0;
    EQUAL(direct_out_divert(&ends.out, true, take, NULL), 0, "and done the next time");
    OK(given_count == 2 && given[0] == 2 && given[1] == 3 && given_same,
       "whatever was not taken goes another way, in order and whole");
    OK(direct_out_is_idle(&ends.out), "nothing is left to do");
    while (direct_in_next(&ends.in) == DIRECT_IN_ACK)
        continue;
    OK(direct_in_is_torn(&ends.in), "the other side sees where it was cut");
    ends_close(&ends);
}

static void memory_is_returned(void)
{
    struct ends ends;
    given_reset();
    ends_open(&ends, SEAL_ENCRYPT);
    put(&ends, 5000);
    direct_out_control(&ends.out, RECORD_BYE);
    while (!direct_out_is_idle(&ends.out))
        carry(&ends, 1);
    OK(direct_out_is_stuck(&ends.out), "the message is sent, and not what follows it");
    put(&ends, 10);
    put(&ends, 5000);
    EQUAL(direct_out_divert(&ends.out, true, take, NULL), 0, "the program has changed its memory");
    OK(given_count == 3 && given_same, "what it sent is known as it was");
    ends_close(&ends);
}

static void records_are_opened_again(void)
{
    for (enum seal_mode mode = SEAL_ENCRYPT; mode <= SEAL_OFF; mode++) {
        struct ends ends;
        given_reset();
        ends_open(&ends, mode);
        ends.out.seal.number = ends.in.seal.number = RECORDS_PER_KEY - 5;
        put(&ends, 2100000);
        EQUAL(next(&ends, SIZE_MAX), DIRECT_IN_MESSAGE, "a message comes across a change of keys");
        direct_in_consume(&ends.in);
        const struct unacked *sent = LIST_ENTRY(ends.out.unacked.next, struct unacked, link);
        EQUAL(sent->records->end - sent->records->first, mode == SEAL_OFF ? 0 : 34,
              "only the first sealed record was copied");
        while (direct_out_copy_some(&ends.out))
            continue;
        put(&ends, 10);
        put(&ends, 2100000);
        EQUAL(direct_out_divert(&ends.out, true, take, NULL), 0, "the program changes its memory");
        OK(given_count == 3 && given_same, "and the records give the message back");
        ends_close(&ends);
    }
}

static void plain_bytes_stay_in_place(void)
{
    enum { LENGTH = 2100000 };
    static uint8_t target[LENGTH + 1];
    for (int is_acknowledged = 0; is_acknowledged <= 1; is_acknowledged++) {
        struct ends ends;
        given_reset();
        ends_open(&ends, SEAL_OFF);
        put(&ends, LENGTH);
        carry(&ends, 100);
        direct_in_next(&ends.in);
        direct_in_set_target(&ends.in, target, 0);
        direct_in_next(&ends.in);
        size_t space;
        const uint8_t *bytes, *place = direct_in_room(&ends.in, &space);
        const struct unacked *sent = LIST_ENTRY(ends.out.unacked.next, struct unacked, link);
        direct_out_bytes(&ends.out, &bytes);
        OK(bytes - sent->pieces[0].data == place - target, "they go from memory to memory");
        EQUAL(next(&ends, 7777), DIRECT_IN_MESSAGE, "the message comes");
        OK(is_message(&ends.in.desc, 1, LENGTH) && target[LENGTH] == 0, "and ends in its place");
        direct_in_consume(&ends.in);
        OK(direct_out_copy_some(&ends.out) && !direct_out_is_idle(&ends.out), "it is copied late");
        if (is_acknowledged)
            direct_out_acked(&ends.out, 1);
        int steps = 0;
        while (direct_out_copy_some(&ends.out))
            steps++;
        OK(direct_out_is_idle(&ends.out) && (steps == 0) == is_acknowledged,
           "until that is in vain");
        put(&ends, 10);
        put(&ends, LENGTH);
        direct_out_divert(&ends.out, true, take, NULL);
        OK(given_same && given_count == 3 - is_acknowledged, "else the copy serves for a resend");
        ends_close(&ends);
    }
}

/* Two messages are lent, and some of them acknowledged before the loans end. */
static void lent_bytes_wait_for_their_copy(void)
{
    enum { LENGTH = 300000 };
    for (int acknowledged = 0; acknowledged <= 2; acknowledged++) {
        struct ends ends;
        given_reset();
        ends_open(&ends, SEAL_OFF);
        for (int i = 0; i < 2; i++) {
            put(&ends, LENGTH);
            direct_out_lend(&ends.out);
            EQUAL(next(&ends, SIZE_MAX), DIRECT_IN_MESSAGE, "a lent message comes");
            direct_in_consume(&ends.in);
        }
        const struct unacked *first = LIST_ENTRY(ends.out.unacked.next, struct unacked, link);
        OK(direct_out_is_idle(&ends.out) && first->is_zero_copy, "the sends end without a copy");
        direct_out_acked(&ends.out, (uint64_t)acknowledged);
        direct_out_end_loans(&ends.out);
        EQUAL(direct_out_is_idle(&ends.out), acknowledged == 2, "only the rest needs one");
        while (direct_out_copy_some(&ends.out))
            continue;
        put(&ends, LENGTH + 1);
        put(&ends, LENGTH + 1);
        direct_out_divert(&ends.out, true, take, NULL);
        OK(given_same && given_count == 4 - acknowledged, "which serves for a resend");
        ends_close(&ends);
    }
}

/* Queues a message of two pieces in the program's |memory|. */
static void put_with_head(struct ends *ends, uint8_t *memory, size_t head, size_t length)
{
    const struct slice pieces[] = {{.data = memory + length - head, .length = head},
                                   {.data = memory, .length = length - head}};
    const struct msg_desc desc = {.tag = 4,
                                  .context = 3,
                                  .encoding = 2,
                                  .wait_id = 1,
                                  .sequence = ++ends->sequence,
                                  .pieces = pieces,
                                  .piece_count = 2,
                                  .length = length};
    for (size_t i = 0; i < length; i++)
        memory[(i + length - head) % length] = byte_of(desc.sequence, i);
    EQUAL(direct_out_put(&ends->out, &desc), 0, "a head and a body are queued");
}

static void body_follows_head(void)
{
    enum { LENGTH = 4 * RECORD_PAYLOAD_MAX + 1 };
    static const size_t heads[] = {0, 24, RECORD_PAYLOAD_MAX};
    static uint8_t memory[LENGTH];
    for (size_t i = 0; i < ARRAY_LEN(heads); i++) {
        struct ends ends;
        given_reset();
        ends_open(&ends, SEAL_ENCRYPT);
        put_with_head(&ends, memory, heads[i], LENGTH);
        EQUAL(next(&ends, SIZE_MAX), DIRECT_IN_MESSAGE, "they come");
        OK(is_message(&ends.in.desc, 1, LENGTH), "as one message");
        direct_in_consume(&ends.in);
        const struct unacked *sent = LIST_ENTRY(ends.out.unacked.next, struct unacked, link);
        EQUAL(sent->records->end - sent->records->first, 4, "only its first record was copied");
        put_with_head(&ends, memory, heads[i], LENGTH);
        carry(&ends, (size_t)2 * RECORD_PAYLOAD_MAX);
        direct_out_copy(&ends.out);
        memset(memory, 0, LENGTH);
        EQUAL(next(&ends, SIZE_MAX), DIRECT_IN_MESSAGE, "a send that has failed half way goes on");
        OK(is_message(&ends.in.desc, 2, LENGTH), "without the program's memory");
        EQUAL(direct_out_divert(&ends.out, true, take, NULL), 0, "both can be sent again");
        OK(given_count == 2 && given_same, "as they were");
        ends_close(&ends);
    }
}

static void other_does_not_read(void)
{
    struct ends ends;
    given_reset();
    ends_open(&ends, SEAL_ENCRYPT);
    put(&ends, 10);
    carry(&ends, SIZE_MAX);
    put(&ends, 2000000);
    carry(&ends, 500000);
    EQUAL(direct_out_divert(&ends.out, false, take, NULL), 0, "given away");
    OK(given_count == 1 && given[0] == 2 && given_same, "what was sent already is not");
    OK(direct_out_is_idle(&ends.out), "so nobody waits for it");
    OK(direct_out_is_stuck(&ends.out), "but its place is not free yet");
    EQUAL(next(&ends, SIZE_MAX), DIRECT_IN_MESSAGE, "the other side reads again: the first");
    direct_in_consume(&ends.in);
    EQUAL(next(&ends, SIZE_MAX), DIRECT_IN_MESSAGE, "the second was called off");
    EQUAL(ends.in.desc.encoding, ENCODING_FRONT, "and is only a front");
    direct_in_consume(&ends.in);
    OK(!direct_out_is_stuck(&ends.out), "the place is free");
    put(&ends, 9000);
    EQUAL(next(&ends, SIZE_MAX), DIRECT_IN_MESSAGE, "and the next comes over");
    OK(is_message(&ends.in.desc, 3, 9000), "unchanged");
    direct_in_consume(&ends.in);
    EQUAL(ends.in.taken, 3, "all three count");
    EQUAL(direct_out_acked(&ends.out, 3), 0, "at both ends");
    EQUAL(direct_out_acked(&ends.out, 4), -1, "more than there were cannot be");
    EQUAL(direct_out_acked(&ends.out, 2), -1, "nor fewer than before");
    ends_close(&ends);
}

static size_t rest_from;

static bool take_rest(void *context, const struct msg_desc *desc, size_t from)
{
    rest_from = from;
    return is_message(desc, 1, *(size_t *)context);
}

static bool is_front(struct msg_desc desc)
{
    const bool is_enough = desc.encoding == ENCODING_FRONT && desc.length >= rest_from;
    desc.tag = 4, desc.context = 3, desc.encoding = 2, desc.wait_id = 1;
    return is_enough && is_message(&desc, 1, desc.length);
}

static int take_front(void *context, const struct msg_desc *desc)
{
    *(bool *)context = is_front(*desc) && desc->length == rest_from;
    return 0;
}

static void split_after(enum seal_mode mode, size_t length, size_t carried, size_t stranded)
{
    struct ends ends;
    struct msg_desc front;
    bool is_resent = false;
    ends_open(&ends, mode);
    put(&ends, length);
    for (size_t done = 0; done < carried;) {
        done += carry(&ends, carried - done);
        while (direct_in_next(&ends.in) == DIRECT_IN_ACK)
            continue;
    }
    direct_out_split(&ends.out, stranded, take_rest, &length);
    OK(direct_out_is_idle(&ends.out), "the sender is free");
    if (stranded)
        OK(rest_from + RECORD_PAYLOAD_MAX + stranded <= carried, "and repeats what may not arrive");
    else
        OK(rest_from + RECORD_BYTES_MAX + HALF_BYTES_MIN > carried, "and repeats only a record");
    OK(direct_in_front(&ends.in, &front) == 0 && is_front(front), "the receiver has the front");
    direct_out_divert(&ends.out, true, take_front, &is_resent);
    OK(is_resent, "a break costs only the front");
    EQUAL(next(&ends, SIZE_MAX), DIRECT_IN_MESSAGE, "the connection goes on");
    ends_close(&ends);
}

static void only_the_rest_is_diverted(void)
{
    split_after(SEAL_ENCRYPT, 2000000, 1300000, 200000);
    split_after(SEAL_OFF, 2000000, 1300000, 0);
    split_after(SEAL_ENCRYPT, 3 * RECORD_PAYLOAD_MAX + 200, 3 * RECORD_BYTES_MAX + 100, 0);
}

/* A buffer of the library's own is held and not copied. */
static void held(void)
{
    struct ends ends;
    ends_open(&ends, SEAL_ENCRYPT);
    uint8_t *bytes = malloc(10000);
    for (size_t i = 0; i < 10000; i++)
        bytes[i] = byte_of(1, i);
    struct slice pieces[3] = {slice_copy(bytes, 4000), {0}, slice_copy(bytes + 4000, 6000)};
    free(bytes);
    const struct msg_desc desc = {.tag = 4,
                                  .context = 3,
                                  .encoding = 2,
                                  .wait_id = 1,
                                  .sequence = 1,
                                  .pieces = pieces,
                                  .piece_count = 3,
                                  .length = 10000};
    EQUAL(direct_out_put(&ends.out, &desc), 0, "taken");
    EQUAL(pieces[0].buf->references, 2, "held where it is");
    slice_drop(&pieces[0]);
    slice_drop(&pieces[2]);
    EQUAL(next(&ends, SIZE_MAX), DIRECT_IN_MESSAGE, "it comes over");
    OK(is_message(&ends.in.desc, 1, 10000), "unchanged");
    direct_in_consume(&ends.in);
    ends_close(&ends);
}

static void no_memory(void)
{
    struct ends ends;
    ends_open(&ends, SEAL_ENCRYPT);
    mem_fail_at(1, 1);
    EQUAL(put(&ends, 10), -1, "no memory for a short message");
    EQUAL(put(&ends, 100000), -1, "nor for a long one");
    mem_fail_at(0, 0);
    ends.sequence = 0;
    put(&ends, 100000);
    size_t space;
    carry(&ends, 300);
    EQUAL(direct_in_next(&ends.in), DIRECT_IN_ACK, "a long message is announced");
    mem_fail_at(1, 1);
    OK(!direct_in_room(&ends.in, &space), "no memory for its records");
    mem_fail_at(0, 0);
    carry(&ends, 70000);
    mem_fail_at(1, 1);
    EQUAL(direct_in_next(&ends.in), DIRECT_IN_NO_MEMORY, "nor for its body");
    mem_fail_at(0, 0);
    EQUAL(next(&ends, SIZE_MAX), DIRECT_IN_MESSAGE, "it comes when there is memory again");
    OK(is_message(&ends.in.desc, 1, 100000), "unchanged");
    direct_in_consume(&ends.in);
    ends_close(&ends);
}

#define MS INT64_C(1000000)

/* Sends a message at each of the times |sent|, reads all at |read|, and dates them. */
static void date_batch(struct ends *ends, const int64_t sent[3], struct direct_read read,
                       int64_t arrivals[3])
{
    for (size_t i = 0; i < 3; i++) {
        direct_out_clock(&ends->out, sent[i]);
        CHECK(put(ends, 8) == 0 && carry(ends, SIZE_MAX) > 0);
    }
    ends->in.read = read;
    for (size_t i = 0; i < 3; i++) {
        CHECK(next(ends, 0) == DIRECT_IN_MESSAGE);
        arrivals[i] = direct_in_arrival(&ends->in);
        direct_in_consume(&ends->in);
    }
}

static bool is_about(int64_t time, int64_t ms)
{
    return time >= ms * MS && time < (ms + 1) * MS;
}

/* The sender's clock is 5 s behind, and each batch has waited in the socket. */
static void arrivals_are_dated(void)
{
    struct ends ends;
    int64_t at[3];
    ends_open(&ends, SEAL_ENCRYPT);
    ends.in.earliest_ns = 6000 * MS;
    date_batch(&ends, (int64_t[]){1000 * MS, 1010 * MS, 1030 * MS},
               (struct direct_read){6030 * MS, true, true}, at);
    OK(is_about(at[0], 6000) && is_about(at[1], 6010), "no message is older than its route");
    OK(is_about(at[2], 6030), "the kernel dates the last");
    OK(!ends.in.is_alike, "a plain clock says nothing of the data format");
    ends.out.clock_flag = RECORD_CLOCK_ALIKE;
    date_batch(&ends, (int64_t[]){1100 * MS, 1200 * MS, 1300 * MS},
               (struct direct_read){6500 * MS, true, true}, at);
    OK(is_about(at[0], 6100) && is_about(at[1], 6200), "the sender's clock dates the others");
    OK(ends.in.is_alike, "and its highest bit tells of the data format");
    date_batch(&ends, (int64_t[]){1600 * MS, 1700 * MS, 1800 * MS},
               (struct direct_read){9000 * MS, false, true}, at);
    OK(is_about(at[0], 6600), "a delayed message has not shifted that clock");
    OK(is_about(at[2], 6800), "which dates all if the kernel does not");
    date_batch(&ends, (int64_t[]){90000 * MS, 90001 * MS, 90002 * MS},
               (struct direct_read){9500 * MS, false, true}, at);
    OK(is_about(at[0], 9500) && is_about(at[2], 9500), "none is later than its read");
    ends_close(&ends);
}

int main(void)
{
    TEST(all_sizes);
    TEST(words);
    TEST(lands);
    TEST(lands_in_the_middle);
    TEST(connection_breaks);
    TEST(memory_is_returned);
    TEST(records_are_opened_again);
    TEST(plain_bytes_stay_in_place);
    TEST(lent_bytes_wait_for_their_copy);
    TEST(body_follows_head);
    TEST(other_does_not_read);
    TEST(only_the_rest_is_diverted);
    TEST(held);
    TEST(no_memory);
    TEST(arrivals_are_dated);
    return tap_done();
}
