/* SPDX-License-Identifier: BSD-3-Clause */
/* A member's wait for a receipt, with a daemon whose answers the test chooses. */
#include "room.h"

#include "client/receipt.h"

enum { COUNT = 2, NO_TASK = -31 };

static struct room room;
static struct client *sender, *receiver;
static struct receipt_wait waiting;
static int64_t now_ns;
static int questions;

static struct {
    int needs;         /* its answer to WIRE_VIEW_NEEDS */
    int barrier_count; /* at the master */
} daemon_says;

static int to_drop; /* requests, by the receiver */

static bool take(void *client, int mid, int tag)
{
    int bytes, source;
    client_bufinfo(client, mid, &bytes, &tag, &source);
    if (client != receiver || to_drop-- <= 0)
        receipts_take(client, source, (size_t)bytes);
    return true;
}

static void answer(const struct frame *frame)
{
    const struct wire_group_info info = {.name = "g", .barrier_count = daemon_says.barrier_count};
    struct arena arena;
    struct message question;
    arena_init(&arena);
    message_decode(frame->body.data, frame->body.length, &arena, &question);
    const uint32_t number = question.tm_done.wait;
    const struct message done = {.type = TM_DONE, .tm_done = {number, daemon_says.needs}};
    const struct message all = {.type = TM_GROUPINFO, .tm_groupinfo = {number, 0, {1, &info}}};
    input_control(sender, question.type == TM_VIEW ? &done : &all);
    questions++;
    arena_fini(&arena);
}

/* Returns true if the sender still waits after so many seconds. */
static bool waits_for(int seconds, bool is_answering)
{
    const int64_t end_ns = now_ns + seconds * RECEIPTS_PATIENCE_NS;
    for (int move = RECEIPTS_FLUSH; move > 0; move = receipts_step(sender, &waiting, now_ns)) {
        struct frame frame;
        if (move == RECEIPTS_WAIT && (now_ns = waiting.deadline_ns) >= end_ns)
            return true;
        for (; client_pull(sender, &frame) == 1; frame_drop(&frame)) {
            if (frame.kind == FRAME_CONTROL)
                answer(&frame);
            else
                client_input(receiver, &frame);
        }
        if (is_answering)
            receipts_answer(receiver);
        room_carry(&room, receiver);
    }
    return false;
}

static void call(bool sends)
{
    const int tids[COUNT] = {ROOM_TID, client_identity(receiver)->tid};
    client_initsend(sender, 0);
    if (sends)
        client_send(sender, tids[1], 1);
    receipts_end(sender, &waiting);
    waiting = (struct receipt_wait){.group = "g", .count = COUNT};
    receipts_ask(sender, &waiting, tids, COUNT, now_ns);
}

static void begin(int needs)
{
    room_open(&room, 1);
    sender = room.tasks[0];
    receiver = task_new(ROOM_TID + 0x40000, client_signature_native());
    client_set_hook(sender, take, sender);
    client_set_hook(receiver, take, receiver);
    daemon_says.needs = needs;
    daemon_says.barrier_count = -1;
    questions = to_drop = 0;
    call(true);
}

static void end(void)
{
    receipts_end(sender, &waiting);
    client_destroy(receiver);
    room_close(&room);
}

static void late_answer(void)
{
    begin(1);
    OK(waits_for(1, false) && questions == 0, "the first second costs no question");
    daemon_says.barrier_count = COUNT;
    OK(waits_for(100, false), "a receiver for which the daemon vouches is awaited without limit");
    OK(!waits_for(1, true) && !receipts_are_due(sender), "until it answers");
    end();
}

static void old_library(void)
{
    begin(0);
    OK(waits_for(1, false) && !waits_for(1, false), "another one is awaited for a second");
    call(true);
    OK(!waits_for(0, false) && !receipts_are_due(sender), "and only once");
    end();
}

static void decided_without_it(void)
{
    begin(1);
    waits_for(2, false);
    daemon_says.needs = NO_TASK;
    OK(!waits_for(1, false), "a loss ends the wait");
    daemon_says.needs = 1;
    OK(receipts_are_due(sender), "the receipt is then due at the next barrier");
    call(false);
    OK(waits_for(2, false), "which waits for it");
    daemon_says.barrier_count = COUNT + 1;
    OK(!waits_for(4, false), "unless others wait for another count");
    end();
}

static void dropped_request(void)
{
    begin(1);
    to_drop = 2;
    OK(waits_for(2, true) && !waits_for(20, true), "a request that was dropped is repeated");
    end();
}

int main(void)
{
    TEST(late_answer);
    TEST(old_library);
    TEST(decided_without_it);
    TEST(dropped_request);
    return tap_done();
}
