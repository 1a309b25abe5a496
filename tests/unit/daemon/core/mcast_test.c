/* SPDX-License-Identifier: BSD-3-Clause */
/* Multicast. */
#include "fake.h"

#include "base/str.h"
#include "core/messages/mcast_tree.h"
#include "tap.h"

static void send(struct fake *fake, struct fake_task *task, uint64_t number, uint8_t flags,
                 const struct fake_task *const *to, size_t count, const char *text)
{
    struct wr wr;
    struct frame frame = {.kind = FRAME_MCAST, .flags = flags, .source = task->tid,
                          .sequence = number};
    wr_init(&wr);
    if (flags & FRAME_FIRST) {
        wr_u32(&wr, (uint32_t)count);
        for (size_t i = 0; i < count; i++) {
            wr_u32(&wr, to[i]->tid);
            wr_u64(&wr, 10 + i);
        }
    }
    wr_bytes(&wr, text, strlen(text));
    frame.body = slice_copy(wr.bytes, wr.length);
    wr_fini(&wr);
    fake_send_frame(fake, task, &frame);
    frame_drop(&frame);
}

/* The next frame but what says that a host is gone. */
static struct frame take(struct fake_task *task)
{
    struct frame frame = fake_take(task);
    while (frame.kind == FRAME_ABORT && frame.sequence == 0) {
        frame_drop(&frame);
        frame = fake_take(task);
    }
    return frame;
}

static bool got(struct fake_task *task, enum frame_kind kind, uint64_t sequence, const char *text)
{
    struct frame frame = take(task);
    bool same = frame.kind == kind && frame.sequence == sequence &&
                frame.destination == task->tid && frame.body.length == strlen(text) &&
                (!*text || memcmp(frame.body.data, text, strlen(text)) == 0);
    frame_drop(&frame);
    return same;
}

static void test_dealt_out(void)
{
    struct fake *fake = fake_create("");
    struct fake_task *a = fake_machine(fake, 3);
    const struct fake_task *to[] = {fake_task(fake, 0, 0, 0), fake_task(fake, 1, 0, 0),
                                    fake_task(fake, 1, 0, 0), fake_task(fake, 2, 0, 0)};
    send(fake, a, 1, FRAME_FIRST, to, 4, "one");
    send(fake, a, 1, FRAME_LAST, NULL, 0, "two");
    fake_run(fake);
    for (size_t i = 0; i < 4; i++) {
        struct fake_task *task = &fake->tasks[i + 1];
        OK(got(task, FRAME_DATA, 10 + i, "one") && got(task, FRAME_DATA, 10 + i, "two"),
           "each gets both fragments as data with its own number");
    }
    EQUAL(fake->nodes[1].consumed, fake->nodes[1].received, "the credit of the one copy goes back");
    fake_destroy(fake);
}

static void test_credit_waits_only_if_memory_is_short(void)
{
    struct fake *fake = fake_create("");
    struct fake_task *a = fake_machine(fake, 2);
    struct fake_task *fast = fake_task(fake, 1, 0, 0);
    struct fake_task *slow = fake_task(fake, 1, 0, 0);
    const struct fake_task *to[] = {fast, slow};
    slow->takes_nothing = true;
    send(fake, a, 1, FRAME_FIRST | FRAME_LAST, to, 2, "x");
    fake_run(fake);
    const uint64_t first = fake->nodes[1].received;
    EQUAL(fake->nodes[1].consumed, first, "one of two has it, and there is room: all credit");
    fake->nodes[1].node->config.queue_bytes_max = NODE_SPARE_PARTS;
    send(fake, a, 2, FRAME_FIRST | FRAME_LAST, to, 2, "x");
    fake_run(fake);
    EQUAL(fake->nodes[1].consumed, first, "without room: no credit");
    fake_close(fake, slow);
    EQUAL(fake->nodes[1].consumed, fake->nodes[1].received, "when the last is done with it, all");
    fake_destroy(fake);
}

