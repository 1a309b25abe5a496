/* SPDX-License-Identifier: BSD-3-Clause */
/* A message whose halves, copies and successor come in any order is delivered once, and whole. */
#include "room.h"
#include "wire/halves.h"

enum { LENGTH = 700000, FROM = 70000, TAG = 7 };
enum arrival { FRONT, SHORT_FRONT, RESENT_FRONT, REST, WHOLE, ARRIVALS };

static struct room room;
static struct slice body;

static int swallow(struct client_route *route, const struct msg_desc *desc)
{
    return 1;
}

static struct msg_desc whole(void)
{
    return (struct msg_desc){.tag = TAG,
                             .encoding = client_signature_native(),
                             .sequence = 1,
                             .pieces = &body,
                             .piece_count = 1,
                             .length = LENGTH};
}

static void bring_front(size_t bytes, bool is_resent)
{
    const struct slice piece = {.buf = body.buf, .data = body.data, .length = bytes};
    const struct msg_desc front = half_desc(ENCODING_FRONT, 1, &piece, 1);
    if (is_resent)
        client_send_again(room.tasks[0], room_tid(1), &front);
    else
        client_input_desc(room.tasks[1], room_tid(0), &front);
}

static void bring(enum arrival arrival)
{
    const struct msg_desc desc = whole();
    if (arrival == REST)
        client_send_rest(room.tasks[0], room_tid(1), &desc, FROM);
    else if (arrival == WHOLE)
        client_input_desc(room.tasks[1], room_tid(0), &desc);
    else if (arrival == RESENT_FRONT)
        bring_front(FROM, true);
    else
        bring_front(arrival == FRONT ? FROM + 5000 : FROM - 1, false);
    room_carry(&room, room.tasks[0]);
}

static void begin(void)
{
    static struct client_route direct = {.send = swallow};
    room_open(&room, 2);
    client_set_direct(room.tasks[0], room_tid(1), &direct);
    client_psend_marked(room.tasks[0], room_tid(1), TAG, body.data, LENGTH, 0);
    client_set_direct(room.tasks[0], room_tid(1), NULL);
}

static bool receives(int length)
{
    static uint8_t bytes[LENGTH + 1];
    const int mid = client_receive(room.tasks[1], room_tid(0), TAG);
    return mid > 0 && body_bytes(room.tasks[1], mid, bytes, LENGTH + 1) == length &&
           memcmp(bytes, body.data, (size_t)length) == 0;
}

/* The digits of |order| are three arrivals. A connection that was cut short brings no other
 * front. */
static bool is_right_after(int order)
{
    bool has[ARRIVALS] = {0};
    begin();
    for (int i = 0; i < 3; i++, order /= ARRIVALS) {
        const enum arrival arrival = (enum arrival)(order % ARRIVALS);
        if (arrival == FRONT && has[SHORT_FRONT])
            continue;
        has[arrival] = true;
        bring(arrival);
    }
    client_psend_marked(room.tasks[0], room_tid(1), TAG, body.data, 8, 0);
    room_carry(&room, room.tasks[0]);
    const bool is_due = has[WHOLE] || (has[REST] && (has[FRONT] || has[RESENT_FRONT]));
    const bool is_right = (!is_due || (receives(LENGTH) && receives(8))) &&
                          client_receive(room.tasks[1], room_tid(0), -1) == 0;
    room_close(&room);
    return is_right;
}

static void any_order(void)
{
    int order = 0;
    while (order < ARRIVALS * ARRIVALS * ARRIVALS && is_right_after(order))
        order++;
    EQUAL(order, ARRIVALS * ARRIVALS * ARRIVALS, "no order fails");
}

static void front_is_asked_for(void)
{
    begin();
    OK(!client_wants_front(room.tasks[1], room_tid(0), 1, FROM), "not without a rest");
    bring(REST);
    OK(!client_wants_front(room.tasks[1], room_tid(0), 1, FROM - 1), "nor if it is too short");
    OK(client_wants_front(room.tasks[1], room_tid(0), 1, FROM), "but then");
    bring(FRONT);
    OK(!client_wants_front(room.tasks[1], room_tid(0), 1, LENGTH), "and only once");
    room_close(&room);
}

int main(void)
{
    static uint8_t bytes[LENGTH];
    for (size_t i = 0; i < LENGTH; i++)
        bytes[i] = (uint8_t)(i * 7 + i / 251);
    body = slice_copy(bytes, LENGTH);
    TEST(any_order);
    TEST(front_is_asked_for);
    slice_drop(&body);
    return tap_done();
}
