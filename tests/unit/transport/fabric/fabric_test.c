/* SPDX-License-Identifier: BSD-3-Clause */
/* Messages over a network that stalls and has few handles: whole, in order, kept until they were
 * taken, given away when the other side does not read or cannot be reached. */
#include "fabric/fabric.h"
#include "tap.h"
#include "wire.h"

enum { ZERO_COPY_BYTES = 256 * 1024 }; /* from here on a body stays where it is until it is taken */
enum { TID_A = 0x60000, TID_B = 0x60001, ID = 4711, WINDOW_BYTES = 70 * 1024 * 1024 };

struct side {
    struct wire_endpoint endpoint;
    struct fabric *fabric;
    struct fabric_peer *peer;
    uint64_t sent, next; /* messages; |next|: the sequence that is due */
    int is_right;        /* so far */
    int ready, byes, lost, returned;
};

struct setting {
    int handles, buffered;
    unsigned sends_max, receives;
};

static struct side a, b;
static uint8_t *bytes_of_program;

/* Where b's program waits for a long message, or NULL. */
static uint8_t *program_waits_at;

static uint8_t *target(void *owner, const struct msg_desc *desc)
{
    (void)desc;
    return owner == &b ? program_waits_at : NULL;
}

static void side_open(struct side *side, uint32_t tid, const struct setting *setting)
{
    *side = (struct side){.is_right = 1, .next = 1};
    wire_endpoint_init(&side->endpoint, setting->handles, setting->buffered);
    const struct fabric_config config = {.endpoint = &side->endpoint.endpoint,
                                         .tid = tid,
                                         .tag = tid * UINT64_C(0x100000001),
                                         .sends_max = setting->sends_max,
                                         .receives = setting->receives,
                                         .room = buf_create,
                                         .target = target};
    side->fabric = fabric_create(&config);
}

static void meet(struct side *side, struct side *other, uint32_t tid)
{
    uint8_t name[ENDPOINT_NAME_BYTES_MAX];
    const size_t length = wire_name(&other->endpoint.endpoint, name);
    side->peer = fabric_open(side->fabric, tid, ID, tid * UINT64_C(0x100000001), name, length,
                             side);
}

static void begin(const struct setting *setting)
{
    side_open(&a, TID_A, setting);
    side_open(&b, TID_B, setting);
    meet(&a, &b, TID_B);
    meet(&b, &a, TID_A);
}

static void end(void)
{
    fabric_destroy(a.fabric);
    fabric_destroy(b.fabric);
    EQUAL(buf_live_count(), 0, "nothing is left");
}

/* Message |sequence| begins with its number, and each byte follows from it. */
static uint8_t byte_of(uint64_t sequence, size_t i)
{
    return (uint8_t)(sequence * 31 + i * 7 + i / 251);
}

/* In the program's memory, or cut into fragments as packing does. */
static int put(struct side *side, size_t length, size_t cut)
{
    const uint64_t sequence = side->sent + 1;
    struct slice pieces[200];
    struct msg_desc desc = {.tag = 4,
                            .context = 3,
                            .encoding = 2,
                            .wait_id = 1,
                            .sequence = sequence,
                            .length = length};
    for (size_t i = 0; i < length; i++)
        bytes_of_program[i] = byte_of(sequence, i);
    if (cut == 0)
        desc.bytes = bytes_of_program;
    desc.pieces = pieces;
    for (size_t at = 0; cut > 0 && at < length; at += cut)
        pieces[desc.piece_count++] = slice_copy(bytes_of_program + at, MIN_OF(cut, length - at));
    const int status = fabric_put(side->peer, &desc);
    for (size_t i = 0; i < desc.piece_count; i++)
        slice_drop(&pieces[i]);
    side->sent += status == 1;
    if (cut == 0 && length < ZERO_COPY_BYTES)
        memset(bytes_of_program, 0, length); /* the program has it again */
    return status;
}

