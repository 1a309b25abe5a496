/* SPDX-License-Identifier: BSD-3-Clause */
/* Routes in the client layer: requesting one, sending, receiving, and order across routes. */
#include "room.h"

#include <string.h>

enum { HELD_MAX = 64, BODY_MAX = 4 * 1024 * 1024 };

/* A copy of a message that a route accepted. */
struct held {
    struct msg_desc desc;
    uint8_t *bytes;
    void *route;
    size_t pieces;
};

static struct {
    struct held held[HELD_MAX];
    int count;
    int answer; /* of the next sends: 1 takes */
    int wanted[HELD_MAX];
    int wanted_count;
    size_t rooms;
    uint64_t dealt_time;
    int hidden, rings;
} shell;

static struct buf *room_get(void *context, size_t wanted)
{
    (void)context;
    shell.rooms++;
    return buf_create(wanted);
}

static int route_send(struct client_route *route, const struct msg_desc *desc)
{
    if (shell.answer != 1)
        return shell.answer;
    struct held *held = &shell.held[shell.count++];
    held->desc = *desc;
    held->route = route;
    held->pieces = desc->piece_count;
    held->bytes = malloc(desc->length + 1);
    size_t length = 0;
    if (desc->bytes) {
        memcpy(held->bytes, desc->bytes, desc->length);
        length = desc->length;
    }
    for (size_t i = 0; i < desc->piece_count; i++) {
        memcpy(held->bytes + length, desc->pieces[i].data, desc->pieces[i].length);
        length += desc->pieces[i].length;
    }
    EQUAL(length, desc->length, "the body is as long as it says");
    held->desc.bytes = held->bytes;
    held->desc.pieces = NULL;
    held->desc.piece_count = 0;
    return 1;
}

static struct client_route to_task = {.send = route_send};
static struct client_route to_daemon = {.send = route_send};

static void route_wanted(void *context, int tid)
{
    (void)context;
    shell.wanted[shell.wanted_count++] = tid;
}

static uint64_t next_time(void)
{
    return 77;
}

static void deal(uint64_t time)
{
    shell.dealt_time = time;
    shell.hidden += time ? -shell.count : shell.count;
}

static void ring(struct client_route *route)
{
    if (route && shell.dealt_time == 0)
        shell.rings++;
}

static void shell_reset(void)
{
    for (int i = 0; i < shell.count; i++)
        free(shell.held[i].bytes);
    memset(&shell, 0, sizeof(shell));
    shell.answer = 1;
}

static struct client *routed_task(int tid)
{
    const struct client_config config = {
        .signature = client_signature_native(),
        .routes = {
            .room = room_get, .wanted = route_wanted, .next_time = next_time, .deal = deal,
        .ring = ring}};
    struct client *client = client_create(&config);
    enrol(client, tid, 0);
    return client;
}

static const int daemon_tid = (int)TID_DAEMON | 0x40000;

static void send_number(struct client *client, int to, int tag, int number)
{
    client_initsend(client, 0);
    client_pack(client, CLIENT_INT, &number, 1, 1);
    EQUAL(client_send(client, to, tag), 0, "sent");
}

static int take_number(struct client *client, int source, int tag)
{
    int number = -1;
    if (client_receive(client, source, tag) <= 0)
        return -1;
    client_unpack(client, CLIENT_INT, &number, 1, 1);
    return number;
}

static void frames_drop(struct client *client)
{
    struct frame frame;
    while (client_pull(client, &frame) == 1)
        frame_drop(&frame);
}

static int frames_count(struct client *client)
{
    struct frame frame;
    int count = 0;
    while (client_pull(client, &frame) == 1) {
        frame_drop(&frame);
        count++;
    }
    return count;
}

static void wanted(void)
{
    shell_reset();
    struct client *a = routed_task(room_tid(0));
    send_number(a, room_tid(1), 1, 1);
    EQUAL(shell.wanted_count, 0, "one short message wants no route");
    send_number(a, room_tid(1), 1, 2);
    EQUAL(shell.wanted_count, 2, "the second does");
    EQUAL(shell.wanted[0], room_tid(1), "to the task");
    EQUAL(shell.wanted[1], daemon_tid, "and to the daemon");
    send_number(a, room_tid(1), 1, 3);
    EQUAL(shell.wanted_count, 2, "asked once");
    static uint8_t large[20000];
    client_psend(a, room_tid(2), 1, large, sizeof(large), 1);
    EQUAL(shell.wanted_count, 3, "a large one wants it at once");
    client_psend(a, room_tid(0), 1, large, sizeof(large), 1);
    client_psend(a, 0x80001, 1, large, sizeof(large), 1);
    EQUAL(shell.wanted_count, 3, "not to oneself, and to other hosts the daemon's is enough");
    EQUAL(shell.count, 0, "all went as frames");
    frames_drop(a);
    client_destroy(a);
}

