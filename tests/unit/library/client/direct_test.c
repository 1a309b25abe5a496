/* SPDX-License-Identifier: BSD-3-Clause */
/* Direct routes in the client layer: requests, order and notices while routes open and close. */
#include "room.h"

enum { FAR_TID = 0x80001, OTHER_FAR_TID = 0xc0001, HELD_MAX = 8 };
enum { ROUTE = 1, DONT = 1, ALLOW = 2, DIRECT = 3 };

static struct {
    struct msg_desc descs[HELD_MAX];
    uint8_t bytes[HELD_MAX][64];
    int count;
    int answer;
    int wanted, wanted_tid;
    int bypassed;
    int ended_tid;
} shell;

static int send_direct(struct client_route *route, const struct msg_desc *desc)
{
    (void)route;
    if (shell.answer != 1)
        return shell.answer;
    shell.descs[shell.count] = *desc;
    memcpy(shell.bytes[shell.count], desc->bytes, desc->length);
    shell.descs[shell.count].bytes = shell.bytes[shell.count];
    shell.count++;
    return 1;
}

static struct client_route direct = {.send = send_direct};

static void want_direct(void *context, int tid)
{
    (void)context;
    shell.wanted++;
    shell.wanted_tid = tid;
}

static void bypassed(void *context, int tid)
{
    (void)context;
    shell.bypassed += tid == FAR_TID;
}

static void ended(void *context, int tid)
{
    (void)context;
    shell.ended_tid = tid;
}

static uint64_t link_bytes_per_s;

static uint64_t bytes_per_s(void *context, int tid)
{
    (void)context, (void)tid;
    return link_bytes_per_s;
}

static struct client *far_task(int tid)
{
    const struct client_config config = {
        .signature = client_signature_native(),
        .routes = {.want_direct = want_direct, .bypassed = bypassed, .ended = ended,
                   .bytes_per_s = bytes_per_s}};
    struct client *client = client_create(&config);
    enrol(client, tid, 0);
    return client;
}

static struct client *begin(void)
{
    memset(&shell, 0, sizeof(shell));
    shell.answer = 1;
    return far_task(ROOM_TID);
}

static void send_number(struct client *client, int to, int number)
{
    client_initsend(client, 0);
    client_pack(client, CLIENT_INT, &number, 1, 1);
    client_send(client, to, 1);
}

static int take_number(struct client *client)
{
    int number = -1;
    if (client_receive(client, -1, 1) > 0)
        client_unpack(client, CLIENT_INT, &number, 1, 1);
    return number;
}

/* Empties the outbox into |to|, which may be NULL. Returns the number of frames. */
static int frames(struct client *client, struct client *to)
{
    struct frame frame;
    int count = 0;
    for (; client_pull(client, &frame) == 1; count++) {
        if (to)
            client_input(to, &frame);
        frame_drop(&frame);
    }
    return count;
}

/* ---- wanting ---- */

static void only_sending(void)
{
    struct client *a = begin();
    while (shell.wanted == 0)
        send_number(a, FAR_TID, 1);
    for (int i = 0; i < 1000; i++)
        send_number(a, FAR_TID, 1);
    EQUAL(shell.bypassed, 7, "a route that is not open yet is looked after now and then");
    client_set_direct(a, FAR_TID, &direct);
    shell.answer = 0;
    for (int i = 0; i < 1000; i++)
        send_number(a, FAR_TID, 1);
    EQUAL(shell.bypassed, 14, "and so is one that is full");
    client_destroy(a);
}

static void only_bulk_is_routed(void)
{
    static uint8_t bulk[1 << 20];
    struct client *a = begin();
    client_route_only_bulk(a);
    client_want_direct(a, FAR_TID);
    for (int i = 0; i < 300; i++)
        client_psend(a, FAR_TID, 1, bulk, 20000, 1);
    EQUAL(shell.wanted, 0, "short messages want no route, however many");
    for (int i = 0; i < 3; i++)
        client_psend(a, FAR_TID, 1, bulk, sizeof(bulk), 1);
    EQUAL(shell.wanted, 0, "nor do three megabytes");
    client_psend(a, FAR_TID, 1, bulk, sizeof(bulk), 1);
    EQUAL(shell.wanted, 1, "four do");
    client_destroy(a);
}