static void test_body_counts_once(void)
{
    static char text[20000];
    struct fake *fake = fake_create("");
    struct fake_task *a = fake_machine(fake, 3);
    struct fake_task *to[9];
    for (int i = 0; i < 9; i++) {
        to[i] = fake_task(fake, i % 3, 0, 0);
        to[i]->takes_nothing = true;
    }
    send(fake, a, 1, FRAME_FIRST, (const struct fake_task *const *)to, 9, "x");
    fake_run(fake);
    fake->nodes[0].keeps_acks = true;
    struct frame frame = {.kind = FRAME_MCAST, .flags = FRAME_LAST, .source = a->tid, .sequence = 1,
                          .by_pair = true, .body = slice_copy(text, sizeof(text))};
    fake_send_frame(fake, a, &frame);
    frame_drop(&frame);
    fake_run(fake);
    for (int i = 0; i < 9; i++) {
        EQUAL(node_queued_bytes(fake->nodes[i % 3].node) / sizeof(text), 1,
              "a body counts once on each host while a receiver has not taken it");
        fake_close(fake, to[i]);
    }
    EQUAL(node_queued_bytes(fake->nodes[1].node), 0, "and no longer");
    EQUAL(node_queued_bytes(fake->nodes[0].node) / sizeof(text), 1, "two flows share it, too");
    for (int i = 1; i < 3; i++) {
        struct event event = {.kind = i == 1 ? EVENT_PEER_ACKED : EVENT_PEER_RESET,
                              .peer = fake->nodes[i].epoch, .source = a->tid,
                              .destination = tid_of_daemon((uint32_t)i + 1),
                              .count = FRAME_HEADER_BYTES + sizeof(text)};
        fake_event(fake, 0, &event);
    }
    fake_run(fake);
    EQUAL(node_queued_bytes(fake->nodes[0].node), 0, "until each is acknowledged or reset");
    fake_destroy(fake);
}

static void test_torn(void)
{
    struct fake *fake = fake_create("");
    struct fake_task *a = fake_machine(fake, 2);
    struct fake_task *b = fake_task(fake, 0, 0, 0);
    struct fake_task *c = fake_task(fake, 1, 0, 0);
    const struct fake_task *to[] = {b, c};
    send(fake, a, 4, FRAME_FIRST, to, 2, "x");
    fake_run(fake);
    fake_close(fake, a);
    OK(got(b, FRAME_DATA, 10, "x") && got(b, FRAME_ABORT, 10, ""), "called off here");
    OK(got(c, FRAME_DATA, 11, "x") && got(c, FRAME_ABORT, 11, ""), "and elsewhere");
    fake_destroy(fake);
}

static void test_notice_counts_it(void)
{
    struct fake *fake = fake_create("");
    struct fake_task *a = fake_machine(fake, 2);
    struct fake_task *c = fake_task(fake, 1, 0, 0);
    const struct fake_task *to[] = {c};
    fake_notify(fake, c, 1, 5, 1, &a->tid, 1);
    send(fake, a, 1, FRAME_FIRST | FRAME_LAST, to, 1, "x");
    fake_run(fake);
    fake_close(fake, a);
    OK(got(c, FRAME_DATA, 10, "x"), "the message");
    struct frame notice = fake_take(c);
    struct rd rd = rd_init(notice.body.data, notice.body.length);
    EQUAL(rd_u32(&rd), a->tid, "the notice waits for a message of the sender");
    EQUAL(rd_u64(&rd), 10, "this one");
    frame_drop(&notice);
    fake_destroy(fake);
}

/* |forwarder| says that |source| multicasts to the only task of host 1. */
static void make_up(struct fake *fake, int forwarder, uint32_t source, const struct fake_task *to)
{
    struct wr wr;
    struct event event = {.kind = EVENT_PEER_FRAME, .peer = fake->nodes[forwarder].epoch};
    wr_init(&wr);
    wr_u32(&wr, 1);
    wr_u32(&wr, to->tid);
    wr_u64(&wr, 1);
    wr_bytes(&wr, "lie", 3);
    event.frame = (struct frame){.kind = FRAME_MCAST, .flags = FRAME_FIRST | FRAME_LAST,
                                 .source = source, .destination = tid_of_daemon(2),
                                 .sequence = 1, .body = slice_copy(wr.bytes, wr.length)};
    wr_fini(&wr);
    fake_event(fake, 1, &event);
    fake_run(fake);
    frame_drop(&event.frame);
}