static void one_body(int length, int piece, int encoding)
{
    uint8_t *bytes = malloc((size_t)length + 1), *back = calloc(1, (size_t)length + 1);
    for (int i = 0; i < length; i++)
        bytes[i] = (uint8_t)(i * 7 + i / 255);
    shell_reset();
    struct client *a = routed_task(room_tid(0)), *b = routed_task(room_tid(1));
    client_set_route(a, room_tid(1), &to_task);
    client_initsend(a, encoding);
    for (int done = 0; done < length; done += piece)
        client_pack(a, CLIENT_BYTE, bytes + done, length - done < piece ? length - done : piece, 1);
    EQUAL(client_send(a, room_tid(1), 5), 0, "sent");
    OK(client_out_is_empty(a), "not as a frame");
    EQUAL(shell.count, 1, "one message descriptor");
    const struct msg_desc *desc = &shell.held[0].desc;
    EQUAL(desc->sequence, 1, "its sequence");
    EQUAL(desc->other_tid, 0, "no other_tid: the pair knows it");
    EQUAL(client_input_desc(b, room_tid(0), desc), 0, "taken in");
    OK(client_receive(b, room_tid(0), 5) > 0, "received");
    for (int done = 0; done < length; done += piece)
        client_unpack(b, CLIENT_BYTE, back + done, length - done < piece ? length - done : piece,
                      1);
    EQUAL(memcmp(bytes, back, (size_t)length), 0, "the same bytes");
    client_destroy(a);
    client_destroy(b);
    free(bytes);
    free(back);
}

static void bodies(void)
{
    const int lengths[] = {0, 1, 72, 73, 127, 128, 129, 4096, 65536, 1 << 20, (3 << 20) + 5};
    for (size_t i = 0; i < ARRAY_LEN(lengths); i++) {
        one_body(lengths[i], BODY_MAX, 1);
        one_body(lengths[i], BODY_MAX, 2);
        if (lengths[i] <= 65536)
            one_body(lengths[i], 40, 1);
        one_body(lengths[i], 100004, 0);
    }
    one_body(64 * 100, 100, 2); /* more pieces than the stack holds */
}

static void small_then_large(void)
{
    shell_reset();
    struct client *a = routed_task(room_tid(0));
    client_set_route(a, room_tid(1), &to_task);
    static int numbers[1000];
    client_initsend(a, 1);
    client_pack(a, CLIENT_INT, numbers, 1, 1);
    client_pack(a, CLIENT_INT, numbers, 1000, 1);
    client_send(a, room_tid(1), 1);
    EQUAL(shell.held[0].pieces, 1, "a short beginning joins what follows");
    EQUAL(shell.rooms, 1, "in one buffer of the shell's");
    client_destroy(a);
}

static void routes_change(void)
{
    shell_reset();
    struct client *a = routed_task(room_tid(0)), *b = routed_task(room_tid(1));
    struct frame frame;
    send_number(a, room_tid(1), 1, 10);
    client_set_route(a, room_tid(1), &to_task);
    send_number(a, room_tid(1), 1, 11);
    shell.answer = 0;
    send_number(a, room_tid(1), 1, 12);
    shell.answer = CLIENT_PvmNoMem;
    EQUAL(client_send(a, room_tid(1), 1), CLIENT_PvmNoMem, "a route without memory says so");
    shell.answer = 1;
    send_number(a, room_tid(1), 1, 13);
    client_set_route(a, room_tid(1), NULL);
    client_set_route(a, daemon_tid, &to_daemon);
    send_number(a, room_tid(1), 1, 14);
    EQUAL(shell.count, 3, "three by routes");
    OK(shell.held[2].route == &to_daemon, "the last by the daemon's");
    EQUAL(shell.held[2].desc.other_tid, room_tid(1), "which is told for whom");
    for (int i = 2; i >= 0; i--)
        client_input_desc(b, room_tid(0), &shell.held[i].desc);
    EQUAL(take_number(b, -1, -1), -1, "nothing before the first");
    while (client_pull(a, &frame) == 1) {
        client_input(b, &frame);
        frame_drop(&frame);
    }
    for (int i = 10; i < 15; i++)
        EQUAL(take_number(b, room_tid(0), 1), i, "in order");
    client_input_desc(b, room_tid(0), &shell.held[1].desc);
    EQUAL(client_stats(b).duplicates, 1, "the same again is dropped");
    EQUAL(take_number(b, -1, -1), -1, "and not received");
    client_setopt(a, 11 /* PvmResvTids */, 1, NULL);
    send_number(a, daemon_tid, 1, 15);
    EQUAL(shell.count, 3, "a message to the daemon itself takes no route");
    client_destroy(a);
    client_destroy(b);
}