static void wanted(void)
{
    static uint8_t much[70000];
    struct client *a = begin();
    send_number(a, FAR_TID, 1);
    EQUAL(shell.wanted, 0, "a word to another host wants no route");
    client_psend(a, FAR_TID, 1, much, sizeof(much), 1);
    OK(shell.wanted == 1 && shell.wanted_tid == FAR_TID, "much does");
    client_psend(a, FAR_TID, 1, much, sizeof(much), 1);
    EQUAL(shell.wanted, 1, "asked once");
    client_psend(a, ROOM_TID + 1, 1, much, sizeof(much), 1);
    EQUAL(shell.wanted, 1, "nobody of this host");
    client_set_direct(a, FAR_TID, &direct);
    client_set_direct(a, FAR_TID, NULL);
    client_psend(a, FAR_TID, 1, much, sizeof(much), 1);
    EQUAL(shell.wanted, 1, "one that was lost is not wanted again so soon");
    client_psend(a, FAR_TID, 1, much, sizeof(much), 1);
    EQUAL(shell.wanted, 2, "but after twice as much");
    client_setopt(a, ROUTE, DONT, NULL);
    OK(!client_may_direct(a), "the program may forbid it");
    for (int i = 0; i < 5; i++)
        client_psend(a, OTHER_FAR_TID, 1, much, sizeof(much), 1);
    EQUAL(shell.wanted, 2, "then none is wanted");
    client_setopt(a, ROUTE, DIRECT, NULL);
    send_number(a, OTHER_FAR_TID, 1);
    OK(shell.wanted == 3 && shell.wanted_tid == OTHER_FAR_TID, "or ask for it with the first word");
    client_destroy(a);
}

static void wanted_by_members(void)
{
    struct client *a = begin();
    client_want_direct(a, ROOM_TID + 1);
    client_setopt(a, ROUTE, DONT, NULL);
    client_want_direct(a, FAR_TID);
    EQUAL(shell.wanted, 0, "not inside a host, nor against PvmDontRoute");
    client_setopt(a, ROUTE, ALLOW, NULL);
    client_want_direct(a, FAR_TID);
    client_want_direct(a, FAR_TID);
    OK(shell.wanted == 1 && client_direct_reason(a, FAR_TID) == DIRECT_OFTEN, "else once");
    client_set_direct(a, FAR_TID, NULL);
    client_want_direct(a, FAR_TID);
    EQUAL(shell.wanted, 1, "and not again after a failure");
    client_destroy(a);
}

static void wanted_often(void)
{
    static uint8_t much[70000];
    struct client *a = begin();
    for (int i = 0; i < 15; i++)
        send_number(a, FAR_TID, i);
    EQUAL(shell.wanted, 0, "a few messages want no route");
    send_number(a, FAR_TID, 15);
    OK(shell.wanted == 1 && client_direct_reason(a, FAR_TID) == DIRECT_OFTEN, "the sixteenth does");
    client_set_direct(a, FAR_TID, NULL);
    for (int i = 0; i < 100; i++)
        send_number(a, FAR_TID, i);
    EQUAL(shell.wanted, 1, "after a refusal it takes more");
    client_psend(a, FAR_TID, 1, much, sizeof(much), 1);
    OK(shell.wanted == 2 && client_direct_reason(a, FAR_TID) == DIRECT_MUCH, "but only 64 KiB");
    client_destroy(a);
}

static int memory;

static int send_by_memory(struct client_route *route, const struct msg_desc *desc)
{
    (void)route;
    (void)desc;
    return ++memory > 0;
}

/* Tasks on nodes of one host, whose network is a direct route. */
static void nodes(void)
{
    enum { NODE = 0x60000, OTHER_NODE = 0x60001, THIRD_NODE = 0x60002, NOT_NODE = 0x40009 };
    const struct client_config config = {
        .signature = client_signature_native(),
        .routes = {.want_direct = want_direct}};
    client_destroy(begin());
    struct client *a = client_create(&config);
    enrol(a, NODE, 0);
    client_setopt(a, ROUTE, DONT, NULL);
    OK(tid_is_node(NODE) && !tid_is_node(NOT_NODE) && !tid_is_node((int)(0x80000000u | NODE)) &&
           !tid_is_node(0x40000000 | NODE),
       "bit 17 of a task's tid says that it is on a node");
    OK(!tids_are_nodes(NODE, FAR_TID | 0x20000), "nodes of two machines have no network");
    for (int i = 0; i < 5; i++)
        send_number(a, NOT_NODE, i);
    EQUAL(shell.wanted, 0, "who is on no node has none");
    send_number(a, OTHER_NODE, 1);
    send_number(a, OTHER_NODE, 2);
    EQUAL(shell.wanted, 0, "memory is asked for first");
    send_number(a, OTHER_NODE, 3);
    OK(shell.wanted == 1 && shell.wanted_tid == OTHER_NODE, "then the network, whatever PvmRoute");
    client_set_direct(a, OTHER_NODE, &direct);
    const int all[] = {OTHER_NODE, THIRD_NODE};
    client_mcast(a, all, 2, 1);
    EQUAL(shell.count, 1, "a multicast goes that way, too");
    struct client_route pair = {.send = send_by_memory};
    client_set_route(a, OTHER_NODE, &pair);
    send_number(a, OTHER_NODE, 4);
    OK(shell.count == 1 && memory == 1, "who shares memory uses that");
    client_set_route(a, OTHER_NODE, NULL);
    send_number(a, OTHER_NODE, 5);
    OK(shell.count == 2 && memory == 1, "the fabric takes over when the pair closes");
    client_destroy(a);
}

