/* SPDX-License-Identifier: BSD-3-Clause */
/* Frames that wait: what they cost, their order, and what happens when the daemon is full. */
#include "fake.h"

#include "base/mem.h"
#include "core/tables/backlog.h"
#include "core/messages/flow.h"
#include "core/messages/full.h"
#include "core/messages/unknown_host.h"
#include "tap.h"

enum { WHOLE = FRAME_FIRST | FRAME_LAST, SMALL = 76, SMALL_FRAME = FRAME_HEADER_BYTES + SMALL };
enum { WINDOW_FRAMES = 10, MANY = 1000, LARGE = 60000 };

static struct frame frame_of(uint32_t source, uint32_t destination, uint64_t sequence,
                             size_t length)
{
    struct buf *buf = buf_create(length);
    memset(buf->data, (uint8_t)sequence, length);
    return (struct frame){.kind = FRAME_DATA,
                          .flags = WHOLE,
                          .source = source,
                          .destination = destination,
                          .sequence = sequence,
                          .body = {buf, buf->data, length},
                          .by_pair = true};
}

static bool is_frame(const struct frame *frame, uint64_t sequence)
{
    const struct slice *body = &frame->body;
    return frame->sequence == sequence && frame->flags == WHOLE && body->length > 0 &&
           body->data[0] == (uint8_t)sequence && body->data[body->length - 1] == (uint8_t)sequence;
}

/* ---- the list ---- */

static int push(struct backlog *backlog, uint64_t sequence, size_t length)
{
    struct backlog_item item = {.frame = frame_of(1, 2, sequence, length)};
    const int status = backlog_push(backlog, &item);
    frame_drop(&item.frame);
    return status;
}

static size_t length_of(uint64_t sequence)
{
    return sequence % 7 == 0 ? LARGE : 1 + (size_t)sequence * 37 % BACKLOG_COPY_BYTES_MAX;
}

static void test_order(void)
{
    struct backlog front = {0}, back = {0};
    struct backlog_item item;
    uint64_t right = 0;
    for (uint64_t i = 1; i <= MANY; i++)
        push(i <= MANY / 2 ? &front : &back, i, length_of(i));
    backlog_append(&front, &back);
    OK(backlog_is_empty(&back), "an appended backlog is empty");
    for (uint64_t i = 1; backlog_pop(&front, &item); i++) {
        right += is_frame(&item.frame, i) && item.frame.body.length == length_of(i) &&
                 item.frame.by_pair;
        frame_drop(&item.frame);
    }
    EQUAL(right, MANY, "copied and held frames come back in order");
    OK(front.bytes == 0 && buf_live_count() == 0, "and the empty backlog owns nothing");
}

static void test_what_is_held(void)
{
    struct backlog backlog = {0};
    struct backlog_item item = {.frame = frame_of(1, 2, 1, LARGE)};
    struct buf *large = item.frame.body.buf;
    item.frame.body.length = BACKLOG_COPY_BYTES_MAX + 1;
    backlog_push(&backlog, &item);
    EQUAL(large->references, 1, "a part of a much larger buffer does not pin it");
    item.frame.body.length = LARGE;
    item.frame.is_lent = true;
    item.fds_of = 7;
    backlog_push(&backlog, &item);
    EQUAL(large->references, 2, "a lent body is not copied");
    EQUAL(backlog.lent_bytes, FRAME_HEADER_BYTES + LARGE, "and is counted apart");
    frame_drop(&item.frame);
    for (int i = 0; i < 2; i++) {
        backlog_pop(&backlog, &item);
        frame_drop(&item.frame);
    }
    EQUAL(item.fds_of, 7, "descriptors stay with their frame");
    for (uint64_t nth = 2; nth <= 3; nth++) {
        mem_fail_at(nth, 0);
        OK(push(&backlog, 1, SMALL) < 0 && backlog_is_empty(&backlog), "no memory changes nothing");
    }
}

/* ---- in a daemon ---- */