static void test_who_may_pass_on(void)
{
    struct fake *fake = fake_create("");
    struct fake_task *a = fake_machine(fake, 3);
    struct fake_task *b = fake_task(fake, 1, 0, 0);
    struct fake_task *other = fake_task(fake, 1, 0, 0);
    make_up(fake, 2, other->tid, b);
    EQUAL(b->frame_count, 0, "nobody passes on what tasks of the same host say to each other");
    make_up(fake, 2, tid_of_daemon(1), b);
    EQUAL(b->frame_count, 0, "nor the word of a daemon,");
    make_up(fake, 2, tid_of_daemon(2), b);
    EQUAL(b->frame_count, 0, "least of all of the own one");
    make_up(fake, 2, a->tid, b);
    OK(got(b, FRAME_DATA, 1, "lie"), "for a task of a third host any member may be the forwarder");
    fake_destroy(fake);
}

static void test_impossible(void)
{
    struct fake *fake = fake_create("");
    struct fake_task *a = fake_machine(fake, 1);
    send(fake, a, 9, FRAME_LAST, NULL, 0, "x");
    fake_run(fake);
    OK(!a->is_open, "an end without a beginning");
    struct fake_task *b = fake_task(fake, 0, 0, 0);
    struct frame frame = {.kind = FRAME_MCAST, .flags = FRAME_FIRST, .source = b->tid,
                          .body = slice_copy("\xff\xff\xff\xff", 4)};
    fake_send_frame(fake, b, &frame);
    frame_drop(&frame);
    fake_run(fake);
    OK(!b->is_open, "a list longer than its frame");
    fake_destroy(fake);
}

/* ---- to many hosts: width 2, so of the hosts 1 to 6 number 1 is the forwarder of 2 and 3, number
 * 4 of 5 and 6 ---- */

enum { WIDE = 7 };

static struct fake *wide(struct fake_task **a, const struct fake_task **to)
{
    struct fake *fake = fake_create_unstarted();
    fake->mcast_width = 2;
    fake_start(fake);
    *a = fake_machine(fake, WIDE);
    for (int i = 1; i < WIDE; i++)
        to[i - 1] = fake_task(fake, i, 0, 0);
    return fake;
}

/* How many of those behind forwarder 1 got |text| as their next frame. */
static int got_behind(struct fake_task *const *tasks, const char *text)
{
    return got(tasks[1], FRAME_DATA, 11, text) + got(tasks[2], FRAME_DATA, 12, text);
}

static bool has_more(struct fake_task *task)
{
    struct frame frame = take(task);
    frame_drop(&frame);
    return frame.kind != 0;
}

/* Nothing is kept anywhere, no credit is missing. */
static bool is_over(const struct fake *fake)
{
    bool over = true;
    for (int i = 0; i < fake->node_count; i++) {
        const struct fake_node *node = &fake->nodes[i];
        if (node->is_cut || !node->node)
            continue;
        over &= node->node->mcasts_out.count == 0 && node->node->mcasts_in.count == 0 &&
                node->consumed == node->received;
    }
    return over;
}

static void test_copies_on_a_link(void)
{
    EQUAL(mcast_default_width(64), 8, "64 hosts have 8 forwarders");
    EQUAL(mcast_default_width(1000), 32, "no link carries more than 32 copies for 1,000 hosts");
}

static void test_tree(void)
{
    struct fake_task *a, *to[WIDE - 1];
    struct fake *fake = wide(&a, (const struct fake_task **)to);
    send(fake, a, 1, FRAME_FIRST, (const struct fake_task **)to, WIDE - 1, "one");
    send(fake, a, 1, 0, NULL, 0, "two");
    send(fake, a, 1, FRAME_LAST, NULL, 0, "three");
    fake_run(fake);
    bool good = true;
    for (size_t i = 0; i < WIDE - 1; i++)
        good &= got(to[i], FRAME_DATA, 10 + i, "one") && got(to[i], FRAME_DATA, 10 + i, "two") &&
                got(to[i], FRAME_DATA, 10 + i, "three") && !has_more(to[i]);
    OK(good, "each gets every fragment once, by way of forwarders");
    EQUAL(fake->nodes[0].node->flows.count, 0, "all is there");
    OK(is_over(fake), "and nobody keeps anything");
    send(fake, a, 2, FRAME_FIRST | FRAME_LAST, (const struct fake_task **)to, WIDE - 1, "x");
    fake_run(fake);
    good = true;
    for (size_t i = 0; i < WIDE - 1; i++)
        good &= got(to[i], FRAME_DATA, 10 + i, "x");
    OK(good && is_over(fake), "also of one fragment");
    fake_destroy(fake);
}