/* ---- order ---- */

static void routes_change(void)
{
    struct client *a = begin(), *b = far_task(FAR_TID);
    send_number(a, FAR_TID, 10);
    client_set_direct(a, FAR_TID, &direct);
    send_number(a, FAR_TID, 11);
    shell.answer = 0;
    send_number(a, FAR_TID, 12);
    shell.answer = 1;
    send_number(a, FAR_TID, 13);
    EQUAL(shell.count, 2, "two by the route");
    client_input_desc(b, ROOM_TID, &shell.descs[0]);
    client_input_desc(b, ROOM_TID, &shell.descs[1]);
    EQUAL(take_number(b), -1, "nothing overtakes the first");
    EQUAL(frames(a, b), 2, "two by the daemon");
    for (int i = 10; i < 14; i++)
        EQUAL(take_number(b), i, "in order");
    for (int i = 0; i < 2; i++)
        EQUAL(client_send_again(a, FAR_TID, &shell.descs[i]), 0, "sent again by the daemon");
    EQUAL(frames(a, b), 2, "as frames");
    EQUAL(take_number(b), -1, "and dropped where it was taken before");
    send_number(a, FAR_TID, 14);
    client_send_again(a, FAR_TID, &shell.descs[2]);
    frames(a, b);
    EQUAL(take_number(b), 14, "what was not comes");
    client_destroy(a);
    client_destroy(b);
}

/* ---- notices ---- */

/* A notice of the daemon's about |subject|: its body is the subject's tid. */
static void input_notice_as(struct client *client, uint32_t subject, uint64_t after,
                            const struct message_head *head)
{
    struct wr wr;
    wr_init(&wr);
    wr_u32(&wr, subject);
    wr_u64(&wr, after);
    message_head_write(&wr, head);
    wr_u32(&wr, subject);
    struct frame notice = {.kind = FRAME_NOTICE,
                           .flags = FRAME_FIRST | FRAME_LAST,
                           .source = TID_DAEMON,
                           .body = slice_copy(wr.bytes, wr.length)};
    wr_fini(&wr);
    client_input(client, &notice);
    frame_drop(&notice);
}

static void input_notice(struct client *client, int subject, uint64_t after)
{
    const struct message_head head = {.tag = 77, .length = 4};
    input_notice_as(client, (uint32_t)subject, after, &head);
}

static void notice_waits(void)
{
    struct client *a = begin(), *b = far_task(FAR_TID);
    client_set_direct(a, FAR_TID, &direct);
    send_number(a, FAR_TID, 1);
    client_direct_opened(b, ROOM_TID);
    input_notice(b, ROOM_TID, 0);
    EQUAL(client_receive(b, -1, 77), 0, "a notice waits while something may still come");
    client_input_desc(b, ROOM_TID, &shell.descs[0]);
    EQUAL(client_receive(b, -1, 77), 0, "whatever does");
    client_direct_closed(b, ROOM_TID, false);
    EQUAL(take_number(b), 1, "the message");
    OK(client_receive(b, -1, 77) > 0, "then the notice");
    client_destroy(a);
    client_destroy(b);
}