static struct fake *small_windows(uint64_t queue_bytes_max)
{
    struct fake *fake = fake_create_unstarted();
    fake->flow_window_bytes = (uint64_t)WINDOW_FRAMES * SMALL_FRAME;
    fake->queue_bytes_max = queue_bytes_max;
    fake_start(fake);
    return fake;
}

static void send_many(struct fake *fake, struct fake_task *task, uint32_t to, size_t length,
                      uint64_t count)
{
    for (uint64_t i = 1; i <= count; i++) {
        struct frame frame = frame_of(task->tid, to, i, length);
        fake_send_frame(fake, task, &frame);
        frame_drop(&frame);
        fake_run(fake);
    }
}

/* A large frame begins no backlog, but must not overtake one. */
static void send_large(struct fake *fake, struct fake_task *task, uint32_t to, uint64_t sequence)
{
    struct frame frame = frame_of(task->tid, to, sequence, LARGE);
    fake_send_frame(fake, task, &frame);
    frame_drop(&frame);
    fake_run(fake);
}

static uint64_t count_in_order(const struct fake_task *task)
{
    uint64_t count = 0;
    while (count < task->frame_count && is_frame(&task->frames[count], count + 1))
        count++;
    return count;
}

static void wake(struct fake *fake, struct fake_task *task)
{
    const struct event taken = {
        .kind = EVENT_CONN_TAKEN, .conn = task->conn, .count = task->untaken};
    task->takes_nothing = false;
    fake_event(fake, task->node, &taken);
    fake_run(fake);
}

static void test_sleeper_here(void)
{
    struct fake *fake = small_windows(UINT32_MAX);
    struct fake_task *a = fake_task(fake, 0, 0, 0), *b = fake_task(fake, 0, 0, 0);
    const uint64_t buffers = buf_live_count();
    b->takes_nothing = true;
    send_many(fake, a, b->tid, SMALL, MANY);
    EQUAL(b->frame_count, WINDOW_FRAMES, "the shell gets a window of frames for a sleeper");
    OK(buf_live_count() - buffers < MANY / 20, "the others share a few buffers");
    EQUAL(node_queued_bytes(fake->nodes[0].node), MANY * SMALL_FRAME, "all count with their bytes");
    send_large(fake, a, b->tid, MANY + 1);
    wake(fake, b);
    EQUAL(count_in_order(b), MANY + 1, "and come in order when it reads");
    EQUAL(node_queued_bytes(fake->nodes[0].node), 0, "nothing stays");
    b->takes_nothing = true;
    send_many(fake, a, b->tid, SMALL, MANY);
    fake_close(fake, b);
    EQUAL(node_queued_bytes(fake->nodes[0].node), 0, "nor for a sleeper that ends");
    fake_destroy(fake);
}

static void test_sleeper_elsewhere(void)
{
    struct fake *fake = small_windows(UINT32_MAX);
    struct fake_task *a = fake_machine(fake, 2), *b = fake_task(fake, 1, 0, 0);
    const uint64_t buffers = buf_live_count();
    struct event acked = {.kind = EVENT_PEER_ACKED,
                          .peer = fake->nodes[1].epoch,
                          .source = a->tid,
                          .destination = b->tid,
                          .count = (uint64_t)MANY * SMALL_FRAME};
    fake->nodes[0].keeps_acks = true;
    send_many(fake, a, b->tid, SMALL, MANY);
    EQUAL(b->frame_count, WINDOW_FRAMES, "the link gets a window of frames");
    OK(buf_live_count() - buffers < MANY / 20, "the others share a few buffers");
    EQUAL(node_queued_bytes(fake->nodes[0].node),
          MANY * SMALL_FRAME + WINDOW_FRAMES * FLOW_FRAME_COST, "and cost only their bytes");
    send_large(fake, a, b->tid, MANY + 1);
    fake->nodes[0].keeps_acks = false;
    fake_event(fake, 0, &acked);
    fake_run(fake);
    EQUAL(count_in_order(b), MANY + 1, "all follow, even if more than the window is acknowledged");
    EQUAL(node_queued_bytes(fake->nodes[0].node), 0, "nothing stays");
    fake_destroy(fake);
}