static void test_forwarder_silent(void)
{
    struct fake_task *a, *to[WIDE - 1];
    struct fake *fake = wide(&a, (const struct fake_task **)to);
    send(fake, a, 1, FRAME_FIRST, (const struct fake_task **)to, WIDE - 1, "one");
    fake_run(fake);
    EQUAL(got_behind(to, "one"), 2, "the first fragment comes through the forwarder");
    fake->nodes[1].is_cut = true;
    send(fake, a, 1, 0, NULL, 0, "two");
    send(fake, a, 1, FRAME_LAST, NULL, 0, "three");
    fake_run(fake);
    OK(!has_more(to[1]) && !has_more(to[2]), "the others not, as it is silent");
    fake_advance(fake, MCAST_STALL_NS * 2);
    EQUAL(got_behind(to, "two"), 2, "so they come directly");
    EQUAL(got_behind(to, "three"), 2, "to the end");
    OK(!has_more(to[1]) && !has_more(to[2]), "each once");
    OK(got(to[4], FRAME_DATA, 14, "one"), "others have noticed nothing");
    send(fake, a, 2, FRAME_FIRST | FRAME_LAST, (const struct fake_task **)to, WIDE - 1, "x");
    fake_run(fake);
    EQUAL(got_behind(to, "x"), 2, "the next one does not go that way");
    fake_destroy(fake);
}

static void test_forwarder_dies(void)
{
    for (int fragments = 0; fragments < 4; fragments++) {
        struct fake_task *a, *to[WIDE - 1];
        struct fake *fake = wide(&a, (const struct fake_task **)to);
        static const char *const texts[] = {"one", "two", "three"};
        static const uint8_t flags[] = {FRAME_FIRST, 0, FRAME_LAST};
        for (int i = 0; i < 3; i++) {
            if (i == fragments) {
                fake_run(fake);
                fake_crash(fake, 1);
            }
            send(fake, a, 1, flags[i], (const struct fake_task **)to, WIDE - 1, texts[i]);
        }
        if (fragments == 3) { /* on its way to those behind */
            fake_run_some(fake, 8);
            fake_crash(fake, 1);
        }
        fake_run(fake);
        fake_advance(fake, MCAST_STALL_NS * 2);
        bool good = true;
        for (int i = 0; i < 3; i++)
            good &= got_behind(to, texts[i]) == 2;
        OK(good && !has_more(to[1]) && !has_more(to[2]),
           "a forwarder's death loses and doubles nothing");
        OK(is_over(fake), "and leaves nothing");
        fake_destroy(fake);
    }
}

static void test_forwarder_dies_after_confirming(void)
{
    static char first[MCAST_CONFIRM_BYTES + 1];
    struct fake_task *a, *to[WIDE - 1];
    struct fake *fake = wide(&a, (const struct fake_task **)to);
    memset(first, 'x', MCAST_CONFIRM_BYTES);
    send(fake, a, 1, FRAME_FIRST, (const struct fake_task **)to, WIDE - 1, first);
    fake_run(fake);
    fake->nodes[1].is_behind = true;
    send(fake, a, 1, 0, NULL, 0, "two");
    send(fake, a, 1, FRAME_LAST, NULL, 0, "three");
    fake_crash(fake, 1);
    fake_advance(fake, MCAST_STALL_NS * 2);
    const int count = got_behind(to, first);
    const int second = got_behind(to, "two");
    EQUAL(count + second + got_behind(to, "three"), 6, "the source resends what was not confirmed");
    fake_destroy(fake);
}

static void test_forwarder_late(void)
{
    struct fake_task *a, *to[WIDE - 1];
    struct fake *fake = wide(&a, (const struct fake_task **)to);
    fake->nodes[1].is_behind = true;
    send(fake, a, 1, FRAME_FIRST, (const struct fake_task **)to, WIDE - 1, "one");
    send(fake, a, 1, FRAME_LAST, NULL, 0, "two");
    fake_run(fake);
    fake_advance(fake, MCAST_STALL_NS * 2);
    EQUAL(got_behind(to, "one") + got_behind(to, "two"), 4, "those behind have it directly");
    fake->nodes[1].is_behind = false;
    fake_run(fake);
    fake_advance(fake, NS_PER_S);
    OK(!has_more(to[1]) && !has_more(to[2]), "what the forwarder sends afterwards is dropped");
    OK(got(to[0], FRAME_DATA, 10, "one") && got(to[0], FRAME_DATA, 10, "two") && !has_more(to[0]),
       "it has it itself");
    OK(is_over(fake), "nothing is left");
    fake_destroy(fake);
}