/* The second message was lost with its sender and a broken route. */
static void missing_is_given_up(void)
{
    const uint64_t second_ns = 1000000000;
    struct client *a = begin(), *b = far_task(FAR_TID);
    client_direct_opened(b, ROOM_TID);
    send_number(a, FAR_TID, 1);
    frames(a, b);
    send_number(a, FAR_TID, 2);
    frames(a, NULL);
    send_number(a, FAR_TID, 3);
    frames(a, b);
    EQUAL(take_number(b), 1, "the first");
    client_direct_closed(b, ROOM_TID, true);
    OK(!client_is_lacking(b), "the second may be sent again");
    input_notice(b, ROOM_TID, 4);
    OK(client_is_lacking(b), "its sender has ended: perhaps not");
    OK(!client_give_up_missing(b, second_ns) && !client_give_up_missing(b, 60 * second_ns),
       "it is waited for");
    send_number(a, FAR_TID, 4);
    frames(a, b);
    OK(!client_give_up_missing(b, 62 * second_ns), "longer while something comes");
    EQUAL(take_number(b), -1, "in order");
    uint64_t at_s = 3600;
    while (at_s < 4000 && !client_give_up_missing(b, at_s * second_ns))
        at_s++;
    EQUAL(at_s, 3655, "it is given up after a minute; an hour's stop counts as 5 s");
    EQUAL(take_number(b), -1, "what came behind the gap is dropped");
    OK(client_receive(b, -1, 77) > 0, "and the notice comes");
    OK(!client_is_lacking(b), "that is all");
    client_destroy(a);
    client_destroy(b);
}

/* The sender tried again by the daemon, because nothing told it that the route had brought it, and
 * was killed at that. */
static void called_off_but_there(void)
{
    static uint8_t much[200000];
    struct client *a = begin(), *b = far_task(FAR_TID);
    client_set_direct(a, FAR_TID, &direct);
    send_number(a, FAR_TID, 1);
    const struct frame torn = {.kind = FRAME_ABORT, .source = ROOM_TID, .sequence = 1};
    client_direct_opened(b, ROOM_TID);
    client_input(b, &torn);
    client_input_desc(b, ROOM_TID, &shell.descs[0]);
    EQUAL(take_number(b), 1, "called off by the daemon, it still comes by the route");
    client_set_direct(a, FAR_TID, NULL);
    client_setopt(a, ROUTE, DONT, NULL);
    client_psend(a, FAR_TID, 1, much, sizeof(much), 1);
    struct frame first;
    client_pull(a, &first);
    client_input(b, &first);
    frame_drop(&first);
    shell.descs[0].sequence = 2;
    client_input_desc(b, ROOM_TID, &shell.descs[0]);
    EQUAL(take_number(b), 1, "what is whole does not wait for what is coming");
    frames(a, b);
    EQUAL(take_number(b), -1, "which is dropped");
    const struct frame lost = {.kind = FRAME_ABORT, .source = ROOM_TID, .sequence = 3};
    client_input(b, &lost);
    client_direct_closed(b, ROOM_TID, false);
    shell.descs[0].sequence = 4;
    client_input_desc(b, ROOM_TID, &shell.descs[0]);
    EQUAL(take_number(b), -1, "nothing is delivered behind one that came by neither");
    input_notice(b, ROOM_TID, 4);
    OK(client_receive(b, -1, 77) > 0, "and the notice does not wait for it");
    client_destroy(a);
    client_destroy(b);
}

static int route_notice(struct client *client, int tag, int body[2])
{
    body[0] = body[1] = -5;
    if (client_receive(client, ROOM_TID, tag) <= 0)
        return 0;
    return client_unpack(client, CLIENT_INT, body, 2, 1) == 0;
}

static void program_is_told(void)
{
    enum { ADD = 4, DELETE = 5, CANCEL = 256 };
    const int far[] = {FAR_TID};
    int body[2];
    struct client *a = begin();
    client_notify(a, ADD, 60, 1, NULL);
    client_notify(a, DELETE, 61, 1, far);
    OK(route_notice(a, 61, body) && body[0] == FAR_TID && body[1] == -1,
       "without a route the end is told at once");
    client_set_direct(a, FAR_TID, &direct);
    client_route_changed(a, FAR_TID, 9);
    OK(route_notice(a, 60, body) && body[0] == FAR_TID && body[1] == 9, "a route, its descriptor");
    client_route_changed(a, FAR_TID, 9);
    OK(!route_notice(a, 60, body), "told as often as was asked");
    client_notify(a, DELETE, 61, 1, far);
    client_notify(a, DELETE, 62, 1, far);
    client_notify(a, DELETE | CANCEL, 62, 1, far);
    OK(!route_notice(a, 61, body), "while it stands nothing is told");
    client_route_changed(a, OTHER_FAR_TID, -1);
    OK(!route_notice(a, 61, body), "nor of another's end");
    client_route_changed(a, FAR_TID, -1);
    OK(route_notice(a, 61, body) && body[1] == -1, "its end is");
    OK(!route_notice(a, 62, body), "but not to who does not want it any more");
    client_notify(a, ADD, 60, -1, NULL);
    client_notify(a, ADD, 60, 0, NULL);
    client_route_changed(a, FAR_TID, 9);
    OK(!route_notice(a, 60, body), "nor after a count of 0");
    client_destroy(a);
    EQUAL(buf_live_count(), 0, "nothing is left");
}

