/* SPDX-License-Identifier: BSD-3-Clause */
/* Fences: when a task sends them, and how they date the messages of their receiver. */
#include "room.h"

#include "base/str.h"
#include "client/seq.h"
#include "wire/reserved.h"
#include "wire/team.h"

#include "pvm3.h"

enum { NEAR = ROOM_TID + 1, WRITER = 0x80001, MASTER, THIRD = 0xc0001, WORKER = THIRD };

static struct client *task;

static void fresh(void)
{
    client_destroy(task);
    task = task_new(ROOM_TID, client_signature_native());
    client_initsend(task, PvmDataRaw);
}

/* The fences among the frames that the task has queued, as "tid:sequence", in hexadecimal. */
static const char *fences(void)
{
    static char text[256];
    text[0] = '\0';
    for (struct frame frame; client_pull(task, &frame) == 1; frame_drop(&frame)) {
        struct rd list = rd_init(frame.body.data, frame.body.length);
        if (frame.kind != FRAME_MCAST)
            continue;
        const size_t count = rd_u32(&list), list_bytes = count * MCAST_ENTRY_BYTES;
        struct rd rest = rd_init(list.at + list_bytes, rd_left(&list) - list_bytes);
        struct message_head head;
        message_head_read(&rest, &head);
        for (size_t i = 0; i < count && head.tag == TAG_CONTROL_FENCE; i++) {
            const unsigned tid = rd_u32(&list);
            const size_t length = strlen(text);
            str_format(text + length, sizeof(text) - length, "%s%x:%x", length ? " " : "", tid,
                       (unsigned)rd_u64(&list));
        }
    }
    return text;
}

static void test_sending(void)
{
    fresh();
    const int tids[] = {WRITER, NEAR, THIRD, WRITER};
    for (size_t i = 0; i < ARRAY_LEN(tids); i++)
        client_send(task, tids[i], 1);
    SAME_TEXT(fences(), "", "one receiver on each host needs none");
    client_send(task, MASTER, 1);
    SAME_TEXT(fences(), "80001:0 80002:1", "a second: the former receiver first, without a number");
    client_mcast(task, (int[]){MASTER, THIRD, WRITER}, 3, 1);
    SAME_TEXT(fences(), "80002:0 80001:3 80002:3", "a multicast, on the hosts where it differs");
    client_mcast(task, (int[]){WRITER, MASTER}, 2, 1);
    SAME_TEXT(fences(), "", "and not when it is repeated");
    client_skip_fences(task, true);
    client_send(task, WRITER, 1);
    client_skip_fences(task, false);
    client_setcontext(task, team_context(1, true));
    client_send(task, MASTER, 1);
    client_setcontext(task, 0);
    SAME_TEXT(fences(), "", "PVM's own protocols send none");
    task->config.skips_fences = true;
    client_send(task, WRITER, 1);
    task->config.skips_fences = false;
    SAME_TEXT(fences(), "", "nor does a task with PVM_HOST_ORDER=off");
    client_setopt(task, PvmRoute, PvmRouteDirect, &(bool){false});
    client_send(task, WRITER, 1);
    client_send(task, MASTER, 1);
    SAME_TEXT(fences(), "", "PvmRouteDirect gives them up");
}

static void arrive(int source, uint64_t sequence, int tag, uint64_t time)
{
    const struct msg_desc desc = {.tag = tag,
                                  .context = tag == TAG_CONTROL_FENCE ? TID_CONTEXT_CONTROL : 0,
                                  .encoding = ENCODING_XDR,
                                  .sequence = sequence,
                                  .time = time};
    client_input_desc(task, source, &desc);
}

/* A closing fence behind the message |last|, of a sender with a direct route. */
static void close_behind(int source, uint32_t last, uint64_t time)
{
    const struct msg_desc desc = {.tag = TAG_CONTROL_FENCE,
                                  .context = TID_CONTEXT_CONTROL,
                                  .encoding = ENCODING_XDR,
                                  .wait_id = 2 * last + 1,
                                  .time = time};
    client_input_desc(task, source, &desc);
}

/* The tags in the order in which receives from any task get them, as digits. */
static int taken(void)
{
    int digits = 0, tag;
    client_run_handlers(task, NULL);
    for (int mid; (mid = client_receive(task, -1, -1)) > 0; digits = 10 * digits + tag)
        client_bufinfo(task, mid, NULL, &tag, NULL);
    return digits;
}

/* A route that carries its messages to |receiver| at once. */
struct wire {
    struct client_route route;
    struct client *receiver;
    int source;
    bool is_cut;
};

static uint64_t clock_time;

static uint64_t next_time(void)
{
    return clock_time += 10;
}

static int carry(struct client_route *route, const struct msg_desc *desc)
{
    const struct wire *wire = CONTAINER_OF(route, struct wire, route);
    struct msg_desc timed = *desc;
    timed.time = next_time();
    if (!wire->is_cut)
        client_input_desc(wire->receiver, wire->source, &timed);
    return 1;
}

static struct client *task_with_clock(int tid)
{
    struct client *client = task_new(tid, client_signature_native());
    client_set_routes(client, &(struct client_routes){.next_time = next_time});
    client_initsend(client, PvmDataRaw);
    return client;
}