static int near_take(struct client *client, int tag, void *bytes)
{
    return client_take_near(client, room_tid(0), tag, 9, bytes, 8);
}

static void relayed(void)
{
    shell_reset();
    struct client *a = routed_task(room_tid(0));
    send_number(a, room_tid(1), 6, 7);
    OK(client_take_relayed(a), "a barrier must wait for a message through the daemon");
    client_setcontext(a, TID_CONTEXT_GROUPS);
    send_number(a, room_tid(1), 6, 7);
    OK(!client_take_relayed(a), "but not for that of a collective operation");
    client_destroy(a);
}

static void resend_without_shared_memory(void)
{
    const struct msg_desc desc = {.sequence = 1, .bytes = (const uint8_t *)"x", .length = 1};
    shell_reset();
    struct client *a = routed_task(room_tid(0));
    client_set_route(a, client_identity(a)->daemon_tid, &to_task);
    shell.answer = CLIENT_PvmNoMem;
    OK(client_send_again(a, room_tid(1), &desc) == 0 && !client_out_is_empty(a),
       "a resend takes the socket if the segment is full");
    client_destroy(a);
}

static void near(void)
{
    shell_reset();
    struct client *a = routed_task(room_tid(0)), *b = routed_task(room_tid(1));
    const char sent[] = "eight..and more";
    char got[8] = "";
    EQUAL(client_send_near(a, room_tid(1), 5, 9, 0, sent, 8), 0, "not without a route");
    client_set_route(a, room_tid(1), &to_task);
    shell.answer = CLIENT_PvmNoMem;
    EQUAL(client_send_near(a, room_tid(1), 5, 9, 0, sent, 8), CLIENT_PvmNoMem, "an error is told");
    shell.answer = 1;
    EQUAL(client_send_near(a, room_tid(1), 5, 9, 0, sent, 8), 1, "by a route");
    EQUAL(client_send_near(a, room_tid(1), 5, 9, 0, sent, 9), 1, "a longer one");
    client_setcontext(a, 9);
    send_number(a, room_tid(1), 6, 7);
    OK(client_out_is_empty(a), "no frames");
    EQUAL(near_take(b, 5, got), 0, "nothing has come");
    for (int i = 0; i < shell.count; i++)
        client_input_desc(b, room_tid(0), &shell.held[i].desc);
    EQUAL(near_take(b, 4, got), 0, "nothing with that tag");
    EQUAL(near_take(b, 5, got), 8, "its length");
    EQUAL(memcmp(got, sent, 8), 0, "its bytes");
    EQUAL(near_take(b, 5, got), CLIENT_PvmBadMsg, "the next has no room");
    EQUAL(near_take(b, 6, got), CLIENT_PvmBadMsg, "the last is packed in another format");
    EQUAL(client_receive(b, -1, -1), 0, "and none is in the program's context");
    client_setcontext(b, 9);
    OK(client_receive(b, room_tid(0), 5) > 0, "but both are still there");
    EQUAL(take_number(b, room_tid(0), 6), 7, "to be received");
    client_destroy(a);
    client_destroy(b);
}