static void end_is_told(void)
{
    static uint8_t much[70000];
    struct client *a = begin();
    client_psend(a, FAR_TID, 1, much, sizeof(much), 1);
    const struct message_head head = {.encoding = 0x10000000,
                                      .context = TID_CONTEXT_CONTROL,
                                      .tag = TAG_CONTROL_TASKEXIT,
                                      .length = 4};
    input_notice_as(a, FAR_TID, 0, &head);
    EQUAL(shell.ended_tid, FAR_TID, "who waits for a call learns that it will not come");
    client_destroy(a);
}

/* ---- multicast ---- */

static int direct_sends;
static const struct buf *direct_body;

static int count_send(struct client_route *route, const struct msg_desc *desc)
{
    (void)route;
    const struct buf *body = desc->piece_count ? desc->pieces[0].buf : NULL;
    OK(body && (direct_sends++ == 0 || body == direct_body), "all routes get the same copy");
    direct_body = body;
    return 1;
}

/* The number of direct sends in a multicast to |count| tasks whose tids are |step| apart. */
static int multicast(int bytes, int count, int step, bool has_routes)
{
    enum { IN_PLACE = 2 };
    static uint8_t body[140000];
    static struct client_route counting = {.send = count_send};
    struct client *a = begin();
    int tids[17];
    for (int i = 0; i < count; i++) {
        tids[i] = FAR_TID + i * step;
        if (has_routes)
            client_set_direct(a, tids[i], &counting);
    }
    frames(a, NULL);
    direct_sends = 0;
    client_initsend(a, IN_PLACE);
    client_pack(a, CLIENT_BYTE, body, bytes, 1);
    client_mcast(a, tids, count, 1);
    OK((frames(a, NULL) == 0) == (direct_sends == count), "the daemon gets it only otherwise");
    client_destroy(a);
    return direct_sends;
}

static void multicasts(void)
{
    enum { HOST = OTHER_FAR_TID - FAR_TID };
    EQUAL(multicast(70000, 8, HOST, true), 8, "a long multicast to 8 hosts takes direct routes");
    EQUAL(multicast(70000, 9, HOST, true), 0, "one to 9 hosts takes the daemons");
    EQUAL(multicast(5000, 16, HOST, true), 16, "a short one takes the routes to 16 hosts");
    EQUAL(multicast(5000, 17, HOST, true), 0, "but not to 17");
    EQUAL(multicast(70000, 2, 1, true), 0, "nor does one to two tasks of one host");
    OK(multicast(70000, 8, HOST, false) == 0 && shell.wanted == 8, "missing routes are requested");
    link_bytes_per_s = 12500000;
    EQUAL(multicast(140000, 8, HOST, true), 0, "on slow links a longer one takes the daemons");
    EQUAL(multicast(140000, 1, HOST, true), 1, "but not to one host");
    link_bytes_per_s *= 100;
    EQUAL(multicast(140000, 8, HOST, true), 8, "nor on fast links");
    link_bytes_per_s = 0;
    EQUAL(multicast(140000, 8, HOST, true), 8, "nor before they are measured");
}

static void short_multicasts_want_routes(void)
{
    const int tids[] = {FAR_TID, OTHER_FAR_TID};
    struct client *a = begin();
    client_initsend(a, 0);
    for (int i = 0; i < 15; i++)
        client_mcast(a, tids, 2, 1);
    EQUAL(shell.wanted, 0, "a few short multicasts want no route");
    client_mcast(a, tids, 2, 1);
    EQUAL(shell.wanted, 2, "the 16th wants one to each receiver");
    client_destroy(a);
}

int main(void)
{
    TEST(wanted);
    TEST(only_bulk_is_routed);
    TEST(wanted_by_members);
    TEST(wanted_often);
    TEST(only_sending);
    TEST(nodes);
    TEST(routes_change);
    TEST(notice_waits);
    TEST(missing_is_given_up);
    TEST(called_off_but_there);
    TEST(program_is_told);
    TEST(end_is_told);
    TEST(multicasts);
    TEST(short_multicasts_want_routes);
    return tap_done();
}