static int is_message(const struct msg_desc *desc)
{
    size_t at = 0;
    int same = desc->tag == 4 && desc->context == 3 && desc->encoding == 2 &&
               desc->wait_id == 1;
    for (size_t i = 0; desc->bytes && i < desc->length; i++)
        same &= desc->bytes[i] == byte_of(desc->sequence, at++);
    for (size_t p = 0; p < desc->piece_count; p++)
        for (size_t i = 0; i < desc->pieces[p].length; i++)
            same &= desc->pieces[p].data[i] == byte_of(desc->sequence, at++);
    return same && at == desc->length;
}

/* Takes in what is there; how many messages. A long one may be overtaken by short ones: the client
 * layer orders them, here those of one length come in order. */
static int take_in(struct side *side)
{
    struct fabric_event news;
    int count = 0;
    for (;;) {
        switch (fabric_next(side->fabric, &news)) {
        case FABRIC_MESSAGE:
            side->is_right &= is_message(&news.desc) && news.desc.sequence == side->next &&
                              fabric_owner(news.peer) == side;
            side->next++;
            fabric_consume(side->fabric);
            count++;
            break;
        case FABRIC_READY:
            side->ready++;
            break;
        case FABRIC_BYE:
            side->byes++;
            break;
        case FABRIC_RETURNED:
            side->returned++;
            break;
        case FABRIC_LOST:
            side->lost++;
            break;
        case FABRIC_CALL:
            break;
        case FABRIC_NOTHING:
        case FABRIC_BROKEN:
        case FABRIC_NO_MEMORY:
            return count;
        }
    }
}

static const struct setting settings[] = {{1000, 1000, 64, 16},
                                          {1000, 0, 64, 16},
                                          {1000, 4, 4, 1},
                                          {2, 0, 4, 1},
                                          {1, 0, 1, 1},
                                          {1, 1, 64, 16}};

/* As pvm_send() waits: while it receives. False: it would for ever. */
static int settle(struct side *sender, struct side *receiver)
{
    for (int turns = 0; fabric_is_unsent(sender->peer) && turns < 10000; turns++) {
        take_in(sender);
        take_in(receiver);
    }
    return !fabric_is_unsent(sender->peer);
}

static void all_sizes(void)
{
    static const size_t sizes[] = {0,     1,     8,      4095,    4096,    4097,   65535,
                                   65536, 65537, 300000, 1048576, 1048577, 5000000};
    for (size_t s = 0; s < ARRAY_LEN(settings); s++) {
        int taken = 0, settled = 1;
        begin(&settings[s]);
        for (size_t i = 0; i < ARRAY_LEN(sizes); i++)
            for (size_t cut = 0; cut <= 1048576; cut = cut ? cut * 32 : 32768) {
                taken += put(&a, sizes[i], cut) == 1;
                settled &= settle(&a, &b);
                for (int turns = 0; turns < 20; turns++) {
                    take_in(&b);
                    take_in(&a);
                }
            }
        OK(settled && taken == (int)a.sent, "messages of all sizes are sent");
        EQUAL(b.next - 1, a.sent, "all arrive");
        OK(b.is_right, "unchanged, in order");
        fabric_ack(b.peer);
        take_in(&a);
        OK(!fabric_has_unacked(a.peer), "and are forgotten when that is known");
        end();
    }
}

/* 64 MB through one handle and one posted receive, again and again. */
static void larger_than_everything(void)
{
    const struct setting narrow = {1, 0, 1, 1};
    const int count = tap_size(2, 3);
    begin(&narrow);
    for (int i = 0; i < count; i++) {
        put(&a, 64 * 1000 * 1000, 1048576);
        settle(&a, &b);
        for (int turns = 0; turns < 10; turns++)
            take_in(&b);
    }
    EQUAL(b.next, count + 1, "each comes");
    OK(b.is_right, "whole");
    EQUAL(b.endpoint.most_places <= 66, 1, "with room for itself alone");
    end();
}