static void test_host_behind_dies(void)
{
    struct fake_task *a, *to[WIDE - 1];
    struct fake *fake = wide(&a, (const struct fake_task **)to);
    send(fake, a, 1, FRAME_FIRST, (const struct fake_task **)to, WIDE - 1, "one");
    fake_run(fake);
    fake_crash(fake, 2);
    send(fake, a, 1, FRAME_LAST, NULL, 0, "two");
    fake_run(fake);
    OK(got(to[2], FRAME_DATA, 12, "one") && got(to[2], FRAME_DATA, 12, "two"),
       "its neighbour goes on");
    OK(is_over(fake), "nobody waits for it");
    fake_destroy(fake);
}

/* A forwarder that is told to end loses its links: what it could not pass on it does not vouch
 * for. */
static void test_forwarder_is_deleted(void)
{
    struct fake_task *a, *to[WIDE - 1];
    struct fake *fake = wide(&a, (const struct fake_task **)to);
    struct message halt = {.type = DM_HALT, .dm_halt = {.order = 1}};
    struct event down = {.kind = EVENT_PEER_DOWN, .peer = fake->nodes[2].epoch, .text = "goodbye"};
    fake_spawn(fake, a, 1, "alpha-1", 1);
    fake->ignores_signals = true;
    fake->nodes[2].is_cut = true;
    send(fake, a, 1, FRAME_FIRST | FRAME_LAST, (const struct fake_task **)to, WIDE - 1, "x");
    fake_run(fake);
    fake->nodes[2].is_cut = false;
    fake_peer_message(fake, 1, 0, &halt);
    fake_event(fake, 1, &down);
    fake_run(fake);
    OK(!fake->nodes[1].is_stopped, "a forwarder that is ending");
    fake_crash(fake, 1);
    fake_advance(fake, MCAST_STALL_NS * 2);
    EQUAL(got_behind(to, "x"), 2, "leaves it to the source to reach all behind it");
    OK(!has_more(to[1]) && !has_more(to[2]), "once");
    OK(is_over(fake), "and nothing is left");
    fake_destroy(fake);
}

/* The forwarder has not heard yet of a host that it is to pass it on to. */
static void test_forwarder_does_not_know_a_host(void)
{
    static const char *const name = "local";
    struct fake_task *a, *to[WIDE - 1];
    struct fake *fake = wide(&a, (const struct fake_task **)to);
    fake->nodes[1].is_cut = true;
    struct message add = {.type = TM_ADDHOSTS, .tm_addhosts = {.wait = 1, .hosts = {1, &name}}};
    fake_ask(fake, a, &add);
    fake_run(fake);
    fake->nodes[1].is_cut = false;
    struct fake_task *newest = fake_task(fake, WIDE, 0, 0);
    EQUAL(node_host_count(fake->nodes[1].node), WIDE, "a forwarder that lags");
    const struct fake_task *list[] = {to[0], newest, to[2], to[3], to[4], to[5]};
    send(fake, a, 1, FRAME_FIRST | FRAME_LAST, list, 6, "x");
    fake_run(fake);
    fake_advance(fake, LOG_RESEND_NS + MCAST_STALL_NS);
    EQUAL(node_host_count(fake->nodes[1].node), WIDE + 1, "hears of the host later");
    OK(got(newest, FRAME_DATA, 11, "x") && !has_more(newest), "which gets the message once");
    OK(got(to[2], FRAME_DATA, 12, "x") && !has_more(to[2]), "as its neighbour does");
    OK(is_over(fake), "and nothing is left");
    fake_destroy(fake);
}

static void test_torn_in_tree(void)
{
    struct fake_task *a, *to[WIDE - 1];
    struct fake *fake = wide(&a, (const struct fake_task **)to);
    send(fake, a, 1, FRAME_FIRST, (const struct fake_task **)to, WIDE - 1, "one");
    fake_run(fake);
    fake_close(fake, a);
    fake_run(fake);
    bool good = true;
    for (size_t i = 0; i < WIDE - 1; i++)
        good &= got(to[i], FRAME_DATA, 10 + i, "one") && got(to[i], FRAME_ABORT, 10 + i, "");
    OK(good, "a sender that ends tears it everywhere");
    OK(is_over(fake), "and nothing is left");
    fake_destroy(fake);
}