static void test_not_enrolled(void)
{
    struct fake *fake = small_windows(UINT32_MAX);
    struct fake_task *a = fake_machine(fake, 1);
    const uint32_t tid = (uint32_t)fake_spawn(fake, a, 0, "", 1).tm_spawned.tids.items[0];
    const uint64_t buffers = buf_live_count();
    send_many(fake, a, tid, SMALL, MANY);
    OK(buf_live_count() - buffers < MANY / 20, "frames for a new task share a few buffers");
    EQUAL(count_in_order(fake_enrol_child(fake, fake_child_of(fake, 0))), MANY, "it gets them all");
    fake_destroy(fake);
}

static int full_lines(const struct fake *fake)
{
    int count = 0;
    for (const char *at = fake->log; (at = strstr(at, "senders pause")); at++)
        count++;
    return count;
}

static void test_full_is_logged(void)
{
    struct fake *fake = small_windows((uint64_t)MANY * SMALL_FRAME / 2);
    struct fake_task *a = fake_machine(fake, 2);
    struct fake_task *b = fake_task(fake, 0, 0, 0), *c = fake_task(fake, 1, 0, 0);
    b->takes_nothing = true;
    send_many(fake, a, b->tid, SMALL, MANY);
    OK(a->pair_is_paused && fake_logged(fake, "most are for t40002; let it receive"),
       "a full daemon names the task that does not read");
    wake(fake, b);
    fake->nodes[0].keeps_acks = true;
    send_many(fake, a, c->tid, SMALL, MANY);
    EQUAL(full_lines(fake), 1, "at most once a minute");
    fake_advance(fake, FULL_LOG_EVERY_NS);
    send_many(fake, b, c->tid, SMALL, 1);
    OK(fake_logged(fake, "most are for t80001;"), "also one of another host");
    fake_destroy(fake);
}

/* ---- hosts that are not in the table ---- */

enum { MUCH_BYTES = 1024 * 1024, MUCH = MUCH_BYTES / LARGE + 10, THIRD_HOST_TASK = 0xc0001 };

static void test_host_to_come(void)
{
    struct fake *fake = fake_create("");
    struct fake_task *a = fake_machine(fake, 2), *b = fake_task(fake, 1, 0, 0);
    fake->nodes[1].is_behind = true;
    fake_ask(fake, a,
             &(struct message){.type = TM_ADDHOSTS,
                               .tm_addhosts = {.hosts = {1, (const char *[]){"local"}}}});
    fake_run(fake);
    struct fake_task *c = fake_task(fake, 2, 0, 0);
    EQUAL(c->tid, THIRD_HOST_TASK, "a task runs on a host that another does not know yet");
    send_many(fake, b, c->tid, LARGE, MUCH);
    OK(node_queued_bytes(fake->nodes[1].node) > MUCH_BYTES, "messages to it count");
    fake->nodes[1].is_behind = false;
    fake_run(fake);
    EQUAL(count_in_order(c), MUCH, "and none is lost, however many they are");
    EQUAL(node_queued_bytes(fake->nodes[1].node), 0, "nothing stays");
    fake_destroy(fake);
}

static void test_host_that_never_comes(void)
{
    struct fake *fake = fake_create("");
    struct fake_task *a = fake_machine(fake, 2);
    send_many(fake, a, THIRD_HOST_TASK, LARGE, UINT64_C(10) * MUCH);
    EQUAL(node_queued_bytes(fake->nodes[0].node), 0,
          "messages to a host that does not exist are dropped");
    OK(fake_logged(fake, "messages to tc0001 are dropped"), "with a line in the log");
    fake_destroy(fake);
}

int main(void)
{
    TEST(test_order);
    TEST(test_what_is_held);
    TEST(test_sleeper_here);
    TEST(test_sleeper_elsewhere);
    TEST(test_not_enrolled);
    TEST(test_full_is_logged);
    TEST(test_host_to_come);
    TEST(test_host_that_never_comes);
    EQUAL(buf_live_count(), 0, "no buffer is left");
    return tap_done();
}