/* Both send, and receive only as far as a send makes them. */
static void two_full_senders(void)
{
    const struct setting narrow = {16, 2, 4, 1};
    int stuck = 0;
    begin(&narrow);
    for (int i = 0; i < 10000; i++) {
        stuck += put(&a, 100, 0) != 1;
        stuck += put(&b, 100, 0) != 1;
        for (int turns = 0; turns < 100; turns++) {
            if (fabric_is_unsent(a.peer))
                take_in(&a);
            if (fabric_is_unsent(b.peer))
                take_in(&b);
        }
        stuck += fabric_is_unsent(a.peer) || fabric_is_unsent(b.peer);
    }
    EQUAL(stuck, 0, "nobody waits for ever");
    for (int turns = 0; turns < 10; turns++) {
        take_in(&a);
        take_in(&b);
    }
    OK(a.next == 10001 && b.next == 10001, "all 20,000 arrive");
    OK(a.is_right && b.is_right, "in order");
    OK(fabric_stats(a.fabric).forced > 1000, "many had to wait for earlier ones");
    end();
}

static void few_handles(void)
{
    const struct setting few = {3, 0, 64, 16};
    begin(&few);
    b.endpoint.is_stalled = true;
    for (int i = 0; i < 4; i++)
        put(&a, 10, 0);
    OK(fabric_is_unsent(a.peer), "without a handle a message waits, whatever the own limit is");
    OK(fabric_stats(a.fabric).refused > 0 && fabric_stats(a.fabric).forced == 1, "and is counted");
    EQUAL(put(&a, 10, 0), 0, "who does not wait sends another way");
    b.endpoint.is_stalled = false;
    settle(&a, &b);
    take_in(&b);
    EQUAL(b.next, 5, "later it goes");
    end();
}

/* How many of 40 messages a receiver takes in who makes no call. */
static int taken_between_calls(unsigned receives)
{
    const struct setting unbuffered = {1000, 0, 64, receives};
    begin(&unbuffered);
    for (int i = 0; i < 40; i++)
        put(&a, 10, 0);
    wire_deliver(&b.endpoint); /* as a network that has a processor of its own */
    take_in(&a);
    const int over = (int)fabric_stats(a.fabric).over - 1;
    end();
    return over;
}

static void who_makes_no_call(void)
{
    EQUAL(taken_between_calls(1), 1,
          "row 26: of a network that moves all by itself one posted "
          "receive takes one message between calls");
    EQUAL(taken_between_calls(16), 16, "row 26: and 16 take 16");
}

/* The head is there; what is behind it moves when the receiver has said where to. */
static void who_is_not_in_step(void)
{
    const struct setting wide = {1000, 0, 64, 16};
    begin(&wide);
    put(&a, 350000, 100000);
    wire_deliver(&b.endpoint);
    take_in(&a);
    EQUAL(fabric_stats(a.fabric).sends, 1,
          "row 28: of a long message only the head goes to who "
          "makes no call, however many receives are posted");
    take_in(&b);
    take_in(&a);
    EQUAL(fabric_stats(a.fabric).sends, 5, "row 28: one call lets all its pieces go");
    end();
}

/* The whole message has left before its receiver makes a call. */
static bool leaves_at_once(size_t length, size_t at_once)
{
    const struct setting wide = {1000, 0, 64, 16};
    begin(&wide);
    a.endpoint.endpoint.at_once = at_once;
    put(&a, length, 0);
    const bool has_left = !fabric_is_unsent(a.peer);
    for (int i = 0; i < 10 && b.next == 1; i++) {
        take_in(&b);
        take_in(&a);
    }
    OK(b.next == 2 && b.is_right, "it arrives");
    end();
    return has_left;
}