static void test_source_host_dies(void)
{
    struct fake_task *a, *to[WIDE - 1];
    struct fake *fake = wide(&a, (const struct fake_task **)to);
    struct fake_task *b = fake_task(fake, 6, 0, 0);
    send(fake, b, 1, FRAME_FIRST, (const struct fake_task **)to, WIDE - 2, "one");
    fake_run(fake);
    fake_crash(fake, 6);
    fake_run(fake);
    fake_advance(fake, NS_PER_S);
    OK(is_over(fake), "when the host of the sender goes its multicasts are forgotten");
    (void)a;
    fake_destroy(fake);
}

/* ---- along a chain of the hosts 1 to 6 ---- */

static const char *const chain_texts[] = {"one", "two", "three"};

static struct fake *chained(struct fake_task **a, struct fake_task **to, uint32_t chains)
{
    struct fake *fake = fake_create_unstarted();
    fake->mcast_chains = chains;
    fake_start(fake);
    *a = fake_machine(fake, WIDE);
    for (int i = 1; i < WIDE; i++)
        to[i - 1] = fake_task(fake, i, 0, 0);
    return fake;
}

static void send_three(struct fake *fake, struct fake_task *a, struct fake_task **to)
{
    static const uint8_t flags[] = {FRAME_FIRST, 0, FRAME_LAST};
    for (int i = 0; i < 3; i++)
        send(fake, a, 1, flags[i], (const struct fake_task **)to, WIDE - 1, chain_texts[i]);
}

/* True if the tasks of all hosts but |absent| have each fragment once. */
static bool all_got_three(struct fake_task **to, int absent)
{
    bool good = true;
    for (int host = 1; host < WIDE; host++) {
        for (int i = 0; i < 3 && host != absent; i++)
            good &= got(to[host - 1], FRAME_DATA, 9 + (uint64_t)host, chain_texts[i]);
        good &= host == absent || !has_more(to[host - 1]);
    }
    return good;
}

static void test_chain(void)
{
    struct fake_task *a, *to[WIDE - 1];
    struct fake *fake = chained(&a, to, 1);
    for (int i = 0; i < WIDE; i++)
        fake->nodes[i].keeps_acks = true;
    send_three(fake, a, to);
    fake_run(fake);
    OK(all_got_three(to, 0) && is_over(fake), "a chain delivers to all");
    for (int i = 0; i < WIDE; i++)
        EQUAL(fake->nodes[i].node->flows.count, i < WIDE - 1, "each host has sent to one other");
    fake_destroy(fake);
}

/* No time passes, so the source does not owe it to a stall. */
static void test_chain_loses_a_host_at_any_step(void)
{
    for (int victim = 1; victim < WIDE; victim += tap_size(2, 1)) {
        bool good = true, has_ended = false;
        for (int steps = 0; !has_ended; steps++) {
            struct fake_task *a, *to[WIDE - 1];
            struct fake *fake = chained(&a, to, 1);
            send_three(fake, a, to);
            fake_run_some(fake, steps);
            has_ended = to[WIDE - 2]->frame_count > 0 && is_over(fake);
            fake_crash(fake, victim);
            fake_run(fake);
            good &= all_got_three(to, victim) && is_over(fake);
            fake_destroy(fake);
        }
        OK(good, "all others get it once, and nothing is left");
    }
}

static void test_chain_has_a_late_host(void)
{
    struct fake_task *a, *to[WIDE - 1];
    struct fake *fake = chained(&a, to, 1);
    fake->nodes[3].is_behind = true;
    send_three(fake, a, to);
    fake_run(fake);
    fake_advance(fake, MCAST_STALL_NS * 2);
    OK(to[WIDE - 2]->frame_count > 0, "the source sends past a host that stands still");
    fake->nodes[3].is_behind = false;
    fake_run(fake);
    fake_advance(fake, NS_PER_S);
    OK(all_got_three(to, 0) && is_over(fake), "which doubles nothing when it goes on");
    fake_destroy(fake);
}