static void multicast(void)
{
    shell_reset();
    struct client *a = routed_task(room_tid(0));
    const int tids[] = {room_tid(1), room_tid(2), room_tid(3)};
    client_set_route(a, room_tid(2), &to_task);
    int number = 7;
    client_initsend(a, 1);
    client_pack(a, CLIENT_INT, &number, 1, 1);
    EQUAL(client_mcast(a, tids, 3, 9), 0, "to three");
    EQUAL(shell.count, 0, "the route of one is not used, since the others have none");
    EQUAL(frames_count(a), 1, "a frame for all");
    client_set_route(a, daemon_tid, &to_daemon);
    EQUAL(client_mcast(a, tids, 3, 9), 0, "again");
    EQUAL(shell.count, 1, "by the route to the daemon");
    const struct msg_desc *desc = &shell.held[0].desc;
    OK(desc->is_mcast, "a list first");
    EQUAL(desc->length, 4 + 3 * MCAST_ENTRY_BYTES + 4, "of three, and the body");
    struct rd rd = rd_init(desc->bytes, desc->length);
    EQUAL(rd_u32(&rd), 3, "count");
    EQUAL(rd_u32(&rd), room_tid(1), "the first");
    EQUAL(rd_u64(&rd), 2, "its sequence");
    OK(client_out_is_empty(a), "no frame");
    shell_reset();
    client_set_route(a, room_tid(1), &to_task);
    client_set_route(a, room_tid(3), &to_task);
    EQUAL(client_mcast(a, tids, 3, 9), 0, "when all have routes");
    OK(shell.count == 3 && shell.held[1].desc.sequence == 3, "each takes its own");
    OK(shell.hidden == 3 && shell.rings == 3, "they appear together, and then wake their tasks");
    OK(shell.held[0].desc.time == 77 && shell.held[2].desc.time == 77, "all with one time");
    const int mixed[] = {room_tid(1), room_tid(2) + (1 << TID_HOST_SHIFT)};
    EQUAL(client_mcast(a, mixed, 2, 9), 0, "with a receiver on another host");
    OK(shell.count == 4 && shell.held[3].desc.is_mcast, "all are left to the daemon");
    shell.answer = 0;
    OK(client_mcast(a, tids, 3, 9) == 0 && shell.dealt_time == 0, "a refusal leaves none hidden");
    client_destroy(a);
}

static bool would_overtake(const struct client *client, int tid)
{
    return client_is_unsettled(client) && client_would_overtake(client, &tid, 1);
}

static void settling(void)
{
    shell_reset();
    struct client *a = routed_task(room_tid(0));
    const int far = room_tid(1) + 0x40000, mixed[] = {room_tid(2), room_tid(1)};
    client_set_route(a, room_tid(2), &to_task);
    send_number(a, far, 6, 7);
    OK(!client_is_unsettled(a), "a message to another host leaves nothing to settle");
    send_number(a, room_tid(1), 6, 7);
    OK(would_overtake(a, room_tid(2)), "shared memory could overtake one through the daemon");
    OK(!would_overtake(a, room_tid(3)) && !would_overtake(a, far), "the same socket cannot");
    OK(!client_would_overtake(a, mixed, 2), "nor a multicast that takes it");
    client_set_route(a, daemon_tid, &to_daemon);
    OK(would_overtake(a, room_tid(3)), "a new pair with the daemon could");
    const uint64_t count = client_relayed_count(a);
    send_number(a, room_tid(0), 6, 7);
    client_settle(a, count);
    OK(would_overtake(a, room_tid(2)), "a message to itself during the wait counts too");
    client_settle(a, client_relayed_count(a));
    OK(!client_is_unsettled(a), "until the daemon has read that");
    client_destroy(a);
}

static void arrive_at(struct client *client, int source, uint64_t sequence, uint64_t time)
{
    const struct msg_desc desc = {
        .tag = (int)time, .sequence = sequence, .time = time, .bytes = (const uint8_t *)""};
    CHECK(client_input_desc(client, source, &desc) == 0);
}

static int next_tag(struct client *client, int source)
{
    int tag = 0;
    const int mid = client_receive(client, source, -1);
    return mid > 0 && client_bufinfo(client, mid, NULL, &tag, NULL) == 0 ? tag : mid;
}