/* |task| is the worker. Its result for the writer is late, and its report reaches the master. */
static void play_named(bool has_pair, bool is_tid_reused)
{
    fresh();
    struct client *writer = task_with_clock(WRITER), *master = task_with_clock(MASTER);
    struct wire to_writer = {{.send = carry}, writer, ROOM_TID, false};
    struct wire to_master = {{.send = carry}, master, ROOM_TID, false};
    struct wire pair = {{.send = carry}, writer, MASTER, false};
    client_set_direct(task, WRITER, &to_writer.route);
    client_set_direct(task, MASTER, &to_master.route);
    client_set_route(master, WRITER, has_pair ? &pair.route : NULL);
    if (!is_tid_reused)
        client_direct_opened(writer, ROOM_TID);
    client_send(task, WRITER, 1);
    client_send(task, MASTER, 1);
    SAME_TEXT(fences(), "80001:0 80002:1", "the first turn to a receiver takes the daemons");
    client_input_desc(master, ROOM_TID, &(struct msg_desc){.sequence = 1});
    to_writer.is_cut = true;
    client_send(task, WRITER, 2);
    client_send(task, MASTER, 2);
    SAME_TEXT(fences(), "", "later ones do not");
    OK(client_has_debts(master), "the receiver owes a fence");
    if (is_tid_reused)
        client_direct_opened(writer, ROOM_TID);
    client_pass_debts(master);
    OK(!client_has_debts(master) && client_is_unsettled(master) == !has_pair,
       "without a pair it passes that on through the daemon");
    OK((client_fenced_time(writer) < UINT64_MAX) == (has_pair && !is_tid_reused),
       "the fence holds the task for which it was meant");
    client_set_direct(task, WRITER, NULL);
    client_send(task, WRITER, 3);
    client_send(task, MASTER, 3);
    OK(strstr(fences(), "80001:0") != NULL, "a receiver without a direct route is not named");
    client_destroy(writer);
    client_destroy(master);
}

static void test_named(void)
{
    play_named(true, false);
    play_named(false, false);
    play_named(true, true);
}

static int handled;

static int count_call(int mid)
{
    return handled++;
}

static void test_late_results(void)
{
    for (uint64_t unit = 0; unit <= 10; unit += 10) { /* without times, and with them */
        fresh();
        arrive(NEAR, 1, 1, 1 * unit);
        arrive(WORKER, 3, TAG_CONTROL_FENCE, 2 * unit);
        arrive(NEAR, 2, 4, 3 * unit);
        arrive(WORKER, 1, 2, 4 * unit);
        OK(client_fenced_time(task) < client_times(task).latest, "a fence holds later messages");
        arrive(WORKER, 2, 3, 5 * unit);
        arrive(WORKER, 4, 5, 6 * unit);
        OK(client_fenced_time(task) == UINT64_MAX, "until those before it have come");
        EQUAL(taken(), 12345, "they go before all that came after the fence");
    }
}

static void test_fence_read_late(void)
{
    for (int has_handler = 0; has_handler <= 1; has_handler++) {
        fresh();
        if (has_handler)
            client_add_handler(task, -1, 9, 0, count_call);
        arrive(NEAR, 1, 2, 30);
        arrive(WORKER, 1, 1, 40);
        arrive(WORKER, 2, TAG_CONTROL_FENCE, 20);
        EQUAL(taken(), 12, "a fence also dates what is delivered already");
    }
}

static void test_closing(void)
{
    fresh();
    close_behind(WORKER, 2, 20);
    close_behind(WORKER, 2, 21);
    arrive(NEAR, 1, 3, 30);
    arrive(WORKER, 1, 1, 40);
    EQUAL(client_fenced_time(task), 19, "a closing fence holds, also if it is repeated");
    arrive(WORKER, 2, 2, 50);
    arrive(WORKER, 3, 4, 60);
    EQUAL(taken(), 1234, "it dates the messages before it, and has no number");

    fresh();
    arrive(NEAR, 1, 2, 30);
    arrive(WORKER, 1, 1, 40);
    arrive(WORKER, 2, 3, 50);
    close_behind(WORKER, 1, 20);
    EQUAL(taken(), 123, "if it is read late, it dates no later message");

    close_behind(WORKER, 3, 60);
    peer_ended(task, WORKER);
    OK(client_fenced_time(task) == UINT64_MAX, "the end of its sender releases it");
    close_behind(WORKER, 4, 70);
    OK(client_fenced_time(task) == UINT64_MAX, "also if that is known first");
}

static void test_handler_waits(void)
{
    fresh();
    client_add_handler(task, -1, 9, 0, count_call);
    arrive(WORKER, 2, TAG_CONTROL_FENCE, 20);
    arrive(NEAR, 1, 9, 30);
    OK(taken() == 0 && handled == 0, "the handler of a later message waits");
    arrive(WORKER, 1, 1, 40);
    OK(taken() == 1 && handled == 1, "for the earlier one");
}

static void test_lost_sender(void)
{
    fresh();
    arrive(WORKER, 2, TAG_CONTROL_FENCE, 50);
    arrive(WRITER, 2, TAG_CONTROL_FENCE, 20);
    EQUAL(client_fenced_time(task), 19, "the oldest fence counts");
    client_input(task, &(struct frame){.kind = FRAME_ABORT, .source = WRITER, .sequence = 1});
    EQUAL(client_fenced_time(task), 49, "it holds no more when its message is lost");
    client_input(task, &(struct frame){.kind = FRAME_ABORT, .source = WORKER & TID_HOST});
    OK(client_fenced_time(task) == UINT64_MAX, "or its host");
}

int main(void)
{
    TEST(test_sending);
    TEST(test_named);
    TEST(test_late_results);
    TEST(test_fence_read_late);
    TEST(test_closing);
    TEST(test_handler_waits);
    TEST(test_lost_sender);
    client_destroy(task);
    return tap_done();
}