static void acknowledge(struct fake *fake, const struct fake_task *a, int host, uint64_t bytes)
{
    struct event event = {.kind = EVENT_PEER_ACKED, .peer = fake->nodes[host].epoch,
                          .source = a->tid, .destination = tid_of_daemon((uint32_t)host + 1),
                          .count = bytes};
    fake_event(fake, 0, &event);
    fake_run(fake);
}

/* Sends 1 MiB by its head, and |fragments| of 60,000 bytes. */
static void send_long(struct fake *fake, struct fake_task *a, struct fake_task **to,
                      uint64_t number, int fragments)
{
    static char text[60001];
    struct wr wr;
    wr_init(&wr);
    wr_u32(&wr, WIDE - 1);
    for (int i = 0; i < WIDE - 1; i++) {
        wr_u32(&wr, to[i]->tid);
        wr_u64(&wr, number);
    }
    message_head_write(&wr, &(struct message_head){.length = 1 << 20});
    struct frame frame = {.kind = FRAME_MCAST, .flags = FRAME_FIRST, .source = a->tid,
                          .sequence = number, .body = slice_copy(wr.bytes, wr.length)};
    wr_fini(&wr);
    fake_send_frame(fake, a, &frame);
    frame_drop(&frame);
    memset(text, 'x', sizeof(text) - 1);
    while (fragments-- > 0)
        send(fake, a, number, fragments ? 0 : FRAME_LAST, NULL, 0, text);
    fake_run(fake);
}

/* The copies that the source sends of a second multicast, if the first has taken |took_ns|. */
static size_t copies_after(uint64_t took_ns)
{
    struct fake_task *a, *to[WIDE - 1];
    struct fake *fake = chained(&a, to, 0);
    fake->nodes[0].keeps_acks = true;
    send_long(fake, a, to, 1, 2);
    EQUAL(fake->nodes[0].node->flows.count, WIDE - 1, "the first goes to each host");
    for (int round = 0; round < 2; round++) {
        fake_advance(fake, round ? took_ns : took_ns / 100);
        for (int i = 1; i < WIDE; i++)
            acknowledge(fake, a, i, round ? UINT32_MAX : 1);
    }
    send_long(fake, a, to, 2, 2);
    const size_t copies = fake->nodes[0].node->flows.count;
    fake_destroy(fake);
    return copies;
}

static void test_slow_links_get_a_chain(void)
{
    EQUAL(copies_after(NS_PER_S / 20), 1, "on a slow link the second leaves once");
    EQUAL(copies_after(NS_PER_S / 2000), WIDE - 1, "not on a fast one");
}

static void test_waiting_in_line_is_no_stall(void)
{
    struct fake_task *a, *to[WIDE - 1];
    struct fake *fake = chained(&a, to, 1);
    fake->nodes[0].keeps_acks = true;
    send_long(fake, a, to, 1, 2);
    fake->nodes[1].is_behind = true;
    send_long(fake, a, to, 2, 2);
    for (int i = 0; i < 6; i++) {
        acknowledge(fake, a, 1, 10000);
        fake_advance(fake, MCAST_STALL_NS / 2);
    }
    EQUAL(fake->nodes[0].node->flows.count, 1, "while the earlier one moves, the source waits");
    fake_advance(fake, MCAST_STALL_NS * 2);
    EQUAL(fake->nodes[0].node->flows.count, WIDE - 1, "but no longer");
    fake_destroy(fake);
}

int main(void)
{
    TEST(test_copies_on_a_link);
    TEST(test_tree);
    TEST(test_forwarder_silent);
    TEST(test_forwarder_dies);
    TEST(test_forwarder_dies_after_confirming);
    TEST(test_forwarder_late);
    TEST(test_host_behind_dies);
    TEST(test_forwarder_is_deleted);
    TEST(test_forwarder_does_not_know_a_host);
    TEST(test_torn_in_tree);
    TEST(test_source_host_dies);
    TEST(test_chain);
    TEST(test_chain_loses_a_host_at_any_step);
    TEST(test_chain_has_a_late_host);
    TEST(test_slow_links_get_a_chain);
    TEST(test_waiting_in_line_is_no_stall);
    TEST(test_dealt_out);
    TEST(test_credit_waits_only_if_memory_is_short);
    TEST(test_body_counts_once);
    TEST(test_torn);
    TEST(test_notice_counts_it);
    TEST(test_who_may_pass_on);
    TEST(test_impossible);
    EQUAL(buf_live_count(), 0, "no buffer is left");
    return tap_done();
}