static void what_goes_at_once(void)
{
    OK(leaves_at_once(65536, SIZE_MAX), "64 KiB go with their head");
    OK(!leaves_at_once(65537, SIZE_MAX), "a byte more is announced");
    OK(leaves_at_once(16000, 16384), "where 16 KiB are announced, less goes");
    OK(!leaves_at_once(16384, 16384), "and a head with so much behind it does not");
}

/* ---- another way ---- */

static struct {
    uint64_t sequences[200];
    int count, status, is_right;
} given;

static int give(void *context, const struct msg_desc *desc)
{
    (void)context;
    if (given.status == 0) {
        given.is_right &= is_message(desc);
        given.sequences[given.count++] = desc->sequence;
    }
    return given.status;
}

static void given_reset(void)
{
    memset(&given, 0, sizeof(given));
    given.is_right = 1;
}

static void who_does_not_receive(void)
{
    const struct setting narrow = {1000, 0, 4, 1};
    given_reset();
    begin(&narrow);
    b.endpoint.is_stalled = true;
    for (int i = 0; i < 5; i++)
        put(&a, 10, 0);
    OK(fabric_is_unsent(a.peer), "the fifth waits");
    given.status = -5;
    EQUAL(fabric_divert(a.peer, false, give, NULL), -5, "an error ends the giving");
    given.status = 0;
    EQUAL(fabric_divert(a.peer, false, give, NULL), 0, "it is given away");
    OK(given.count == 1 && given.sequences[0] == 5 && given.is_right, "it alone");
    OK(!fabric_is_unsent(a.peer), "and is waited for no more");
    a.sent = 5;
    EQUAL(put(&a, 10, 0), 0, "nor does the next wait, as long as nothing moves");
    b.endpoint.is_stalled = false;
    take_in(&b);
    EQUAL(b.next, 5, "who wakes finds four");
    take_in(&a);
    EQUAL(put(&a, 10, 0), 1, "then the way is open again");
    end();
}

static void half_sent(void)
{
    const struct setting narrow = {1000, 0, 4, 1};
    given_reset();
    begin(&narrow);
    b.endpoint.is_stalled = true;
    put(&a, 1000000, 100000);
    fabric_divert(a.peer, false, give, NULL);
    OK(given.count == 1 && given.is_right, "a long message nobody has asked for is given whole");
    OK(!fabric_is_unsent(a.peer), "nobody waits for it");
    b.endpoint.is_stalled = false;
    take_in(&b);
    take_in(&a);
    OK(b.next == 1 && !fabric_is_torn(b.peer), "it is called off");
    b.next = 2;
    given_reset();
    put(&a, 1000000, 100000);
    take_in(&b);
    take_in(&a);
    OK(fabric_is_unsent(a.peer), "another has begun");
    fabric_divert(a.peer, false, give, NULL);
    OK(given.count == 1 && !fabric_is_unsent(a.peer), "it is given, too");
    for (int turns = 0; turns < 20; turns++) {
        take_in(&b);
        take_in(&a);
    }
    OK(b.next == 3 && b.is_right, "and follows: the receiver knows it by its sequence");
    EQUAL(put(&a, 500000, 100000), 1, "the way is free for the next");
    settle(&a, &b);
    for (int turns = 0; turns < 20; turns++) {
        take_in(&b);
        take_in(&a);
    }
    OK(b.next == 4 && b.is_right, "which has places of its own");
    end();
}

static void who_is_lost(void)
{
    const struct setting wide = {1000, 2, 64, 4};
    given_reset();
    begin(&wide);
    put(&a, 10, 0);
    take_in(&b);
    fabric_ack(b.peer);
    take_in(&a);
    put(&a, 20, 0);
    put(&a, 30, 0);
    a.endpoint.is_cut = true;
    EQUAL(put(&a, 300000, 100000), 1, "the loss is found by a send");
    take_in(&a);
    EQUAL(a.lost, 1, "and said, once");
    fabric_divert(a.peer, true, give, NULL);
    OK(given.count == 3 && given.is_right, "whatever was not taken is given away");
    OK(given.sequences[0] == 2 && given.sequences[2] == 4, "in order");
    EQUAL(put(&a, 10, 0), 0, "nothing more goes this way");
    fabric_close(a.peer);
    end();
}

