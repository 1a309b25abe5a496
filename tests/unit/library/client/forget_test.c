/* SPDX-License-Identifier: BSD-3-Clause */
/* TM_FORGET: after it a tid is a new peer in both directions, and what must stay is kept. */
#include "room.h"

#include "client/state.h"

enum { WORKER = 0x80001, TAG = 5 };

static struct client *master;
static int warnings;
static bool shell_has_route;

static void count_warning(const char *text)
{
    warnings += strstr(text, "has not received") != NULL;
}

static bool shell_forgets(void *context, int tid)
{
    return !shell_has_route;
}

static void begin(void)
{
    const struct client_config config = {.signature = client_signature_native(),
                                         .routes.forget = shell_forgets,
                                         .show_waiting = count_warning};
    client_destroy(master);
    master = client_create(&config);
    enrol(master, ROOM_TID, 0);
}

static void worker_sends(uint64_t sequence)
{
    const struct msg_desc desc = {.tag = TAG, .sequence = sequence, .bytes = (const uint8_t *)""};
    client_input_desc(master, WORKER, &desc);
}

static uint64_t master_sends(void)
{
    struct frame frame;
    client_initsend(master, 0);
    client_send(master, WORKER, TAG);
    if (client_pull(master, &frame) != 1)
        return 0;
    frame_drop(&frame);
    return frame.sequence;
}

/* Returns 1 if the answer has the worker as forgotten, 0 as kept, and -1 if it is wrong. */
static int ask_to_forget(bool is_urgent)
{
    const uint32_t tid = WORKER;
    struct message message = {.type = TM_FORGET, .tm_forget = {{1, &tid}, is_urgent}};
    struct frame frame;
    struct arena arena;
    if (input_control(master, &message) < 0 || client_pull(master, &frame) != 1)
        return -1;
    arena_init(&arena);
    const struct wire_tm_forgot *forgot = &message.tm_forgot;
    const bool is_valid = message_decode(frame.body.data, frame.body.length, &arena, &message) ==
                              0 &&
                          message.type == TM_FORGOT &&
                          forgot->forgotten.count + forgot->kept.count == 1;
    arena_fini(&arena);
    frame_drop(&frame);
    return is_valid ? (int)forgot->forgotten.count : -1;
}

static void new_peer(void)
{
    begin();
    worker_sends(1);
    worker_sends(3);
    client_receive(master, WORKER, TAG);
    master_sends();
    EQUAL(ask_to_forget(false), 1, "an ended task is forgotten");
    EQUAL(master->peers.count + master->pending.count, 0, "with all that was kept of it");
    EQUAL(master_sends(), 1, "messages to the next holder count from one");
    worker_sends(1);
    worker_sends(2);
    OK(client_receive(master, WORKER, TAG) > 0 && client_receive(master, WORKER, TAG) > 0,
       "and so do its own");
    EQUAL(client_receive(master, WORKER, TAG), 0, "none of the former one's comes between them");
}

static void unread(void)
{
    begin();
    worker_sends(1);
    worker_sends(2);
    EQUAL(ask_to_forget(false), 0, "a task with unread messages is kept");
    client_receive(master, WORKER, TAG);
    EQUAL(ask_to_forget(true), 1, "unless tids run out");
    EQUAL(warnings, 1, "which the user is told");
    OK(client_receive(master, -1, TAG) > 0, "the message is still there");
}

static void routes(void)
{
    begin();
    client_direct_opened(master, WORKER);
    EQUAL(ask_to_forget(true), 0, "a task is kept while messages can come on a direct route");
    client_direct_closed(master, WORKER, false);
    shell_has_route = true;
    EQUAL(ask_to_forget(true), 0, "and until the shell has dropped the route");
    shell_has_route = false;
    EQUAL(ask_to_forget(false), 1, "then it goes");
    EQUAL(ask_to_forget(false), 1, "a stranger is forgotten already");
}

int main(void)
{
    TEST(new_peer);
    TEST(unread);
    TEST(routes);
    client_destroy(master);
    EQUAL(buf_live_count(), 0, "no buffer is left");
    return tap_done();
}