static void horizon(void)
{
    struct client *b = routed_task(room_tid(0));
    client_set_horizon(b, 10);
    arrive_at(b, room_tid(1), 1, 20);
    arrive_at(b, room_tid(1), 2, 30);
    EQUAL(next_tag(b, room_tid(1)), 20, "a receive from a named sender ignores the horizon");
    EQUAL(next_tag(b, -1), CLIENT_EARLY, "one from any does not");
    EQUAL(client_probe(b, -1, -1), CLIENT_EARLY, "nor a poll");
    EQUAL(client_times(b).early, 30, "the shell learns what is missing");
    arrive_at(b, room_tid(2), 1, 25);
    arrive_at(b, room_tid(1), 3, 5);
    arrive_at(b, room_tid(2), 2, 0);
    client_set_horizon(b, client_times(b).latest);
    EQUAL(next_tag(b, -1), 25, "an older message comes first");
    OK(next_tag(b, -1) == 30 && next_tag(b, -1) == 5, "but none before its sender's earlier ones");
    OK(client_receive(b, -1, 0) > 0, "and one without a time is last");
    client_destroy(b);
}

static void notice_after(void)
{
    shell_reset();
    struct client *a = routed_task(room_tid(0)), *b = routed_task(room_tid(1));
    client_set_route(a, room_tid(1), &to_task);
    send_number(a, room_tid(1), 1, 1);
    send_number(a, room_tid(1), 1, 2);
    struct wr wr;
    wr_init(&wr);
    wr_u32(&wr, (uint32_t)room_tid(0));
    wr_u64(&wr, 2);
    const struct message_head head = {.tag = 77};
    message_head_write(&wr, &head);
    struct frame notice = {.kind = FRAME_NOTICE,
                           .flags = FRAME_FIRST | FRAME_LAST,
                           .source = TID_DAEMON,
                           .body = slice_copy(wr.bytes, wr.length)};
    wr_fini(&wr);
    client_input_desc(b, room_tid(0), &shell.held[0].desc);
    client_input(b, &notice);
    EQUAL(client_receive(b, -1, 77), 0, "a notice waits for the second message");
    client_input_desc(b, room_tid(0), &shell.held[1].desc);
    OK(client_receive(b, -1, 77) > 0, "then it comes");
    frame_drop(&notice);
    client_destroy(a);
    client_destroy(b);
}

static void no_memory(void)
{
    int failures = 0;
    for (uint64_t nth = 1; nth < 40; nth++) {
        shell_reset();
        struct client *a = routed_task(room_tid(0)), *b = routed_task(room_tid(1));
        client_set_route(a, room_tid(1), &to_task);
        static uint8_t bytes[200000];
        client_initsend(a, 2);
        for (int i = 0; i < 20; i++)
            client_pack(a, CLIENT_BYTE, bytes, 10000, 1);
        mem_fail_at(nth, 0);
        const int sent = client_send(a, room_tid(1), 1);
        int fed = -1;
        if (sent == 0 && shell.count == 1)
            fed = client_input_desc(b, room_tid(0), &shell.held[0].desc);
        mem_fail_at(0, 0);
        if (sent < 0) {
            failures++;
            EQUAL(sent, CLIENT_PvmNoMem, "sending says no memory");
            EQUAL(client_send(a, room_tid(1), 1), 0, "and goes the next time");
        }
        if (fed < 0)
            client_input_desc(b, room_tid(0), &shell.held[0].desc);
        OK(client_receive(b, -1, 1) > 0, "received once");
        EQUAL(client_receive(b, -1, 1), 0, "only once");
        client_destroy(a);
        client_destroy(b);
    }
    OK(failures > 0, "some allocation failed");
    EQUAL(buf_live_count(), 0, "no buffer is left");
}

static void many_requests(void)
{
    shell_reset();
    struct client *client = routed_task(room_tid(0));
    for (int i = 1; i <= 100; i++) {
        client_forget(client, client_request(client, &(struct message){.type = TM_CONFIG}));
        if (i == 10)
            EQUAL(shell.wanted_count, 0, "a few requests want no route");
    }
    OK(shell.wanted_count == 1 && shell.wanted[0] == daemon_tid, "many want one to the daemon");
    client_destroy(client);
}

int main(void)
{
    TEST(wanted);
    TEST(many_requests);
    TEST(bodies);
    TEST(small_then_large);
    TEST(routes_change);
    TEST(relayed);
    TEST(resend_without_shared_memory);
    TEST(near);
    TEST(multicast);
    TEST(settling);
    TEST(horizon);
    TEST(notice_after);
    TEST(no_memory);
    return tap_done();
}