/* Receiving a message must not acknowledge the ones that it overtook. */
static void who_is_overtaken(void)
{
    const struct setting wide = {1000, 1000, 64, 4};
    struct fabric_event news;
    given_reset();
    begin(&wide);
    b.endpoint.overtakes = true;
    put(&a, 15000, 0);
    put(&a, 10, 0);
    OK(fabric_next(b.fabric, &news) == FABRIC_MESSAGE && news.desc.sequence == 2,
       "a short message overtakes");
    fabric_consume(b.fabric);
    fabric_control(b.peer, FABRIC_READY);
    take_in(&a);
    a.endpoint.is_cut = true;
    fabric_divert(a.peer, true, give, NULL);
    OK(given.count == 2 && given.sequences[0] == 1, "the other one is still kept");
    b.endpoint.overtakes = false;
    EQUAL(fabric_next(b.fabric, &news), FABRIC_MESSAGE, "it comes");
    fabric_consume(b.fabric);
    a.endpoint.is_cut = false;
    fabric_ack(b.peer);
    take_in(&a);
    OK(!fabric_has_unacked(a.peer), "now both were taken");
    end();
}

/* Fragments are under way to places that are wanted no more. */
static void closed_in_the_middle(void)
{
    const struct setting narrow = {1000, 0, 2, 4};
    begin(&narrow);
    put(&a, 1000000, 100000);
    take_in(&b);
    take_in(&a);
    OK(fabric_is_torn(b.peer), "a message has begun to come");
    fabric_close(b.peer);
    take_in(&b);
    take_in(&a);
    meet(&b, &a, TID_A);
    OK(!fabric_is_torn(b.peer), "its peer is closed, and another opened");
    end();
}

static void words(void)
{
    const struct setting wide = {1000, 1000, 64, 4};
    begin(&wide);
    fabric_call(a.peer);
    fabric_control(a.peer, FABRIC_READY);
    struct fabric_event news;
    uint8_t name[ENDPOINT_NAME_BYTES_MAX];
    const size_t length = wire_name(&a.endpoint.endpoint, name);
    EQUAL(fabric_next(b.fabric, &news), FABRIC_CALL, "who was invited calls");
    OK(news.tid == TID_A && news.id == ID && news.name_length == length &&
           memcmp(news.name, name, length) == 0,
       "and identifies itself");
    EQUAL(fabric_next(b.fabric, &news), FABRIC_READY, "then that it listens");
    put(&a, 10, 0);
    EQUAL(fabric_next(b.fabric, &news), FABRIC_MESSAGE, "a message");
    EQUAL(fabric_next(b.fabric, &news), FABRIC_MESSAGE, "comes again");
    fabric_consume(b.fabric);
    EQUAL(fabric_next(b.fabric, &news), FABRIC_NOTHING, "until it is taken");
    OK(fabric_owes_ack(b.peer), "the sender does not know yet");
    fabric_control(a.peer, FABRIC_BYE);
    take_in(&b);
    take_in(&a);
    OK(b.byes == 1 && !fabric_has_unacked(a.peer), "whoever says farewell is told at once");
    end();
}

