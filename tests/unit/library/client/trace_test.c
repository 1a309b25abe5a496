/* SPDX-License-Identifier: BSD-3-Clause */
/* Messages to a trace sink: records, and events that the program packed itself. */
#include "room.h"

#include "wire/trace.h"

static const struct wire_sink sink = {.tid = ROOM_TID + 1, .context = 9, .tag = 7};

/* Receives a message in the sink's context as |words|. Returns their number. */
static int receive(struct client *task, int words[64])
{
    int bytes = 0, tag = 0;
    client_setcontext(task, 9);
    const int mid = client_receive(task, -1, 7);
    client_bufinfo(task, mid, &bytes, &tag, NULL);
    for (int i = 0; i < bytes / 4 && i < 64; i++)
        words[i] = 0;
    client_unpack(task, CLIENT_INT, words, bytes / 4, 1);
    return mid > 0 ? bytes / 4 : -1;
}

static void test_records(void)
{
    struct room room;
    int words[64];
    room_open(&room, 2);
    struct client *task = room.tasks[0];
    struct wr records;
    wr_init(&records);
    wr_u32(&records, 5);
    wr_u32(&records, 6);
    client_initsend(task, 0);
    const int before = client_getsbuf(task);
    EQUAL(client_trace(task, &sink, &records), 0, "records are sent");
    room_carry(&room, task);
    EQUAL(receive(room.tasks[1], words), 2, "to the sink, in its context, with its tag");
    OK(words[0] == 5 && words[1] == 6, "as they are");
    EQUAL(client_getcontext(task), 0, "the program's context stays");
    EQUAL(client_getsbuf(task), before, "and its buffer");
    records.bad = true;
    EQUAL(client_trace(task, &sink, &records), CLIENT_PvmNoMem, "half a record is none");
    wr_fini(&records);
    room_close(&room);
}

static void test_own_events(void)
{
    struct room room;
    int words[64];
    static const int numbers[] = {4, 5};
    static const short small = 3;
    room_open(&room, 2);
    struct client *task = room.tasks[0];
    EQUAL(client_trace_user(task, &sink), CLIENT_PvmNoBuf, "no buffer, no event");
    client_initsend(task, 0);
    EQUAL(client_trace_user(task, &sink), CLIENT_PvmMismatch, "one without types is none");
    const int mid = client_initsend(task, 4);
    EQUAL(client_trace_begin(task, mid, 7000008), 0, "it begins with its time");
    client_pack(task, CLIENT_INT, numbers, 2, 1);
    client_pack(task, CLIENT_SHORT, &small, 1, 1);
    client_pack(task, CLIENT_INT, numbers, 0, 1);
    client_pack_text(task, "abcd");
    for (int time = 0; time < 2; time++) {
        EQUAL(client_trace_user(task, &sink), 0, "it is sent");
        room_carry(&room, task);
        EQUAL(receive(room.tasks[1], words), 9 + 4 + 2 + 3 + 1, "whole, as often as one likes");
        OK(words[0] == TRACE_MARK_USER && words[7] == 7 && words[8] == 8, "its head");
        OK(words[9] == (TRACE_INT | TRACE_ARRAY) && words[10] == 2 && words[12] == 5, "an array");
        OK(words[13] == TRACE_SHORT && words[14] == 3, "a number; none where there is none");
        OK(words[15] == (TRACE_BYTE | TRACE_ARRAY) && words[16] == 4, "a text");
        EQUAL(words[18], TRACE_MARK_USER - 1, "its end");
    }
    room_close(&room);
}

int main(void)
{
    test_records();
    test_own_events();
    return tap_done();
}