/* A large body in the program's memory is read where it lies. */
static void what_is_zero_copy(void)
{
    const struct setting wide = {1000, 0, 64, 4};
    given_reset();
    begin(&wide);
    OK(put(&a, 3000000, 0) == 1 && fabric_is_unsent(a.peer), "its sender waits");
    take_in(&b);
    OK(fabric_is_awaited(b.fabric), "the receiver is not to go away");
    OK(!fabric_is_awaited(a.fabric), "the sender may, as long as nobody has places for it");
    take_in(&a);
    OK(fabric_is_awaited(a.fabric), "and then not");
    EQUAL(fabric_divert(a.peer, false, give, NULL), 0, "what is on its way");
    EQUAL(given.count, 0, "is not given away");
    for (int turns = 0; turns < 10 && fabric_is_unsent(a.peer); turns++) {
        take_in(&b);
        take_in(&a);
    }
    OK(!fabric_is_unsent(a.peer) && !fabric_has_unacked(a.peer), "who has it says so at once");
    OK(a.returned == 1 && !fabric_is_awaited(a.fabric), "which ends the sender's waiting");
    OK(b.next == 2 && b.is_right && !fabric_is_awaited(b.fabric), "it is whole");
    b.endpoint.is_stalled = true;
    put(&a, 3000000, 0);
    fabric_divert(a.peer, false, give, NULL);
    OK(given.count == 1 && given.is_right, "from who does not receive it is taken back");
    OK(!fabric_is_unsent(a.peer), "and the program has its memory again");
    b.endpoint.is_stalled = false;
    take_in(&b);
    EQUAL(b.next, 2, "nothing of it comes later");
    end();
}

/* Until the message is whole at b. */
static void come(struct fabric_event *news)
{
    int turns = 0;
    while (fabric_next(b.fabric, news) != FABRIC_MESSAGE && turns++ < 10)
        take_in(&a);
}

static void where_the_program_waits(void)
{
    enum { LENGTH = 3000000 };
    const struct setting wide = {1000, 0, 64, 4};
    struct fabric_event news;
    uint8_t *memory = malloc(LENGTH);
    begin(&wide);
    program_waits_at = memory;
    put(&a, LENGTH, 0);
    come(&news);
    OK(is_message(&news.desc) && news.desc.pieces->data == memory, "a message lands there");
    OK(fabric_has_target(b.fabric) && fabric_reclaim(b.fabric),
       "the program wants its memory back");
    memset(memory, 0, LENGTH);
    EQUAL(fabric_next(b.fabric, &news), FABRIC_MESSAGE, "the message is still there");
    OK(is_message(&news.desc), "in another place");
    fabric_consume(b.fabric);
    take_in(&a);
    put(&a, LENGTH, 0);
    come(&news);
    fabric_consume(b.fabric);
    OK(!fabric_has_target(b.fabric), "who takes it has its memory");
    EQUAL(fabric_stats(b.fabric).placed, 1, "which is counted");
    take_in(&a);
    put(&a, LENGTH, 0);
    EQUAL(fabric_next(b.fabric, &news), FABRIC_NOTHING, "the next has begun to come");
    OK(!fabric_reclaim(b.fabric), "what it may still write to is not given back");
    fabric_close(b.peer);
    OK(fabric_reclaim(b.fabric), "but when its sender is lost");
    program_waits_at = NULL;
    end();
    free(memory);
}

/* ---- invalid datagrams ---- */

static void say(const uint32_t *words, size_t count)
{
    static struct endpoint_op op;
    uint8_t bytes[400];
    for (size_t i = 0; i < count; i++)
        for (int k = 0; k < 4; k++)
            bytes[4 * i + (size_t)k] = (uint8_t)(words[i] >> (24 - 8 * k));
    const struct endpoint_piece piece = {bytes, 4 * count};
    const uint64_t tag = TID_B * UINT64_C(0x100000001);
    wire_send(&a.endpoint.endpoint, 7, tag & a.endpoint.endpoint.tag_mask & ~UINT64_C(1), &piece, 1,
              &op);
    a.endpoint.event_count = 0;
}

static void liars(void)
{
    /* word, tid, id, taken, places, sequence, tag, context, encoding, wait id, length, fragments */
    static const uint32_t lies[][20] = {
        {6, TID_A, 0, ID, 0, 0, 0, 0, 0, 1, 0, 0, 1, 1, 1, 1, 1, 0, 0},  /* no sequence */
        {6, TID_A, 0, ID, 0, 0, 0, 0, 0, 1, 0, 1, 1, 1, 1, 1, 10, 0, 0}, /* shorter than it says */
        {6, TID_A, 0, ID, 0, 0, 0, 0, 0, 1, 0, 1, 1, 1, 1, 1, 0xffffffff, 0, 0}, /* too long */
        {6, TID_A, 0, ID, 0, 0, 0, 0, 0, 1, 0, 1, 1, 1, 1, 1, 10, 1,
         11}, /* fragments of another sum */
        {6, TID_A, 0, ID, 0, 0, 0, 0, 0, 1, 0, 1, 1, 1, 1, 1, 0, 1, 0}, /* an empty one */
        {6, TID_A, 0, ID, 0, 0, 0, 0, 0, 1, 0, 1, 1, 1, 1, 1, 10, 0x40000001,
         10}, /* so many that they wrap */
        {6, TID_A, 0, ID, 0, 0, 0, 0, 0, 1, 0, 1, 1, 1, 1, 1, 0x200000, 1,
         0x200000},                                               /* longer than a piece */
        {4, TID_A, 0, ID, 0, 9, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0}, /* took what was not sent */
        {4, TID_A, 0, ID, 0, 0, 0, 9, 0, 0, 0, 0, 0, 0, 0, 0, 0}, /* has places for nothing */
        {3, TID_A, 0, ID, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0}, /* calls off nothing */
    };
    const struct setting wide = {1000, 1000, 64, 4};
    int lost = 0, taken = 0;
    for (size_t i = 0; i < ARRAY_LEN(lies); i++) {
        begin(&wide);
        say(lies[i], 19);
        taken += take_in(&b);
        lost += b.lost;
        fabric_destroy(a.fabric);
        fabric_destroy(b.fabric);
    }
    EQUAL(taken, 0, "no lie is taken for a message");
    EQUAL(lost, ARRAY_LEN(lies), "and each costs the liar its route");
    begin(&wide);
    static const uint32_t strange[][8] = {{6, 77, 0, ID}, {6, TID_A, 0, 1}, {0}, {99}};
    for (size_t i = 0; i < ARRAY_LEN(strange); i++)
        say(strange[i], i == 3 ? 1 : 8);
    take_in(&b);
    EQUAL(b.lost, 0, "what is of nobody costs nobody");
    end();
}

/* Whatever allocation fails: later it goes on. */
static void no_memory(void)
{
    const struct setting wide = {1000, 1000, 64, 2};
    int whole = 1;
    for (uint64_t nth = 1; nth < 40; nth++) {
        begin(&wide);
        mem_fail_at(nth, 0);
        const int status = put(&a, 2500000, 0);
        take_in(&b);
        mem_fail_at(0, 0);
        if (status != 1)
            put(&a, 2500000, 0);
        for (int turns = 0; turns < 10; turns++) {
            take_in(&a);
            take_in(&b);
        }
        whole &= b.next == 2 && b.is_right;
        fabric_destroy(a.fabric);
        fabric_destroy(b.fabric);
    }
    OK(whole, "want of memory delays a message");
    EQUAL(buf_live_count(), 0, "nothing is left");
}

int main(void)
{
    bytes_of_program = malloc(WINDOW_BYTES);
    TEST(all_sizes);
    TEST(larger_than_everything);
    TEST(two_full_senders);
    TEST(few_handles);
    TEST(who_makes_no_call);
    TEST(who_is_not_in_step);
    TEST(what_goes_at_once);
    TEST(who_does_not_receive);
    TEST(half_sent);
    TEST(who_is_lost);
    TEST(who_is_overtaken);
    TEST(closed_in_the_middle);
    TEST(words);
    TEST(what_is_zero_copy);
    TEST(where_the_program_waits);
    TEST(liars);
    TEST(no_memory);
    free(bytes_of_program);
    return tap_done();
}
